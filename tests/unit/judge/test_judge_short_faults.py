# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A fault of 0.2 s is proved, but not by tolerances that are as long as the fault itself."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.faults import fault_results
from ansible_collections.foundation.testbed.tests.support.small_run import plan
from ansible_collections.foundation.testbed.tests.support.synthetic_run import START_WALL_NS
from hypothesis import given
from hypothesis import strategies as st


def wall_ns(at_s):
    return START_WALL_NS + round(at_s * 1e9)


def felt(at_s, resolution_ms=1.0):
    return {"t_s": at_s, "felt_ns": wall_ns(at_s), "resolution_ms": resolution_ms}


def judged(fault, events, changes):
    """Judge a fault from 5 s on n1, given its ledger by event. A change to None removes the entry."""
    ledger = [
        {"node": "n1", "fault": "f", "event": event, **fields, **changes.get(event, {})}
        for event, fields in events.items()
        if changes.get(event, {}) is not None
    ]
    times = {"start_s": 5, "end_s": 5 + fault["for_s"], "targets": ["n1"]}
    return fault_results(plan(faults=[fault | times]), ledger, START_WALL_NS)[0]


def partition(for_s=0.2, direction="both", **changes):
    end_s = 5 + for_s
    check = {"able": True, "lapses": True, "feels": direction != "in", "evidence_kind": "count"}
    events = {
        "check": {"t_s": 3.0, "short": for_s < 1, **check},
        "load": {"t_s": 3.1},
        **({"apply": felt(5.001), "revert": felt(end_s + 0.001)} if check["feels"] else {}),
        "gone": {"t_s": end_s + 0.1, "traces": [], "probe_passed": True},
        "record": {"t_s": end_s + 0.1, "present": True, "packets": 30, "probes": {"blocked": 1, "passed": 0}},
    }
    program = {"blocked": {"n2": "192.0.2.2"}, "direction": direction}
    return judged({"for_s": for_s, "nodes": {"n1": program}}, events, changes)


def pause(from_s=5.005, to_s=5.21, where=None, kind="process", **changes):
    events = {
        "check": {"t_s": 4.0, "able": True, "short": True},
        "apply": felt(from_s),
        "load": {"t_s": from_s, "start_wall_ns": wall_ns(5), "end_wall_ns": wall_ns(5.2)},
        "evidence": {"t_s": to_s, "present": True, "effective": True},
        "revert": felt(to_s + 0.02, 20.0),
        "gone": {"t_s": to_s + 0.1, "traces": [], "probe_passed": True},
    }
    return judged({"type": kind, "for_s": 0.2, "nodes": {"n1": {}}, "where": where}, events, changes)


@given(st.integers(200, 3900), st.sampled_from(["both", "in"]))
def test_the_counters_at_the_end_prove_a_partition_without_other_evidence(for_ms, direction):
    assert partition(for_ms / 1000, direction).reason == ""


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"record": None}, "no evidence was recorded"),
        ({"record": {"present": False}}, "it was not in place at 5.2 s"),
        ({"record": {"packets": 0, "probes": {}}}, "it blocked no packet and no probe"),
        ({"record": {"probes": {"blocked": 1, "passed": 1}}}, "a probe passed to a blocked peer"),
        ({"apply": None}, "the start was not observed"),
        ({"apply": felt(5.15, None)}, "it was observed for only 0.050 s of the planned 0.2 s"),
        ({"revert": felt(5.101, None)}, "it was observed for only 0.000 s"),
        ({"apply": felt(5.09), "revert": felt(5.11)}, "it was observed for only 0.019 s"),
        ({"apply": felt(4.9, None), "revert": felt(5.3, 250.0)}, "it was observed for only 0.050 s"),
        ({"direction": "in", "load": {"t_s": 5.3}}, "no evidence was recorded"),
        ({"for_s": 10}, "there is no evidence from 5.0 s to 15.0 s"),
    ],
)
def test_the_counters_do_not_make_up_for_what_was_not_observed(changes, words):
    assert words in partition(**changes).reason


def test_a_short_pause_is_proved_by_the_evidence_at_its_end():
    assert pause().reason == ""


def test_a_late_pause_is_proved_only_if_it_lasted():
    assert pause(5.15, 5.3).proved
    assert "it was observed for only 0.010 s of the planned 0.2 s" in pause(5.3, 5.31).reason


def test_a_late_removal_adds_nothing_to_a_fault_that_expires():
    assert "observed for only 0.050 s" in pause(5.15, 5.3, kind="link").reason


@pytest.mark.parametrize(("delay_s", "reason"), [(0.3, ""), (1.2, "it started 1.20 s late")])
def test_a_fault_on_a_leader_that_answered_late_counts_from_its_real_start(delay_s, reason):
    load = {"start_wall_ns": wall_ns(5 + delay_s), "end_wall_ns": wall_ns(5.2 + delay_s)}
    fault = pause(5.005 + delay_s, 5.21 + delay_s, {"state": "leader", "is": True}, load=load)
    assert fault.evidence.nodes["n1"].lacks == ([reason] if reason else [])


def test_the_ledger_of_an_earlier_release_is_judged_as_before():
    assert pause(5.3, 5.31, check={"short": None}).proved
    assert not partition(check={"short": None, "evidence_kind": "seen"}).proved


@pytest.mark.parametrize(
    ("other_end_s", "peer", "proved"), [(9, "n2", True), (9, "n3", False), (5.1, "n2", False)]
)
def test_only_a_partition_from_the_same_peer_explains_an_end_that_was_not_felt(other_end_s, peer, proved):
    counted = {"present": True, "packets": 30}
    events = {
        "check": {"t_s": 3.0, "short": True, "lapses": True, "feels": True, "evidence_kind": "count"},
        "load": {"t_s": 3.1},
        "apply": felt(5.001),
        "masked": felt(6.3),
        "gone": {"t_s": 6.4, "traces": [], "probe_passed": True},
        "record": {"t_s": 6.4, **counted},
    }
    ledger = [{"node": "n1", "fault": "f", "event": event, **fields} for event, fields in events.items()]
    ledger.append({"node": "n1", "fault": "g", "event": "apply", **felt(5.05)})
    faults = [
        {"start_s": 5, "end_s": 5.2, "for_s": 0.2, "nodes": {"n1": {"blocked": {"n2": "a"}}}},
        {"id": "g", "start_s": 5.05, "end_s": other_end_s, "nodes": {"n1": {"blocked": {peer: "a"}}}},
    ]
    assert fault_results(plan(faults=faults), ledger, START_WALL_NS)[0].proved is proved


@pytest.mark.parametrize(
    ("changes", "is_proved"),
    [
        ({}, True),
        ({"record": {"boot_id_after": "old"}}, False),
        ({"record": {"boot_id_after": None}}, False),
        ({"apply": felt(14, 9000)}, False),
        ({"check": {"action": "off"}}, False),
    ],
)
def test_a_new_boot_id_proves_a_reboot_during_which_every_login_hung(changes, is_proved):
    events = {
        "check": {"t_s": 4.0, "able": True, "action": "reboot"},
        "apply": felt(6, 1000),
        "revert": felt(17),
        "gone": {"t_s": 30, "traces": [], "probe_passed": True},
        "record": {"t_s": 30, "boot_id_before": "old", "boot_id_after": "new"},
    }
    reboot = {"action": "reboot"}
    fault = {"type": "power", "params": reboot, "for_s": 8, "power": {"n1": reboot}}
    assert judged(fault, events, changes).proved == is_proved
