# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Only the lab's waiting during a failure excuses it. The fault lasts from 4 s to 20 s of 30 s."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.evidence import RunEvidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.machine import (
    is_starved,
    starvation_words,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.outage_periods import Period
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import (
    comeback,
    criteria,
    floating_addresses,
    named_checks,
    outages,
    recovery_step,
    single_points,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.verdict import apply_rule
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.waiting import waiting_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.columns import Columns
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import Holding
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_site import PlannedServingAgain
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.playbook_runs import PlaybookRun
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import (
    FaultEvidence,
    JudgedFault,
    NodeEvidence,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.sightings import Seen
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import (
    Return,
    RunMaps,
    SiteMap,
)
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for
from ansible_collections.foundation.testbed.tests.support.machine_load import (
    FULL,
    STARVED,
    readings,
    waiting_readings,
)
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
NODE = "app-1"
PAUSE = {"id": "hit", "type": "process", "action": "pause", "nodes": [NODE], "at": "4s", "for": "16s"}
PRESSURE = {"id": "hit", "type": "pressure", "resource": "cpu", "nodes": [NODE], "at": "4s", "for": "16s"}
ONLY_OTHERS = (0.001, 0.999, 0.0)
LOAD = Period(0.0, 30.0)


def waits(share, from_s=0, to_s=60, key="cpu_wait_s", **others):
    """Let one node wait for a share of each second in a period."""
    return lambda host, at_s: {key: share, **others} if host == NODE and from_s <= at_s < to_s else {}


def run(waiting, down=(), wanted=None, fault=PAUSE, load=ONLY_OTHERS, ledger=(), latency_s=0.01):
    """Return the evidence of a run whose requests fail in the periods `down`."""
    wanted = wanted or {"longest_outage": "5s"}
    cluster = application(load={"url": "http://app/", "connections": "new"})
    plan = plan_for(cluster, duration="30s", conditions=[fault], success_criteria=wanted)
    cpu = waiting_readings(plan.hosts, waiting, load)
    cpu = [reading | {"after_load": reading["t_s"] > 30} for reading in cpu]
    evidence = RunEvidence(plan, RunRecords(plan, {"provider": "container"}, cpu=cpu, ledger=list(ledger)))
    times = {"applied_s": 4.0, "reverted_s": 20.0, "proved": True}
    proof = FaultEvidence(nodes={NODE: NodeEvidence(**times)})
    evidence.faults = [JudgedFault(id="hit", type=fault["type"], targets=[NODE], evidence=proof, **times)]
    due_s = np.arange(1500) / 50
    answered = np.array([not any(from_s <= at_s < to_s for from_s, to_s in down) for at_s in due_s])
    zeros = np.zeros(len(due_s), np.int16)
    evidence.columns = Columns(
        due_s, due_s + latency_s, zeros + 99.0, zeros, answered, zeros, ("command",), zeros, ("run",)
    )
    evidence.measurable = replace(evidence.measurable, incomplete="")
    evidence.aborted = None
    return evidence


def verdict(rule, evidence):
    """Return the verdict of a rule's first judgement; only starvation may make it unknown."""
    judgement = next(apply_rule(rule, evidence))
    assert judgement.verdict != "unknown" or judgement.excuse.name == "a starved machine"
    return judgement.verdict


@pytest.mark.parametrize(
    ("down", "waiting", "expected"),
    [
        ([(4, 12)], waits(0.05), "fail"),
        ([(4, 12)], waits(0.3), "fail"),
        ([(4, 12)], waits(0.4), "unknown"),
        ([(4, 12)], waits(0.95, 13, 30), "fail"),
        ([(4, 9.1)], waits(0.05), "fail"),
        ([(4, 9.1)], waits(0.15), "unknown"),
        ([(14.5, 20)], waits(0.15), "fail"),
        ([(14.5, 20)], waits(0.3), "unknown"),
        ([(4, 20)], waits(0.6), "unknown"),
        ([(4, 14), (21, 27)], waits(0.95, 4, 14), "fail"),
    ],
    ids=[
        "hardly waited", "less than the excess", "more than the excess", "at another time",
        "just over the limit, hardly waited", "just over the limit", "until the heal",
        "until the heal, starved", "severely starved", "only one of two outages",
    ],
)  # fmt: skip
def test_waiting_excuses_only_an_outage_that_it_can_explain(down, waiting, expected):
    assert verdict(outages, run(waiting, down)) == expected


def test_records_without_waiting_are_judged_by_the_share_of_others():
    evidence = run(waits(0.0), [(4, 20)])
    evidence.records.cpu = readings(evidence.plan.hosts, *STARVED)
    assert verdict(outages, evidence) == "unknown"
    assert evidence.machine.waited is None and "took 75%" in starvation_words(evidence.machine)


@pytest.mark.parametrize(
    ("wanted", "down", "too_little", "enough"),
    [
        ({"error_rate": 0.1}, [(4, 10)], waits(0.95, 11, 30), waits(0.6, 4, 10)),
        ({"system_availability": 0.9}, [(4, 8)], waits(0.2), waits(0.3)),
        ({"recovery_time": "1s"}, [(20, 23)], waits(0.95, 0, 20), waits(0.9, 20, 23)),
        ({"throughput": 45}, [(4, 13)], waits(0.2), waits(0.3)),
        ({"average_response_time": 100}, [], waits(0.2), waits(0.4)),
    ],
)
def test_each_criterion_needs_enough_waiting_at_its_own_time(wanted, down, too_little, enough):
    assert verdict(criteria, run(too_little, down, wanted, latency_s=0.4)) == "fail"
    assert verdict(criteria, run(enough, down, wanted, latency_s=0.4)) == "unknown"


@pytest.mark.parametrize(
    ("rule", "wanted"),
    [(criteria, {"error_rate": 0.1}), (criteria, {"throughput": 45}), (outages, {"longest_outage": "5s"})],
)
@pytest.mark.parametrize(
    ("down", "latency_s", "waiting", "expected"),
    [
        ([(1, 2), (4, 26)], 1.0, waits(0.3), "unknown"),
        ([(1, 2), (4, 26)], 1.0, waits(0.2), "fail"),
        ([(1, 2), (4, 26)], 0.01, waits(0.3), "fail"),
        ([(3.5, 26)], 1.0, waits(0.3), "fail"),
    ],
    ids=["overloaded", "not starved", "refused at once", "still open when the fault began"],
)
def test_timeouts_before_any_fault_show_that_starvation_has_overloaded_the_lab(
    rule, wanted, down, latency_s, waiting, expected
):
    evidence = run(waiting, down, wanted)
    columns = evidence.columns
    columns.timeout_s[:] = 1.0
    columns.complete_s[~columns.answered] = columns.intended_s[~columns.answered] + latency_s
    assert verdict(rule, evidence) == expected


@pytest.mark.parametrize(("waiting", "expected"), [(waits(0.9, 0, 20), "fail"), (waits(0.4), "unknown")])
def test_two_holders_are_excused_only_by_waiting_in_their_time(waiting, expected):
    evidence = run(waiting)
    evidence.holdings = [
        Holding(address="10.0.0.9", node=node, from_s=from_s, to_s=28)
        for node, from_s in zip(evidence.plan.hosts, (0, 21), strict=False)
    ]
    assert verdict(floating_addresses, evidence) == expected


@pytest.mark.parametrize(
    ("units", "waiting", "expected"),
    [
        ({}, waits(0.4, 30), "unknown"),
        ({}, waits(0.95, 0, 30), "fail"),
        ({"abandoned": ["db.service"]}, waits(0.95), "fail"),
        ({"exited": ["db.service"]}, waits(0.95), "fail"),
        ({"exited": ["db.service"], "timed_out": ["db.service"]}, waits(0.95), "unknown"),
        ({"exited": ["db.service"], "timed_out": ["db.service"]}, waits(0.05), "fail"),
        ({"exited": ["db.service", "web.service"], "timed_out": ["db.service"]}, waits(0.95), "fail"),
    ],
)
def test_a_server_that_stays_down_is_excused_only_if_more_time_might_have_helped(units, waiting, expected):
    entry = {"event": "unhealthy", "node": NODE, "waited_s": 30, **units}
    assert verdict(comeback, run(waiting, ledger=[entry])) == expected


@pytest.mark.parametrize(
    ("abandoned", "waiting", "expected"),
    [([], waits(0.9), "unknown"), ([], waits(0.9, 50), "fail"), (["db.service"], waits(0.9), "fail")],
)
def test_a_needed_step_is_excused_only_by_waiting_before_it(abandoned, waiting, expected):
    entry = {"event": "recovery_step", "node": NODE, "began_s": 50.0, "abandoned": abandoned}
    assert verdict(recovery_step, run(waiting, ledger=[entry])) == expected


@pytest.mark.parametrize(
    ("waiting", "keys", "starved"),
    [
        (waits(0.02), {}, False),
        (waits(0.8), {}, True),
        (waits(0.8, throttled_s=0.8), {}, False),
        (waits(0.8, used_s=0.95), {}, False),
        (waits(0.8), {"load": FULL}, False),
        (waits(0.8, 4, 20), {}, True),
        (waits(0.8, 4, 20), {"fault": PRESSURE}, False),
        (waits(0.0), {"load": (0.2, 0.0, 0.3)}, True),
        (waits(0.8, key="disk_wait_s"), {}, False),
        (waits(0.8, 4, 20, "disk_wait_s"), {}, True),
        (waits(0.8, 4, 20, "disk_wait_s"), {"fault": PRESSURE}, False),
    ],
    ids=[
        "others without waiting", "waiting for others", "throttled", "at its own limit", "its own nodes",
        "during a pause", "during its own pressure", "steal time", "its usual writes", "a stalled disk",
        "a disk under pressure",
    ],
)  # fmt: skip
def test_a_lab_is_starved_only_by_waiting_that_it_has_not_caused(waiting, keys, starved):
    assert is_starved(run(waiting, **keys).machine) is starved


def test_waiting_for_the_labs_own_playbook_is_not_starvation():
    evidence = run(waits(0.8))
    evidence.records.playbooks = {
        "up": PlaybookRun(fault="up", status="running", from_s=0, to_s=30, cpu_s=58)
    }
    assert evidence.waiting.share_of(LOAD) < 0.1


def test_the_waiting_of_a_node_counts_from_its_boot():
    evidence = run(waits(0.0))
    for reading in evidence.records.cpu:
        if reading["node"] == NODE and reading["t_s"] >= 10:
            reading.update(used_s=0.01, cpu_wait_s=0.7, disk_wait_s=0.0, throttled_s=0.0)
    assert evidence.waiting.within(LOAD) == pytest.approx(0.7, abs=0.01)


def test_no_readings_give_more_waiting_than_there_was_time():
    plan = run(waits(0.0)).plan
    keys = st.sampled_from(sorted(set(waiting_readings(["n1"])[0]) - {"node"}))
    counters = st.dictionaries(keys, st.floats() | st.floats(0, 40) | st.none() | st.text(max_size=1))

    @given(st.lists(st.tuples(st.sampled_from(plan.hosts), counters), max_size=8))
    def check(own):
        made_up = [{"node": node, "cpu_wait_s": 0.0, **values} for node, values in own]
        waiting = waiting_of(plan, [*made_up, *waiting_readings(plan.hosts, until_s=1)], [])
        assert 0 <= waiting.within(LOAD) <= LOAD.length_s + 1e-6

    check()


@pytest.mark.parametrize(
    ("waiting", "expected"),
    [(waits(0.05), "fail"), (waits(0.4), "fail"), (waits(0.95, 0, 30), "fail"), (waits(0.6, 30), "unknown")],
    ids=["only others were busy", "starved", "starved only during the load", "severely starved"],
)
def test_a_check_that_stays_violated_is_excused_only_by_severe_waiting_after_the_load(waiting, expected):
    evidence = run(waiting)
    evidence.plan.checks = plan_for(application(eventually={"issued": "x"})).checks
    same = {"name": "issued", "rule": "eventually", "node": NODE, "phase": "after", "result": "found"}
    evidence.records.sightings = [Seen(**same, size=1, t_s=at_s) for at_s in (30, 40, 50, 60, 70)]
    assert verdict(named_checks, evidence) == expected


def judge_return(returned, waiting):
    evidence = run(waiting, down=[(4, 20)])
    promise = PlannedServingAgain(fault="hit", nodes=[NODE], within_s=5)
    evidence.plan = evidence.plan.model_copy(update={"serving_again": promise})
    evidence.records = replace(
        evidence.records, maps=RunMaps(baseline=SiteMap(), before=SiteMap(), returned=returned)
    )
    (judgement,) = apply_rule(single_points, evidence)
    return judgement


@pytest.mark.parametrize(
    ("returned", "waiting", "expected", "is_excused"),
    [
        (Return(missing_s=25.8), waits(0.2), "unknown", True),
        (Return(missing_s=22, whole_s=22.5), waits(0.05), "pass", False),
        (Return(missing_s=24.8, whole_s=25.3), waits(0.05), "unknown", False),
        (None, waits(0.05), "unknown", False),
        (Return(missing_s=28, whole_s=28.5), waits(0.05), "fail", False),
        (Return(missing_s=28, whole_s=28.5), waits(0.95, 0, 19), "fail", False),
        (Return(missing_s=28, whole_s=28.5), waits(0.6), "unknown", True),
        (Return(missing_s=29), waits(0.05), "fail", False),
    ],
    ids=[
        "held up until the end", "in time", "too close", "not watched", "late", "starved earlier",
        "starved meanwhile", "never back",
    ],
)  # fmt: skip
def test_a_single_point_must_serve_again_in_time_unless_waiting_explains_its_delay(
    returned, waiting, expected, is_excused
):
    judgement = judge_return(returned, waiting)
    assert (judgement.verdict, bool(judgement.excuse)) == (expected, is_excused)


@pytest.mark.parametrize(
    ("returned", "words"),
    [(Return(missing_s=22), "The load ended before"), (Return(missing_s=24.8, whole_s=25.3), "too close")],
)
def test_an_undecided_return_says_whether_the_load_was_too_short(returned, words):
    judgement = judge_return(returned, waits(0.05))
    assert judgement.verdict == "unknown"
    assert words in judgement.summary
