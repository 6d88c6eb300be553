# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What any fault writes into the ledger, step by step, tested with a fault type that does nothing."""

from __future__ import annotations

import asyncio
import json
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import lifecycle
from ansible_collections.foundation.testbed.plugins.module_utils.agent.ledger import Ledger
from ansible_collections.foundation.testbed.plugins.module_utils.fault import Fault, fault_class, fault_kinds
from ansible_collections.foundation.testbed.tests.support.jumping_clock import JumpingClock

EVIDENCE_KINDS = {
    ("link", ""): "sum",
    ("clock", "skew"): "sum",
    ("clock", "step"): "seen",
    ("disk_fill", ""): "level",
    ("process", ""): "seen",
    ("partition", ""): "count",
}


class Idle(Fault):
    """A fault type that does nothing."""

    evidence_kind = "level"
    clock: JumpingClock

    def undo(self):
        return {"trace": "none"}

    def apply(self):
        pass

    def evidence(self):
        return {"present": True, "effective": True}

    @staticmethod
    def revert(undo):
        pass


@pytest.fixture
def lived(tmp_path, monkeypatch):
    """A function that runs a fault and returns its ledger."""

    def live(kind=Idle, **program):
        monkeypatch.setattr(lifecycle, "fault_class", lambda name: kind)
        clock = JumpingClock()
        monkeypatch.setattr(Idle, "clock", clock, raising=False)
        ledger = Ledger(tmp_path / "ledger.jsonl", "n1", clock)
        whole = {"id": "f", "type": "idle", "node": {}, "start_s": 0.2, "end_s": 0.9, "for_s": 0.7}
        asyncio.run(lifecycle.FaultRun("r", whole | program, clock, ledger, Mock()).live())
        return [json.loads(line) for line in (tmp_path / "ledger.jsonl").read_text().splitlines()]

    return live


def test_every_step_is_one_line_and_the_check_says_how_to_judge(lived):
    lines = lived()
    assert [line["event"] for line in lines] == [
        "check", "apply", "load", "evidence", "evidence", "revert", "gone", "record",
    ]  # fmt: skip
    assert lines[0]["evidence_kind"] == "level" and lines[0]["able"] is True


@pytest.mark.parametrize("is_leader", [True, False])
def test_a_fault_is_prepared_ahead_and_discarded_even_if_it_is_never_applied(lived, monkeypatch, is_leader):
    monkeypatch.setattr(lifecycle.system, "warm_up", lambda _system: None)
    monkeypatch.setattr(lifecycle.system, "leader_status", lambda _system: {"leader": is_leader})
    steps = []

    class Prepared(Idle):
        prepare_s = 2.0

        def prepare(self):
            steps.append(f"prepare at {self.clock.at_s:g}")

        def apply(self):
            steps.append("apply")

        def discard(self):
            steps.append("discard")

    lived(Prepared, start_s=5, end_s=6, where={"system": "etcd", "state": "leader", "is": True})
    assert steps == (["prepare at 3", "apply", "discard"] if is_leader else ["prepare at 3", "discard"])


def test_a_slow_node_looks_less_often_and_still_tells_what_it_saw(lived):
    """Observing without a pause would leave no processor time for the node's system."""

    looks = []

    class Slow(Idle):
        def observe(self):
            looks.append(round(self.clock.at_s, 3))
            self.clock.at_s += 0.35

    lines = lived(Slow, end_s=2.2)
    assert looks == [0.45, 0.95, 1.45, 1.95], "four of the seven that are due"
    assert sum(line["event"] == "evidence" for line in lines) >= 2
    assert lines[-1]["event"] == "record"


@pytest.mark.parametrize(("for_s", "short"), [(0.2, True), (0.999, True), (1, False)])
def test_the_check_says_whether_a_fault_is_short(lived, for_s, short):
    assert lived(end_s=0.2 + for_s, for_s=for_s)[0]["short"] is short


@pytest.mark.parametrize(("kind", "expected"), [("count", [0.21]), ("seen", [])])
def test_only_a_counted_effect_is_observed_right_after_its_start(lived, kind, expected):
    looks = []

    class Watched(Idle):
        evidence_kind = kind

        def observe(self):
            looks.append(self.clock.at_s)

    lived(Watched, end_s=0.4, for_s=0.2)
    assert looks == pytest.approx(expected)


def test_the_effect_of_a_fault_that_ends_just_before_is_not_taken_for_the_start(lived):
    class Second(Idle):
        lead_s, lapses, feels = 1.0, True, True

        def felt(self):
            return self.clock.at_s < 0.15 or 0.2 <= self.clock.at_s < 0.8

    assert next(line["t_s"] for line in lived(Second) if line["event"] == "apply") == 0.2


