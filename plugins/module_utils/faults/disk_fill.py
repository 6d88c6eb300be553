# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Disk fill: fill a file system of the node to a percentage of its space or inodes.

The filler files are in one folder at the root of that file system. They grow and shrink at every observation,
to stay at the target while other processes write and delete. They survive a reboot, after which the undo
journal removes them.
"""

from __future__ import annotations

import contextlib
import errno
import os
import re
import shutil
import time
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Callable, ClassVar, Optional

from ..fault import UNIT, Context, FailingStorage, Row, Targets
from ..fault_variant import Cell, Variant
from ..linux import own_limits
from ..paths import CONTAINER
from ..values import Parameter, choice, percentage, text
from ._provider import missing_disk

PREFIX = ".foundation-testbed-"
DEFAULT_PATH = "/var/lib"
# Largest and smallest number of bytes allocated in one step.
LARGEST_STEP, SMALLEST_STEP = 2**30, 4096
# Seconds that the first fill and each later correction may take; the next one continues.
FIRST_S, LATER_S = 1.5, 0.2
# Creating and removing more files than this takes too long.
MOST_FILES = 200_000
# How far below its target the usage may be, in percentage points.
TOLERANCE = 1.0
# File systems in memory.
MEMORY = ("tmpfs", "ramfs", "devtmpfs", "hugetlbfs")
HOSTS = (
    "which is the host's own file system: this container has no disk of its own, and filling it would harm "
    "the host; set the resource limit disk (docs/reference/cluster.md)"
)


# Mount point, type, and whether it is writable.
Mount = tuple[Path, str, bool]


@dataclass(frozen=True)
class Usage:
    """Usage of a file system as `df` counts it: root's reserve is neither used nor free."""

    total: int
    used: int
    free: int

    @property
    def percent(self) -> float:
        """Percentage used, of what can be used."""
        return 100 * self.used / max(self.used + self.free, 1)

    def missing(self, target: float) -> int:
        """Return how much more must be used to reach the target; negative if it is exceeded."""
        return int((self.used + self.free) * target / 100) - self.used


def usage_of(stat: os.statvfs_result, resource: str) -> Usage:
    """Return the usage of a file system in bytes, or in inodes."""
    if resource == "inodes":
        return Usage(stat.f_files, stat.f_files - stat.f_ffree, stat.f_favail)
    size = stat.f_frsize
    return Usage(stat.f_blocks * size, (stat.f_blocks - stat.f_bfree) * size, stat.f_bavail * size)


def folder_name(run: str, fault: str) -> str:
    """Return the name of a fault's folder."""
    return PREFIX + re.sub(r"[^A-Za-z0-9._-]", "_", f"{run}-{fault}")


def mount_of(folder: Path, mounts: Sequence[Mount], device: Callable[[Path], int]) -> Mount:
    """Return the mount closest to the root that shows the file system of a folder. Pure.

    `device` returns the id of the file system at a path.
    """
    holding = [mount for mount in mounts if mount[0] == folder or mount[0] in folder.parents]
    wanted = device(folder)
    return min(
        (mount for mount in reversed(holding) if device(mount[0]) == wanted),
        key=lambda mount: len(mount[0].parts),
    )


def parse_mounts(listing: str) -> list[Mount]:
    """Return the mount of every line of /proc/self/mounts."""
    mounts = []
    for line in listing.splitlines():
        _, place, kind, options, *_ = line.split(" ")
        plain = re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), place)
        mounts.append((Path(plain), kind, "rw" in options.split(",")))
    return mounts


def _mounts() -> list[Mount]:
    return parse_mounts(Path("/proc/self/mounts").read_text(encoding="utf-8", errors="surrogateescape"))


def mount_at(path: str) -> Mount:
    """Return the mount of a path, or of its nearest existing ancestor: a system may not have run yet."""
    folder = Path(os.path.realpath(path))
    while not folder.is_dir():
        folder = folder.parent
    return mount_of(folder, _mounts(), lambda place: place.stat().st_dev)


def is_hosts(place: Path) -> bool:
    """Whether the file system at a mount point belongs to the host, and is not the container's own disk."""
    if not own_limits.in_container():
        return False
    limit = own_limits.limits().get("disk_bytes")
    total = usage_of(os.statvfs(place), "space").total  # without the file system's metadata
    return place not in (Path("/"), CONTAINER) or limit is None or total > int(limit)


