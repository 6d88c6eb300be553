# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The verdict blames the right party: a server that stays down, but not a starved system."""

from __future__ import annotations

import copy
import dataclasses
import json

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.ledger import STOPPED_EARLY
from ansible_collections.foundation.testbed.plugins.module_utils.record_format import FORMAT
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.hypervisor_cpu import HypervisorCpu
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.checks import run_checks
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.machine import HYPERVISOR, machine_load
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.verdict import decide
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.last_lines import last_lines
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_checks import PlannedLogs
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import (
    Anomaly,
    CheckDetail,
    JudgedCheck,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import read_run
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.junit import junit_xml
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.page import render
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.sentence import sentence
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.summary import verdict_table
from ansible_collections.foundation.testbed.tests.support.machine_load import FULL, IDLE, STARVED, readings
from ansible_collections.foundation.testbed.tests.support.small_run import check, criterion, plan
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run
from hypothesis import given
from hypothesis import strategies as st


@pytest.fixture(scope="module")
def passed(tmp_path_factory):
    """The records and checks of a run that passes."""
    records = read_run(write_run(tmp_path_factory.mktemp("run"), Shape(rate_per_s=40.0)))
    records.plan.logs = PlannedLogs(nodes=[], units=["db-server.service"], errors=[])
    checks = run_checks(records.plan, records)
    assert decide(records, checks).verdict == "pass"
    return records, checks


@pytest.fixture
def run(passed):
    """The records of that run, to be changed, with a function `judged`."""
    records, checks = passed
    own = dataclasses.replace(records, plan=copy.deepcopy(records.plan), ledger=list(records.ledger))
    return own, lambda checks=checks: decide(own, copy.deepcopy(checks))


def slow(records, load):
    records.plan.criteria = [criterion("average_response_time", 0.001)]
    records.cpu = readings(records.plan.hosts, *load)


def test_a_timing_criterion_that_is_missed_on_a_starved_machine_is_unknown(run):
    records, judged = run
    slow(records, STARVED)
    results = judged()
    assert results.verdict == "unknown" and "other processes took 75% of the machine" in results.reasons[0]


@pytest.mark.parametrize(
    ("load", "verdict"),
    [(IDLE, "fail"), ((0.1, 0.4, 0.0), "fail"), ((0.2, 0.0, 0.3), "unknown"), ((0.6, 0.15, 0.15), "unknown")],
    ids=["idle", "others leave room", "steal alone", "both together"],
)
def test_only_cpu_time_that_the_lab_could_not_get_excuses_it(run, load, verdict):
    records, judged = run
    slow(records, load)
    assert judged().verdict == verdict


def test_a_lab_that_fills_the_machine_fails_and_is_told_so(run):
    records, judged = run
    slow(records, FULL)
    results = judged()
    assert results.verdict == "fail"
    assert "processors were busy: the lab used 95%" in render(results, records, None)


def test_a_scenario_can_switch_the_excuse_off(run):
    records, judged = run
    slow(records, STARVED)
    records.plan.excuse_starvation = False
    assert judged().verdict == "fail"


def test_a_consistency_failure_stands_and_a_pass_stays_on_a_starved_machine(run):
    records, judged = run
    records.cpu = readings(records.plan.hosts, *STARVED)
    assert judged().verdict == "pass"
    assert judged([check("fail", keys=2, failed_keys=["k"], reason="Lost.")]).verdict == "fail"


def test_a_host_without_readings_excuses_nothing(run):
    records, judged = run
    slow(records, STARVED)
    records.cpu = [reading for reading in records.cpu if reading["node"] != "n2"]
    assert judged().verdict == "fail"


def test_the_cpu_time_of_a_node_counts_on_after_its_boot():
    small = plan(nodes=[{"name": "n1"}], observers=[{"name": "o1"}])
    rebooted = [
        each | {"used_s": used_s}
        for each, used_s in zip(readings(["n1"], 0.5, 0, 0), (90, 120, 30), strict=True)
    ]
    assert (
        machine_load(
            small, "container", [*rebooted, *(each | {"used_s": 1} for each in readings(["o1"], 0.5, 0, 0))]
        ).outside
        == 0
    )


@given(
    st.lists(
        st.dictionaries(
            st.sampled_from(["used_s", "busy_s", "steal_s", "total_s"]),
            st.floats(-1e9, 1e9) | st.none() | st.text(max_size=1),
        )
    ),
    st.sampled_from(["container", "vm", "baremetal"]),
)
def test_any_readings_give_shares_or_nothing(values, provider):
    small = plan(nodes=[{"name": "n1"}], observers=[{"name": "o1"}])
    load = machine_load(
        small, provider, [{**one, "node": host} for one in values for host in ("n1", "o1", HYPERVISOR)]
    )
    assert load is None or all(0 <= share <= 1 for share in (load.lab, load.outside, load.steal, load.idle))


def test_the_hypervisor_counts_only_the_machines_of_this_lab(tmp_path):
    def process(pid, guest, ticks):
        (tmp_path / pid).mkdir(exist_ok=True)
        (tmp_path / pid / "cmdline").write_text(f"qemu\0-name\0guest={guest},debug-threads=on\0")
        (tmp_path / pid / "stat").write_text(f"{pid} (qemu) x) S {'0 ' * 10}{ticks} {ticks} 0")

    cpu = HypervisorCpu(tmp_path, "lab", tmp_path)
    for second in (0, 1):
        process("7", "tb-lab.n1", 25 * second)
        process("8", "tb-lab2.n1", 75 * second)
        (tmp_path / "stat").write_text(f"cpu {200 * second} 0 0 0 0 0 0 0 0 0\n")
        cpu.record(second)
    lines = (tmp_path / "nodes" / HYPERVISOR / "cpu.jsonl").read_text().splitlines()
    load = machine_load(plan(), "vm", map(json.loads, lines))
    assert (load.lab, load.outside) == (0.25, 0.75)
    assert {json.loads(line)["format"] for line in lines} == {FORMAT}


@pytest.mark.parametrize(
    ("stated", "is_read"), [({}, True), ({"format": FORMAT}, True), ({"format": 99}, False)]
)
def test_cpu_times_of_a_newer_format_are_not_misread(tmp_path, stated, is_read):
    (tmp_path / "cpu.jsonl").write_text(json.dumps({"node": "n1", **stated}) + "\n")
    records = read_run(tmp_path)
    assert bool(records.cpu) == is_read != any("cpu.jsonl: format" in each for each in records.problems)


def stays_down(records, node, exited):
    entry = {"node": node, "event": "unhealthy", "waited_s": 30.0, "error": "refused"}
    records.ledger.append({**entry, "exited": ["db-server.service"] * exited})
    records.last_lines = {node: ["reading the log", "Bad file <format>"]}


def test_a_server_that_exits_again_fails_with_its_last_lines_everywhere(run):
    records, judged = run
    stays_down(records, "n2", exited=False)  # it only misses its peer
    stays_down(records, "n1", exited=True)
    records.cpu = readings(records.plan.hosts, *STARVED)
    results = judged()
    assert results.verdict == "fail"
    assert sentence(results, records.plan).startswith(
        "db-server on n1 did not come back during a run with a fault (n4 and n5 were"
    )
    assert "Bad file <format>" in " ".join(verdict_table(results).split())
    assert '<failure type="fail" message="db-server on n1 did not come back' in junit_xml(results, {})
    assert "reading the log\nBad file &lt;format&gt;" in render(results, records, None)


@pytest.mark.parametrize(("load", "verdict"), [(IDLE, "fail"), (FULL, "fail"), (STARVED, "unknown")])
def test_a_server_that_stays_unhealthy_fails_unless_the_machine_was_starved(run, load, verdict):
    records, judged = run
    stays_down(records, "n1", exited=False)
    records.cpu = readings(records.plan.hosts, *load)
    results = judged()
    assert (
        results.verdict == verdict
        and "was still unhealthy 30 s after the end (refused)" in results.reasons[0]
    )


def test_a_server_is_not_blamed_while_a_fault_may_be_active(run):
    records, judged = run
    records.ledger = [entry for entry in records.ledger if entry["event"] != "revert"]
    stays_down(records, "n1", exited=True)
    assert [one.verdict for one in judged().down] == ["unknown"]


@pytest.mark.parametrize(
    ("kind", "action", "verdict"),
    [("storage", "bit_flip", "pass"), ("storage", "read_only", "fail"), ("power", "crash", "fail")],
)
def test_only_deliberate_corruption_excuses_a_server(run, kind, action, verdict):
    records, judged = run
    records.plan.faults[0].type, records.plan.faults[0].params = kind, {"action": action}
    stays_down(records, "n1", exited=True)
    results = judged()
    assert results.verdict == verdict and ("on purpose" in " ".join(results.notes)) == (verdict == "pass")


def test_the_last_lines_are_the_servers_own(tmp_path):
    (tmp_path / "db.service.log").write_text(
        "2026-01-01T00:00:01.000000+0000 n1 db[7]: cannot read \x1b[2J\n"
        "2026-01-01T00:00:01.000000+0000 n1 db[7]: main.open(0xc000, 0x1)\n"
        "2026-01-01T00:00:01.000000+0000 n1 db[7]:         main.go:74 +0x58\n"
        "2026-01-01T00:00:02.000000+0000 n1 systemd[1]: db.service: Failed with result 'exit-code'.\n"
        "# end of the log, checksum 00000000\n"
    )
    (tmp_path / "foundation-testbed-run-r.service.log").write_text(
        "2026-01-01T00:00:03+0000 n1 agent[8]: x\n"
    )
    (tmp_path / "var_log_db").write_text("".join(f"line {number}\n" for number in range(9)))
    *own, journal = last_lines(tmp_path)
    assert own == ["line 5", "line 6", "line 7", "line 8"]
    assert journal.startswith("cannot read ") and journal.isprintable()


def test_a_run_that_a_lock_ended_says_so(run):
    records, judged = run
    lock = {"by": "alice", "reason": "demo"}
    records.ledger.append(
        {"node": "n1", "event": "error", "t_s": 12.2, "message": STOPPED_EARLY, "lock": lock}
    )
    assert judged().reasons == ["The run was ended by lock.yml after 12 s: alice locked the hosts (demo)."]


def test_no_row_reads_pass_when_nothing_was_answered(run):
    records, judged = run
    records.plan.criteria = [criterion("error_rate", 1.0), criterion("system_availability", 0.0)]
    records.operations = [
        dataclasses.replace(one, outcome="info", refused=False) for one in records.operations
    ]
    table = verdict_table(judged([check("pass", keys=3)]))
    assert "verdict UNKNOWN" in table and not any(line.endswith("pass") for line in table.splitlines())


def test_the_keys_of_an_incomplete_final_read_are_called_unread(run):
    records, judged = run
    records.load = [records.load[0] | {"final_read": {"keys": 10, "read": 8, "unread": ["a", "b"]}}]
    assert judged().reasons[0].endswith("read 8 of 10 keys; not read: a, b.")


@pytest.mark.parametrize(("direction", "proved"), [("in", True), ("out", False)])
def test_only_the_receiver_of_a_one_way_cut_need_not_drop_anything(run, direction, proved):
    records, judged = run
    records.plan.faults[0].nodes["n4"]["direction"] = direction
    records.ledger = [
        entry | {"packets": {}, "probes": {}} if entry["node"] == "n4" else entry for entry in records.ledger
    ]
    assert judged().faults[0].proved is proved


@pytest.mark.parametrize("after_the_load_s", [-1.0, 5.0])
def test_a_note_says_that_a_unit_was_still_stopping_and_whether_the_load_saw_its_start(run, after_the_load_s):
    records, judged = run
    assert not any("still stopping" in note for note in judged().notes)
    changes = {
        "record": {"stopping": ["db\x1b.service"]},
        "gone": {"t_s": records.plan.duration_s + after_the_load_s},
    }
    records.ledger = [
        entry | changes.get(entry["event"], {}) if entry["node"] == "n4" else entry
        for entry in records.ledger
    ]
    (note,) = [note for note in judged().notes if "still stopping" in note]
    assert "on n4" in note and note.isprintable()
    assert ("longer than measured" in note) is (after_the_load_s > 0)


def probed(records, accepted=True, **states):
    nodes = {
        node: {"state": states.get(node, "recovered"), "error": "503\x1b"} for node in records.plan.served_by
    }
    probes = {"waited_s": records.plan.recovery_wait_s, "write": {"accepted": accepted}, "nodes": nodes}
    records.load = [{**records.load[0], "recovery": probes}]


@pytest.mark.parametrize(
    ("probes", "kind"),
    [({"accepted": False}, "no writes"), ({"n2": "silent"}, "no reads"), ({"n2": "behind"}, "stuck replica")],
)
def test_a_system_that_does_not_recover_fails_unless_the_machine_is_starved(run, probes, kind):
    records, judged = run
    probed(records, **probes)
    results = judged()
    assert (results.verdict, [each.kind for each in results.recovery]) == ("fail", [kind])
    assert results.reasons[0].isprintable() and "did not recover during" in sentence(results, records.plan)
    assert 'failures="1"' in junit_xml(results, {}) and kind in verdict_table(results)
    records.cpu = readings(records.plan.hosts, *STARVED)
    assert judged().verdict == "unknown"


COMPARED = {"keys": 89, "open": 0, "differing": {}, "silent": {}}
REWRITTEN = {"keys": 89, "open": 0, "through": ["n1", "n3"], "refusing": {}, "unchecked": []}
SOME_KEYS = {"keys": 29, "example": "r0-1\x1b", "error": "503\x1b"}


@pytest.mark.parametrize(
    ("report", "kind", "nodes"),
    [
        ({"comparison": COMPARED | {"open": 29, "differing": {"n2": SOME_KEYS}}}, "replica differs", ["n2"]),
        ({"comparison": COMPARED | {"open": 29, "silent": {"n2": SOME_KEYS}}}, "no reads", ["n2"]),
        (
            {"rewrite": REWRITTEN | {"open": 29, "locked": SOME_KEYS}},
            "locked keys",
            ["n1", "n2", "n3", "n4", "n5"],
        ),
        ({"rewrite": REWRITTEN | {"refusing": {"n2": "503\x1b"}}}, "refuses writes", ["n2"]),
    ],
)
def test_old_keys_that_do_not_recover_fail_and_name_their_nodes(run, report, kind, nodes):
    records, judged = run
    probed(records)
    records.load[0]["recovery"] |= report
    (failure,) = (one for one in judged().judgements if one.verdict != "pass")
    assert (failure.verdict, failure.kinds, failure.nodes) == ("fail", [kind], nodes)
    assert failure.summary.isprintable()
    records.cpu = readings(records.plan.hosts, *STARVED)
    assert judged().verdict == "unknown"


def test_a_replica_that_differs_is_described_by_its_worst_key(run):
    records, judged = run
    probed(records)
    worst = {"keys": 29, "example": "r0-1", "difference": "had 3 instead of 7"}
    records.load[0]["recovery"]["comparison"] = COMPARED | {"open": 29, "differing": {"n2": worst}}
    assert "29 of 89 keys of the load; most on r0-1, where it had 3 instead of 7." in judged().reasons[0]


@pytest.mark.parametrize(
    ("report", "note"),
    [
        ({"comparison": COMPARED | {"open": 7}}, "7 of 89 keys of the load were not compared"),
        ({"rewrite": REWRITTEN | {"open": 7}}, "7 of 89 keys of the load were not written again"),
        ({"rewrite": REWRITTEN | {"unchecked": ["n2"]}}, "Writes through n2 were not checked"),
        ({"skipped": "unsupported"}, "The load's keys were not compared or written again"),
        ({"comparison": COMPARED, "skipped": "unsupported"}, "The load's keys were not written again"),
    ],
)
def test_a_pass_says_what_was_not_checked_with_the_old_keys(run, report, note):
    records, judged = run
    probed(records)
    records.load[0]["recovery"] |= report
    results = judged()
    assert results.verdict == "pass" and note in results.notes[0]


def test_a_pass_names_the_nodes_whose_recovery_was_not_checked(run):
    records, judged = run
    probed(records, n2="unread", n3="not compared")
    results = judged()
    assert results.verdict == "pass"
    assert "Reads on n2 were not checked" in results.notes[0] and "whether n3 caught up" in results.notes[1]


@pytest.mark.parametrize(
    ("kind", "arriving", "load", "verdict"),
    [
        ("lost", False, IDLE, "fail"),
        ("lost", True, IDLE, "unknown"),
        ("diverged", False, STARVED, "unknown"),
        ("duplicate", True, STARVED, "fail"),
    ],
)
def test_an_eventual_write_is_not_lost_while_it_may_still_arrive(run, kind, arriving, load, verdict):
    records, judged = run
    records.cpu = readings(records.plan.hosts, *load)
    final_read = {**records.load[0]["final_read"], "still_arriving": arriving}
    records.load = [{**records.load[0], "final_read": final_read}]
    failed = JudgedCheck(
        name="linearizable-set", verdict="fail", promise="eventual", reason="Wrong.",
        anomalies=[Anomaly(key="k", kind=kind, message="", window_s=(1, 2))],
        detail=CheckDetail(keys=2, failed_keys=["k"]),
    )  # fmt: skip
    assert judged([failed]).verdict == verdict


@pytest.mark.parametrize(
    ("has_tiers", "units", "server"),
    [
        (True, {"abandoned": ["redis.service"]}, "redis"),
        (True, {}, "site"),
        (False, {"abandoned": ["redis.service"]}, "site"),
        (True, {"abandoned": ["side.service"], "system": "other"}, "other"),
        (True, {"abandoned": ["container.service"]}, "site"),
        (False, {"exited": ["container.service"]}, "site"),
    ],
)
def test_a_unit_of_a_tier_that_did_not_come_back_is_named_but_not_that_of_a_container(
    run, has_tiers, units, server
):
    records, judged = run
    records.plan.scenario.system = "site"
    records.plan.logs.units_by_node = {"n1": ["redis.service"]} if has_tiers else {}
    records.ledger.append({"node": "n1", "event": "unhealthy", "waited_s": 30.0, **units})
    results = judged()
    (failure,) = (judgement for judgement in results.judgements if judgement.rule == "comeback")
    assert failure.summary.startswith(f"{server} on n1 did not come back")
    assert "container" not in failure.summary
    assert failure.subject == units.get("system", "site")
    assert sentence(results, records.plan).startswith(f"{server} on n1 did not come back")


def test_the_sentence_names_only_the_nodes_on_which_its_unit_did_not_come_back(run):
    records, judged = run
    units = {"n1": ["redis.service"], "n2": ["nginx.service"], "n3": ["redis.service"]}
    records.plan.logs.units_by_node = units
    records.ledger += [{"node": node, "event": "unhealthy", "abandoned": units[node]} for node in units]
    assert sentence(judged(), records.plan).startswith("redis on n1 and n3 did not come back")
