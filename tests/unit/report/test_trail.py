# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A page follows a failure from its write to the answer that exposed it."""

from __future__ import annotations

from copy import deepcopy
from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.verdict import judge
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.requests import used_requests
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.merged_logs import show_merged
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_lines import LogLine
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_message import LEVELS, level_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_checks import PlannedCheck
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import NamedCheck, ServerExit
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.events import Course
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.focus import Focus, focus_of, terms_in
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.lanes import health_spans
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.page import render
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.requests import request_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.sentence import sentence
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.trail import trail_of
from ansible_collections.foundation.testbed.tests.support import small_run
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run
from ansible_collections.foundation.testbed.tests.support.tiny_histories import history

CUT = "n4 and n5 were cut off from n1, n2 and n3"


@pytest.fixture(scope="module")
def failed(tmp_path_factory):
    folder = write_run(tmp_path_factory.mktemp("run"), Shape(stale=True, rate_per_s=40.0))
    return folder, *judge(folder)


@pytest.fixture
def course(failed):
    _folder, results, records = failed
    return Course(deepcopy(records.plan), deepcopy(results), replace(records))


def story(course, kind, *lines):
    logged = [LogLine(at_s, "n1", text, level_of(text)) for at_s, text in lines]
    return trail_of(course, focus_of(course, kind), logged)


def test_the_write_and_the_read_have_their_request_answer_faults_and_roles(course):
    *_earlier, write, read = (row for row in story(course, "").rows if row.style == "step")
    key = course.results.anomalies[0].key
    assert key in write.facts["request"] and write.facts["answer"].startswith("ok after")
    assert CUT in write.facts["faults"] and "n2: follower at 15 s, leader by 16 s" in write.facts["roles"]
    assert read.facts["request"].endswith(key) and "This is impossible" in read.event.text


def test_warnings_changes_of_state_and_lines_with_the_key_are_told_and_others_only_listed(course):
    texts = [
        "a1 became leader",
        "fatal: no space",
        f"put a/{course.results.anomalies[0].key}",
        "saved a snapshot",
    ]
    texts += ["served a request"] * 40
    trail = story(course, "", *enumerate(texts))
    assert [row.event.text for row in trail.rows if row.event.kind == "log"] == texts[:3]
    assert [event.text for event in trail.timeline if event.kind == "log"] == texts


def test_all_log_lines_are_told_if_there_are_few(course):
    texts = [f"opened segment {number}" for number in range(40)]
    rows = story(course, "", *enumerate(texts)).rows
    assert [row.event.text for row in rows if row.event.kind == "log"] == texts


def test_a_line_about_dropped_data_is_told_however_late_it_comes(course):
    chatter = [(16, f"WARNING {'x' * length}") for length in range(1, 50)]
    assert story(course, "", *chatter, (99, "truncating the log")).rows[-1].event.text == "truncating the log"


def test_a_write_that_is_answered_after_a_fault_does_not_look_failed(course):
    course.records.operations = history(("write", 1, 20, 21), ("write", 2, 22, 59))
    (end,) = (event.text for event in course.events() if "Meanwhile" in event.text)
    assert "1 of 2 writes succeeded" in end and end.endswith("1 more succeeded afterwards")


def test_a_check_is_followed_by_its_first_result_however_often_one_line_repeats(course):
    asked = {"name": "once", "rule": "always"}
    times = {"every_s": 1, "timeout_s": 1, "within_s": 1}
    course.plan.checks.named.append(PlannedCheck(**asked, **times, nodes=["n1"], sql="SELECT id"))
    course.results.named_checks = [NamedCheck(**asked, verdict="fail", at_s=59, output="id\n15\n16")]
    charges = [(30, "charged 15 as a1"), (31, "charged 15 as b2")]
    retries = [(16 + each / 10, "retrying 15") for each in range(99)]
    rows = story(course, "check: once", *retries, *charges, (32, "charged 150 as c3")).rows
    first, *naming = (row for row in rows if row.style == "names")
    assert (
        CUT in first.facts["faults"] and [(row.event.at_s, row.event.text) for row in naming[-2:]] == charges
    )
    assert [row.facts["request"] for row in rows if row.style == "step"] == ["SELECT id"]


