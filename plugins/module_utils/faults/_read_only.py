# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make paths read-only with bind mounts of a path on itself; faults on the same path share a mount.

The testbed's mounts are recorded in /run with their mount ids, so that no other mount is ever removed.
"""

from __future__ import annotations

import contextlib
import errno
import os
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any, Optional

from ..linux import mounts
from ..linux.files import read_json, write_json
from ..oci import inside
from ..oci.installed import main_process, path_inside
from ._active import ActiveFaults

ACTIVE = ActiveFaults("storage")
MOUNTED = ACTIVE.folder / "mounted"
PROBE = ".foundation-testbed-probe"

Entry = dict[str, Any]


def record(trace: str) -> Optional[Entry]:
    """Return the record of one fault, None if there is none."""
    return next((entry for entry in ACTIVE.records() if entry["trace"] == trace), None)


def begin(entry: Entry) -> None:
    """Make a path read-only; raises RuntimeError."""
    with ACTIVE.alone():
        ACTIVE.add(entry["trace"], entry)
        _bring_about()


def end(trace: str) -> None:
    """Remove a fault's record, and its mount unless another fault needs it; raises RuntimeError."""
    with ACTIVE.alone():
        ACTIVE.remove(trace)
        _bring_about()


def mounted() -> list[Entry]:
    """Return the testbed's mounts, oldest first: `{"path", "under", "number"}`."""
    return read_json(MOUNTED) or []


def nested(paths: Iterable[str]) -> bool:
    """Whether one of the paths lies below another. Pure."""
    ordered = sorted(f"{path}/" for path in set(paths))
    return any(after.startswith(before) for before, after in zip(ordered, ordered[1:]))


def steps(have: Sequence[str], wanted: Iterable[str]) -> tuple[list[str], list[str]]:
    """Return which paths to unmount and which to mount, in order. Pure.

    A mount on a parent path hides those below it. So if paths are nested, all mounts are made again.
    """
    ordered = sorted(set(wanted), key=lambda path: path.count("/"))
    if list(have) == ordered:
        return [], []
    if nested([*have, *ordered]):
        return list(reversed(have)), ordered
    return [path for path in reversed(have) if path not in ordered], [p for p in ordered if p not in have]


def _bring_about() -> None:
    """Update the mounts to match the records; the caller holds the lock."""
    ours = [entry for entry in mounted() if _there(entry)]
    take, make = steps([entry["path"] for entry in ours], [entry["path"] for entry in ACTIVE.records()])
    for path in take:
        entry = next(entry for entry in ours if entry["path"] == path)
        _unmount(entry)
        ours.remove(entry)
        _write(ours)
    for path in make:
        ours.append({"path": path, "under": _top_number(path), "number": None})
        _write(ours)  # recorded first, in case the agent dies before it can record the mount's id
        mounts.bind(path, path)
        ours[-1]["number"] = _top_number(path)
        _write(ours)
        _remount(path, read_only=True)
    _write(ours)


def _remount(path: str, read_only: bool) -> None:
    mounts.remount(path, read_only)
    if own := path_inside(path):
        inside.set_read_only(own, read_only)


def _write(ours: list[Entry]) -> None:
    if ours:
        write_json(MOUNTED, ours)
    else:
        MOUNTED.unlink(missing_ok=True)


def _top_number(path: str) -> Optional[int]:
    top = mounts.on_top(mounts.mounts(), path)
    return None if top is None else top.number


def _there(entry: Entry) -> bool:
    """Whether one of the testbed's mounts still exists, on top or not."""
    if entry["number"] is None:
        return bool(_top_number(entry["path"]) != entry["under"])
    return any(mount.number == entry["number"] and mount.point == entry["path"] for mount in mounts.mounts())


def _unmount(entry: Entry) -> None:
    path = entry["path"]
    if entry["number"] not in (None, _top_number(path)):
        raise RuntimeError(f"another mount covers the testbed's mount at {path}: unmount it first")
    _remount(path, read_only=False)  # for processes that still use the mount
    mounts.unmount(path)


def holds(path: str) -> bool:
    """Whether a read-only mount of the testbed is on top at a path."""
    top = mounts.on_top(mounts.mounts(), path)
    return top is not None and top.read_only and top.number in [entry["number"] for entry in mounted()]


def refuses(path: str, pid: Optional[int] = None) -> Optional[bool]:
    """Return whether a write fails as read-only for `pid` or a container; None if it cannot be tested."""
    if (own := path_inside(path)) and main_process():
        return inside.inside(lambda: _refuses(Path(own)))
    return _refuses(Path(path if pid is None else f"/proc/{pid}/root{path}"))


def _refuses(seen: Path) -> Optional[bool]:
    try:
        target = seen / PROBE if seen.is_dir() else seen
        extra = os.O_CREAT | os.O_EXCL if target != seen else os.O_APPEND
        os.close(os.open(target, os.O_WRONLY | extra, 0o600))
    except OSError as error:
        return True if error.errno == errno.EROFS else None
    if target != seen:
        with contextlib.suppress(OSError):
            target.unlink()
    return False
