# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Time the resets of a twin whose Docker has a large image, beside those with a small one."""

from __future__ import annotations

import contextlib
import statistics
import tempfile
import time
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

from ansible_collections.foundation.testbed.tests.bench.twin_folder import TwinFolder
from ansible_collections.foundation.testbed.tests.support import one_container_site

FILE_BYTES = 100_000
TIMES = 5


@contextlib.contextmanager
def deployed(folder: Path, files: int) -> Iterator[TwinFolder]:
    """Keep a twin up whose image has that many files."""
    one_container_site.write_site(folder, files, FILE_BYTES)
    twin = TwinFolder(folder)
    twin.call(*one_container_site.NEW)
    with (folder / "inventories/box/cluster.yml").open("a", encoding="utf-8") as cluster:
        cluster.write(one_container_site.PACKAGES)
    with twin.running():
        yield twin


def seconds_of(twin: TwinFolder, *arguments: str) -> float:
    """Return how long a command takes."""
    began_s = time.monotonic()
    twin.call(*arguments)
    return time.monotonic() - began_s


def measure(small: TwinFolder, large: TwinFolder) -> None:
    """Time each step on both twins in turn, and print the medians."""
    seconds: dict[str, dict[TwinFolder, list[float]]] = defaultdict(lambda: defaultdict(list))
    for step in ("the first reset", *["a later reset"] * TIMES):
        for twin in (small, large):
            seconds[step][twin].append(seconds_of(twin, "reset"))
    for twin in (small, large) * TIMES:
        twin.call("down", "--keep")
        # A grid makes its copies in the same way.
        seconds["a new lab from the deployed state"][twin].append(seconds_of(twin, "up", "--kept"))
    for step, by_twin in seconds.items():
        small_s = statistics.median(by_twin[small])
        large_s = statistics.median(by_twin[large])
        print(
            f"layers, {step}: {small_s:.1f} s with 50 MB, {large_s:.1f} s with 2 GB; "
            f"ratio {large_s / small_s:.2f} (target <= 2; n={len(by_twin[small])})",
            flush=True,
        )


def main() -> None:
    """Deploy both twins, and compare them."""
    with (
        tempfile.TemporaryDirectory() as work,
        deployed(Path(work, "small"), 500) as small,
        deployed(Path(work, "large"), 20_000) as large,
    ):
        measure(small, large)
