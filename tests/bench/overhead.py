# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure what a short run on five nodes costs beyond its system, beside the release 4614d57."""

from __future__ import annotations

import contextlib
import os
import resource
import statistics
import subprocess
import tempfile
import time
from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.lab.cgroup import NodeGroup

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
PROGRAMS = ".venv/bin"
"""Each checkout has the Python and the Ansible of its release."""
EARLIER, ROUNDS, DURATION_S, REPEATS = "4614d57", 5, 5, 5
HOSTS = ("n1", "n2", "n3", "n4", "n5", "observer1")
SCENARIO = {
    "name": "short", "system": "etcd", "duration": f"{DURATION_S}s",
    "workload": {"rate": 100, "keys": 5, "operation_timeout": "1s", "minimum_operations": 50},
    "conditions": [{"type": "partition", "at": "2s", "for": "2s", "groups": {"a": HOSTS[:4], "b": ["n5"]}}],
    "success_criteria": {"data_consistency": 1.0},
}  # fmt: skip


class Release:
    """A checkout with a lab of its own."""

    def __init__(self, checkout: Path, number: int, work: Path, nodes: int = 5):
        self.checkout, self.testbed_id, self.folder = checkout, f"cost{number}", work / str(number)
        cluster = yaml.safe_load((HERE / "inventory/cluster.yml").read_text(encoding="utf-8"))
        cluster |= {"testbed_id": self.testbed_id, "subnet": f"10.77.{80 + number}.0/24", "node_count": nodes}
        (self.folder / "group_vars").mkdir(parents=True)
        # Without pre-vote, the member that returns forces an election, for which the final read must wait.
        files = {"cluster": cluster, "short": SCENARIO, "group_vars/etcd": {"etcd_pre_vote": True}}
        for name, content in files.items():
            (self.folder / f"{name}.yml").write_text(yaml.safe_dump(content), encoding="utf-8")

    def play(self, playbook: str, *variables: str) -> None:
        """Run a playbook that must succeed."""
        given = (f"testbed_runs_dir={self.folder}/runs", f"scenario={self.folder}/short.yml", *variables)
        program = str(self.checkout / PROGRAMS / "ansible-playbook")
        command = [program, "-i", str(self.folder / "cluster.yml"), f"playbooks/{playbook}.yml"]
        collections = str(self.checkout / ".collections")
        done = subprocess.run(
            [*command, *(f"--extra-vars={each}" for each in given)],
            env={**os.environ, "ANSIBLE_COLLECTIONS_PATH": collections, "PYTHONPATH": collections},
            cwd=self.checkout, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
        )  # fmt: skip
        if done.returncode:
            raise SystemExit(f"{playbook}: exit status {done.returncode}\n{done.stdout[-2000:]}{done.stderr}")

    def cost(self, runs: int = 1) -> tuple[float, float]:
        """Return the seconds of a run beyond its duration, and its CPU seconds outside etcd."""
        began_s, used_s = time.monotonic(), self._used_s()
        self.play("run", *([f"repeat={runs}"] if runs > 1 else []))
        return (time.monotonic() - began_s) / runs - DURATION_S, (self._used_s() - used_s) / runs

    def _used_s(self) -> float:
        """Return the CPU time of the controller, and of the nodes' processes with their ended children."""
        ticks = 0
        for pid in (pid for host in HOSTS for pid in NodeGroup(self.testbed_id, host).pids()):
            with contextlib.suppress(OSError):
                name, _, fields = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")
                ticks += 0 if name.endswith("(etcd") else sum(map(int, fields.split()[11:15]))
        controller = resource.getrusage(resource.RUSAGE_CHILDREN)
        return ticks / os.sysconf("SC_CLK_TCK") + controller.ru_utime + controller.ru_stime


def report(what: str, earlier: list[tuple[float, float]], present: list[tuple[float, float]]) -> None:
    """Print the medians of both releases, and their ratio."""
    for column, figure in enumerate(("time beyond the duration", "CPU time outside etcd")):
        before, now = (statistics.median(cost[column] for cost in costs) for costs in (earlier, present))
        print(
            f"{what}, {figure}: {now:.1f} s; {EARLIER}: {before:.1f} s; ratio {now / before:.2f}", flush=True
        )


def check_out_earlier(work: Path, commit: str = EARLIER) -> Path:
    """Return a new checkout of an earlier release in a folder, with its own `PROGRAMS`."""
    subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, work / commit], check=True)
    subprocess.run(["git", "-C", work / commit, "checkout", "--quiet", commit], check=True)
    subprocess.run([work / commit / "bin/setup", "run"], check=True)
    return work / commit


def main() -> None:
    """Run both releases in turn."""
    with tempfile.TemporaryDirectory(prefix="testbed-bench-") as name, contextlib.ExitStack() as stack:
        work = Path(name)
        releases = [Release(check_out_earlier(work), 0, work), Release(ROOT, 1, work)]
        for release in releases:
            stack.callback(release.play, "destroy")
            for playbook in ("provision", "deploy", "run"):  # the first run also compiles Python files
                release.play(playbook)
        costs = [[release.cost() for release in releases] for _ in range(ROUNDS)]
        report(f"one run (n={ROUNDS})", *map(list, zip(*costs, strict=True)))
        report(f"each of {REPEATS} runs with --repeat", *([release.cost(REPEATS)] for release in releases))
