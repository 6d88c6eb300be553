# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How far a part of the test suite has come, according to its log."""

from __future__ import annotations

import re

# A result starts a worker's line, and ends any other line. The test's name between may hold any text.
_COUNT = re.compile(r"^\[gw\d+\] \[ *(\d+/\d+)\]|\[ *(\d+/\d+)\]$", re.MULTILINE)
_FAILURE = re.compile(
    r"^\[gw\d+\] \[[ \d/]+\] (?:FAILED|ERROR) | (?:FAILED|ERROR) +\[[ \d/]+\]$", re.MULTILINE
)


def progress_of(log: str) -> str:
    """Return the finished and failed tests in pytest's verbose output, or "running" if it counts none."""
    counts = _COUNT.findall(log)
    if not counts:
        return "running"
    done, total = "".join(counts[-1]).split("/")
    failed = len(_FAILURE.findall(log))
    return f"{done} of {total}" + (f" ({failed} failed)" if failed else "")
