# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the mounts of this node, and make and remove bind mounts."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Optional

from .tools import run_tool

MOUNTINFO = Path("/proc/self/mountinfo")


@dataclass(frozen=True)
class Mount:
    """One line of mountinfo: `root` is the path in its file system that is mounted at `point`."""

    number: int
    parent: int
    root: str
    point: str
    options: tuple[str, ...]

    @property
    def read_only(self) -> bool:
        """Whether it is mounted read-only."""
        return "ro" in self.options


def _plain(text: str) -> str:
    """Return a path without the octal escapes that mountinfo uses for spaces and similar characters."""
    return re.sub(r"\\([0-7]{3})", lambda match: chr(int(match[1], 8)), text)


def parse(mountinfo: str) -> list[Mount]:
    """Return all mounts in the text of mountinfo, in its order."""
    rows = [line.split(" ") for line in mountinfo.splitlines()]
    return [
        Mount(int(row[0]), int(row[1]), _plain(row[3]), _plain(row[4]), tuple(row[5].split(",")))
        for row in rows
        if len(row) > 6
    ]


def mounts(mountinfo: Path = MOUNTINFO) -> list[Mount]:
    """Return all mounts that a process sees."""
    return parse(mountinfo.read_text(encoding="utf-8", errors="surrogateescape"))


def on_top(mounts: Sequence[Mount], point: str) -> Optional[Mount]:
    """Return the topmost mount at a path, or None if the path is not a mount point."""
    here = [mount for mount in mounts if mount.point == point]
    covered = {mount.parent for mount in here}
    return next((mount for mount in reversed(here) if mount.number not in covered), None)


def below(mounts: Sequence[Mount], path: str) -> list[str]:
    """Return the mount points below a path."""
    return sorted({mount.point for mount in mounts if mount.point.startswith(path.rstrip("/") + "/")})


def bind(source: str, point: str) -> None:
    """Mount one path over another; raises RuntimeError."""
    run_tool("mount", "--bind", source, point)


def remount(point: str, read_only: bool) -> None:
    """Make a bind mount read-only, or writable again; raises RuntimeError."""
    run_tool("mount", "-o", f"remount,bind,{'ro' if read_only else 'rw'}", point)


def unmount(point: str) -> None:
    """Remove the topmost mount, even if it is still in use; raises RuntimeError."""
    run_tool("umount", "--lazy", point)