def story_of_invoice(course, invoice, *lines):
    """Return the texts of a story's marked lines, and those of its other log lines."""
    asked = {"name": "issued", "rule": "always"}
    times = {"every_s": 1, "timeout_s": 1, "within_s": 1}
    sql = "SELECT id FROM billing_invoices WHERE NOT issued"
    course.plan.checks.named.append(PlannedCheck(**asked, **times, nodes=["n1"], sql=sql))
    course.results.named_checks = [NamedCheck(**asked, verdict="fail", at_s=59, output=f"id\n{invoice}")]
    logged = [LogLine(at_s, node, text, level_of(text)) for at_s, node, text in lines]
    rows = trail_of(course, focus_of(course, "check: issued"), logged).rows
    return [[row.event.text for row in rows if row.style == style] for style in ("names", "log")]


@pytest.mark.parametrize(
    "naming", ["issuing invoice 10", "GET /invoices/10/", "{'invoice_id': 10}", "saved Invoice object (10)"]
)
def test_a_short_number_is_marked_only_after_the_name_of_its_table_if_any_line_has_that(course, naming):
    others = ["retrying in 10 s", '[10/Oct/2026] "POST /invoices HTTP/1.1" 201 10', "invoice 7 has 10 items"]
    lines = [(20 + place, "n1", text) for place, text in enumerate([naming, *others])]
    assert story_of_invoice(course, 10, *lines) == [[naming], others]


def test_a_long_number_is_marked_wherever_it_stands(course):
    texts = ["issuing invoice 1042", "sent 1042 by mail"]
    assert story_of_invoice(course, 1042, (20, "n1", texts[0]), (21, "n1", texts[1])) == [texts, []]


@pytest.mark.parametrize(
    ("at_s", "node", "is_marked"),
    [(20.5, "n1", True), (19.5, "n1", False), (20.5, "n2", False), (21.5, "n1", False), (27, "n3", False)],
    ids=["follows", "comes before", "on another node", "after the next invoice", "much later"],
)
def test_the_error_that_follows_a_marked_line_is_marked_too(course, at_s, node, is_marked):
    error = "ERROR Lost connection to server during query"
    lines = [(20, "n1", "issuing invoice 10"), (21, "n1", "issuing invoice 11"), (20, "n3", "got invoice 10")]
    marked, others = story_of_invoice(course, 10, *sorted([*lines, (at_s, node, error)]))
    assert (error in marked, error in others) == (is_marked, not is_marked)


def test_a_finding_from_a_crash_or_a_log_line_follows_that_and_not_an_anomaly_of_the_same_run(course):
    course.results.exits = [ServerExit(node="n2", server="etcd", at_s=20, verdict="fail", reason="Crashed.")]
    course.plan.logs.errors.append("oops")
    course.records.log_errors = [{"node": "n3", "text": "2026-01-01T00:00:01+0000 n3 a[7]: oops"}]
    steps = [step.text for kind in ("crashed", "log error oops") for step in focus_of(course, kind).steps]
    assert steps == ["Crashed.", "oops"]


def test_a_value_is_not_found_inside_a_number_a_time_or_an_identifier():
    named, others = (
        ["order 15: no", "id=15.", "/a/15/b", "order-15"],
        ["150", "10:15:00", "10.0.0.15", "15ms", "a15"],
    )
    assert list(filter(Focus({}, ["15"]).is_named_in, named + others)) == named


def test_the_output_of_a_command_is_followed_by_its_first_identifiers():
    assert terms_in(["unpaid:", "2 items of ord-771.", "ord-772"], is_table=False) == ["ord-771"]


