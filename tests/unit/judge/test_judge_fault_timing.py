# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A late fault is shown as late, and so are faults that changed places."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.faults import fault_results
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import fault_proof
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.markdown import summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.summary import verdict_table
from ansible_collections.foundation.testbed.tests.support.small_run import judge, plan
from ansible_collections.foundation.testbed.tests.support.synthetic_run import START_WALL_NS, Shape, write_run
from hypothesis import given
from hypothesis import strategies as st


def fault(name, start_s, end_s, events, program=(), **more):
    """Return a planned fault on n1 and its ledger; each event has its time and its fields."""
    planned = {"id": name, "type": "link", "start_s": start_s, "end_s": end_s, "for_s": end_s - start_s}
    lines = [
        {"node": "n1", "fault": name, "event": event, "t_s": at_s, **fields}
        | {"felt_ns": START_WALL_NS + round(at_s * 1e9)}
        for event, (at_s, fields) in events.items()
    ]
    return planned | {"targets": ["n1"], "nodes": {"n1": dict(program)}, **more}, lines


def by_agent(name, start_s, end_s, took_s=0.0, prepared_s=0.0, end_late_s=0.0, **more):
    evidence = {"present": True, "effective": True, "prepared_ms": prepared_s * 1000}
    events = {
        "check": (start_s - 1, {"able": True}),
        "apply": (start_s + took_s, {"resolution_ms": took_s * 1000}),
        "evidence": (end_s, evidence),
        "revert": (end_s + end_late_s, {"resolution_ms": 0.0}),
        "gone": (end_s + end_late_s, {"traces": []}),
    }
    return fault(name, start_s, end_s, events, **more)


def by_kernel(name, start_s, end_s, loaded_s=0.0, felt_until_s=None):
    events = {
        "check": (0.0, {"able": True, "lapses": True, "feels": True}),
        "load": (loaded_s, {}),
        "apply": (max(start_s, loaded_s), {"resolution_ms": None}),
        "evidence": (end_s - 0.2, {"present": True, "effective": True}),
        "revert": (felt_until_s or end_s, {"resolution_ms": 1.0}),
        "gone": (end_s + 1, {"traces": []}),
    }
    return fault(name, start_s, end_s, events)


def judged(*faults):
    ledger = [line for _, lines in faults for line in lines]
    return fault_results(plan(faults=[planned for planned, _ in faults]), ledger, START_WALL_NS)


def order_of(*faults):
    return [one.out_of_order for one in judged(*faults)]


@pytest.mark.parametrize(
    "late", [by_agent("a", 1, 5, took_s=2.7, prepared_s=2.65), by_kernel("a", 1, 5, loaded_s=3.7)]
)
def test_a_link_fault_that_is_seconds_late_is_not_proved(late):
    (one,) = judged(late)
    assert one.late_ms == 2700 and not one.proved and "it started 2.6" in one.reason


def test_a_slow_action_that_may_have_taken_effect_at_once_is_proved():
    (one,) = judged(by_agent("a", 1, 5, took_s=2.7))
    assert one.proved and one.late_ms == 2700


def test_a_fault_that_was_overtaken_says_so():
    sentence = "Fault a started at least 0.400 s after b started; the plan has it 0.100 s before."
    assert order_of(by_agent("a", 1, 4, took_s=0.6, prepared_s=0.5), by_kernel("b", 1.1, 3)) == [sentence, ""]


def test_faults_that_overlap_against_the_plan_or_fail_to_are_out_of_order():
    assert "a ended at least" in order_of(by_agent("a", 1, 2, end_late_s=0.5), by_kernel("b", 2.1, 3))[0]
    late = by_agent("a", 1, 4, took_s=0.6, prepared_s=0.5)
    assert "after b ended" in order_of(late, by_kernel("b", 0.5, 1.2))[0]


@pytest.mark.parametrize(
    "first",
    [
        by_agent("a", 1.9, 4, took_s=0.6),
        by_agent("a", 2, 4, took_s=0.6, prepared_s=0.5),
        by_agent("a", 1, 1.995, end_late_s=0.01),
        by_agent("a", 1, 2.9, end_late_s=0.5),
        by_agent("a", 1, 1.9, end_late_s=0.5, program={"blocked": {"n2": "192.0.2.2"}}),
        by_agent("a", 1, 1.9, end_late_s=0.5, when={"state": "leader"}),
        by_agent("a", 1, 1.9, end_late_s=0.5, until={"state": "leader"}),
        by_kernel("a", 1, 1.9, felt_until_s=2.5),
    ],
    ids=["unsure", "simultaneous", "slight", "two ends", "expired", "when", "until", "masked"],
)
def test_only_a_certain_change_of_a_planned_order_counts(first):
    assert order_of(first, by_kernel("b", 2, 3)) == ["", ""]


@given(st.lists(st.tuples(st.integers(0, 3000), st.integers(300, 3000), st.integers(0, 300)), max_size=5))
def test_faults_that_the_agent_begins_on_time_are_in_order(times_ms):
    faults = [
        by_agent(f"f{number}", at / 1000, (at + length) / 1000, took_s=took / 1000)
        for number, (at, length, took) in enumerate(times_ms)
    ]
    assert not any(order_of(*faults))


def test_the_terminal_and_the_summary_show_lateness_and_order(tmp_path):
    write_run(tmp_path, Shape())
    faults = judged(by_agent("a", 1, 4, took_s=0.6, prepared_s=0.5), by_kernel("b", 1.1, 3))
    notes = [one.reason for one in fault_proof.judge(SimpleNamespace(faults=faults)) if one.is_note]
    results = judge(tmp_path).model_copy(update={"faults": faults, "notes": notes})
    for text in (verdict_table(results), summary(results, None, {})):
        assert text.count(" s late") == 1 and "0.60 s late" in text and "after b started" in text
