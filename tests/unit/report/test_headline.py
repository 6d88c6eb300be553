# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The headline names the gravest kind of anomaly with its total, and every report shows the same example."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.findings import Finding, result_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.file import History
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.history import judge_history
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.anomaly_kinds import KINDS
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.junit import junit_xml
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.sentence import sentence
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.story import stories
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.summary import verdict_table
from ansible_collections.foundation.testbed.tests.support import list_histories, register_histories
from ansible_collections.foundation.testbed.tests.support.small_run import (
    anomaly,
    check,
    judged_fault,
    plan,
    results,
)
from ansible_collections.foundation.testbed.tests.support.tiny_histories import history


def in_turn(*rows: tuple[str, Any]) -> list[Operation]:
    return history(*((f, value, at, at + 0.5) for at, (f, value) in enumerate(rows)))


def judged(model: str, operations: list[Operation]) -> Results:
    return judge_history("h", "r", History(operations, model))


SENT = [("enqueue", 1), ("enqueue", 2), ("enqueue", 3)]
LOSSY_QUEUE = in_turn(*SENT, *[("dequeue", 1)] * 16, ("dequeue", None))
WRITES = ["n1 write 1 0-1", "n1 write 2 2-3", "n1 write 3 4-5"]
HEADLINES = {
    "2 of 3 acknowledged messages were lost": ("queue", LOSSY_QUEUE),
    "3 acknowledged messages had 5 duplicates": ("queue", in_turn(*SENT, *[("dequeue", 1)] * 6)),
    "1 of 2 acknowledged writes was lost": ("set", in_turn(("add", 1), ("add", 2), ("elements", [2]))),
    "stale reads in 1 of 1 keys (2 in total)": (
        "set",
        in_turn(("add", 1), ("add", 2), ("add", 3), *[("elements", [])] * 2, ("elements", [1, 2, 3])),
    ),
    "2 of 3 acknowledged increments were lost": (
        "counter",
        in_turn(("increment", None), ("count", 0), *[("increment", None)] * 2, ("count", 1)),
    ),
    "2 of 4 acknowledged writes were lost": (
        "register", register_histories.history(*WRITES, "n2 read 1 6-7", "n2 cas 1:4 8-9"),
    ),
    "stale reads in 1 of 1 keys (3 in total)": (
        "register", register_histories.history(*WRITES, *(f"n2 read 1 {at}-9" for at in (6, 7, 8))),
    ),
    "stale reads in 1 of 1 keys": (
        "register", register_histories.history(*WRITES, "n2 read 1 6-7", "n1 read 3 8-9", "n1 cas 3:4 10-11"),
    ),
    "write skew in 1 of 1 keys (reached snapshot isolation, promised strict serializable)": (
        "list_append", list_histories.history(*list_histories.ANOMALIES["G2"][1]),
    ),
}  # fmt: skip


@pytest.mark.parametrize("headline", HEADLINES)
def test_the_headline_names_the_gravest_kind_with_its_total(headline: str) -> None:
    assert sentence(judged(*HEADLINES[headline]), None) == f"The system missed a criterion: {headline}."


def test_of_several_checks_the_headline_names_the_one_with_the_gravest_anomaly() -> None:
    checks = [check("fail", kind, keys=2, anomalies=[anomaly(kind=kind)]) for kind in ("stale", "G1a")]
    assert sentence(results("fail", checks=checks), None).endswith("reads in 1 of 2 keys according to G1a.")


def test_the_results_count_each_kind(tmp_path: Path) -> None:
    judged("queue", LOSSY_QUEUE).write(tmp_path)
    (stored,) = json.loads((tmp_path / "results.json").read_text())["checks"]
    assert list(stored["kinds"].items()) == [("lost", 2), ("duplicate", 15)]
    assert (stored["anomalies"][0]["kind"], stored["anomalies"][0]["kinds"]) == ("lost", stored["kinds"])


def test_terminal_report_and_junit_show_a_loss_although_duplicates_came_first() -> None:
    failed = judged("queue", LOSSY_QUEUE)
    example = failed.anomalies[0].cause
    assert "no client had got 2" in example
    assert example in " ".join(verdict_table(failed).split()) and example in junit_xml(failed, {})
    what, why, _ = stories(failed, RunRecords())[0].sentences
    assert what.startswith("An impossible answer") and why == f"It is impossible because {example}."


@pytest.mark.parametrize(("kind", "words"), [("", "wrong answers"), ("torn page", "torn page")])
def test_a_checker_of_a_user_needs_no_standard_kind(kind: str, words: str) -> None:
    own = result_of("own", 3, 9, [Finding("a", "it is odd", in_turn(("get", 1)), kind=kind)], {}, "")
    assert sentence(results("fail", checks=[own]), None).endswith(f": {words} in 1 of 3 keys.")


@pytest.mark.parametrize(
    ("at_s", "active", "ending", "story"),
    [
        (3, [], " keys.", "No fault is recorded"),
        (7, ["f"], " keys during a fault (the system on n1 was killed).", "During these operations the"),
        (
            12,
            [],
            " keys during a run with a fault (the system on n1 was killed).",
            "No fault was active; the last one",
        ),
    ],
)
def test_a_fault_is_named_only_if_the_anomaly_began_during_or_after_it(
    at_s: float, active: list[str], ending: str, story: str
) -> None:
    kill = {"type": "process", "targets": ["n1"], "params": {"action": "kill"}, "start_s": 5.0, "end_s": 20.0}
    first = {"op": 1, "process": 1, "client": "c", "f": "read", "invoke_s": at_s, "outcome": "ok"}
    anomalies = [
        anomaly("a", kind="stale", faults=active, explanation={"first": first, "cause": "", "others": []}),
        anomaly("b", kind="stale", faults=["f"], window_s=[1, at_s + 2.5]),
    ]
    failed = results(
        "fail",
        checks=[check("fail", keys=2, anomalies=anomalies)],
        faults=[judged_fault(applied_s=5.0, reverted_s=10.0)],
    )
    planned = plan(faults=[kill])
    assert sentence(failed, planned).endswith(ending)
    assert stories(failed, RunRecords(planned))[0].sentences[-1].startswith(story)


def test_every_kind_is_documented_in_order() -> None:
    page = (Path(__file__).parents[3] / "docs/reference/anomalies.md").read_text()
    rows = page.partition("## Kinds")[2].partition("\n## ")[0].splitlines()
    cells = (row.split("|")[1] for row in rows if row.startswith("| `"))
    assert [kind for cell in cells for kind in cell.split("`")[1::2]] == list(KINDS)