def test_a_count_or_an_amount_is_not_followed():
    assert (
        not terms_in(["count", "3"], True) + terms_in(["balance", "-5"], True) + terms_in(["2 orders"], False)
    )


def test_a_headline_lists_the_faults_from_the_write_to_the_read_and_no_others():
    periods = {"n1": (1, 2), "n2": (3, 5), "n3": (8, 10), "n4": (11, 12)}
    planned = [
        {"id": node, "type": "process", "targets": [node], "params": {"action": "kill"}} for node in periods
    ]
    faults = [
        small_run.judged_fault(id=node, applied_s=at, reverted_s=to) for node, (at, to) in periods.items()
    ]
    check = small_run.check("fail", keys=1, anomalies=[small_run.anomaly(window_s=[4, 9])])
    headline = sentence(
        small_run.results("fail", checks=[check], faults=faults), small_run.plan(faults=planned)
    )
    assert headline.endswith("during 2 faults (the system on n2 was killed; the system on n3 was killed).")


@pytest.mark.parametrize(
    ("described", "value", "sent"),
    [
        (
            {
                "method": "PUT",
                "path": "/a/$key?key=abc&v=$1",
                "body": {"key": "$key", "to": "$2", "pass": "x"},
            },
            [1, 2],
            'PUT /a/k%2F1?key=(hidden)&v=1 {"key": "k/1", "to": 2, "pass": "(hidden)"}',
        ),
        ({"command": ["SADD", "$flat_key", "$value", "AUTH", "x"]}, 7, "SADD k_1 7 AUTH (hidden)"),
        ({"sql": ["CALL a($key, $value)"]}, 7, "BEGIN; CALL a('k/1', 7); COMMIT"),
        (
            {"steps": {"w": {"sql": ["CALL w($2)"]}}},
            [["w", 1], ["w", 2]],
            "BEGIN; CALL w(1); CALL w(2); COMMIT",
        ),
        ({"action": "publish", "queue": "$key"}, 7, "publish k/1 7"),
        (None, 7, "f k/1 7"),
    ],
)
def test_a_request_is_shown_as_its_client_sent_it_but_for_secrets(described, value, sent):
    system = SimpleNamespace(client=SimpleNamespace(settings={"operations": {"f": described}}))
    cluster = SimpleNamespace(described={"s": system} if described else {})
    records = RunRecords(run={"requests": used_requests({"scenario": {"system": "s"}, "load": []}, cluster)})
    (operation,) = history(("f", value, 0, 1))
    assert request_of(replace(operation, key="k/1"), records, is_read=False) == sent


@pytest.mark.parametrize(
    ("f", "answer", "sent"),
    [
        ("delete", {"item": 3, "position": 9}, '{"item": 3}'),
        ("watch", {"session": "a", "after": 6, "events": []}, '{"session": "a", "after": 6}'),
    ],
)
def test_a_request_to_a_stream_is_shown_without_what_its_answer_added(f, answer, sent):
    part = SimpleNamespace(generator="o-0", command=None, workload="stream", system="etcd")
    records = RunRecords(run={"run": "r"}, plan=SimpleNamespace(load=[part]))
    (operation,) = history((f, answer, 0, 1))
    assert request_of(operation, records, is_read=f == "watch") == f"{f} r/stream/r0-1 {sent}"


def test_the_merged_log_has_every_operation_in_order_and_can_be_filtered(failed, capsys):
    def shown(nodes=(), level=None, grep=""):
        show_merged(folder.parent, folder.name, nodes, level, grep)
        return [line.split() for line in capsys.readouterr().out.splitlines()]

    folder, _results, records = failed
    rows = shown()
    assert rows == sorted(rows, key=lambda row: float(row[0]))
    assert sum(row[2] == "operation" for row in rows) == len(records.operations)
    assert {row[1] for row in shown(["n1, n2"], grep="READ")} == {"n1", "n2"}
    assert ["fault" in row for row in shown(level="WARN")] == [True, True]
    with pytest.raises(InputError, match="--node: given 'n9'; allowed: n1"):
        shown(["n9"])