@pytest.mark.parametrize(("kind", "action"), EVIDENCE_KINDS)
def test_kinds_say_what_their_evidence_is(kind, action):
    fault = fault_class(kind).__new__(fault_class(kind))
    fault.program = {"action": action}
    assert fault.evidence_kind == EVIDENCE_KINDS[kind, action]


@pytest.mark.parametrize("kind", fault_kinds())
def test_every_kind_has_one_that_the_judge_knows(kind):
    if kind != "pressure":  # pressure defines it for each resource
        fault = fault_class(kind).__new__(fault_class(kind))
        fault.program = {"action": "step"}
        assert fault.evidence_kind in ("seen", "sum", "level", "count")


WHEN = {"when": {"state": "leader", "is": True, "system": "etcd", "within_s": 0.5}, "for_s": 0.6}


class Slow(Idle):
    """Takes some time to check whether the fault is possible."""

    able = True

    @staticmethod
    def capable(program):
        Slow.clock.at_s += 0.4
        return [] if Slow.able else ["it cannot"]


@pytest.fixture
def leads(monkeypatch):
    """A function that sets when the node's system becomes leader, in seconds after the start."""

    def from_s(at_s):
        async def reached(condition, clock, deadline_s):
            await clock.until(min(at_s, deadline_s))
            return {"leader": True} if at_s <= deadline_s else None

        monkeypatch.setattr(lifecycle.states, "reached", reached)

    return from_s


def test_a_node_is_asked_before_the_state_so_that_the_act_comes_right_after(lived, leads):
    leads(0.7)
    lines = lived(Slow, **WHEN)
    assert [line["event"] for line in lines][:4] == ["check", "when", "apply", "load"]
    when, apply, load = lines[1:4]
    assert apply["t_s"] == when["t_s"]
    # The fault holds for the requested time after the state was reached.
    assert load["end_wall_ns"] - load["start_wall_ns"] == pytest.approx(0.6e9, abs=1e3)
    assert lines[-1]["t_s"] - when["t_s"] == pytest.approx(0.6)


@pytest.mark.parametrize(("at_s", "last"), [(0.6, "when"), (9.0, "idle")])
def test_a_node_that_cannot_does_nothing_and_is_missed_only_where_its_state_came(
    lived, leads, monkeypatch, at_s, last
):
    leads(at_s)
    monkeypatch.setattr(Slow, "able", False)
    lines = lived(Slow, **WHEN)
    assert [line["event"] for line in lines] == ["check", last]
    assert lines[0]["reasons"] == ["it cannot"]


@pytest.mark.parametrize(
    ("answers_in_s", "from_s", "to_s"), [(0.05, 2.0, 2.2), (0.4, 2.3, 2.5), (3.0, 4.9, 4.9)]
)
def test_the_leader_acts_on_time_and_a_late_answer_postpones_the_end_by_at_most_a_second(
    lived, monkeypatch, answers_in_s, from_s, to_s
):
    def leader_status():
        Idle.clock.at_s += answers_in_s
        return {"leader": True}

    adapter = SimpleNamespace(leader_status=leader_status)
    monkeypatch.setattr(lifecycle.system, "client_module", lambda name: adapter)
    lines = lived(where={"state": "leader", "is": True, "system": "etcd"}, start_s=2, end_s=2.2, for_s=0.2)
    times_s = {line["event"]: line["t_s"] for line in lines}
    assert (times_s["apply"], times_s["revert"]) == pytest.approx((from_s, to_s))


def test_an_adapter_without_a_query_for_the_leader_gives_its_whole_status(monkeypatch):
    adapter = SimpleNamespace(status=lambda: {"leader": True, "healthy": True})
    monkeypatch.setattr(lifecycle.system, "client_module", lambda name: adapter)
    assert lifecycle.system.leader_status("own") == adapter.status()


class SlowToAsk(Idle):
    asks_ahead, effective_from_s, has_asked = True, 0.0, False

    def undo(self):
        self.clock.at_s += 0.3 * (not self.has_asked)
        self.has_asked = True
        return super().undo()

    def evidence(self):
        self.clock.at_s += 0.08
        return {"present": True, "effective": self.clock.at_s > self.effective_from_s}


def test_a_fault_on_the_leader_starts_and_ends_on_time_although_its_node_answers_slowly(lived, monkeypatch):
    monkeypatch.setattr(lifecycle.system, "leader_status", lambda _system: {"leader": True})
    lines = lived(SlowToAsk, start_s=2, end_s=3, where={"state": "leader", "is": True, "system": "none"})
    assert [line["t_s"] for line in lines if line["event"] in ("apply", "revert")] == [2, 3]


def test_evidence_that_was_read_ahead_is_read_again_if_it_shows_no_effect_yet(lived, monkeypatch):
    monkeypatch.setattr(SlowToAsk, "effective_from_s", 3)
    assert lived(SlowToAsk, start_s=2, end_s=3)[-1]["effective"]
