# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure each step on more and more nodes (`make bench-scale`)."""

from __future__ import annotations

import contextlib
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.containers import kernel_limits
from ansible_collections.foundation.testbed.tests.bench.lab import boot_seconds, must
from ansible_collections.foundation.testbed.tests.integration.support import Lab, record

NODES = (3, 5, 10, 20, 40)
MEMBERS = 3
FEW, MANY = 1, 20
DURATION_S = 10.0
PATIENCE = ("-e", "lab_container_timeout_s=300", "-e", "network_timeout_s=60")

Figures = dict[str, float]


@contextlib.contextmanager
def room_for(hosts: int) -> Iterator[None]:
    """Raise this machine's kernel limits for this many hosts, and restore them afterwards."""
    needed = {
        Path("/proc", kernel_limits.WATCHES): kernel_limits.watches_in_use()
        + hosts * kernel_limits.WATCHES_PER_NODE,
        Path("/proc", kernel_limits.NEIGHBOURS): kernel_limits.neighbours(hosts),
    }
    before = {path: int(path.read_text(encoding="utf-8")) for path in needed}
    try:
        for path, value in needed.items():
            path.write_text(str(max(before[path], value)), encoding="utf-8")
        yield
    finally:
        for path, value in before.items():
            path.write_text(str(value), encoding="utf-8")


def lab_of(nodes: int, folder: Path) -> Lab:
    """Return a lab with this many nodes, three of which run etcd."""
    members = [{"name": f"n{i}", "applications": ["etcd"]} for i in range(1, MEMBERS + 1)]
    cluster = {
        "plugin": "foundation.testbed.cluster", "testbed_id": "scale", "node_count": nodes,
        "subnet": "10.77.12.0/24", "nodes": members, "resource_limits": {"memory": "256M", "cpus": 1},
    }  # fmt: skip
    inventory = folder / str(nodes)
    inventory.mkdir()
    (inventory / "cluster.yml").write_text(yaml.safe_dump(cluster), encoding="utf-8")
    return Lab(inventory, folder / "runs")


def scenario_of(faults: int, folder: Path) -> Path:
    """Write a short scenario with this many faults on every node, each on a port that nothing uses."""
    path = folder / f"faults_{faults}.yml"
    conditions = [
        {"type": "partition", "shape": "halves", "at": "2s", "for": "5s", "ports": [20_000 + i]}
        for i in range(faults)
    ]
    scenario = {
        "name": f"{faults} faults", "system": "etcd", "duration": f"{DURATION_S:g}s",
        "workload": {"rate": 50}, "conditions": conditions, "success_criteria": {"error_rate": 1.0},
    }  # fmt: skip
    path.write_text(yaml.safe_dump(scenario), encoding="utf-8")
    return path


def measured(nodes: int, folder: Path) -> Figures:
    """Return the wall time of each step in seconds."""
    lab = lab_of(nodes, folder)
    result: Figures = {}
    with room_for(nodes + 1):
        try:
            began = time.monotonic()
            result["boot"] = boot_seconds(lab, *PATIENCE)
            result["provision"] = time.monotonic() - began
            result["provision again"] = must(lab, "provision", *PATIENCE)
            result["deploy"] = must(lab, "deploy")
            for faults in (MANY, FEW):
                lab.playbook("run", "-e", f"scenario={scenario_of(faults, folder)}")
                run = record(lab.newest())
                steps = {step["name"]: step["ended_s"] - step["started_s"] for step in run["steps"]}
                print(
                    f"{nodes} nodes, {faults} faults: staged in {steps['stage']:.1f} s",
                    flush=True,
                )
                result |= {name: steps[name] for name in ("preflight", "stage", "collect", "judge")}
        finally:
            result["destroy"] = must(lab, "destroy")
    answer = ", ".join(f"{step} {seconds:.1f}" for step, seconds in result.items())
    print(f"{nodes} nodes, in seconds: {answer}", flush=True)
    return result


def main() -> None:
    """Print a table with a row for each step, and a column for each number of nodes."""
    with tempfile.TemporaryDirectory(prefix="testbed-bench-") as folder:
        columns = [measured(nodes, Path(folder)) for nodes in NODES]
    print(f"{'wall time, s':<18}" + "".join(f"{nodes:>9}" for nodes in NODES))
    for step in columns[0]:
        print(f"{step:<18}" + "".join(f"{seconds[step]:9.1f}" for seconds in columns))
