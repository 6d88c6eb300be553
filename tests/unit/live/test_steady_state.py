# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The steady state, judged from the hosts' answers before and after a run."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import tasks
from ansible_collections.foundation.testbed.plugins.module_utils.monitor import prometheus
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.admission import (
    Admission,
    refuse_unsteady,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.exit_status import ExitStatus
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import steady_state
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.steady_state import (
    judged,
    not_awaited,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import SteadyStates
from ansible_collections.foundation.testbed.tests.support.small_run import by_rule, plan

NODES = ["n1", "n2", "n3"]


def after_verdicts(planned, steady):
    evidence = by_rule(steady_state, planned, run={"steady_state": steady.model_dump(by_alias=True)})
    return [(judgement.verdict, judgement.reason) for judgement in evidence.judged]


def answers(state, *values):
    """Return one answer for each node; "gone" stands for a node that could not be reached."""
    answer = [{"unreachable": True} if v == "gone" else {"health": {state: v}} for v in values]
    return dict(zip(NODES, answer, strict=True))


CLOSE = {"state": "lag", "below": 10, "nodes": "all"}
LED = {"state": "leader", "is": True, "nodes": "any"}
RATE = {"promql": "sum(up)", "at_least": 3}


def wanted(*conditions):
    return plan(steady_state=list(conditions)).steady_state


@pytest.mark.parametrize(
    ("condition", "given", "held", "words"),
    [
        (CLOSE, answers("lag", 0, 9, 3), True, ""),
        (CLOSE, answers("lag", 0, 12, 12), False, "lag was 12 on n2, n3; expected: below 10 on all nodes"),
        (CLOSE, answers("lag", 0, None, 3), False, "lag was not reported on n2"),
        (CLOSE, answers("lag", 0, "gone", 3), None, "lag could not be read on n2"),
        (CLOSE, answers("lag", 50, "gone", 3), False, "lag was 50 on n1"),
        (LED, answers("leader", False, True, False), True, ""),
        (LED, answers("leader", False, True, "gone"), True, ""),
        (LED, answers("leader", False, False, False), False,
         "leader was false on n1, n2, n3; expected: true on any"),
        (LED, answers("leader", False, "gone", False), None, "leader could not be read on n2"),
        (RATE, {"observer1": {"queries": {"sum(up)": {"values": [3.0]}}}}, True, ""),
        (RATE, {"observer1": {"queries": {"sum(up)": {"values": [4.0, 2.0]}}}}, False,
         "sum(up) was 4, 2; expected: at least 3"),
        (RATE, {"observer1": {"queries": {"sum(up)": {"error": "no value"}}}}, None, "no value"),
        (RATE, {"observer1": {"unreachable": True}}, None, "the observer did not answer"),
    ],
)  # fmt: skip
def test_a_condition_holds_does_not_or_is_not_known(condition, given, held, words):
    (entry,) = judged(wanted(condition), NODES, given)
    assert entry.held is held and words in entry.reason
    record = entry.model_dump(by_alias=True)
    assert record == {**condition, "held": held, "actual": entry.actual, "reason": entry.reason}


def test_without_a_node_of_the_system_nothing_is_known():
    assert judged(wanted(CLOSE), [], {})[0].held is None


def test_a_run_is_refused_where_the_steady_state_does_not_hold():
    admission = Admission()
    refuse_unsteady(admission, judged(wanted(CLOSE, LED), NODES, answers("lag", 0, 50, 0)))
    assert admission.status == ExitStatus.CLUSTER_NOT_HEALTHY
    assert "lag was 50 on n2" in admission.reasons[0] and "leader" in admission.reasons[1]


PLAN = plan(steady_state=[CLOSE])


@pytest.mark.parametrize(
    ("values", "verdict", "words"),
    [
        ((0, 0, 0), "pass", ""),
        ((0, 0, 99), "fail", "not return to its steady state within 30 s of the end: lag was 99 on n3"),
        ((0, 0, "gone"), "unknown", "could not be checked within"),
    ],
)
def test_after_a_run_it_has_to_be_back(values, verdict, words):
    steady = SteadyStates(after=judged(wanted(CLOSE), NODES, answers("lag", *values)))
    (judgement,) = after_verdicts(PLAN, steady)
    assert judgement[0] == verdict and words in judgement[1]


def test_a_run_after_which_nobody_asked_is_unknown():
    assert [verdict for verdict, _ in after_verdicts(PLAN, SteadyStates())] == ["unknown"]
    assert after_verdicts(plan(), SteadyStates()) == []


def test_what_the_user_did_not_want_to_wait_for_is_not_known():
    missed, met = judged(
        wanted(CLOSE, LED), NODES, {n: {"health": {"lag": 99, "leader": True}} for n in NODES}
    )
    assert not_awaited(missed).held is None and "skipped the wait" in not_awaited(missed).reason
    assert not_awaited(met) is met


@pytest.mark.parametrize(
    ("answer", "values"),
    [
        (
            {"resultType": "vector", "result": [{"value": [1, "2.5"]}, {"value": [1, "3"]}]},
            {"values": [2.5, 3.0]},
        ),
        ({"resultType": "scalar", "result": [1, "7"]}, {"values": [7.0]}),
        ({"resultType": "vector", "result": []}, {"error": "it has no value"}),
        (prometheus.NotAnswered("refused"), {"error": "Prometheus does not answer (refused)"}),
        (prometheus.BadQuery("bad_data: x"), {"error": "bad_data: x"}),
    ],
)
def test_an_expression_has_values_or_an_error_in_words(monkeypatch, answer, values):
    def ask(_url, _path, _parameters):
        if isinstance(answer, Exception):
            raise answer
        return answer

    monkeypatch.setattr(prometheus, "ask", ask)
    state = tasks.ask_state(False, [{"promql": "x"}], 0.0, prometheus_url="http://127.0.0.1:9090")
    assert state == {"queries": {"x": values}}
