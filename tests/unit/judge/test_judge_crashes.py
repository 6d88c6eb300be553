# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A server that crashes fails its run, unless a fault on its own node explains that."""

from __future__ import annotations

import json
import random
from datetime import UTC, datetime
from unittest import mock

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge import disturbed
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.evidence import RunEvidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.exit_causes import killer_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.outages import Outages
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import crashes
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.exit_rules import ExitRules
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.exits import NodeExits, OomKills
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import Outage
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_faults import PlannedFault
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import ServerExit
from ansible_collections.foundation.testbed.tests.support.small_run import by_rule, judge, judged_fault
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run
from pydantic import ValidationError

UNIT, WALL_S = "db.service", 1_800_000_000
PLAN = Plan.model_validate(Shape().plan())
SEGFAULT = {"code": "killed", "status": 11, "result": "signal"}
KILLED = {"code": "killed", "status": 9, "result": "signal"}
KILL = {"action": "kill", "units": [UNIT]}
NOTHING = {"exits": [], "oom_kills": [], "unrecorded": []}


def ended(at_s=11.0, **how):
    return {"unit": UNIT, "id": UNIT, "at_s": at_s, "wall_ns": WALL_S * 10**9, "asked": False, **how}


def status(number):
    return {"code": "exited", "status": number, "result": "exit-code"}


def fault(kind, program, node="n1"):
    return PlannedFault(
        id="one", type=kind, start_s=10, end_s=12, for_s=2, targets=[node], params=program, takes_down=False,
        nodes={node: program},
    )  # fmt: skip


def judged(*exits, faults=(), ledger=(), kills=(), run=None, plan=PLAN, samples=(), cpu=(), **rules):
    plan = plan.model_copy(update={"faults": list(faults), "exits": ExitRules(**rules)})
    record = NodeExits(exits=list(exits), oom_kills=list(kills), unrecorded=[])
    entries = [{"node": "n1", "fault": "one", **entry} for entry in ledger]
    records = {"exits": {"n1": record}, "ledger": entries, "run": {"provider": "container", **(run or {})}}
    evidence = by_rule(crashes, plan, samples=list(samples), cpu=list(cpu), **records)
    assert not any(one.doubt == "incomplete records" for one in evidence.judged), evidence.judged
    return evidence.parts(ServerExit)


def verdicts(*exits, **keys):
    return [one.verdict for one in judged(*exits, **keys)]


@pytest.mark.parametrize(
    ("how", "verdict", "words"),
    [
        (SEGFAULT, "fail", "crashed: it died by SIGSEGV at 11.0 s."),
        ({"code": "dumped", "status": 6}, "fail", "died by SIGABRT"),
        (status(139), "fail", "died by SIGSEGV (status 139)"),
        ({**status(2), "logged_signal": "SIGSEGV"}, "fail", "died by SIGSEGV (status 2)"),
        (
            {"result": "success", "is_hidden": True},
            "unknown",
            "ended in a way that the `-` in its ExecStart hides",
        ),
        (status(143), "pass", "exited with status 143"),
        (status(2), "fail", "exited with status 2"),
        ({"result": "success"}, "pass", "exited without an error"),
        ({**KILLED, "result": "timeout"}, "pass", "after a timeout"),
    ],
)
def test_a_signal_or_an_error_is_a_crash_and_an_orderly_end_is_not(how, verdict, words):
    (one,) = judged(ended(**how))
    assert one.verdict == verdict and words in one.reason
    assert verdicts(ended(**how), never_exits=True) == ["fail"]


def test_an_error_passes_if_it_is_allowed_or_the_server_was_told_to_stop():
    (allowed,) = judged(ended(**status(1)), allowed_crashes=[{"by": 1}])
    assert (allowed.verdict, allowed.is_error) == ("pass", False)
    assert verdicts(ended(**status(1)), allowed_crashes=[{"by": 2}]) == ["fail"]
    assert verdicts(ended(**status(1), asked=True)) == []


