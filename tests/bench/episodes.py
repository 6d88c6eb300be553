# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure the episodes of campaigns beside those of 5ee32e94, on etcd and on Galera.

On etcd both trees run the same plans, which the earlier one draws. On Galera each runs its default search.
The environment may set BUDGET (for each side), ONLY (etcd or galera) and LABS (by default, as many as fit).
"""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.lab import cgroup
from ansible_collections.foundation.testbed.plugins.module_utils.values import parse_duration
from ansible_collections.foundation.testbed.tests.bench.overhead import (
    HERE,
    PROGRAMS,
    ROOT,
    check_out_earlier,
)

EARLIER = "5ee32e94"
TIMERS = {"etcd_pre_vote": True, "etcd_heartbeat_interval_ms": 20, "etcd_election_timeout_ms": 200}
SCENARIO = {
    "name": "short", "system": "etcd", "duration": "3s", "workload": {"rate": 150},
    "conditions": [{"type": "partition", "at": "1s", "for": "1s", "shape": "alone", "nodes": ["n3"]}],
    "success_criteria": {"data_consistency": 1.0},
}  # fmt: skip
# The exit statuses of a search that has worked: pass, fail and unknown.
VERDICTS = (0, 10, 11)


@dataclass(frozen=True)
class Side:
    """A checkout, and the folder of its lab."""

    checkout: Path
    folder: Path

    def write(self, name: str, content: dict) -> Path:
        """Write a YAML file into the folder."""
        path = self.folder / f"{name}.yml"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(yaml.safe_dump(content), encoding="utf-8")
        return path

    def play(self, playbook: str | Path, allowed: tuple[int, ...] = (0,), **variables: object) -> None:
        """Run a playbook that must end with an allowed status."""
        variables |= {f"testbed_{name}_dir": self.folder / name for name in ("runs", "findings")}
        variables |= {"labs": os.environ["LABS"]} if os.environ.get("LABS") else {}
        path = playbook if isinstance(playbook, Path) else f"playbooks/{playbook}.yml"
        given = (f"--extra-vars={name}={value}" for name, value in variables.items())
        collections = str(self.checkout / ".collections")
        done = subprocess.run(
            [self.checkout / PROGRAMS / "ansible-playbook", "-i", self.folder / "cluster.yml", path, *given],
            env={**os.environ, "ANSIBLE_COLLECTIONS_PATH": collections, "PYTHONPATH": collections},
            cwd=self.checkout, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
        )  # fmt: skip
        if done.returncode not in allowed:
            raise SystemExit(f"{playbook}: exit status {done.returncode}\n{done.stdout[-2000:]}{done.stderr}")

    @contextlib.contextmanager
    def running(self, cluster: Path) -> Iterator[None]:
        """Keep three nodes of a cluster up."""
        own = {"testbed_id": "episodes", "subnet": "10.92.80.0/24", "node_count": 3}
        self.write("cluster", yaml.safe_load(cluster.read_text(encoding="utf-8")) | own)
        try:
            self.play("provision")
            self.play("deploy")
            yield
        finally:
            self.play("destroy")


@contextlib.contextmanager
def own_group() -> Iterator[Path]:
    """Run this process and its children in a new group of cgroup v2, which counts their CPU time."""
    hierarchies = cgroup.parse_hierarchies(Path("/proc/mounts").read_text(encoding="utf-8"))
    tops = [each.mount_point for each in hierarchies if each.version == 2]
    if not tops or cgroup.systemd_is_init():
        raise SystemExit("episodes: this needs a machine without systemd that has cgroup v2 mounted")
    home = Path("/proc/self/cgroup").read_text(encoding="utf-8").rpartition("0::/")[2].strip()
    (group := tops[0] / "testbed-bench").mkdir(exist_ok=True)
    (group / "cgroup.procs").write_text(str(os.getpid()), encoding="utf-8")
    try:
        yield group
    finally:
        for pid in cgroup.pids_below(group):
            with contextlib.suppress(ProcessLookupError):
                (tops[0] / home / "cgroup.procs").write_text(str(pid), encoding="utf-8")
        group.rmdir()


def on_etcd(side: Side, budget_s: float) -> dict:
    """Return the figures of the fixed plans."""
    side.write("group_vars/etcd", TIMERS)
    scenario = side.write("short", SCENARIO | {"search": {"episode": "3s"}})
    files = {"plans": side.folder.parent / "plans.json", "figures": side.folder / "figures.json"}
    with side.running(HERE / "inventory/cluster.yml"), own_group() as group:
        side.play(
            HERE / "same_plans/playbook.yml", scenario=scenario, budget_s=budget_s, group=group, **files
        )
    return json.loads(files["figures"].read_text(encoding="utf-8"))


def on_galera(side: Side, budget_s: float) -> dict:
    """Return the figures of a search that is given only the system."""
    with side.running(side.checkout / "gallery/galera/cluster.yml"):
        side.play("search", VERDICTS, scenario="galera", budget=f"{budget_s:g}s")
    lines = next(side.folder.glob("runs/*/episodes.jsonl")).read_text(encoding="utf-8").splitlines()
    outcomes = [json.loads(line).get("outcome", {}) for line in lines]
    void = Counter(each["void"] for each in outcomes if each.get("void") and not each.get("failures"))
    failed = sum(bool(each.get("failures")) for each in outcomes)
    return {"judged": len(outcomes) - void.total(), "void": void, "failed": failed}


def describe(figures: dict, budget_s: float) -> str:
    """Return the figures of one side in words."""
    judged, void = figures["judged"], sum(figures["void"].values())
    words = [
        f"{judged * 3600 / budget_s:.0f} judged an hour ({judged}, of which {figures['failed']} failed)",
        f"void: {void / max(judged + void, 1):.1%} {dict(figures['void'])}",
    ]
    if "all_s" in figures and judged + void:
        in_etcd_s, all_s = (figures[name] / (judged + void) for name in ("etcd_s", "all_s"))
        words += [f"CPU time of an episode: {all_s - in_etcd_s:.2f} s outside etcd, {in_etcd_s:.2f} s in it"]
        words += [f"labs at the end: {figures['labs']}"]
    return "; ".join(words)


def main() -> None:
    """Run one tree after the other, on a machine that does nothing else."""
    systems = {"etcd": on_etcd, "galera": on_galera}
    only, budget_s = os.environ.get("ONLY"), parse_duration(os.environ.get("BUDGET") or "4m")
    if only and only not in systems:
        raise SystemExit(f"ONLY: given {only!r}; allowed: {', '.join(systems)}")
    with tempfile.TemporaryDirectory(prefix="testbed-bench-") as name:
        trees = {EARLIER: check_out_earlier(Path(name), EARLIER), "this tree": ROOT}
        for system in [only] if only else systems:
            judged = []
            for number, (tree, checkout) in enumerate(trees.items()):
                figures = systems[system](Side(checkout, Path(name, system, str(number))), budget_s)
                print(f"{system}, {tree}: {describe(figures, budget_s)}", flush=True)
                judged.append(figures["judged"])
            if judged[0]:
                print(f"{system}: {judged[1] / judged[0]:.2f} times as many judged episodes", flush=True)
