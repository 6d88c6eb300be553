# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

import json
import re
from dataclasses import replace
from datetime import UTC, datetime
from html.parser import HTMLParser

import numpy as np
import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.columns import to_columns
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import (
    ProofOperation,
    Results,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import read_run
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.ledger import ledger_rows
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.page import (
    render,
    script,
    write_report,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.series import (
    latencies,
    rates,
    rounded,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.spacetime import WIDTH, diagram, label
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.summary import (
    MAX_LINES,
    verdict_table,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.words import plainly
from ansible_collections.foundation.testbed.tests.support import synthetic_metrics
from ansible_collections.foundation.testbed.tests.support.small_run import judge, results
from ansible_collections.foundation.testbed.tests.support.synthetic_ledger import START_WALL_NS
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run
from pydantic import BaseModel

QUICK = Shape(rate_per_s=50.0)
KINDS = {"pass": QUICK, "fail": replace(QUICK, stale=True), "unknown": replace(QUICK, proved=False)}
EVIL = "<img src=x onerror=alert(1)>&\"'</script>"


class Page(HTMLParser):
    """Collects what a page would load, its elements, and its text outside scripts and styles."""

    def __init__(self, text):
        super().__init__()
        self.loads, self.tags, self.text, self.inside = [], [], "", []
        self.feed(text)
        self.close()

    def handle_starttag(self, tag, attrs):
        self.tags.append((tag, dict(attrs)))
        self.loads += [value for name, value in attrs if name in ("src", "href", "data", "srcset") and value]
        if tag in ("script", "style"):
            self.inside.append(tag)

    def handle_endtag(self, tag):
        if self.inside and self.inside[-1] == tag:
            self.inside.pop()

    def handle_data(self, data):
        if not self.inside:
            self.text += data


@pytest.fixture(scope="module", params=KINDS)
def run(request, tmp_path_factory):
    folder = write_run(tmp_path_factory.mktemp("report") / request.param, KINDS[request.param])
    return request.param, judge(folder), folder, write_report(folder).read_text(encoding="utf-8")


def test_page_is_self_contained_and_small(run):
    _, _, _, text = run
    page = Page(text)
    assert [load for load in page.loads if not load.startswith(("data:", "#"))] == []
    assert "@import" not in text.split("</style>")[0]
    assert "url(" not in text.split("</style>")[0]
    assert len(text.encode()) < 2_500_000


def test_page_shows_verdict_reasons_charts_and_command(run):
    kind, results, folder, text = run
    page = Page(text)
    assert {"pass": "Passed", "fail": "Failed", "unknown": "Unknown"}[kind] in page.text
    parts = (part for reason in results.reasons for part in reason.partition(" (and ")[0].split(". Key "))
    assert all(part[1:] in page.text for part in parts)
    assert json.loads((folder / "run.json").read_text())["command"] in page.text
    assert sum(1 for tag, attrs in page.tags if tag == "div" and attrs.get("id", "").startswith("plot-")) == 4
    assert "packets dropped" in page.text
    assert ("What went wrong" in page.text) == (kind == "fail")
    assert any(tag == "svg" for tag, _ in page.tags) == (kind == "fail")


@pytest.mark.parametrize("run", ["fail"], indirect=True)
def test_a_failure_is_described_with_its_fault_and_harmless_log_lines(run):
    _, results, folder, _ = run
    at_s = min(one.explanation.at_s for one in results.anomalies)
    texts = [(0, f"{EVIL}\x1b\u202e"), (0.1, "[" * 9999), (0.2, "[5]")]
    texts += [(0.3, json.dumps({"msg": f"term {term}", "level": "warn"})) for term in range(1, 42)]
    (folder / "logs/n4").mkdir(parents=True)
    with (folder / "logs/n4/etcd.service.log").open("wb") as log:
        for after_s, text in texts:
            time = datetime.fromtimestamp(START_WALL_NS / 1e9 + at_s + after_s, UTC)
            log.write(f"{time.isoformat()} n4 etcd[7]: {text}\n".encode() + b"\xff no time\n")
    page = Page(write_report(folder).read_text(encoding="utf-8"))
    assert "The first impossible answer was “read " in page.text and f"at {at_s:.3f} s" in page.text
    assert "During these operations n4 and n5 were cut off from n1, n2 and n3 (from 15.0" in page.text
    assert "term 1 · level warn (and 40 like it" in page.text
    assert EVIL in page.text and "img" not in dict(page.tags)
    assert not any(text in page.text for text in ("\x1b", "\u202e", "[" * 999))


def test_summary_is_short_and_says_everything(run):
    kind, results, _, _ = run
    text = verdict_table(results)
    assert len(text.splitlines()) <= MAX_LINES
    assert f"verdict {kind.upper()}" in text
    assert "system_availability" in text
    assert all(reason[:30] in text for reason in results.reasons)


def test_summary_stays_short_with_much_to_say():
    criterion = {"name": "x", "comparison": ">=", "threshold": 1, "unit": "s", "verdict": "unknown"}
    much = results("unknown", criteria=[criterion] * 60, reasons=["why " * 99] * 60)
    assert len(verdict_table(much).splitlines()) <= MAX_LINES


def _evil(value):
    """Return the value with markup in every text that is displayed rather than looked up."""
    kept = ("id", "verdict", "comparison", "outcome", "event")
    if isinstance(value, BaseModel):
        return value.model_copy(update=_evil(dict(iter(value))))
    if isinstance(value, dict):
        return {key: item if key in kept else _evil(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_evil(item) for item in value]
    return value + EVIL if isinstance(value, str) else value


def test_every_text_is_escaped(tmp_path):
    folder = write_run(tmp_path / "run", replace(QUICK, stale=True))
    judge(folder)
    records = read_run(folder)
    judged = _evil(Results.read(folder))
    judged.reasons = [EVIL]
    records.plan, records.run, records.load = _evil(records.plan), _evil(records.run), _evil(records.load)
    records.ledger, records.samples = _evil(records.ledger), _evil(records.samples)
    records.metrics = _evil(synthetic_metrics.metrics(QUICK))
    text = render(judged, records, to_columns(records.operations, records.plan))
    page = Page(text)
    assert not any(tag == "img" or "onerror" in attrs for tag, attrs in page.tags)
    assert page.text.count("<img src=x onerror=alert(1)>") > 50
    assert sum(tag == "script" for tag, _ in page.tags) == 3
    data = json.loads(re.search(r'id="charts">(.*?)</script>', text, re.DOTALL)[1])
    chart = data["charts"]["metric-0"]
    assert chart["series"][0]["name"] == f"n1{EVIL}" and "<img" not in chart["tips"][0][1]


def test_missing_values_become_null():
    assert rounded(np.array([np.nan, np.inf, 0.123456789])) == [None, None, 0.123457]


def test_a_script_cannot_be_left():
    assert "</script" not in script("x = '</script><b>'")


@pytest.mark.parametrize("title", ["<!--", "<!-- <script>", "</script>", "a </ b"])
def test_data_inside_a_page_is_read_as_it_was(title):
    data = script(json.dumps([title]))
    assert json.loads(data) == [title] and "<!--" not in data


def test_buckets_add_up_to_all_operations(tmp_path):
    folder = write_run(tmp_path / "run", QUICK)
    records = read_run(folder)
    columns = to_columns(records.operations, records.plan)
    per_second = rates(columns, 60.0)
    everything = per_second.answered + sum(per_second.unanswered.values())
    assert everything.sum() * per_second.width_s == len(columns) == 3000
    assert np.allclose(everything, 50.0)
    _, quantiles = latencies(columns, 60.0)
    assert np.nanmax(quantiles["max"]) == pytest.approx(columns.latency_s[columns.answered].max() * 1000)


def test_ledger_sums_up_unbroken_evidence():
    lines = [{"node": "n1", "fault": "p", "event": "evidence", "t_s": at, "packets": at} for at in range(5)]
    lines.append({"node": "n1", "fault": "p", "event": "revert", "t_s": 9})
    first, second = ledger_rows(lines)
    assert (first["count"], first["from_s"], first["to_s"], first["detail"]) == (5, 0, 4, "packets 4")
    assert second["event"] == "revert"


def test_ledger_has_no_control_character_of_a_node():
    hostile = "a\x1b[2J\N{RIGHT-TO-LEFT OVERRIDE}b"
    (row,) = ledger_rows([dict.fromkeys(["node", "fault", "event", "message", hostile], hostile)])
    assert all(row[name].isprintable() for name in ("node", "fault", "event", "detail"))


def test_diagram_keeps_order_and_leaves_the_open_open():
    def op(process, f, value, start, end, outcome="ok"):
        return ProofOperation(
            op=1,
            process=process,
            client="n1",
            f=f,
            value=value,
            invoke_s=start,
            complete_s=end,
            outcome=outcome,
        )

    operations = [
        op(1, "write", 171, 1.0, 1.1), op(2, "read", None, 2.0, 2.1),
        op(3, "cas", [1, 2], 1.05, None, "info"),
    ]  # fmt: skip
    drawn = diagram(operations, operations[1])
    assert [bar.label for bar in drawn.bars] == [
        "write 171",
        "change 1 to 2 (no answer yet)",
        "✗ read (no value)",
    ]
    assert [bar.style for bar in drawn.bars] == ["ok", "info", "wrong"]
    assert drawn.bars[0].x < drawn.bars[1].x < drawn.bars[0].x + drawn.bars[0].width < drawn.bars[2].x
    assert all(bar.x + bar.width <= WIDTH for bar in drawn.bars)
    assert diagram([]) is None
    assert label(op(1, "append", "x", 0.0, 1.0)) == "append x"


def test_figures_of_any_kind_of_fault_are_said_plainly():
    lines = plainly({
        "backend": "nfqueue", "delay": {"asked_ms": 50.0, "measured_ms": 49.63, "of": 37}, "lacks": [],
        "processes": [{"pid": 145, "name": "etcd"}], "back_s": None, "<b>": "<i>",
    })  # fmt: skip
    assert lines == [
        "backend nfqueue", "delay (asked 50 ms, measured 49.63 ms, of 37)", "processes (pid 145, name etcd)",
        "<b> <i>",
    ]  # fmt: skip


def test_a_generators_lateness_is_in_the_order_of_its_heading(tmp_path):
    records = read_run(write_run(tmp_path, Shape(rate_per_s=5.0)))
    records.load[0]["lateness_ms"] = {"max": 3, "p50": 1, "p99": 2}
    assert "1 / 2 / 3" in render(judge(tmp_path), records, None)
