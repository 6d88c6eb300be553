# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Slow starts do not reach a start limit, so starvation may hide one. The fault lasts from 4 s to 20 s."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.evidence import RunEvidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.outages import Outages
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import start_limits
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.verdict import apply_rule
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.exits import NodeExits
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.host_facts import UnitFacts
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Judgement
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome_verdict import _suspected
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for
from ansible_collections.foundation.testbed.tests.support.machine_load import (
    FULL,
    STARVED,
    readings,
    waiting_readings,
)
from ansible_collections.foundation.testbed.tests.support.small_run import judged_fault
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
NODE, UNIT = "app-1", "worker.service"
PAUSE = {"id": "hit", "type": "process", "action": "pause", "nodes": [NODE], "at": "4s", "for": "16s"}
SYSTEMD = {
    "Restart": "always",
    "RestartUSec": "100ms",
    "StartLimitBurst": "5",
    "StartLimitIntervalUSec": "10s",
}
ERROR = {"at_s": 5.0, "asked": False, "code": "exited", "status": 1, "result": "exit-code"}


def run(facts=SYSTEMD, ended=ERROR, waited=0.5, until_s=60, **scenario):
    """Return a run in which a unit has exited once, and the lab has waited for a share of each second."""
    cluster = application(load={"url": "http://app/", "connections": "new"})
    plan = plan_for(cluster, duration="30s", conditions=[PAUSE], **scenario)
    cpu = waiting_readings(
        plan.hosts, lambda _host, at_s: {"cpu_wait_s": waited * (at_s < until_s)}, (0.001, 0.999, 0.0)
    )
    record = NodeExits(
        exits=[{"unit": UNIT, "id": UNIT, "wall_ns": 0, **ended}],
        oom_kills=[],
        unrecorded=[],
        failing={UNIT: facts} if facts else {},
    )
    evidence = RunEvidence(plan, RunRecords(plan, {"provider": "container"}, cpu=cpu, exits={NODE: record}))
    evidence.faults = [judged_fault(id="hit", type="process", applied_s=4.0, reverted_s=20.0)]
    evidence.outages = Outages()
    return evidence


def is_in_doubt(evidence):
    judgements = list(apply_rule(start_limits, evidence))
    assert all((one.verdict, one.doubt, one.subject) == ("unknown", "undecided", UNIT) for one in judgements)
    return bool(judgements)


@pytest.mark.parametrize(
    ("facts", "expected"),
    [
        (SYSTEMD, True),
        (SYSTEMD | {"RestartUSec": "0"}, True),
        (SYSTEMD | {"RestartUSec": "2s"}, False),
        (SYSTEMD | {"RestartUSec": "2s", "StartLimitIntervalUSec": "1min 30s"}, True),
        (SYSTEMD | {"RestartUSec": "2s", "StartLimitIntervalUSec": "infinity"}, True),
        (SYSTEMD | {"RestartUSec": "5s", "StartLimitIntervalUSec": "infinity"}, False),
        (SYSTEMD | {"StartLimitIntervalUSec": "0"}, False),
        (SYSTEMD | {"StartLimitBurst": "0"}, False),
        (SYSTEMD | {"Restart": "no"}, False),
        ({"program": {"start_retries": 0}}, True),
        ({"program": {"start_retries": 3}}, True),
        ({"program": {"start_retries": 100}}, False),
        ({"program": {"start_retries": 3, "start_s": 0}}, False),
        ({"container": {"policy": "on-failure", "max_retries": 3}}, True),
        ({"container": {"policy": "on-failure"}}, False),
        ({"container": {"policy": "always"}}, False),
        (None, False),
    ],
)
def test_only_a_limit_that_quick_starts_reach_within_the_fault_prevents_the_pass(facts, expected):
    assert is_in_doubt(run(facts)) == expected


@pytest.mark.parametrize(
    "how",
    [
        {"waited": 0.2},
        {"waited": 0.9, "until_s": 5},
        {"ended": ERROR | {"asked": True}},
        {"ended": ERROR | {"code": "killed", "status": 9, "result": "signal"}},
        {"ended": ERROR | {"at_s": 19.9}},
        {"ended": ERROR | {"at_s": 25.0}},
        {"excuse_starvation": False},
    ],
    ids=[
        "little waiting",
        "waiting before",
        "stopped",
        "killed",
        "too late",
        "after the fault",
        "turned off",
    ],
)
def test_the_pass_stands_unless_the_lab_was_starved_while_the_unit_could_not_start(how):
    assert not is_in_doubt(run(**how))


@pytest.mark.parametrize(("load", "expected"), [(STARVED, True), (FULL, False)])
def test_without_measured_waiting_the_time_of_others_decides(load, expected):
    evidence = run()
    evidence.records.cpu = readings(evidence.plan.hosts, *load)
    assert is_in_doubt(evidence) == expected


def test_errors_after_the_load_count_while_the_host_is_still_booting():
    evidence = run(ended=ERROR | {"at_s": 40.0})
    evidence.faults[0].reverted_s = 50.0
    exits = evidence.records.exits[NODE].exits
    exits.append(exits[0].model_copy(update={"at_s": 45.0}))
    assert is_in_doubt(evidence)


def test_a_campaign_repeats_such_a_run_alone_unless_it_has_failed():
    evidence = run()
    assert list(_suspected(list(apply_rule(start_limits, evidence)))) == ["server down"]
    evidence.judged.append(Judgement(verdict="fail"))
    assert not is_in_doubt(evidence)


@given(st.fixed_dictionaries({key: st.text() | st.just(usual) for key, usual in SYSTEMD.items()}))
def test_whatever_a_node_says_about_a_unit_gives_a_time(facts):
    assert start_limits.quickest_giving_up_s(UnitFacts.model_validate(facts)) >= 0
