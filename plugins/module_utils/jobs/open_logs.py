# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the services that go on writing to a log after a job has taken it away."""

from __future__ import annotations

import contextlib
import os
import re
import stat
from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple, Optional

from ..linux import dpkg, processes

ROTATIONS = Path("/etc/logrotate.d")
PACKAGES = Path("/", dpkg.STATUS)
_NAME_OF_A_LOG = re.compile(r"/logs?/|[._]log$")


class OpenLog(NamedTuple):
    """A log that a process has open for writing, as it was before the job."""

    descriptor: Path
    path: str
    inode: int
    writer: str

    def stray_status(self) -> Optional[os.stat_result]:
        """Return the status of the file if the process still has it, although it has lost its name."""
        with contextlib.suppress(OSError):
            status = self.descriptor.stat()
            if status.st_ino == self.inode and str(self.descriptor.readlink()) != self.path:
                return status
        return None


class StrayLog(NamedTuple):
    """A log that has lost its name, and that its writer has not let go."""

    log: OpenLog
    is_deleted: bool
    has_grown: bool


def open_logs() -> list[OpenLog]:
    """Return the logs of all services."""
    logs: list[OpenLog] = []
    for process in filter(None, map(processes.read_process, processes.everyone())):
        if not processes.protected(process):
            with contextlib.suppress(OSError):  # it has ended
                logs += _logs_of(process)
    return logs


def _logs_of(process: processes.Process) -> Iterator[OpenLog]:
    for descriptor in Path(f"/proc/{process.pid}/fd").iterdir():
        with contextlib.suppress(OSError):  # it was closed
            path = str(descriptor.readlink())
            link = descriptor.lstat()  # its mode says how the file was opened
            is_log = _NAME_OF_A_LOG.search(path) or descriptor.name in ("1", "2")
            if is_log and link.st_mode & stat.S_IWUSR:
                status = descriptor.stat()
                if stat.S_ISREG(status.st_mode) and status.st_nlink:
                    yield OpenLog(descriptor, path, status.st_ino, process.unit or process.name)


def stray_sizes(logs: Sequence[OpenLog]) -> dict[OpenLog, int]:
    """Return the size of each log that has lost its name, but is still open."""
    return {log: status.st_size for log in logs if (status := log.stray_status())}


def stray_logs(earlier_sizes: dict[OpenLog, int]) -> list[StrayLog]:
    """Return what has become of the logs of an earlier `stray_sizes`."""
    return [
        StrayLog(log, is_deleted=not status.st_nlink, has_grown=status.st_size > size)
        for log, size in earlier_sizes.items()
        if (status := log.stray_status())
    ]


def rotation_of(path: str) -> str:
    """Return the file in which logrotate is told to rotate a log; empty if there is none."""
    for file in sorted(ROTATIONS.glob("*")):
        with contextlib.suppress(OSError):
            heads = re.findall(
                r"""(?m)^\s*["']?/[^{\n]*""", file.read_text(encoding="utf-8", errors="replace")
            )
            if any(fnmatchcase(path, word.strip("\"'")) for head in heads for word in head.split()):
                return str(file)
    return ""


def is_left_open_by_design(path: str) -> bool:
    """Return whether a package's own, unchanged rotation of a log does not try to have it reopened.

    Such a writer is expected to be idle. That of unattended-upgrades waits for the host's shutdown.
    """
    with contextlib.suppress(OSError):
        if rotation := rotation_of(path):
            content = Path(rotation).read_bytes()
            has_script = re.search(rb"(?m)^\s*(postrotate|lastaction)\b", content)
            status = PACKAGES.read_text(encoding="utf-8", errors="replace")
            return not has_script and dpkg.is_as_shipped(status, rotation, content)
    return False
