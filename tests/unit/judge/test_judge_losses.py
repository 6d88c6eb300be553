# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Lost writes, and the outages of each share of a load."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.stores.reading_back import as_ranges
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.evidence import RunEvidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.losses import as_losses, unexplained
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import lost_writes
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.read_back import (
    Loss,
    ReadBack,
    Write,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import JudgedFault
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome_facts import shown_losses
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
GENERATORS = ["observer1-0", "observer1-1"]


def write(number, at_s, outcome="ok", client="command", generator="observer1-0"):
    at_ns = round(at_s * 1e9)
    value = f"0123abcd-{number}"
    return Operation(
        generator,
        number,
        number,
        client,
        "run",
        "run",
        value,
        at_ns,
        at_ns,
        at_ns,
        None,
        outcome,
        None,
        "main",
    )


def read_of(writes, at_s=100.0, **keys):
    found = as_ranges(one.value for one in writes)
    return ReadBack(place="testbed_1", generators=GENERATORS, at_s=at_s, found=found, **keys)


def judged(rule, plan, **records):
    return list(rule.judge(RunEvidence(plan, RunRecords(plan, **records))))


@pytest.fixture
def store_plan(project):
    return plan_for(application(load="redis://queue"))


@given(
    rows=st.lists(st.tuples(st.sampled_from(["ok", "info"]), st.booleans(), st.integers(0, 120)), max_size=30)
)
def test_exactly_the_writes_that_were_acknowledged_before_the_read_and_are_missing_are_lost(store_plan, rows):
    writes = [write(number, at_s, outcome) for number, (outcome, _is_there, at_s) in enumerate(rows)]
    read = read_of(one for one, (_outcome, is_there, _at_s) in zip(writes, rows, strict=True) if is_there)
    plan = store_plan
    (judgement,) = judged(lost_writes, plan, operations=writes, reads=[read])
    losses = judgement.losses
    lost_s = [at_s for outcome, is_there, at_s in rows if outcome == "ok" and not is_there and at_s < 100]
    assert sum(loss.count for loss in losses) == len(lost_s)
    assert all(sum(loss.from_s <= at_s <= loss.to_s for loss in losses) == 1 for at_s in lost_s)


WRITES = [write(number, number) for number in range(6)]


def test_an_eviction_leaves_the_oldest_writes_undecided_and_excuses_no_later_one(store_plan):
    evicted = read_of(WRITES[2:], drops="it evicts")
    (judgement,) = judged(lost_writes, store_plan, operations=WRITES, reads=[evicted])
    assert (judgement.verdict, judgement.losses) == ("unknown", [])
    also_lost = read_of([WRITES[2], WRITES[5]], drops="it evicts")
    undecided, failure = judged(lost_writes, store_plan, operations=WRITES, reads=[also_lost])
    assert (undecided.verdict, failure.verdict, failure.count) == ("unknown", "fail", 2)
    only_later = read_of(WRITES[:4], drops="it evicts")
    (failure,) = judged(lost_writes, store_plan, operations=WRITES, reads=[only_later])
    assert (failure.verdict, failure.count) == ("fail", 2)


@pytest.mark.parametrize(
    ("url", "kept", "hint"),
    [
        ("redis://db", WRITES[2:], "maxmemory-policy"),
        ("amqp://db", [], "message-ttl"),
        ("amqp://db", WRITES[:4], ""),
        ("postgresql://app@db", WRITES[2:], ""),
    ],
)
def test_a_loss_of_the_oldest_writes_fails_and_names_the_settings_that_can_cause_it(url, kept, hint):
    plan = plan_for(application(load=url))
    failure = judged(lost_writes, plan, operations=WRITES, reads=[read_of(kept)])[0]
    assert failure.verdict == "fail"
    assert hint in failure.evidence and ("oldest" in failure.evidence) == bool(hint)


def test_writes_before_a_pause_and_after_it_are_two_short_losses():
    losses = as_losses(Write(at_s, "x") for at_s in (40.0, 1.0, 1.5))
    assert [(loss.count, loss.length_s) for loss in losses] == [(2, 0.5), (1, 0.0)]


@pytest.mark.parametrize(
    ("period", "longest_s", "first_fault_s", "expected"),
    [
        ((9.0, 10.0), 2, 10.0, True),
        ((30.0, 32.0), 2, 10.0, True),
        ((30.0, 32.1), 2, 10.0, False),
        ((1.0, 1.0), 2, 10.0, False),
        ((10.0, 10.0), 0, 10.0, False),
        ((10.0, 10.0), 2, None, False),
    ],
)
def test_longest_loss_covers_only_a_short_loss_that_a_fault_explains(
    period, longest_s, first_fault_s, expected
):
    loss = Loss(count=1, from_s=period[0], to_s=period[1])
    fault_starts_s = [] if first_fault_s is None else [first_fault_s]
    assert unexplained([loss], longest_s, fault_starts_s) == ([] if expected else [loss])


def test_a_store_that_keeps_dropping_single_writes_loses_more_than_one_fault_explains():
    losses = [Loss(count=1, from_s=at_s, to_s=at_s) for at_s in (10.0, 16.0, 22.0)]
    assert unexplained(losses[:2], 2, [10.0]) == []
    assert unexplained(losses, 2, [10.0]) == losses[2:]
    assert unexplained(losses, 2, [10.0, 20.0]) == []


def test_one_missing_write_fails_and_an_incomplete_read_is_neither_a_loss_nor_a_pass():
    plan = plan_for(application(load="redis://queue"))
    writes = [write(0, 1.0), write(1, 2.0), write(2, 3.0, "info")]

    def verdicts(*reads):
        return [one.verdict for one in judged(lost_writes, plan, operations=writes, reads=list(reads))]

    assert verdicts(read_of(writes[:2])) == verdicts(read_of(writes)) == ["pass"]
    assert verdicts(read_of(writes[1:])) == ["fail"]
    assert verdicts(read_of([], error="refused")) == verdicts() == ["unknown"]


def test_a_run_says_so_if_no_data_was_checked():
    assert [one.summary for one in judged(lost_writes, plan_for(application()))] == [lost_writes.NO_DATA]
    assert judged(lost_writes, plan_for(application(acknowledged="cat ids"))) == []


def test_an_outage_of_a_small_load_shows_beside_a_large_one_that_works():
    loads = {"page": {"url": "http://app/", "connections": "new"}, "order": {"url": "http://app/", "rate": 4}}
    plan = plan_for(application(load=None, loads=loads), conditions=[])
    operations = [write(number, number / 50, client="page") for number in range(500)]
    for number in range(20):
        operations.append(write(number, number / 2, client="order"))
        operations.append(write(number, number / 2, "info" if 6 <= number < 12 else "ok", "order:kept"))
    outages = RunEvidence(plan, RunRecords(plan, operations=operations)).outages.found
    assert [(outage.load, outage.length_s) for outage in outages] == [("order, kept connections", 3.0)]


CACHE = {"url": "redis://queue", "only_data": True, "longest_loss": "1h"}
DATABASE = {"url": "postgresql://app@main_db/shop", "only_data": True}
PAGE = {"url": "http://app/", "connections": "new"}


@pytest.mark.parametrize(("only_data", "outages"), [(True, 0), (False, 1)])
def test_the_failed_writes_of_a_load_that_only_checks_data_are_no_outage(only_data, outages):
    cache = CACHE | {"only_data": only_data, "connections": "kept"}
    plan = plan_for(application(load=PAGE, loads={"cache": cache}))
    operations = [write(number, number / 50) for number in range(500)]
    for number in range(100):
        outcome = "info" if 40 <= number < 60 else "ok"
        operations.append(write(number, number / 10, outcome, "cache:kept", "observer1-1"))
    evidence = RunEvidence(plan, RunRecords(plan, operations=operations))
    evidence.faults = []
    assert (evidence.outages.unmeasured, len(evidence.outages.found)) == ("", outages)
    assert len(evidence.columns) == plan.operations


@pytest.mark.parametrize("load", [PAGE, "curl app"])
def test_a_load_that_only_checks_data_keeps_its_rate_and_is_left_out_without_a_fault(load):
    cluster = application(load=load, loads={"cache": CACHE})
    workload = {"engine": "command", "rate": 100} if load == PAGE else {"engine": "command"}
    _own, cache = plan_for(cluster, workload=workload).load
    assert (cache.peak, cache.keeps_connections, cache.operation_timeout_s) == (10, True, 2)
    assert plan_for(cluster, conditions=[]).store_writers == []


def test_what_one_store_may_lose_no_other_may():
    plan = plan_for(application(load=PAGE, loads={"cache": CACHE, "orders": DATABASE}))
    generators = [part.generator for part in plan.load if part.store]
    writes = [write(number, number / 10, generator=name) for name in generators for number in range(40)]
    reads = [ReadBack(place=name, generators=[name], at_s=100, found={}) for name in generators]
    evidence = RunEvidence(plan, RunRecords(plan, operations=writes, reads=reads))
    evidence.faults = [JudgedFault(id="kill", type="process", targets=[], proved=True, applied_s=4)]
    verdicts = {one.losses[0].load: one.verdict for one in lost_writes.judge(evidence)}
    assert verdicts == {"cache": "pass", "orders": "fail"}
    cache, orders = (one.losses for one in lost_writes.judge(evidence))
    assert (shown_losses(cache + orders), shown_losses(cache)) == (orders, cache)


@pytest.mark.parametrize(("name", "verdict"), [("cache", "pass"), ("orders", "fail")])
def test_a_backup_need_not_have_a_cache(name, verdict):
    plan = plan_for(application(load=PAGE, loads={name: CACHE if name == "cache" else DATABASE}))
    writes = [write(number, number / 10, generator="observer1-1") for number in range(40)]
    read = ReadBack(place=name, generators=["observer1-1"], at_s=100, found={})
    records = RunRecords(plan, operations=writes, reads=[read], rehearsal=SimpleNamespace(unsaved_s=(5, 50)))
    evidence = RunEvidence(plan, records)
    evidence.faults = []
    assert [one.verdict for one in lost_writes.judge(evidence)] == [verdict]
