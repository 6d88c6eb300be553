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
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path

from ..lab.paths import LabPaths
from ..linux.files import text_of

FILE = "processors"
"""In the folder of a host, the numbers of its processors."""


def choose(
    available: Sequence[int], cpus: float, of_others: Iterable[int], of_copies: Iterable[int] = ()
) -> list[int]:
    """Return the processors for a limit: those that a host's copies, and then all hosts, have least. Pure.

    Its copies in other labs are as busy as the host, while any other host may be idle.
    """
    uses = Counter(of_others)
    copies = Counter(of_copies)
    return sorted(sorted(available, key=lambda number: (copies[number], uses[number]))[: math.ceil(cpus)])


def assign(lab: LabPaths, name: str, cpus: float) -> list[int]:
    """Return the processors of a host, and note them for the hosts of all labs. Raises OSError."""
    own = lab.node(name).home / FILE
    others = [path for path in lab.home.parent.glob(f"*/nodes/*/{FILE}") if path != own]
    of_others = [number for path in others for number in _noted(path)]
    of_copies = [number for path in others if path.parent.name == name for number in _noted(path)]
    chosen = choose(of_machine(), cpus, of_others, of_copies)
    own.write_text(" ".join(map(str, chosen)), encoding="ascii")
    return chosen


def _noted(path: Path) -> list[int]:
    return list(map(int, text_of(path).split()))  # its lab may just have been removed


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
