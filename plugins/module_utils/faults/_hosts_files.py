# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Bind mounts over /etc/hosts and /etc/resolv.conf, for as long as name service faults are active."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Optional

from ..linux import mounts
from ..oci.hosts import without
from ..oci.installed import HOSTS as CONTAINER_HOSTS
from ..oci.installed import SPEC
from ._active import ActiveFaults

TRACE_PREFIX = "foundation_testbed_name_service_"
# The trace of a mount that has no record.
MOUNT_TRACE = f"{TRACE_PREFIX}mount"
ACTIVE = ActiveFaults("name_service")
HOSTS, RESOLVER = Path("/etc/hosts"), Path("/etc/resolv.conf")
# 192.0.2.0/24 is reserved for documentation: no server answers there.
DEAD_RESOLVER = "nameserver 192.0.2.1\noptions timeout:1 attempts:1\n"

NamesOfFault = Mapping[str, Optional[str]]


def compose(base: str, faults: Sequence[NamesOfFault]) -> str:
    """Return a hosts file with the faults' answers; later faults override earlier ones. Pure."""
    answers: dict[str, Optional[str]] = {}
    for one in faults:
        answers.update({name.lower(): address for name, address in one.items()})
    lines = [without(line, answers) if line.strip() else line for line in base.splitlines()]
    kept = [line for line, before in zip(lines, base.splitlines()) if line or not before]
    wrong = [f"{address} {name}" for name, address in answers.items() if address is not None]
    return "".join(f"{line}\n" for line in [*wrong, *kept])


def records() -> list[dict[str, Any]]:
    """Return the records of active faults, oldest first."""
    return sorted(ACTIVE.records(), key=lambda record: int(record["since_ns"]))


def _ours(path: Path) -> Path:
    return ACTIVE.folder / path.name


def _before(path: Path) -> Path:
    return ACTIVE.folder / f"{path.name}.before"


def covered(path: Path) -> bool:
    """Whether the testbed's file is mounted on top at a path."""
    top = mounts.on_top(mounts.mounts(), str(path.resolve()))
    return (
        top is not None
        and re.search(f"/name_service/{re.escape(path.name)}(//deleted)?$", top.root) is not None
    )


def base(path: Optional[Path] = None) -> str:
    """Return a hosts file, by default the node's, without the testbed's changes."""
    kept = _before(path := path or HOSTS)
    return (kept if kept.exists() and covered(path) else path).read_text(encoding="utf-8", errors="replace")


def _hosts_files() -> list[Path]:
    return [HOSTS, *filter(Path.exists, [CONTAINER_HOSTS])]


def in_effect(trace: str, dns: bool) -> bool:
    """Whether a fault has a record, and the mounted files match the records of all faults."""
    with ACTIVE.alone():
        active = records()
        wanted = compose(base(), [record["names"] for record in active])
        return (
            any(record["trace"] == trace for record in active)
            and all(map(covered, _hosts_files()))
            and HOSTS.read_text(encoding="utf-8").rstrip("\n") == wanted.rstrip("\n")
            and (not dns or covered(RESOLVER))
        )


def traces() -> list[str]:
    """Return the trace of every record, or `MOUNT_TRACE` for mounts without any record."""
    active = records()
    if not active and any(map(covered, [*_hosts_files(), RESOLVER])):
        return [MOUNT_TRACE]
    return [record["trace"] for record in active]


def bring_about() -> None:
    """Update the mounts to match the records; the caller holds the lock."""
    active = records()
    for path in _hosts_files():
        _cover(path, compose(base(path), [record["names"] for record in active]) if active else None)
    _cover(RESOLVER, DEAD_RESOLVER if any(record["dns"] for record in active) else None)


def _cover(path: Path, content: Optional[str]) -> None:
    """Mount a file with this content over a path; without content, unmount it.

    A container that starts meanwhile keeps the testbed's file, so there the file stays, with the old content.
    """
    ours, before, is_covered = _ours(path), _before(path), covered(path)
    if content is not None:
        if not is_covered:
            before.write_bytes(path.read_bytes())
            _overwrite(ours, before.read_bytes())
            mounts.bind(str(ours), str(path.resolve()))
        _overwrite(ours, content.encode())
        return
    if is_covered:
        if before.exists():
            _overwrite(ours, before.read_bytes())
        mounts.unmount(str(path.resolve()))
    elif any(_is_ours(mount, path) for mount in mounts.mounts()):
        raise RuntimeError(f"another mount covers the testbed's mount at {path}: unmount it first")
    before.unlink(missing_ok=True)
    if not SPEC.exists():
        ours.unlink(missing_ok=True)


def _is_ours(mount: mounts.Mount, path: Path) -> bool:
    return mount.point == str(path.resolve()) and "/name_service/" in mount.root


def _overwrite(path: Path, data: bytes) -> None:
    """Overwrite a file that may be mounted, in one write and never shorter: readers see no partial file."""
    handle = os.open(path, os.O_WRONLY | os.O_CREAT, 0o644)
    try:
        os.fchmod(handle, 0o644)
        size = os.fstat(handle).st_size
        os.pwrite(handle, data.ljust(size, b"\n"), 0)
    finally:
        os.close(handle)
