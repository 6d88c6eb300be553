# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Outages in seconds, and two holders of a floating address. The fault lasts from 4 s to 20 s of 30 s."""

from __future__ import annotations

import random
from dataclasses import replace

import numpy as np
import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.faults._press_oom import misled_policy
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.criteria import evaluate
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.evidence import RunEvidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.measures import Evidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.outage_periods import (
    Requests,
    sent_outages,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.outages import cost_of, find_outages
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import (
    floating_addresses,
    restarts,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules.command_load import (
    command_problems,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.columns import Columns
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import Outage
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_faults import PlannedRehearsal
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.rehearsal import Rehearsal
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import (
    FaultEvidence,
    JudgedFault,
    NodeEvidence,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
CRASH = {"id": "hit", "type": "process", "action": "kill", "nodes": ["app-1"], "at": "4s", "for": "16s"}
WORKS, REFUSED, TIMES_OUT = (True, 0.01), (False, 0.01), (False, 2.0)
ONE_CLIENT = {"url": "http://app/", "connections": "new"}


def plan_with(load=ONE_CLIENT, fault=CRASH, criteria=None, **keys):
    criteria = criteria or {"longest_outage": "5s"}
    cluster = application(load=load)
    return plan_for(cluster, duration="30s", conditions=[fault], success_criteria=criteria, **keys)


def applied(plan, node="app-1"):
    (fault,) = plan.faults
    times = {"applied_s": fault.start_s, "reverted_s": fault.end_s, "proved": True}
    evidence = FaultEvidence(nodes={node: NodeEvidence(**times)})
    return [JudgedFault(id=fault.id, type=fault.type, targets=[node], evidence=evidence, **times)]


def columns_of(rows, clients=("command",), client=None):
    due_s, answered, took_s = map(np.array, zip(*rows, strict=True))
    zeros = np.zeros(len(rows), np.int16)
    client = zeros if client is None else np.array(client)
    return Columns(due_s, due_s + took_s, zeros + 99.0, zeros, answered, client, clients, zeros, ("run",))


def at_rate(behave, seconds=30):
    return columns_of([(number / 50, *behave(number / 50)) for number in range(50 * seconds)])


def one_waiting_user(behave):
    rows = []
    now_s = 0.0
    while now_s < 30:
        rows.append((now_s, *behave(now_s)))
        now_s += max(rows[-1][2], 0.1)
    return columns_of(rows)


def down(*periods, how=REFUSED):
    return lambda at_s: how if any(from_s <= at_s < to_s for from_s, to_s in periods) else WORKS


def judged(plan, columns):
    return evaluate(plan.criteria[0], Evidence(plan, RunRecords(plan), columns, applied(plan)))


def cost(plan, columns):
    faults = applied(plan)
    return cost_of(faults[0], plan, columns, faults, find_outages(plan, columns, faults).found).words


def test_failing_over_and_failing_back_are_shown_apart():
    words = cost(plan_with(), at_rate(down((4, 7.3), (21, 24.5))))
    assert words == "3.3 s, 165 requests failed; after the fault 3.5 s, 175 requests failed"


@pytest.mark.parametrize(
    ("from_s", "how", "began_before"),
    [(2, REFUSED, True), (2, TIMES_OUT, True), (3.6, TIMES_OUT, False), (4, REFUSED, False)],
)
def test_an_outage_that_showed_before_the_fault_fails_the_run_but_is_not_the_cost_of_the_fault(
    from_s, how, began_before
):
    plan = plan_with()
    columns = at_rate(down((from_s, 12), how=how))
    assert [outage.began_before for outage in find_outages(plan, columns, applied(plan)).found] == [
        began_before
    ]
    assert cost(plan, columns).startswith("none") == began_before
    assert judged(plan, columns).verdict == "fail"


@pytest.mark.parametrize(("from_s", "verdict"), [(19.8, "pass"), (19.5, "unknown")])
def test_a_failback_may_hit_requests_that_were_due_just_before_the_heal_but_no_earlier_ones(from_s, verdict):
    plan = plan_with(fault={**CRASH, "hold": True})
    assert judged(plan, at_rate(down((from_s, 21.5)))).verdict == verdict


@pytest.mark.parametrize(("resolution_ms", "failed"), [(50, 47), (100, 50), (2000, 50), (None, 45)])
def test_requests_that_fail_while_a_fault_is_applied_are_its_cost_but_no_earlier_ones(resolution_ms, failed):
    plan = plan_with()
    node = NodeEvidence(applied_s=4.105, apply_resolution_ms=resolution_ms, proved=True)
    fault = applied(plan)[0].model_copy(
        update={"applied_s": node.applied_s, "evidence": FaultEvidence(nodes={"app-1": node})}
    )
    assert cost_of(fault, plan, at_rate(down((3, 5))), [fault], []).failed == failed


def test_an_outage_after_the_heal_fails_the_criterion_too():
    criterion = judged(plan_with(), at_rate(down((4, 5), (21, 27))))
    assert (criterion.verdict, criterion.actual) == ("fail", 6)
    assert "after the end of fault hit" in criterion.reason


@pytest.mark.parametrize(("to_s", "length"), [(12.74, "8.8"), (9.02, "5.1"), (9.1, "5.1")])
def test_an_outage_has_one_length_which_never_seems_to_be_within_a_limit_that_it_broke(to_s, length):
    columns = at_rate(down((4, to_s)))
    criterion = judged(plan_with(), columns)
    assert criterion.reason.startswith(
        f"longest_outage {length} s, allowed 5 s. An outage of {length} s began"
    )
    assert str(criterion.actual) == length
    assert cost(plan_with(), columns).startswith(f"{length} s, ")


def test_the_criterion_has_the_length_of_its_example_although_the_requests_prove_a_little_less():
    columns = one_waiting_user(down((4, 14.3), how=(False, 0.3)))
    criterion = judged(plan_with("curl app"), columns)
    assert f"An outage of {criterion.actual:.1f} " in criterion.reason
    assert Outage(from_s=0, to_s=34.6, proved_s=34.46).least_s == 34.6
    assert Outage(from_s=0, to_s=34.6, proved_s=30.04).words == "30.1 to 34.6 s"


def test_an_outage_within_its_limit_is_not_rounded_beyond_it():
    criterion = judged(plan_with(criteria={"longest_outage": "2250ms"}), at_rate(down((4, 6.22))))
    assert (criterion.verdict, criterion.actual) == ("pass", 2.22)


def test_requests_that_wait_for_a_paused_server_are_an_outage_until_the_heal():
    columns = at_rate(lambda at_s: (True, 20.01 - at_s) if 4 <= at_s < 20 else WORKS)
    assert cost(plan_with(fault=CRASH | {"action": "pause"}), columns) == "at least 15.1 s, 0 requests failed"


def test_a_fault_that_is_healed_before_the_allowed_time_proves_no_failover():
    criterion = judged(plan_with(fault=CRASH | {"for": "3s", "hold": True}), at_rate(down((4, 7))))
    assert criterion.verdict == "unknown"
    assert "Let the fault outlast" in criterion.reason


def test_the_end_of_a_crash_changes_nothing_if_no_unit_stayed_down():
    assert judged(plan_with(fault=CRASH | {"for": "3s"}), at_rate(down((4, 7)))).verdict == "pass"


def test_an_outage_that_the_end_of_the_load_cuts_short_does_not_pass():
    assert judged(plan_with(), at_rate(down((27, 30)))).verdict == "unknown"


@pytest.mark.parametrize(("share", "verdict"), [(0.5, "fail"), (0.25, "fail"), (0.02, "pass")])
def test_one_dead_backend_among_few_is_one_long_outage(share, verdict):
    rng = random.Random(1)
    columns = at_rate(lambda at_s: REFUSED if 4 <= at_s < 20 and rng.random() < share else WORKS)
    criterion = judged(plan_with(), columns)
    assert criterion.verdict == verdict
    assert criterion.actual > 15 or criterion.actual == 0


def test_the_share_and_the_time_can_be_set():
    half = at_rate(lambda at_s: REFUSED if 4 <= at_s < 20 and round(at_s * 50) % 2 else WORKS)
    slow = at_rate(down((4, 20), how=(True, 0.3)))
    assert judged(plan_with(outage={"failing": "60%"}), half).verdict == "pass"
    assert judged(plan_with(), slow).verdict == "pass"
    assert judged(plan_with(outage={"slow": "200ms"}), slow).verdict == "fail"


def test_a_load_that_is_always_slow_measures_nothing():
    criterion = judged(plan_with("make test"), one_waiting_user(lambda _at_s: (True, 2.0)))
    assert criterion.verdict == "unknown"
    assert "raise outage.slow" in criterion.reason


@pytest.mark.parametrize(
    ("behave", "verdict"),
    [
        (down((4, 6), how=TIMES_OUT), "pass"),
        (down((4, 8.5), how=TIMES_OUT), "unknown"),
        (down((4, 4.15), how=(True, 12.0)), "unknown"),
        (down((4, 14), how=TIMES_OUT), "fail"),
    ],
)
def test_a_waiting_user_decides_only_what_both_bounds_agree_on(behave, verdict):
    assert judged(plan_with("curl app"), one_waiting_user(behave)).verdict == verdict


@pytest.mark.parametrize(("wanted", "verdict"), [(0.9, "unknown"), (0.3, "pass"), (0.99, "fail")])
def test_waiting_does_not_turn_eighteen_seconds_of_thirty_into_high_availability(wanted, verdict):
    plan = plan_with("curl app", criteria={"system_availability": wanted})
    assert judged(plan, one_waiting_user(down((4, 22), how=TIMES_OUT))).verdict == verdict


@pytest.mark.parametrize(("failing", "outages"), [("n4", 0), ("n1", 1), ("failover", 1)])
def test_only_the_clients_that_are_pinned_to_the_hit_node_do_not_count(failing, outages):
    plan = Plan.model_validate(Shape().plan())
    clients = ("failover", "n1", "n4")
    columns = at_rate(down((15, 35)), 60)
    client = np.arange(len(columns)) % 3
    answered = columns.answered | (client != clients.index(failing))
    columns = replace(columns, answered=answered, client=client, clients=clients)
    (fault,) = applied(plan, "n4")
    fault.evidence.nodes["n1"] = fault.evidence.nodes["n4"]
    assert len(find_outages(plan, columns, [fault]).found) == outages


def test_a_pinned_client_does_not_count_while_the_fault_of_its_node_is_applied():
    plan = Plan.model_validate(Shape().plan())
    start_s = plan.faults[0].start_s
    columns = at_rate(down((start_s + 0.1, start_s + 2)), 60)
    client = np.arange(len(columns)) % 2
    answered = columns.answered | (client == 0)
    columns = replace(columns, answered=answered, client=client, clients=("failover", "n4"))
    node = NodeEvidence(applied_s=start_s + 2, apply_resolution_ms=2000, proved=True)
    fault = applied(plan, "n4")[0].model_copy(
        update={"applied_s": node.applied_s, "evidence": FaultEvidence(nodes={"n4": node})}
    )
    assert cost_of(fault, plan, columns, [fault], []).failed == 0


def periods_of(answered):
    due_s = np.arange(len(answered)) / 50
    return sent_outages(Requests(due_s, due_s, np.array(answered), due_s), 0.1, 1.0, at_rate=True)


@given(st.integers(0, 300), st.integers(6, 300))
def test_a_total_outage_is_measured_to_the_request(start, length):
    (period,) = periods_of([not start <= number < start + length for number in range(600)])
    assert period == pytest.approx((start / 50, (start + length) / 50))


@given(st.sets(st.integers(0, 299)), st.sets(st.integers(0, 299)))
def test_more_failures_never_shorten_the_longest_outage(some, more):
    def longest_s(failed):
        periods = periods_of([number not in failed for number in range(300)])
        return max((period.length_s for period in periods), default=0)

    assert longest_s(some | more) >= longest_s(some)


def holds(node, at_s, *addresses):
    return {"event": "holds", "node": node, "t_s": at_s, "addresses": list(addresses)}


def on_two_holders(plan, ledger, node="app-1", rehearsal=None):
    evidence = RunEvidence(plan, RunRecords(plan, ledger=ledger, rehearsal=rehearsal))
    evidence.faults = applied(plan, node)
    evidence.aborted = None
    return [(one.verdict, one.summary) for one in floating_addresses.judge(evidence)]


TAKEN_OVER = [holds("app-1", 0, "10.0.0.9"), holds("app-2", 7, "10.0.0.9")]
GIVEN_BACK = [*TAKEN_OVER, holds("app-2", 21)]


def test_two_holders_after_a_crash_fail_although_no_request_does():
    summary = "app-1 and app-2 both had 10.0.0.9 for 14.0 s, from 7.0 s; allowed 5 s."
    assert on_two_holders(plan_with(), GIVEN_BACK) == [("fail", summary)]


@pytest.mark.parametrize("lasting", [{"hold": True}, {"action": "pause"}])
def test_a_fault_explains_two_holders_only_on_their_nodes_and_until_its_end(lasting):
    plan = plan_with(fault=CRASH | lasting)
    assert on_two_holders(plan, GIVEN_BACK) == []
    assert on_two_holders(plan, GIVEN_BACK, node="queue")[0][0] == "fail"
    assert "at least 10.0 s, from 20.0 s" in on_two_holders(plan, TAKEN_OVER)[0][1]


@pytest.mark.parametrize(("alone", "failures"), [("app-2", 0), ("queue", 1)])
def test_a_partition_explains_two_holders_only_if_it_lies_between_them(alone, failures):
    cut = {"id": "hit", "type": "partition", "shape": "alone", "nodes": [alone], "at": "4s", "for": "16s"}
    assert len(on_two_holders(plan_with(fault=cut), GIVEN_BACK)) == failures


def test_two_holders_that_only_the_heal_of_a_crash_has_ended_in_time_do_not_pass():
    plan = plan_with(fault=CRASH | {"for": "7s"})
    evidence = RunEvidence(plan, RunRecords(plan, ledger=[*TAKEN_OVER, holds("app-1", 11.2)]))
    evidence.faults = applied(plan)
    evidence.aborted = None
    assert [judgement.verdict for judgement in floating_addresses.judge(evidence)] == ["pass"]
    evidence.faults[0].stayed_down = {"app-1": ["keepalived.service"]}
    assert [judgement.verdict for judgement in floating_addresses.judge(evidence)] == ["unknown"]


def test_a_node_without_power_holds_nothing():
    off = {"id": "hit", "type": "power", "action": "off", "nodes": ["app-1"], "at": "4s", "for": "8s"}
    assert on_two_holders(plan_with(fault=off), TAKEN_OVER) == []


@pytest.mark.parametrize(("replaced", "verdicts"), [("app-1", []), ("queue", ["fail"])])
def test_a_node_that_is_replaced_holds_nothing(replaced, verdicts):
    plan = plan_with()
    plan.faults[0].targets = [replaced]
    plan.faults[0].rehearsal = PlannedRehearsal(kind="replacement", deploy={"limit_s": 60})
    rehearsal = Rehearsal(fault="hit", from_s=4, replaced_s=6)
    assert [verdict for verdict, _summary in on_two_holders(plan, TAKEN_OVER, "queue", rehearsal)] == verdicts


def test_without_the_criterion_two_holders_are_a_note():
    ((verdict, summary),) = on_two_holders(plan_with(criteria={"error_rate": 0.5}), GIVEN_BACK)
    assert verdict == "pass"
    assert "Only `longest_outage` judges that" in summary


@pytest.mark.parametrize(("address", "is_load"), [("10.0.0.9", True), ("10.0.0.1", False)])
def test_traffic_to_an_address_that_a_node_has_held_is_load(address, is_load):
    plan = plan_with()
    records = RunRecords(plan, ledger=TAKEN_OVER, load=[{"sent_elsewhere_s": {address: [5.0]}}])
    assert (list(command_problems(plan, records, [])) == []) == is_load


@pytest.mark.parametrize(("holder", "verdicts"), [("app-1", []), ("app-2", ["unknown"])])
def test_a_fault_that_has_missed_the_holder_decides_nothing(holder, verdicts):
    plan = plan_with().model_copy(update={"holders": {"10.0.0.9": holder}})
    assert [verdict for verdict, _summary in on_two_holders(plan, TAKEN_OVER[:1])] == verdicts


@pytest.mark.parametrize(
    ("promise", "state", "verdicts"),
    [
        ({}, "down", ["fail"]),
        ({"restarts": False}, "down", ["fail"]),
        ({"restarts": "queue"}, "down", ["fail"]),
        ({"may_stay_down": {"queue": "It is only a cache."}}, "down", ["fail"]),
        ({"may_stay_down": {"app": "An operator starts it."}}, "down", ["pass"]),
        ({}, "starting", ["unknown"]),
        ({"may_stay_down": {"app": "An operator starts it."}}, "starting", []),
    ],
)
def test_a_unit_that_stays_down_fails_unless_it_is_accepted_by_name(promise, state, verdicts):
    plan = plan_for(application(**promise), duration="30s", conditions=[CRASH])
    look = {"event": "before_heal", "fault": "hit", "node": "app-1", "t_s": 19.9, "down": [], "starting": []}
    evidence = RunEvidence(plan, RunRecords(plan, ledger=[look | {state: plan.logs.units}]))
    evidence.faults = applied(plan)
    assert [judgement.verdict for judgement in restarts.judge(evidence)] == verdicts


@pytest.mark.parametrize(
    ("promise", "properties", "is_down", "verdicts"),
    [
        (True, {"Restart": "on-abort", "OOMPolicy": "stop"}, False, ["unknown"]),
        (False, {"Restart": "on-abort", "OOMPolicy": "stop"}, False, ["pass"]),
        (True, {"Restart": "on-abort", "OOMPolicy": "stop"}, True, ["fail"]),
        (True, {"Restart": "on-abort", "OOMPolicy": "continue"}, False, []),
        (True, {"Restart": "on-failure", "OOMPolicy": "stop"}, False, []),
    ],
)
def test_a_restart_that_needs_systemd_to_miss_the_oom_kill_does_not_pass(
    promise, properties, is_down, verdicts
):
    kill = {"id": "hit", "type": "pressure", "resource": "oom", "nodes": ["app-1"], "at": "4s", "for": "16s"}
    plan = plan_for(
        application(may_stay_down={} if promise else {"app": "Known."}), duration="30s", conditions=[kill]
    )
    (unit,) = plan.logs.units
    look = {"event": "before_heal", "fault": "hit", "node": "app-1", "t_s": 19.9, "starting": []}
    evidence = RunEvidence(plan, RunRecords(plan, ledger=[look | {"down": [unit] if is_down else []}]))
    evidence.faults = applied(plan)
    if policy := misled_policy(properties):
        evidence.faults[0].evidence.nodes["app-1"].figures["misled_policy"] = {unit: policy}
    assert [judgement.verdict for judgement in restarts.judge(evidence)] == verdicts


def test_an_expression_may_still_have_the_name_of_the_criterion():
    plan = plan_with(criteria={"longest_outage": {"promql": "up", "at_least": 1}})
    assert plan.criteria[0].query == "up"


@pytest.mark.parametrize(("node", "verdicts"), [("app-1", []), ("other", ["unknown"])])
def test_a_late_restart_is_decided_only_if_the_heal_has_not_hurried_it(node, verdicts):
    plan = plan_for(application(), duration="30s", conditions=[CRASH])
    look = {"event": "before_heal", "node": "app-1", "fault": "hit", "t_s": 20, "starting": plan.logs.units}
    gone = {"event": "gone", "node": node, "fault": "hit", "restarts_unaided": True}
    evidence = RunEvidence(plan, RunRecords(plan, ledger=[look | {"down": []}, gone]))
    evidence.faults = applied(plan)
    assert [judgement.verdict for judgement in restarts.judge(evidence)] == verdicts
