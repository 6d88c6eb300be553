# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Try every fault under every failure mode, and random mixes of faults; none may leave a trace."""

from __future__ import annotations

import contextlib
import os
import queue
import random
import re
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration"))

import fault_examples as examples
import leases
import ways
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.power.switch_container import ContainerSwitch
from power_lab import await_boot, paths_of
from support import Lab

INVENTORY = Path(__file__).resolve().parent / "inventory_faults"
# Faults run on these three nodes at the same time; the other three are their peers.
BROKEN = ("n1", "n3", "n5")
WHOLE = ("n2", "n4", "n6")
MIXES = 100
# How many times to power-cycle a node that does not answer.
MENDS = 5
WAYS = (*ways.WAYS, "controller killed", "two runs", "full disk")
# Run only attempts whose name matches, such as `link|mix 7$` or `disk: fail, reboot`.
ONLY = re.compile(os.environ.get("ONLY", ""))


class Nodes:
    """The nodes of one lab; each runs one attempt at a time."""

    def __init__(self, lab: Lab):
        self.lab, self.cluster = lab, leases.cluster_of(lab)
        self.limits = ContainerSwitch(paths_of(lab, BROKEN[0]), BROKEN[0]).note()
        self.results: dict[str, list[str]] = {}
        self.free: queue.Queue[str] = queue.Queue()
        for node in BROKEN:
            leases.prepare(lab, node)
            self.free.put(node)
        leases.prepare(lab, WHOLE[0])  # the callee of the others
        # A crash point needs a server that writes.
        lab.on(WHOLE[0], "systemd-run --quiet --collect sh -c 'while sleep 0.5; do etcdctl put tick 1; done'")

    def try_one(self, name: str, attempt: leases.Attempt) -> list[str]:
        """Run an attempt on the next free node; return what it left behind or what went wrong."""
        node = self.free.get()
        try:
            left = attempt(self.lab, node, leases.with_peers(self.cluster, node, WHOLE))
        except Exception as error:  # an attempt that cannot even start is reported in the table too
            left = [f"{type(error).__name__}: {error}"]
            self.mend(node)
        finally:
            self.free.put(node)
        print(f"  {name} ({node}): {'; '.join(left) or 'nothing left'}", file=sys.stderr, flush=True)
        return left

    def mend(self, node: str) -> None:
        """Power-cycle a node until it answers, so that one failed attempt does not spoil the next."""
        switch = ContainerSwitch(paths_of(self.lab, node), node)
        for _ in range(MENDS):
            with contextlib.suppress(AssertionError, LabError):
                if switch.answers():
                    return
                switch.cut()
                switch.on(self.limits)
                await_boot(self.lab, node)

    def try_all(self, attempts: dict[str, leases.Attempt]) -> dict[str, list[str]]:
        """Run the selected attempts, one on each free node; return what each left behind."""
        names = [name for name in attempts if ONLY.search(name)]
        # Similar attempts should not coincide: etcd survives one of these three nodes being down, not all.
        random.Random(0).shuffle(names)
        wanted = {name: attempts[name] for name in names}
        began = time.monotonic()
        with ThreadPoolExecutor(len(BROKEN)) as pool:
            result = dict(zip(wanted, pool.map(self.try_one, wanted, wanted.values()), strict=True))
        self.results |= result
        clean = sum(not left for left in result.values())
        print(f"{clean} of {len(result)} left nothing ({time.monotonic() - began:.0f} s)")
        for name, left in result.items():
            for problem in left:
                print(f"  {name}: {problem}", flush=True)
        return result


def matrix(nodes: Nodes) -> None:
    """Print a table with a row for each fault and a column for each failure mode."""
    result = nodes.try_all(
        {
            f"{name}, {way}": attempt
            for name, example in examples.EXAMPLES.items()
            for way, attempt in leases.tries(example).items()
        }
    )
    print(f"{'fault':<24}" + "".join(f"{way:<19}" for way in WAYS))
    reasons: dict[str, list[str]] = {}
    for name, example in examples.EXAMPLES.items():
        cells = [_cell(result.get(f"{name}, {way}"), examples.why_senseless(example, way)) for way in WAYS]
        print(f"{name:<24}" + "".join(f"{cell:<19}" for cell in cells))
        for way in WAYS:
            reason = examples.why_senseless(example, way)
            if reason is not None:
                reasons.setdefault(f"{name}: {reason}", []).append(way)
    for reason, of in reasons.items():
        print(f"  n/a: {reason} ({', '.join(of)})")


def _cell(left: list[str] | None, senseless: str | None) -> str:
    if senseless is not None:
        return "n/a"
    return "-" if left is None else "LEFT" if left else "nothing left"


def mixes(nodes: Nodes, count: int = MIXES) -> None:
    """Try random mixes of faults, one for each seed."""

    def attempt(seed: int) -> leases.Attempt:
        return lambda lab, node, cluster: leases.try_mix(lab, node, seed, cluster)

    nodes.try_all({f"mix {seed}": attempt(seed) for seed in range(count)})


@contextlib.contextmanager
def standing_lab() -> Iterator[Lab]:
    """Provide a lab with etcd for a measurement, and destroy it afterwards."""
    lab = Lab(INVENTORY, Path(tempfile.mkdtemp(prefix="testbed-bench-")))
    for playbook in ("destroy", "provision", "deploy"):
        outcome = lab.playbook(playbook)
        if outcome.status != 0:
            raise SystemExit(outcome.output[-3000:])
    try:
        yield lab
    finally:
        lab.playbook("destroy")


def main() -> None:
    """Try everything on a new lab, and fail unless every attempt left nothing."""
    with standing_lab() as lab:
        nodes = Nodes(lab)
        matrix(nodes)
        print(f"{MIXES} random mixes:", flush=True)
        mixes(nodes)
    if not nodes.results:
        raise SystemExit(f"ONLY: given {ONLY.pattern!r}; allowed: a pattern that matches an attempt")
    if failed := [name for name, left in nodes.results.items() if left]:
        raise SystemExit(f"failed: {'; '.join(failed)}")
