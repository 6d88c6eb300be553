# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read how supervisor's programs have ended, and what they have written to their log files."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import stat
import time
from collections.abc import Iterable, Iterator, MutableMapping, Sequence
from pathlib import Path
from typing import NamedTuple

from . import journal
from .supervisor_config import Daemon

TAIL_BYTES = 2**20
LAST_LINES = 20
_END = re.compile(
    r"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d),(\d{3}) [A-Z]{4} (exited|stopped): (\S+) "
    r"\((?:exit status (\d+)|terminated by (SIG\w+))"
)
_SIGNALS = {known.name: known.value for known in signal.Signals}

Positions = MutableMapping[str, Sequence[int]]
"""By the path of a log, its inode and how much of it has been read."""


class End(NamedTuple):
    """One exit of the process with a `name`. The `status` of the signal n is 128 + n."""

    name: str
    wall_ns: int
    status: int
    was_asked: bool


def ends_in(lines: Iterable[str]) -> Iterator[End]:
    """Yield the exits in supervisord's own log, which has the local time. Pure."""
    for match in filter(None, map(_END.search, lines)):
        stamp, milliseconds, verb, name, status, signal_name = match.groups()
        with contextlib.suppress(ValueError, OverflowError):
            wall_s = int(time.mktime(time.strptime(stamp, "%Y-%m-%d %H:%M:%S")))
            number = int(status) if status else 128 + _SIGNALS.get(signal_name, signal.SIGKILL)
            yield End(name, wall_s * 10**9 + int(milliseconds) * 10**6, number, verb == "stopped")


def ends(daemon: Daemon, since_ns: int) -> list[End]:
    """Return the exits of a daemon's programs; raises OSError. Without a log file, the journal has them."""
    if _is_plain_file(daemon.log):
        text = _tail(f"{daemon.log}.1") + _tail(daemon.log)
    else:
        text = b"".join(journal.text_blocks([f"--unit={daemon.unit}", f"--since=@{since_ns // 10**9}"]))
    return [end for end in ends_in(text.decode(errors="replace").splitlines()) if end.wall_ns >= since_ns]


def last_lines(paths: Sequence[str], since_ns: int) -> Iterator[tuple[int, bytes]]:
    """Yield the last lines of the logs that have changed since a time, each with the time of that change."""
    changes = sorted((Path(path).stat().st_mtime_ns, path) for path in paths if _is_plain_file(path))
    for changed_ns, path in changes:
        if changed_ns >= since_ns:
            yield from ((changed_ns, line) for line in _tail(path).splitlines()[-LAST_LINES:])


def skip_to_end(paths: Sequence[str], positions: Positions) -> None:
    """Count all that some logs have as read."""
    for path in filter(_is_plain_file, paths):
        status = Path(path).stat()
        positions[path] = (status.st_ino, status.st_size)


def new_lines(paths: Sequence[str], positions: Positions) -> Iterator[tuple[int, bytes]]:
    """Yield the whole new lines of some logs, with the time of the last change; raises OSError."""
    for path in filter(_is_plain_file, paths):
        with Path(path).open("rb") as file:
            status = os.fstat(file.fileno())
            inode, offset = positions.get(path, (0, 0))
            is_another_file = inode != status.st_ino or offset > status.st_size
            file.seek(0 if is_another_file else offset)
            while (line := file.readline(TAIL_BYTES)).endswith(b"\n") or len(line) == TAIL_BYTES:
                positions[path] = (status.st_ino, file.tell())
                yield status.st_mtime_ns, line


def _is_plain_file(path: str) -> bool:
    """Return whether a log can be read again, unlike /dev/stdout."""
    try:
        return not path.startswith(("/dev/", "/proc/")) and stat.S_ISREG(Path(path).stat().st_mode)
    except OSError:
        return False


def _tail(path: str) -> bytes:
    if not _is_plain_file(path):
        return b""
    with Path(path).open("rb") as file:
        file.seek(max(os.fstat(file.fileno()).st_size - TAIL_BYTES, 0))
        return file.read(TAIL_BYTES)
