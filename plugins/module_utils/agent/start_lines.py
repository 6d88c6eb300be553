# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a unit logged when it last started before a run. The site was healthy after that start."""

from __future__ import annotations

import contextlib
from itertools import islice

from ..linux import engine_containers, journal
from ..linux.container_streams import log_lines
from .container_watch import as_in_journal

UNIT_STARTED = "MESSAGE_ID=39f53479d3a045ac8e11786248231fbf"
START_S = 10.0
"""What a unit logs for so long after systemd has started it still belongs to its start."""
MAX_LINES = 100
MAX_LINE_LENGTH = 1000


def start_lines(unit: str, before_wall_s: float) -> list[str]:
    """Return the lines in the form of the journal; none if the log no longer has that start."""
    with contextlib.suppress(OSError, ValueError, LookupError):
        if container := engine_containers.named([unit]).get(unit):
            # An engine does not mark the starts in a container's log, so the first one has to do.
            first = islice(log_lines(container, 0, follows=False), MAX_LINES)
            text = b"".join(
                as_in_journal(at_ns, line) for at_ns, line in first if at_ns < before_wall_s * 1e9
            )
        else:
            text = _from_journal(unit, before_wall_s)
        return [line[:MAX_LINE_LENGTH] for line in text.decode(errors="replace").splitlines()[:MAX_LINES]]
    return []


def _from_journal(unit: str, before_wall_s: float) -> bytes:
    last_start = [f"--unit={unit}", UNIT_STARTED, f"--until=@{before_wall_s:.6f}", "--reverse"]
    with contextlib.closing(journal.entries("INVOCATION_ID", last_start)) as starts:
        start = next(starts, None)
    if start is None:
        return b""
    until_s = min(int(start["__REALTIME_TIMESTAMP"]) / 1e6 + START_S, before_wall_s)
    own = [f"_SYSTEMD_INVOCATION_ID={start['INVOCATION_ID']}", f"--until=@{until_s:.6f}"]
    return next(journal.text_blocks(own), b"")
