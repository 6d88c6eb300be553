# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure the edit-and-run loop, in a project that has its own copy of the role etcd on five nodes."""

from __future__ import annotations

import os
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.settings import ansible_cfg
from ansible_collections.foundation.testbed.tests.bench.overhead import HERE, ROOT, SCENARIO

ROUNDS = 3
HISTORY = "{:type :invoke, :f :write, :value 1, :process 0}\n{:type :ok, :f :write, :value 1, :process 0}\n"
HISTORY += HISTORY.replace("write", "read")
EDITS = {"client": "roles/etcd/files/client.py", "role": "roles/etcd/defaults/main.yml"}


def cost(project: Path, *arguments: str) -> tuple[float, float]:
    """Run `testbed`, which must succeed; returns its seconds of wall time and of CPU time."""
    began_s, before = time.monotonic(), resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run(
        [sys.executable, "-m", command.__name__, *arguments],
        cwd=project, env={**os.environ, "PYTHONPATH": str(ROOT / ".collections")},
        stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False,
    )  # fmt: skip
    if done.returncode:
        raise SystemExit(f"{arguments}: exit status {done.returncode}\n{done.stdout[-2000:]}{done.stderr}")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.monotonic() - began_s, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def write_project(project: Path) -> None:
    """Write the role, the cluster, a scenario and a history."""
    shutil.copytree(ROOT / "roles/etcd", project / "roles/etcd")
    shutil.copytree(ROOT / "inventories/local/group_vars", project / "inventories/loop/group_vars")
    cluster = yaml.safe_load((HERE / "inventory/cluster.yml").read_text(encoding="utf-8"))
    cluster |= {"testbed_id": "loop", "subnet": "10.77.82.0/24"}
    files = {"inventories/loop/cluster.yml": yaml.safe_dump(cluster), "short.yml": yaml.safe_dump(SCENARIO)}
    for name, text in (files | {"history.edn": HISTORY, "ansible.cfg": ansible_cfg()}).items():
        (project / name).write_text(text, encoding="utf-8")


def one_round(project: Path) -> dict[str, float]:
    """Create a lab, edit and run, and remove the lab; returns the figures by name."""
    try:
        first_s, second_s = cost(project, "up")[0], cost(project, "up")[0]
        figures = {"first up, s": first_s, "second up, s": second_s, "their ratio": second_s / first_s}
        plain_s = min(cost(project, "run", "short.yml")[0] for _ in range(2))
        for name, path in EDITS.items():
            with (project / path).open("a", encoding="utf-8") as file:
                file.write("# edited\n")
            figures[f"a changed {name} adds to a run, s"] = cost(project, "run", "short.yml")[0] - plain_s
        figures["reset, s"] = cost(project, "reset")[0]
    finally:
        cost(project, "down")
    direct_s, played_s = (
        cost(project, "check", "history.edn", "--model=register", *v)[1] for v in ([], ["-v"])
    )
    return figures | {"check, s of CPU time": direct_s, "its ratio to the playbook": direct_s / played_s}


def main() -> None:
    """Print the median and the range of each figure."""
    with tempfile.TemporaryDirectory(prefix="testbed-bench-") as name:
        write_project(Path(name))
        rounds = [one_round(Path(name)) for _ in range(ROUNDS)]
    for figure in rounds[0]:
        values = sorted(each[figure] for each in rounds)
        print(f"{figure}: {statistics.median(values):.2f} ({values[0]:.2f} to {values[-1]:.2f}; n={ROUNDS})")
