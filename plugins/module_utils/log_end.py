# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The lines that the testbed adds to the end of a collected journal: its gaps, then its checksum.

A server cannot forge them: each of its lines starts with a time, or is indented.
"""

from __future__ import annotations

import json
import zlib
from typing import Literal

GapCause = Literal["rotated", "volatile", "not_stored", "suppressed", "at_rate_limit", "unreadable"]
GAP_PREFIX = "# gap in the log: "
END_PREFIX = "# end of the log"


def gap_line(cause: GapCause) -> bytes:
    """Return the line that records why a journal lacks entries."""
    return f"{GAP_PREFIX}{json.dumps({'cause': cause})}\n".encode()


def log_end(log: bytes) -> bytes:
    """Return the last line for a log."""
    return line_with(zlib.crc32(log))


def line_with(checksum: int) -> bytes:
    """Return the last line for a log with this CRC-32."""
    return f"{END_PREFIX}, checksum {checksum:08x}\n".encode()
