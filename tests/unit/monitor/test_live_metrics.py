# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Faults and load can be watched live, and the dashboard asks for metrics that exist."""

from __future__ import annotations

import json
import os
import re
import time
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.undo import UndoJournal
from ansible_collections.foundation.testbed.plugins.module_utils.load.recorder import Tally
from ansible_collections.foundation.testbed.plugins.module_utils.monitor import exporter
from ansible_collections.foundation.testbed.plugins.module_utils.monitor.live import live_metrics
from prometheus_client.parser import text_string_to_metric_families

DASHBOARD = Path(__file__).parents[3] / "docs/grafana.json"


@pytest.fixture
def samples_at(tmp_path):
    """A function that returns the samples at a time of a run, whose faults start after two seconds."""
    start_s, run, tally = time.time() + 3600, tmp_path / "run", Tally()
    tally.ask("n1")
    tally.complete("ok", True, "n1", 0.2)
    off = {"id": "off", "type": "power", "node": "n2", "start_s": 2, "end_s": 3}
    program = {"start_wall_ns": start_s * 1e9, "provider_faults": [off]}
    run.mkdir()
    for name, content in {
        "progress.g.json": tally.progress(0, "main"),
        "program.json": program,
        "probes.jsonl": {},
    }.items():
        (run / name).write_text(json.dumps(content))
        os.utime(run / name, (start_s, start_s))
    UndoJournal(tmp_path, tmp_path).add("run", "cut", "partition", {}, since_wall_ns=int((start_s + 2) * 1e9))

    def samples(offset_s):
        families = text_string_to_metric_families(live_metrics(start_s + offset_s, tmp_path, [tmp_path]))
        return [sample for family in families for sample in family.samples]

    return samples


@pytest.mark.parametrize(("offset_s", "faults"), [(1, []), (2.5, ["cut", "off"]), (4, ["cut"])])
def test_a_fault_is_active_from_its_start_until_it_is_reverted(samples_at, offset_s, faults):
    assert [one.labels["fault"] for one in samples_at(offset_s) if "fault" in one.labels] == faults


def test_a_dead_generator_has_no_metrics(samples_at):
    buckets = {one.labels["le"]: one.value for one in samples_at(1) if "le" in one.labels}
    assert (buckets["0.1"], buckets["0.25"], buckets["+Inf"]) == (0, 1, 1)
    assert not [one for one in samples_at(9) if "generator" in one.labels]


def test_the_dashboard_asks_for_metrics_that_exist(samples_at):
    names = {one[0] for one in (*samples_at(2.5), *exporter.figures(exporter.DiskWrites(), 1, 1.0))}
    assert set(re.findall(r"testbed_\w+", DASHBOARD.read_text())) <= names


def test_the_dashboards_rates_span_four_of_the_testbeds_scrape_intervals():
    """A fixed range is empty at longer intervals, and `$__rate_interval` knows only the data source's."""
    dashboard = json.loads(DASHBOARD.read_text())
    queries = [target["expr"] for panel in dashboard["panels"] for target in panel["targets"]]
    assert {span for query in queries for span in re.findall(r"\[(.+?)\]", query)} == {"${window}s"}
    (window,) = (one for one in dashboard["templating"]["list"] if one["name"] == "window")
    assert "4 * max(last_over_time(testbed_scrape_interval_seconds" in window["query"]
    assert re.findall(window["regex"].strip("/"), "{} 40 1700000000000") == ["40"]
    written = exporter.exposition(exporter.figures(exporter.DiskWrites(), 1, 10.0))
    assert "\ntestbed_scrape_interval_seconds 10.0\n" in written
