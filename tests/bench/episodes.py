# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure the episodes of a search on three etcd nodes, beside `reset` and `run` of the release 4614d57."""

from __future__ import annotations

import contextlib
import os
import statistics
import tempfile
import threading
import time
from collections import Counter
from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.linux.cpu_time import machine_cpu
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.journal import (
    EPISODES,
    read_episodes,
)
from ansible_collections.foundation.testbed.tests.bench.overhead import (
    EARLIER,
    ROOT,
    Release,
    check_out_earlier,
)

TIMERS = {"etcd_pre_vote": True, "etcd_heartbeat_interval_ms": 20, "etcd_election_timeout_ms": 200}
SCENARIO = {
    "name": "short", "system": "etcd", "duration": "3s", "workload": {"rate": 150},
    "conditions": [{"type": "partition", "at": "1s", "for": "1s", "shape": "alone", "nodes": ["n3"]}],
    "success_criteria": {"data_consistency": 1.0},
}  # fmt: skip
# The rate is measured from the time at which the search has created its labs.
ROUNDS, BUDGET_S, SETTLED_S = 5, 480, 180


@contextlib.contextmanager
def lab(checkout: Path, number: int, work: Path, **keys):
    """Yield a release with three nodes of etcd with short timers."""
    release = Release(checkout, number, work, nodes=3)
    for name, content in {"group_vars/etcd": TIMERS, "short": SCENARIO | keys}.items():
        (release.folder / f"{name}.yml").write_text(yaml.safe_dump(content), encoding="utf-8")
    try:
        release.play("provision")
        release.play("deploy")
        yield release
    finally:
        release.play("destroy")


def experiment_s(release: Release) -> float:
    """Return the seconds of one reset and one run."""
    began_s = time.monotonic()
    release.play("reset")
    release.play("run")
    return time.monotonic() - began_s


def measure_cpu(used_s: dict[str, float]) -> None:
    """Store the CPU time of etcd, and that of the rest of this machine, in the settled part of the search."""
    time.sleep(SETTLED_S)
    before_s, end_s = machine_cpu()["busy_s"], time.monotonic() + BUDGET_S - SETTLED_S
    others, ticks = set(), {}
    while time.monotonic() < end_s:
        pids = {path.name for path in Path("/proc").iterdir() if path.name.isdigit()}
        others &= pids
        for pid in pids - others:
            with contextlib.suppress(OSError):
                name, _, rest = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")
                if "(etcd" in name:
                    ticks[pid, rest.split()[19]] = sum(map(int, rest.split()[11:13]))
                elif not name.endswith("(systemd"):  # which may be about to become etcd
                    others.add(pid)
        time.sleep(0.2)
    used_s["etcd"] = sum(ticks.values()) / os.sysconf("SC_CLK_TCK")
    used_s["rest"] = machine_cpu()["busy_s"] - before_s - used_s["etcd"] - time.thread_time()


def main() -> None:
    """Run one release after the other, on a machine that does nothing else."""
    with tempfile.TemporaryDirectory(prefix="testbed-bench-") as name:
        work, used_s = Path(name), {}
        with lab(check_out_earlier(work), 0, work) as release:
            earlier = 3600 / statistics.median(experiment_s(release) for _ in range(ROUNDS))
        with lab(ROOT, 1, work, search={"episode": "3s"}) as release:
            (meter := threading.Thread(target=measure_cpu, args=(used_s,), daemon=True)).start()
            release.play("search", f"budget={BUDGET_S}s", f"testbed_findings_dir={work}")
            meter.join()
        episodes = list(read_episodes(next(release.folder.glob(f"runs/*/{EPISODES}")).parent))
    settled = [each for each in episodes if each.at_s > SETTLED_S]
    for what, part, seconds in (
        ("whole search", episodes, BUDGET_S),
        ("settled", settled, BUDGET_S - SETTLED_S),
    ):
        void = Counter(each.outcome.void for each in part if each.outcome.void)
        rate = (len(part) - void.total()) * 3600 / seconds
        print(f"{what}: {rate:.0f} judged an hour; {EARLIER}: {earlier:.0f}; ratio {rate / earlier:.1f}")
        print(f"  void: {void.total()} of {len(part)} {dict(void)}")
    etcd_s, rest_s = (used_s[part] / len(settled) for part in ("etcd", "rest"))
    print(
        f"CPU time of an episode: {etcd_s:.2f} s in etcd, {rest_s:.2f} s on the rest of the machine",
        flush=True,
    )