def test_a_project_with_only_searches_is_offered_the_runs_of_its_findings(tmp_path):
    (folder := tmp_path / "search/records/data-loss").mkdir(parents=True)
    (folder / "run.json").touch()
    with pytest.raises(InputError, match="allowed: search/records/data-loss"):
        show_merged(tmp_path, "latest", (), None, "")


def word(number):
    return "".join("klmnopqrst"[int(digit)] for digit in str(number))


def story_of_nodes(course, *lines):
    logged = sorted(LogLine(at_s, node, text, level_of(text)) for at_s, node, text in lines)
    return trail_of(course, focus_of(course), logged)


def test_a_line_that_first_appears_after_the_fault_is_told_despite_errors_and_a_restart(course):
    errors = [(16, "web", f"ERROR no {word(number)}") for number in range(60)]
    restart = [(17, "worker", f"INFO loading {word(number)}") for number in range(60)]
    usual = [(at_s, "worker", f"INFO issued invoice {at_s}") for at_s in range(50)]
    trail = story_of_nodes(course, *errors, *restart, *usual, (40, "worker", "DEBUG locked, skipping"))
    told = {row.event.text: row.is_new for row in trail.rows}
    assert told["DEBUG locked, skipping"] and not any("issued" in text for text in told)
    assert sum("loading" in text for text in told) == 1
    rows = [row for row in (*trail.rows, *trail.more_rows) if row.event.kind == "log"]
    shown = [event for row in rows for event in (*row.before, row.event)]
    assert len(shown) == len(set(shown)) == 121


def test_each_of_many_services_has_a_row_for_a_new_line(course):
    lines = [(20, f"s{number}", f"saw {word(number)}") for number in range(50)]
    assert sum(row.is_new for row in story_of_nodes(course, *lines).rows) == 50


def test_no_line_is_new_in_a_run_without_faults(course):
    course.results.faults = []
    calm = Course(course.plan, course.results, course.records)
    assert not any(row.is_new for row in story(calm, "", (20, "hello")).rows)


def test_a_traceback_that_repeats_takes_one_row_of_the_story(course):
    texts = ["Traceback (most recent call last):", 'File "/a.py", line 3, in pay', "pay()", "OSError: full"]
    rows = story(course, "", *((at_s, text) for at_s in range(50) for text in texts)).rows
    (row,) = (row for row in rows if row.event.kind == "log")
    assert (row.event.text, row.event.frame, len(row.alike)) == ("OSError: full", "/a.py:3 in pay", 49)


@pytest.mark.parametrize(("is_healthy", "state"), [(True, "finished"), (False, "not healthy")])
def test_a_job_is_finished_and_not_up(course, is_healthy, state):
    course.plan.jobs = ["n1"]
    samples = [{"node": "n1", "t_s": 0, "healthy": is_healthy}, {"node": "n2", "t_s": 0, "healthy": True}]
    with_job = Course(course.plan, course.results, replace(course.records, samples=samples))
    assert with_job.roles_at(0).startswith(f"n1: {state}; n2: up")
    assert [span.kind for span in health_spans(samples, 1, 1, ["n1"])] == [state, "up"]


def test_lines_of_one_instant_are_told_as_they_were_logged(course):
    texts = ["INFO one", "WARNING two", "ERROR three"]
    trail = story(course, "", *[(1, "usual")] * 50, *((16, text) for text in texts))
    assert [row.event.text for row in trail.rows if row.event.kind == "log"] == texts


def test_a_traceback_stays_text_on_the_page(course):
    trail = story(course, "", (16, "Error: <x>"), (16, "at <x> (/<x>.js:1:1)"))
    page = render(course.results, course.records, None, trail=trail, levels=LEVELS)
    assert "<code>/&lt;x&gt;.js:1 in &lt;x&gt;</code>" in page and "<x>" not in page
