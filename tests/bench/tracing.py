# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure what tracing costs: the latency of one etcd member, with and without a tracer in turn."""

from __future__ import annotations

import json
import tempfile
from pathlib import Path
from statistics import median

from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import read_run
from ansible_collections.foundation.testbed.tests.bench.lab import must, say
from ansible_collections.foundation.testbed.tests.integration.support import Lab

COUNT, TURN_S = 5, 4
SCENARIO = {
    "name": "tracing", "system": "etcd", "duration": f"{2 * COUNT * TURN_S + 1}s",
    "workload": {"rate": 150, "clients": [{"to": "n1"}]}, "success_criteria": {"data_consistency": 1.0},
    "conditions": [{
        "type": "crash_point", "action": "trace", "nodes": ["n1"], "at": f"{TURN_S}s", "for": f"{TURN_S}s",
        "every": f"{2 * TURN_S}s", "count": COUNT,
    }],
}  # fmt: skip


def main() -> None:
    """Measure on a new lab with one member."""
    folder = Path(tempfile.mkdtemp(prefix="testbed-bench-"))
    cluster = {"plugin": "foundation.testbed.cluster", "testbed_id": "tracing", "subnet": "10.92.81.0/24"}
    lab, scenario = Lab(folder / "cluster.yml", folder), folder / "tracing.yml"
    lab.inventory.write_text(
        json.dumps(cluster | {"node_count": 2, "nodes": [{"name": "n1", "applications": ["etcd"]}]})
    )
    scenario.write_text(json.dumps(SCENARIO))
    try:
        must(lab, "up")
        must(lab, "run", "-e", f"scenario={scenario}")
    finally:
        must(lab, "destroy")
    operations = [each for each in read_run(lab.newest()).operations if each.answered]
    turns_ms = [
        median(
            (each.complete_ns - each.invoke_ns) / 1e6
            for each in operations
            if each.invoke_ns // (TURN_S * 10**9) == turn
        )
        for turn in range(2 * COUNT)
    ]
    say("latency without a tracer", turns_ms[::2], "ms", "none")
    say("latency with one", turns_ms[1::2], "ms", "none")