def error_at(at_s, run=None, **keys):
    (one,) = judged(ended(at_s, **status(1)), run=run, **keys)
    return one.verdict


@pytest.mark.parametrize(
    "other",
    [
        fault("process", KILL, "n2"),
        fault("process", {"action": "kill", "units": ["other.service"]}),
        fault("partition", {}),
        fault("power", {"action": "reboot"}, "n2"),
    ],
    ids=["another host", "another unit", "the network", "a boot"],
)
def test_any_fault_explains_an_error_until_30_s_after_its_nodes_have_recovered(other):
    draw = random.Random(2)
    for _ in range(50):
        at_s, gone_s = draw.uniform(5, 60), draw.uniform(12, 20)
        ledger = [{"event": "gone", "node": other.targets[0], "t_s": gone_s, "traces": []}]
        with mock.patch.object(disturbed, "may_not_have_ended", return_value=False):
            verdict = error_at(at_s, faults=[other], ledger=ledger)
        assert (verdict == "pass") == (9.75 <= at_s <= gone_s + 30)
    assert error_at(11, faults=[other], never_exits=True) == "fail"


def test_of_two_faults_that_excuse_an_exit_the_one_that_began_last_is_named():
    earlier = fault("storage", {"action": "read_only"}).model_copy(update={"id": "disk", "start_s": 8})
    exits = {"n1": NodeExits(exits=[ended(10.0, **KILLED)], oom_kills=[], unrecorded=[])}
    for faults in ([earlier, fault("process", KILL)], [fault("process", KILL), earlier]):
        (one,) = by_rule(crashes, PLAN.model_copy(update={"faults": faults}), exits=exits).judged
        assert (one.verdict, one.excuse.name) == ("pass", "a process fault")


def test_a_fault_that_found_no_target_explains_no_error():
    idle = [{"event": "idle", "node": "n2", "t_s": 9.9}]
    assert error_at(11, faults=[fault("process", KILL, "n2")], ledger=idle) == "fail"


@pytest.mark.parametrize(("traces", "verdict"), [([], "fail"), (None, "pass")])
def test_a_fault_whose_node_never_saw_its_effect_end_explains_any_later_error(traces, verdict):
    nodes = {"n2": {"applied_s": 10, "reverted_s": 12, "proved": False, "traces": traces}}
    ran = judged_fault(id="one", applied_s=10, reverted_s=12, proved=False, evidence={"nodes": nodes})
    with mock.patch.object(RunEvidence, "faults", [ran]):
        assert error_at(140, faults=[fault("process", KILL, "n2")]) == verdict


def test_a_playbook_explains_an_error_for_as_long_as_it_really_ran():
    ran = judged_fault(id="one", applied_s=10, reverted_s=70)
    with mock.patch.object(RunEvidence, "faults", [ran]):
        found = [
            error_at(at_s, faults=[fault("action", {"name": "redeploy"}, "n2")]) for at_s in (9, 99, 101)
        ]
    assert found == ["fail", "pass", "fail"]


@pytest.mark.parametrize(("from_s", "verdict"), [(12.5, "pass"), (30, "fail")])
def test_the_outage_after_a_fault_prolongs_it_but_a_later_one_does_not(from_s, verdict):
    outages = Outages([Outage(from_s=from_s, to_s=60, proved_s=30)])
    ran = judged_fault(id="one", applied_s=10, reverted_s=12)
    with mock.patch.multiple(RunEvidence, outages=outages, faults=[ran]):
        assert error_at(80, faults=[fault("process", KILL, "n2")]) == verdict


