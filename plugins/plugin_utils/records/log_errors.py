# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the lines of a system's own logs that match the `log_errors` of its `system.yml`."""

from __future__ import annotations

import itertools
import re
import zlib
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ...module_utils.log_end import line_with
from .plan import PlannedLogs

_MESSAGE = re.compile(r"\d\S+ \S+ (?!systemd\[1\])\S+: (.*)")


def log_errors(
    folder: Path, logs: PlannedLogs, problems: list[str], only_messages: bool = False
) -> list[dict[str, Any]]:
    """Return the node and text of each matching line; a missing or damaged log is added to `problems`.

    With `only_messages`, neither the journal's prefix nor a line of systemd can match.
    """
    if not logs.errors:
        return []
    patterns = [re.compile(pattern) for pattern in logs.errors]
    errors: list[dict[str, Any]] = []
    for node, unit in itertools.product(logs.nodes, logs.units):
        try:
            lines, whole = _matching(folder / "logs" / node / f"{unit}.log", patterns, only_messages)
        except OSError:
            problems.append(f"The log of {unit} on {node} is missing.")
            continue
        errors += ({"node": node, "text": text} for text in lines)
        if not whole:
            problems.append(f"The log of {unit} on {node} is incomplete: its checksum is wrong or missing.")
    return errors


def _matching(path: Path, patterns: Sequence[re.Pattern[str]], only_messages: bool) -> tuple[list[str], bool]:
    """Return the lines that match any pattern, and whether the log's checksum is correct."""
    matching, checksum, line, end = [], 0, b"", b""
    with path.open("rb") as lines:
        for line in lines:
            end, checksum = line_with(checksum), zlib.crc32(line, checksum)
            text = line.decode("utf-8", "replace").rstrip()
            if only_messages:
                text = message[1] if (message := _MESSAGE.fullmatch(text)) else ""
            if text and any(pattern.search(text) for pattern in patterns):
                matching.append(text)
    return matching, line != b"" and line == end
