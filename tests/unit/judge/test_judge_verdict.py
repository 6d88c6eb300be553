# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

import gzip
import json
import shutil
from dataclasses import replace
from xml.etree import ElementTree

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge import criteria
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.verdict import decide
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import (
    Results,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import (
    RunRecords,
    read_run,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.junit import junit_xml
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.page import write_report
from ansible_collections.foundation.testbed.tests.support.small_run import check, judge, plan
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run
from hypothesis import example, given, settings
from hypothesis import strategies as st

QUICK = Shape(rate_per_s=50.0)
RECORDS = (
    "plan.json", "run.json", "load.json", "history.jsonl.gz", "ledger.jsonl", "samples.jsonl",
)  # fmt: skip


@pytest.fixture(scope="module")
def good(tmp_path_factory):
    return write_run(tmp_path_factory.mktemp("runs") / "good", QUICK)


@pytest.fixture
def run(good, tmp_path):
    return shutil.copytree(good, tmp_path / "run")


def accept(operations, clock_error_ns, gaps=False):
    return check("pass", "yes", keys=len({operation.key for operation in operations}))


ACCEPT = {"register": {"yes": accept}}


def change(folder, name, edit):
    path = folder / name
    value = json.loads(path.read_text())
    edit(value)
    path.write_text(json.dumps(value))


def unknown(folder, words, **more):
    results = judge(folder, checkers=ACCEPT, **more)
    assert results.verdict == "unknown", results.reasons
    assert any(words in reason for reason in results.reasons), results.reasons
    assert all(reason.endswith(".") for reason in results.reasons)
    return results


def test_a_good_run_passes_with_the_real_checker(run):
    results = judge(run)
    assert (results.verdict, results.reasons) == ("pass", [])
    assert results.overhead_s == pytest.approx(14.2)
    assert Results.read(run) == results
    assert results.faults[0].recovery_s == pytest.approx(results.criteria[2].actual)


def test_stale_reads_fail_and_the_anomaly_names_the_fault(tmp_path):
    results = judge(write_run(tmp_path / "bad", replace(QUICK, stale=True)))
    assert results.verdict == "fail"
    assert results.checks[0].verdict == "fail"
    assert results.checks[0].anomalies[0].faults == ["partition-1"]
    assert "read" in results.reasons[0]


def test_a_failed_criterion_outweighs_what_is_unknown(run):
    change(run, "plan.json", lambda plan: plan["criteria"][3].update(threshold=0.0))
    (run / "ledger.jsonl").unlink()
    results = judge(run, checkers=ACCEPT)
    assert results.verdict == "fail"
    assert results.reasons[0].startswith("error_rate ")
    assert "ledger.jsonl is missing." in results.reasons


def test_a_fault_without_proof(tmp_path):
    unknown(write_run(tmp_path / "odd", replace(QUICK, proved=False)), "Fault partition-1 is not proved: n4")


def test_too_few_answers(run):
    change(run, "plan.json", lambda plan: plan["minimum_load"].update(operations=10_000))
    unknown(run, "Too little load")


def test_too_small_a_share_of_the_rate(run):
    change(run, "plan.json", lambda plan: plan["load"][0].update(levels=[[0, 60.0], [60, 60.0]]))
    unknown(run, "83.3% of the planned operations")


@pytest.mark.parametrize(
    "edit", [lambda plan: plan.update(load=[]), lambda plan: plan["load"][0].update(levels=[[0, 0], [60, 0]])]
)
def test_a_load_of_zero(run, edit):
    change(run, "plan.json", edit)
    (run / "load.json").unlink()
    (run / "history.jsonl.gz").unlink()
    results = unknown(run, "no load")
    assert not any("missing" in reason for reason in results.reasons)


def test_no_operation_during_a_fault(run):
    records = read_run(run)
    records.operations = [op for op in records.operations if not 14e9 < op.intended_ns < 36e9]
    results = decide(records, [check("pass")])
    assert "No operation was sent while fault partition-1 was active." in results.reasons
    assert results.verdict == "unknown"


@pytest.mark.parametrize(
    ("edit", "words"),
    [
        (lambda own: own[0]["final_read"].update(read=3, unread=["r0-1"]), "final read is incomplete"),
        (lambda own: own[0].update(final_read=None), "did not read every key"),
        (lambda own: own.clear(), "left no record"),
        (lambda own: own[0].update(finished=False), "did not finish"),
        (lambda own: own[0]["lateness_ms"].update(p99=300.0), "Overloaded generator"),
        (lambda own: own[0].update(lateness_ms=None), "how late"),
        (lambda own: own[0]["history"].update(lines=99_999), "history is incomplete"),
        (lambda own: own[0]["history"].update(crc32=1), "its checksum is wrong"),
        (lambda own: own[0].pop("history"), "it has no checksum"),
    ],
)
def test_a_generator_in_doubt(run, edit, words):
    change(run, "load.json", edit)
    unknown(run, words)


def cut_history(folder, keep):
    path = folder / "history.jsonl.gz"
    lines = gzip.decompress(path.read_bytes()).splitlines(keepends=True)
    path.write_bytes(gzip.compress(b"".join(keep(lines))))


def test_a_run_without_its_last_hundred_lines_is_unknown_and_so_are_its_criteria(run):
    cut_history(run, lambda lines: lines[:-100])
    results = unknown(run, "lines that generator observer1-0 wrote")
    assert {item.verdict for item in results.criteria} == {"unknown"}


def lose_half_of_the_writers(folder):
    """Remove the operations of every second process, as if another observer had recorded them."""
    cut_history(folder, lambda lines: [line for line in lines if line[:1] == b"{" or json.loads(line)[3] % 2])


def test_a_correct_run_with_missing_writers_is_unknown(run):
    lose_half_of_the_writers(run)
    results = judge(run)
    assert results.verdict == "unknown"
    assert "Check linearizable-register is undecided, as part of the history is missing." in results.reasons


def test_a_history_whose_answers_were_altered_proves_nothing(run):
    cut_history(
        run, lambda lines: [line.replace(b'"read", "r0-1", 1', b'"read", "r0-1", 2') for line in lines]
    )
    results = judge(run)
    assert results.verdict == "unknown"
    assert any("its checksum is wrong" in reason for reason in results.reasons)


def test_stale_reads_fail_although_part_of_the_history_is_missing(tmp_path):
    run = write_run(tmp_path / "bad", replace(QUICK, stale=True))
    cut_history(run, lambda lines: lines[:-100])
    assert judge(run).checks[0].verdict == "fail"


@pytest.mark.parametrize(("timeout_s", "late"), [(2.9, True), (3.1, False)])
def test_a_generator_may_be_late_by_a_tenth_of_what_operations_are_given(run, timeout_s, late):
    change(run, "load.json", lambda own: own[0]["lateness_ms"].update(p99=300.0))
    change(run, "plan.json", lambda plan: plan["load"][0].update(operation_timeout_s=timeout_s))
    assert any("Overloaded generator" in reason for reason in judge(run).reasons) is late


@pytest.mark.parametrize(
    ("late_ms", "criterion", "verdict"),
    [
        (1.0, "error_rate", "fail"),
        (300.0, "error_rate", "unknown"),
        (300.0, "linearizable-register", "fail"),
    ],
)
def test_what_an_overloaded_generator_measures_fails_nobody(run, late_ms, criterion, verdict):
    change(run, "load.json", lambda own: own[0]["lateness_ms"].update(p99=late_ms))
    wanted = [{"name": criterion, "threshold": -1.0, "comparison": "<="}]
    change(run, "plan.json", lambda plan: plan.update(criteria=wanted))
    (judged,) = judge(run).criteria
    assert judged.verdict == verdict
    assert ("overloaded" in judged.reason) is (verdict == "unknown")


@pytest.mark.parametrize(
    ("error", "verdict"),
    [("can't start new thread", "unknown"), ("status 500: can't start new thread", "fail")],
)
def test_a_generator_that_runs_out_of_threads_does_not_fail_the_system(run, error, verdict):
    change(
        run,
        "plan.json",
        lambda plan: plan["criteria"][0].update(name="error_rate", threshold=-1, comparison="<="),
    )
    records = read_run(run)
    records.operations[0] = replace(records.operations[0], error=error)
    assert decide(records, []).criteria[0].verdict == verdict


@pytest.mark.parametrize("generator_was_late", [False, True])
def test_a_run_says_when_its_own_users_were_the_limit(run, generator_was_late):
    latest_ms = [[second, 400.0 if generator_was_late else 1.0] for second in range(600)]
    change(run, "load.json", lambda own: own[0].update(latest_ms=latest_ms))
    records = read_run(run)
    assert not any("`users`" in note for note in decide(records, []).notes)
    first, second = records.operations[:2]
    records.operations[0] = replace(first, outcome="drop", invoke_ns=first.intended_ns + 10**9)
    records.operations[1] = replace(second, invoke_ns=second.intended_ns + 3 * 10**8)
    words = "`users` were the limit: 1 never sent, 1 sent late"
    assert any(words in note for note in decide(records, []).notes) is not generator_was_late


def test_a_checker_that_crashes(run):
    def crash(operations, clock_error_ns, gaps):
        raise RuntimeError("boom")

    results = judge(run, checkers={"register": {"c": crash}})
    assert results.verdict == "unknown"
    assert any("crashed: RuntimeError: boom" in reason for reason in results.reasons)


def test_a_checker_that_cannot_decide(run):
    def undecided(operations, clock_error_ns, gaps):
        return check("unknown", keys=3, undecided=1, reason="there was no time left")

    results = judge(run, checkers={"register": {"c": undecided}})
    assert results.verdict == "unknown"
    assert "There was no time left." in results.reasons


def test_a_workload_without_a_checker(run):
    results = judge(run, checkers={})
    assert results.verdict == "unknown"
    assert any("no checker for workload 'register'" in reason for reason in results.reasons)


@pytest.mark.parametrize(("provider", "error_ns"), [("vm", 3_500_000), ("container", 0)])
def test_clocks_of_several_observers_widen_the_check_unless_they_are_one(run, provider, error_ns):
    def two(plan):
        plan["load"].append({**plan["load"][0], "host": "observer2", "levels": [[0, 0], [60, 0]]})

    change(run, "plan.json", two)
    clocks = {"clock_offset_ms": {"observer1": -0.5, "observer2": 1.5}, "clock_error_ms": {"observer2": 2.0}}
    change(run, "run.json", lambda record: record.update(provider=provider, **clocks))
    seen = []

    def look(operations, clock_error_ns, gaps):
        seen.append(clock_error_ns)
        return accept(operations, clock_error_ns)

    judge(run, checkers={"register": {"c": look}})
    assert seen == [error_ns]


def test_an_error_of_an_agent(run):
    with (run / "ledger.jsonl").open("a") as stream:
        stream.write(json.dumps({"node": "n2", "fault": None, "event": "error", "message": "stopped"}) + "\n")
    unknown(run, "The agent of n2 reported an error: stopped.")


def test_a_run_that_was_not_started(run):
    for name in RECORDS[2:]:
        (run / name).unlink()
    results = unknown(run, "n3 is not healthy", preflight=["n3 is not healthy."])
    assert results.reasons == ["n3 is not healthy."]
    assert write_report(run).exists()


def test_nothing_to_judge_by():
    assert decide(RunRecords(), []).verdict == "unknown"


@pytest.mark.parametrize("name", RECORDS)
@pytest.mark.parametrize("content", [None, b"", b"[1, 2", b"\x1f\x8b\x08junk", b'"text"\n', b'{"a": 1}\n'])
def test_a_missing_or_broken_record_is_unknown(run, name, content):
    if content is None:
        (run / name).unlink()
    else:
        (run / name).write_bytes(content)
    results = judge(run, checkers=ACCEPT)
    assert results.verdict == "unknown"
    assert results.reasons
    if content in (None, b'{"a": 1}\n'):  # an unreadable record counts as missing
        assert write_report(run).exists()
    ElementTree.fromstring(junit_xml(results, {}))


def complete(run, good, name):
    """Whether a record still has all that the judge needs; of the samples, one from each node is enough."""
    left = (run / name).read_bytes().strip() if (run / name).exists() else b""
    if name != "samples.jsonl":
        return left == (good / name).read_bytes().strip()
    nodes = [node["name"] for node in json.loads((good / "plan.json").read_text())["nodes"]]
    return left.endswith(b"}") and all(f'"{node}"'.encode() in left for node in nodes)


@settings(max_examples=6)
@given(gone=st.sets(st.sampled_from(RECORDS), min_size=1), cut=st.integers(0, 600))
@example(gone={"load.json"}, cut=600)  # the file is shorter than that
@example(gone={"samples.jsonl"}, cut=0)
@example(gone={"samples.jsonl"}, cut=364)  # complete lines of four of the five nodes
@example(gone={"samples.jsonl"}, cut=454)  # complete lines of all five nodes
def test_whatever_is_missing_there_is_a_verdict(good, tmp_path_factory, gone, cut):
    run = shutil.copytree(good, tmp_path_factory.mktemp("cut") / "run")
    for place, name in enumerate(sorted(gone)):
        if place % 2:
            (run / name).unlink()
        else:
            (run / name).write_bytes((run / name).read_bytes()[:cut])
    verdict = judge(run, checkers=ACCEPT).verdict
    assert verdict != "pass" or all(complete(run, good, name) for name in gone)
    assert write_report(run).stat().st_size > 1000


VERDICTS = st.sampled_from(["pass", "fail", "unknown"])


@settings(max_examples=60, deadline=None)
@given(checks=st.lists(VERDICTS, max_size=4), thresholds=st.lists(st.sampled_from([0.0, 2.0]), min_size=1))
def test_a_run_never_passes_with_anything_else_than_pass(checks, thresholds):
    records = RunRecords(plan=plan(criteria=[{"threshold": limit} for limit in thresholds]))
    results = decide(records, [check(verdict, reason="r.") for verdict in checks])
    verdicts = [item.verdict for item in (*results.criteria, *results.checks)]
    assert results.verdict == ("fail" if "fail" in verdicts else "unknown")  # there was no load


def test_junit_has_a_case_for_each_criterion_check_and_fault(run):
    results = judge(run, checkers=ACCEPT)
    first, second, *_ = (one for one in results.judgements if one.rule == "criteria")
    first.verdict, first.summary = "fail", "low & <bad>\x00"
    second.verdict, second.summary = "unknown", "no data"
    suite = ElementTree.fromstring(junit_xml(results, {})).find("testsuite")
    cases = {case.get("name"): case for case in suite.iter("testcase")}
    assert len(cases) == len(results.criteria) + 1 + 1 + 1  # one check, one fault, and the run itself
    assert cases["criterion system_availability"].find("failure").get("message").startswith("low & <bad>")
    assert cases["criterion data_consistency"].find("error") is not None
    assert list(cases["fault partition-1"]) == []
    assert (suite.get("failures"), suite.get("errors")) == ("1", "1")


def test_all_criteria_have_a_definition_and_a_unit():
    assert all(item.definition.endswith(".") and item.unit for item in criteria.all_criteria().values())


def test_records_of_an_unforeseen_shape_are_unknown(run):
    change(run, "run.json", lambda record: record.update(wall_s="long"))
    unknown(run, "The records cannot be judged by the rule ")


def test_a_plan_that_is_none_is_named_with_its_mistake(run):
    change(run, "plan.json", lambda plan: plan["faults"][0].update(nodes=["n1"]))
    words = "plan.json cannot be read: faults[0].nodes: given ['n1']; allowed: a mapping."
    assert unknown(run, words).reasons == [words]


def test_a_plan_of_another_version_is_read(run):
    change(run, "plan.json", lambda plan: plan.update(later=1) or plan["faults"][0].update(earlier=2))
    assert judge(run, checkers=ACCEPT).verdict == "pass"


def test_a_damaged_side_record_does_not_erase_a_proved_anomaly(tmp_path):
    run = write_run(tmp_path / "bad", replace(QUICK, stale=True))
    change(run, "load.json", lambda load: load[0].update(recovery={"nodes": 7}))
    results = judge(run)
    assert results.verdict == "fail" and results.anomalies
    assert [one.rule for one in results.judgements if one.verdict == "unknown"] == ["recovery", "old_keys"]