@pytest.mark.parametrize(
    ("node", "down", "verdicts_at_60_and_72"),
    [
        ("n2", range(11, 41), ["pass", "fail"]),
        ("n2", range(11, 60), ["pass", "pass"]),
        ("n2", [11, 12, *range(14, 41)], ["fail", "fail"]),
        ("n2", range(20, 41), ["fail", "fail"]),
        ("n3", range(11, 41), ["fail", "fail"]),
    ],
    ids=["slow to start", "until the end", "down again", "later", "another host"],
)
def test_a_fault_lasts_while_units_that_it_took_down_are_still_down(node, down, verdicts_at_60_and_72):
    samples = [{"node": node, "t_s": at_s, "healthy": at_s not in down} for at_s in range(60)]
    keys = {"faults": [fault("process", KILL, "n2")], "samples": samples}
    with mock.patch.object(RunEvidence, "faults", [judged_fault(id="one", applied_s=10, reverted_s=12)]):
        assert [error_at(at_s, **keys) for at_s in (60, 72)] == verdicts_at_60_and_72


@pytest.mark.parametrize(
    ("after_boot", "verdict"),
    [({25: False, 26: False}, "pass"), ({}, "pass"), ({25: False, 26: True}, "fail")],
    ids=["still booting", "no sample", "back"],
)
def test_a_fault_lasts_on_a_host_that_has_not_been_healthy_since_its_boot(after_boot, verdict):
    health = {1: True, 2: True, **after_boot}
    samples = [{"node": "n2", "t_s": at_s, "healthy": is_healthy} for at_s, is_healthy in health.items()]
    with mock.patch.object(RunEvidence, "faults", [judged_fault(id="one", applied_s=10, reverted_s=24)]):
        assert error_at(58, faults=[fault("power", {"action": "cut"}, "n2")], samples=samples) == verdict


@pytest.mark.parametrize(("stays_unhealthy", "verdicts_at_69_and_71"), [(0, "pass fail"), (1, "pass pass")])
def test_a_host_is_back_when_the_wait_after_the_load_finds_it_healthy(stays_unhealthy, verdicts_at_69_and_71):
    waits = [("n2", 40), ("n2", 100), ("n1", 30), ("n3", 80)]
    keys = {
        "faults": [fault("power", {"action": "cut"}, "n2")],
        "samples": [{"node": "n2", "t_s": 25, "healthy": False}],
        "cpu": [{"node": node, "t_s": at_s, "after_load": True} for node, at_s in waits],
        "ledger": [{"node": "n2", "fault": None, "event": "unhealthy", "t_s": 40}] * stays_unhealthy,
    }
    with mock.patch.object(RunEvidence, "faults", [judged_fault(id="one", applied_s=10, reverted_s=24)]):
        assert [error_at(at_s, **keys) for at_s in (69, 71)] == verdicts_at_69_and_71.split()


def test_the_episode_before_or_the_boot_of_a_site_explains_an_early_error():
    site = PLAN.model_copy(deep=True)
    site.site.groups = [mock.Mock()]
    for keys in ({"run": {"follows": "own-1"}}, {"run": {"episode": True}, "plan": site}):
        assert [error_at(at_s, **keys) for at_s in (-2, 29, 31)] == ["pass", "pass", "fail"]
    assert error_at(1, run={"episode": True}) == error_at(1, plan=site) == "fail"


def test_an_exit_of_unknown_cause_is_excused_only_by_a_fault_at_that_time():
    hidden = {"result": "success", "is_hidden": True}
    assert verdicts(ended(11.0, **hidden), faults=[fault("process", KILL)]) == []
    assert verdicts(ended(20.0, **hidden), faults=[fault("process", KILL)]) == ["unknown"]


def test_a_kill_does_not_excuse_the_segfault_of_a_go_program_but_its_status_can_be_allowed():
    crash = ended(**status(2), logged_signal="SIGSEGV")
    assert verdicts(crash, faults=[fault("process", KILL)]) == ["fail"]
    assert verdicts(crash, allowed_crashes=[{"by": 2}]) == ["pass"]


def test_exits_that_are_alike_are_counted():
    (one,) = judged(ended(3, **status(1)), ended(4, **status(1)))
    assert one.count == 2 and "2 times, first at 3.0 s" in one.reason