class DiskFill(FailingStorage):
    """A full file system; `program` holds `resource` (space, inodes), `target` (percent) and `path`.

    Excuses: An exit of any unit, also by SIGBUS, and errors in the log.
    """

    title: ClassVar[str] = "Fill a node's disk, or use up its inodes"
    about: ClassVar[Sequence[str]] = (
        "Fills the file system of O(path) to O(target) percent, and keeps it there while other processes "
        "write and delete. The filler files are in one folder at the root of that file system.",
        "Refused if the node does not have the file system to itself, as in a container without a disk "
        "limit.",
    )
    node_state: ClassVar[str] = "pressured"
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "target": Parameter(
            percentage, "How much of the file system is in use, as `df` counts it.", required=True
        ),
        "resource": Parameter(choice("space", "inodes"), "What to use up.", "space", phrase="{}"),
        "path": Parameter(
            text(r"/[^\0\n]*", "an absolute path on the node"),
            "Any path on the file system to fill. Default: the data folder of the node's system, or else "
            "`/var/lib`",
        ),
    }
    survives_reboot: ClassVar[bool] = True
    disables: ClassVar[Collection[str]] = (UNIT,)
    variants: ClassVar[Sequence[Variant]] = (
        Variant(
            "full-disk", "the disk of {nodes} full", [{"target": 100}], shortest_s=2, hidden_by=[UNIT],
            needs=missing_disk,
        ),
    )  # fmt: skip
    cells: ClassVar[Sequence[Cell]] = (
        Cell(
            "no-disk", "the disk of {nodes} full", [{"target": 100}], shortest_s=2, hidden_by=[UNIT],
            needs=missing_disk, title="disk full", place=15,
            meaning="the host's disk has no free space",
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row("disk filled to a percentage", "target: 95"),
        Row("inodes used up", "target: 100, resource: inodes, nodes: [n1]"),
    )

    def __init__(self, context: Context):
        super().__init__(context)
        self.resource: str = self.program["resource"]
        self.target = float(self.program["target"])
        self.folder = mount_at(self.program["path"])[0] / folder_name(context.run, context.fault_id)
        self.filler = self.folder / "space"
        self.before: Optional[Usage] = None
        self.held = self.held_most = 0
        self.denied = {"asked": 0, "denied": 0}

    @staticmethod
    def takes_down(params: Mapping[str, Any]) -> bool:
        """Return whether the disk is filled to the last blocks: the node can then no longer write."""
        return bool(params["target"] > 99)

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        return f"the disk of {nodes} was filled"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each node's part of the plan; `path` defaults to the data folder of its system."""
        cluster, programs = targets.cluster, {}
        for name in targets.chosen:
            programs[name] = {
                "resource": params["resource"],
                "target": params["target"],
                "path": cluster.disk_path(name, params.get("path")) or DEFAULT_PATH,
            }
        return programs

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Check that the file system is on a writable disk of this node, and can be filled in time."""
        place, kind, writable = mount_at(program["path"])
        given = f"path: given {program['path']!r}, on the {kind} at {place}"
        if kind in MEMORY:
            return [f"{given}, which is in memory; allowed: a path on a disk (or the fault pressure)"]
        stat = os.statvfs(place)
        usage = usage_of(stat, program["resource"])
        if not writable or not usage_of(stat, "space").total:
            return [f"{given}, which is read-only; allowed: a path on a writable disk"]
        if is_hosts(place):
            return [f"{given}, {HOSTS}"]
        if program["resource"] == "inodes" and not usage.total:
            return [f"{given}, which has no fixed number of inodes; allowed: resource: space"]
        return _unfit(program["target"], usage, program["resource"], place)

    @property
    def evidence_kind(self) -> str:
        """Return `level`: how full the file system is right now."""
        return "level"

    def undo(self) -> dict[str, Any]:
        """Return the folder, which is all that `revert` needs."""
        return {"trace": str(self.folder)}

    def apply(self) -> None:
        """Fill the file system; raises OSError if the folder cannot be created."""
        self.before = self._usage()
        self.folder.mkdir(mode=0o700)
        if self.resource == "space":
            self.filler.touch(mode=0o600)
        self._hold(FIRST_S)

    def observe(self) -> None:
        """Return to the target after other processes wrote or deleted; at 100 percent, test a write."""
        self._hold(LATER_S)
        if self.target >= 100:
            self.denied["asked"] += 1
            self.denied["denied"] += self._is_denied()

    def evidence(self) -> dict[str, Any]:
        """Return whether the filler files are complete, and how full the file system is."""
        now = self._usage()
        # If other processes filled the disk and this fault holds nothing, that is not its effect.
        reached = self.held_most > 0 and now.percent >= self.target - TOLERANCE
        return {
            "present": self._all_there(),
            "effective": reached and (self.target < 100 or self.denied["denied"] > 0),
            "resource": self.resource,
            "file_system": str(self.folder.parent),
            "target_percent": self.target,
            "percent": round(now.percent, 2),
            "percent_before": round(self.before.percent, 2) if self.before else None,
            "used": now.used,
            "used_before": self.before.used if self.before else None,
            "total": now.total,
            "held": self.held,
            "unit": "inodes" if self.resource == "inodes" else "bytes",
            "writes_of_ours": dict(self.denied),
        }

    @staticmethod
    def revert(undo: dict[str, Any]) -> None:
        """Remove the fault's folder if it exists; raises OSError if it cannot."""
        folder = Path(undo["trace"])
        if folder.name.startswith(PREFIX) and folder.is_dir() and not folder.is_symlink():
            shutil.rmtree(folder)

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return every filler folder at the root of a file system."""
        folders: set[str] = set()
        for place, kind, _ in _mounts():
            if kind not in MEMORY:
                with contextlib.suppress(OSError):
                    folders.update(str(path) for path in place.glob(f"{PREFIX}*") if path.is_dir())
        return [{"trace": trace} for trace in sorted(folders)]

    def _usage(self) -> Usage:
        return usage_of(os.statvfs(self.folder.parent), self.resource)

    def _all_there(self) -> bool:
        try:
            if self.resource == "space":
                return self.filler.stat().st_size == self.held
            with os.scandir(self.folder) as entries:
                return sum(1 for _ in entries) == self.held
        except OSError:
            return False

    def _hold(self, seconds: float) -> None:
        """Grow or shrink to the target, for at most this many seconds."""
        if not self.folder.is_dir():  # removed from outside: the evidence must show that
            return
        step = self._hold_space if self.resource == "space" else self._hold_inodes
        step(time.monotonic() + seconds)
        self.held_most = max(self.held_most, self.held)

    def _hold_space(self, deadline: float) -> None:
        if not self._all_there():
            return
        descriptor = os.open(self.filler, os.O_WRONLY | os.O_CLOEXEC)
        try:
            self._resize(descriptor, deadline)
            self.held = os.fstat(descriptor).st_size
        finally:
            os.close(descriptor)

    def _resize(self, descriptor: int, deadline: float) -> None:
        size = os.fstat(descriptor).st_size
        missing = self._usage().missing(self.target)
        if missing < 0:
            if self.target < 100:
                os.ftruncate(descriptor, max(size + missing, 0))
            return
        # At 100 percent, fill to the very last block, which the usage does not show.
        left = LARGEST_STEP if self.target >= 100 else missing
        step = min(left, LARGEST_STEP)
        while left >= SMALLEST_STEP and step >= SMALLEST_STEP and time.monotonic() < deadline:
            step = min(step, left)
            try:
                os.posix_fallocate(descriptor, size, step)
                size += step
                left -= step if self.target < 100 else 0
            except OSError as error:
                if error.errno != errno.ENOSPC:
                    raise
                size = os.fstat(descriptor).st_size  # ext4 adds what a refused step got to the file
                os.ftruncate(descriptor, size)  # others leave it beyond the end
                step //= 2

    def _hold_inodes(self, deadline: float) -> None:
        missing = self._usage().missing(self.target)
        while missing < 0 < self.held and self.target < 100 and time.monotonic() < deadline:
            (self.folder / str(self.held - 1)).unlink(missing_ok=True)
            self.held, missing = self.held - 1, missing + 1
        if self.target >= 100:  # until the file system refuses
            missing = MOST_FILES
        while missing > 0 and time.monotonic() < deadline and self._make_file(self.held):
            self.held, missing = self.held + 1, missing - 1

    def _make_file(self, number: int) -> bool:
        try:
            os.close(os.open(self.folder / str(number), os.O_CREAT | os.O_EXCL | os.O_WRONLY, 0o600))
        except OSError as error:
            if error.errno not in (errno.ENOSPC, errno.EEXIST):
                raise
            return False
        return True

    def _is_denied(self) -> bool:
        """Whether one more block or file is refused right now."""
        if self.resource == "inodes":
            if self._make_file(self.held):
                self.held += 1
                return False
            return True
        try:
            with self.filler.open("r+b") as file:
                os.posix_fallocate(file.fileno(), self.held, SMALLEST_STEP)
        except OSError as error:
            return error.errno == errno.ENOSPC
        self.held += SMALLEST_STEP
        return False


def _unfit(target: float, usage: Usage, resource: str, place: Path) -> list[str]:
    """Return why a file system cannot be filled to a target: it already is, or that would take too long."""
    # What another disk fill holds is freed when that fault ends; this one then takes over.
    if usage.percent >= target and not any(place.glob(f"{PREFIX}*")):
        return [
            f"target: given {target:g}, but {usage.percent:.1f} percent of the {resource} at {place} are "
            "already used; allowed: more than that"
        ]
    files = usage.missing(target)
    if resource == "inodes" and files > MOST_FILES:
        return [
            f"target: {target:g} percent of the inodes at {place} means {files} more files, too many to "
            f"create and remove in time; allowed: at most {MOST_FILES}"
        ]
    return []


FAULT = DiskFill
