# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A partition of n1 and n2 from 2 to 20 s, during which nodes are off from 5 to 10 s and back at 12 s."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.faults import fault_results
from ansible_collections.foundation.testbed.tests.support.small_run import plan
from ansible_collections.foundation.testbed.tests.support.synthetic_run import START_WALL_NS


def line(node, event, at_s, fault="cut", **more):
    felt = {"felt_ns": START_WALL_NS + int(at_s * 1e9), "resolution_ms": 1.0}
    return {"node": node, "fault": fault, "event": event, "t_s": at_s, **felt, **more}


def held(node, from_s=2, to_s=20):
    lines = [line(node, "check", from_s, able=True, feels=True, lapses=True), line(node, "load", from_s)]
    lines.append(line(node, "apply", from_s))
    for at_s in range(from_s + 1, to_s):
        lines.append(line(node, "evidence", at_s, present=True, probes={"blocked": at_s - from_s}))
    end = [line(node, "revert", 20), line(node, "gone", 20, traces=[], probe_passed=True)]
    return lines + end * (to_s == 20)


def rebooted(node, before=True):
    boot = [line(node, "restored", 11.5), line(node, "resumed", 12, fault=None)]
    return [*held(node, to_s=5) * before, *boot, *held(node, from_s=12)]


def judged(off, lines):
    nodes = {"n1": {"blocked": {"n2": "10.0.0.2"}}, "n2": {"blocked": {"n1": "10.0.0.1"}}}
    cut = {"id": "cut", "start_s": 2, "end_s": 20, "for_s": 18, "targets": list(nodes), "nodes": nodes}
    power = {"id": "off", "type": "power", "params": {"action": "off"}, "start_s": 5, "end_s": 10}
    power |= {"targets": off, "power": {node: {"action": "off"} for node in off}}
    ledger = [*lines, *(line(node, "apply", 5, fault="off") for node in off)]
    return fault_results(plan(faults=[cut, power]), ledger, START_WALL_NS)[0]


def test_the_node_that_stays_up_proves_the_partition():
    fault = judged(["n2"], [*held("n1"), *rebooted("n2")])
    assert (fault.reason, list(fault.evidence.nodes), fault.reverted_s) == ("", ["n1"], 20)
    assert "n1: there is no evidence from" in judged(["n2"], [*held("n1", to_s=9), *rebooted("n2")]).reason


@pytest.mark.parametrize(
    "trouble", [line("n2", "error", 11.6, message="nft"), line("n2", "evidence", 15.5, present=False)]
)
def test_a_node_that_was_not_cut_off_again_spoils_the_proof(trouble):
    assert "n2: it " in judged(["n2"], [*held("n1"), *rebooted("n2"), trouble]).reason


@pytest.mark.parametrize("before", [True, False])
def test_if_all_lose_power_each_proves_the_time_in_which_it_was_up(before):
    assert judged(["n1", "n2"], [*rebooted("n1"), *rebooted("n2", before)]).reason == ""


def test_a_counter_has_grown_if_it_is_as_high_after_the_boot_as_before():
    slow = [each for each in rebooted("n2") if each["t_s"] not in (13, 15, 16)]
    assert judged(["n1", "n2"], [*rebooted("n1"), *slow]).reason == ""


def test_a_gap_after_the_boot_is_not_excused():
    gappy = [each for each in rebooted("n2") if not 13 < each["t_s"] < 19]
    assert "n2: there is no evidence from 13" in judged(["n1", "n2"], [*rebooted("n1"), *gappy]).reason


def test_a_partition_that_no_node_saw_is_not_proved():
    assert not judged(["n1", "n2"], []).proved


def test_a_boot_that_is_not_in_the_plan_excuses_nothing():
    assert not judged([], [*held("n1"), *rebooted("n2")]).proved
