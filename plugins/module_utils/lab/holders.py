# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Name the processes that keep a node's disk in use."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Sequence
from pathlib import Path

from ..linux.files import text_of
from ..linux.processes import PROC, everyone, read_process
from ..words import first_few, listed, printable
from .command import LabError

MOST_NAMED = 5


def with_holders(problem: object, paths: Sequence[Path], mounted: Sequence[str] = ()) -> LabError:
    """Return an error that names the processes which use `paths`, or else have one of `mounted` mounted."""
    pids, real = sorted(everyone()), [path.resolve() for path in paths]
    holders = [pid for pid in pids if _uses(pid, real)] or [pid for pid in pids if _mounts(pid, mounted)]
    names = [f"{printable(each.name)} (pid {each.pid})" for each in map(read_process, holders) if each]
    names = first_few(names, MOST_NAMED)
    return LabError(f"its disk is held by {listed(names)}: {problem}" if names else str(problem))


def _uses(pid: int, paths: Sequence[Path]) -> bool:
    return any(used.is_relative_to(path) for used in _used_paths(PROC / str(pid)) for path in paths)


def _used_paths(process: Path) -> Iterator[Path]:
    """Yield the folders, open files and mapped files of a process; the files are not touched."""
    links = [process / name for name in ("cwd", "root")]
    for name in ("fd", "map_files"):
        with contextlib.suppress(OSError):
            links += (process / name).iterdir()
    for link in links:
        with contextlib.suppress(OSError):
            yield link.readlink()


def _mounts(pid: int, devices: Sequence[str]) -> bool:
    """Return whether a process still sees a mount of a device, in a mount namespace of its own."""
    return any(line.split()[0] in devices for line in text_of(PROC / str(pid) / "mounts").splitlines())
