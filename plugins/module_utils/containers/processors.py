# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The processors of this machine on which a twin's host runs.

A quota limits a host's CPU time, but servers choose their number of workers by the processors that they may
run on. So a host gets only as many as its limit needs.
"""

from __future__ import annotations

import contextlib
import math
import os
import zlib
from collections.abc import Iterable, Sequence
from pathlib import Path


def choose(available: Sequence[int], cpus: float, testbed_id: str, place: int) -> list[int]:
    """Return the processors of the host at a `place` in its lab; neighbours and labs are spread. Pure."""
    count = min(math.ceil(cpus), len(available))
    first = zlib.crc32(testbed_id.encode()) + place * count
    return sorted(available[(first + number) % len(available)] for number in range(count))


def of_machine() -> list[int]:
    """Return the processors that this machine's first process may use, whatever limits the caller."""
    return sorted(os.sched_getaffinity(1))


def confine(pids: Iterable[int], processors: Sequence[int]) -> None:
    """Move every thread of some running processes to these processors."""
    for pid in pids:
        with contextlib.suppress(OSError):  # it has ended meanwhile
            for thread in Path(f"/proc/{pid}/task").iterdir():
                with contextlib.suppress(OSError):
                    os.sched_setaffinity(int(thread.name), processors)