@pytest.mark.parametrize(
    ("kind", "program", "excused"),
    [
        ("process", KILL, True),
        ("process", {"action": "kill", "pattern": "db"}, True),
        ("process", {"action": "kill", "units": ["other.service"]}, False),
        ("power", {"action": "crash"}, True),
        ("pressure", {"resource": "memory"}, True),
        ("pressure", {"resource": "cpu"}, False),
        ("disk", {}, True),
        ("disk_fill", {}, True),
        ("storage", {"action": "read_only"}, True),
        ("partition", {}, False),
        ("link", {}, False),
        ("name_service", {}, False),
        ("clock", {}, False),
    ],
)
def test_only_some_faults_excuse_a_crash_and_only_on_their_node(kind, program, excused):
    assert verdicts(ended(**KILLED), faults=[fault(kind, program)]) == ["fail"] * (not excused)
    assert verdicts(ended(**KILLED), faults=[fault(kind, program, "n2")]) == ["fail"]


def test_a_fault_excuses_from_its_start_until_shortly_after_the_node_has_recovered():
    draw = random.Random(1)
    for _ in range(200):
        at_s, gone_s = draw.uniform(8, 22), draw.uniform(12, 18)
        ledger = [{"event": "revert", "t_s": 12.0}, {"event": "gone", "t_s": gone_s}]
        found = verdicts(ended(at_s, **KILLED), faults=[fault("process", KILL)], ledger=ledger)
        assert (not found) == (9.95 <= at_s <= gone_s + 2)


@pytest.mark.parametrize("entry", [{"event": "idle", "t_s": 9.9}, {"event": "when", "t_s": 11.5}])
def test_a_fault_that_spared_the_node_or_still_waited_excuses_nothing(entry):
    assert verdicts(ended(**KILLED), faults=[fault("process", KILL)], ledger=[entry]) == ["fail"]


def test_damaged_data_excuses_until_the_end():
    assert not judged(ended(99, **SEGFAULT), faults=[fault("storage", {"action": "bit_flip"})])


def test_a_stop_and_the_operators_step_are_no_crash():
    step = [{"event": "recovery_step", "fault": None, "began_s": 30, "t_s": 31}]
    assert not judged(ended(**KILLED, asked=True), ended(30.5, **KILLED), ledger=step, never_exits=True)
    assert verdicts(ended(29, **KILLED), ledger=step) == ["fail"]


def test_a_segfault_is_a_crash_even_during_a_stop_or_the_operators_step():
    step = [{"event": "recovery_step", "fault": None, "began_s": 30, "t_s": 31}]
    assert verdicts(ended(**SEGFAULT, asked=True)) == ["fail"]
    assert verdicts(ended(30.5, **SEGFAULT), ledger=step) == ["fail"]


@pytest.mark.parametrize(
    ("counters", "provider", "killer"),
    [
        ({"ooms": 1, "sees_limit": True, "stalls": 9}, "container", "own"),
        ({"ooms": 0, "sees_limit": True, "stalls": 0}, "container", "host"),
        ({"ooms": 0, "near_limit": True, "stalls": 0}, "container", "own"),
        ({"ooms": 0, "near_limit": False, "stalls": 0}, "container", "host"),
        ({"limit_hits": 40, "stalls": 0}, "container", "own"),
        ({"limit_hits": 0, "stalls": 7}, "container", "host"),
        ({"limit_hits": 40, "stalls": 7}, "container", "either"),
        ({"ooms": 0, "sees_limit": True, "stalls": 7}, "vm", "own"),
        ({"ooms": 0, "sees_limit": True, "stalls": 7}, "baremetal", "host"),
        ({"ooms": 1, "sees_limit": True}, "baremetal", "own"),
    ],
)
def test_the_hosts_oom_killer_is_told_from_the_own_limit(counters, provider, killer):
    assert killer_of(OomKills(from_s=0, to_s=1, **counters), provider) == killer


def test_a_kill_at_the_own_limit_fails_and_one_by_the_host_is_unknown_even_if_excused():
    own, host = ([{"from_s": 10, "to_s": 12, "ooms": ooms, "sees_limit": True}] for ooms in (1, 0))
    assert "killed at its memory limit" in judged(ended(**KILLED), kills=own)[0].reason
    assert verdicts(ended(**KILLED), kills=host) == verdicts(kills=host) == ["unknown"]
    pressure = [fault("pressure", {"resource": "memory"})]
    assert verdicts(ended(**KILLED), kills=host, faults=pressure) == ["unknown"]
    assert not judged(ended(**KILLED), kills=own, faults=pressure)
    either = [{"from_s": 10, "to_s": 12, "limit_hits": 40, "stalls": 7}]
    assert not judged(ended(**KILLED), kills=either, faults=pressure)


@pytest.mark.parametrize(
    ("allowed", "verdict"),
    [
        ({"by": "SIGSEGV"}, "pass"),
        ({"by": "SIGABRT"}, "fail"),
        ({"log": "lost .* peer"}, "pass"),
        ({"by": "SIGSEGV", "log": "disk"}, "fail"),
    ],
)
def test_an_allowed_crash_is_only_noted(allowed, verdict):
    assert verdicts(ended(**SEGFAULT, lines=["lost my peer"]), allowed_crashes=[allowed]) == [verdict]


@pytest.mark.parametrize("allowed", [{}, {"by": "SEGFAULT"}, {"by": 256}, {"by": True}, {"log": "("}])
def test_an_allowed_crash_must_say_which(allowed):
    with pytest.raises(ValidationError):
        ExitRules(allowed_crashes=[allowed])


def stored_run(folder, events, is_new=True):
    run = write_run(folder / "run", Shape(rate_per_s=50.0))
    for name, keys in (
        ("plan.json", {"logs": {"nodes": [], "units": [UNIT], "errors": []}}),
        ("run.json", {"records_exits": True} if is_new else {}),
    ):
        (run / name).write_text(json.dumps(json.loads((run / name).read_text()) | keys))
    with (run / "ledger.jsonl").open("a") as ledger:
        for node, event in (dict.fromkeys(PLAN.members, NOTHING) | events).items():
            ledger.write(json.dumps({"node": node, "event": "exits", **event}) + "\n" if event else "")
    return run


def test_a_crash_fails_the_run_with_the_lines_before_it(tmp_path):
    run = stored_run(tmp_path, {"n2": {**NOTHING, "exits": [ended(**SEGFAULT)]}})
    (run / "logs/n2").mkdir(parents=True)
    (run / f"logs/n2/{UNIT}.log").write_text(
        "".join(
            f"{datetime.fromtimestamp(WALL_S + after_s, UTC).isoformat()} n2 db[7]: {text}\n"
            for after_s, text in ((-1, "about to \x1b[2Jdie"), (1, "started again"))
        )
    )
    results = judge(run)
    assert results.verdict == "fail" and results.reasons[0].startswith("db on n2 crashed: it died by SIGSEGV")
    assert results.reasons[0].endswith("die") and "\x1b" not in results.reasons[0]


def test_a_stored_run_fails_for_an_error_without_any_fault(tmp_path):
    results = judge(stored_run(tmp_path, {"n2": {**NOTHING, "exits": [ended(**status(1))]}}))
    assert (results.verdict, [(one.node, one.is_error) for one in results.exits]) == ("fail", [("n2", True)])


@pytest.mark.parametrize(
    "event", [None, {"error": "no journal"}, {**NOTHING, "exits": [7]}, {**NOTHING, "unrecorded": [UNIT]}]
)
def test_missing_evidence_is_no_pass_unless_an_earlier_release_stored_the_run(tmp_path, event):
    assert judge(stored_run(tmp_path / "new", {"n2": event})).verdict == "unknown"
    assert judge(stored_run(tmp_path / "old", {"n2": event}, is_new=False)).verdict == "pass"
