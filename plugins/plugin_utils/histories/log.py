# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the operations that Jepsen writes to its log, one a line: process, type, function, value, error."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from .edn import Keyword, LineError, Reader
from .event import Event, event_of
from .remarks import Remarks

_START = r"(?<!\S)(\w[\w.-]*+|:(?!type\b)[\w.-]++)[ \t]++:(invoke|ok|fail|info)"
EVENT = re.compile(rf"{_START}[ \t]++:(\S++)[ \t]++(\S.*)", re.IGNORECASE)
_BROKEN = re.compile(r"(?<!\S)[0-9]+\s+:(?:invoke|ok|fail|info)(?![\w-])", re.IGNORECASE)
_LIKE_EVENT = re.compile(r"(?<!\S)(\S++)[ \t]++:(?!f\b)\w++[ \t]++:(\S++)")
_WORDS = re.compile(r"(?!(?:nil|true|false)\b)[^\W\d]\S*+ \w")
_COLOUR = re.compile(r"\x1b\[[0-9;]*+[mK]")


def read_events(text: str, remarks: Remarks) -> Iterator[Event]:
    """Yield the events of a log with their lines, and count the other lines; raises LineError."""
    lines = _COLOUR.sub("", text).split("\n")
    sent: dict[str, str] = {}
    running: dict[str, str | None] = {}
    for number, line in enumerate(lines, 1):
        match = EVENT.search(line)
        if number == len(lines) and _may_be_cut(line, match, sent):
            remarks.skipped["last line without a line end"] += 1
            remarks.doubt = f"line {number} has no line end and may be cut off; if it is complete, add one"
        elif match:
            sent[match[1]] = match[4]
            running[match[1]] = match[3] if match[2].lower() == "invoke" else None
            if match[2].lower() in ("invoke", "ok") and "nemesis" not in match[1] and _WORDS.match(match[4]):
                remarks.doubt = f"line {number} has a value of several words; put it in double quotes"
            yield event_of(number, _fields(number, *match.groups()))
        elif _BROKEN.search(line):
            raise LineError(number, "is not an operation: process, :type, :function and value")
        elif line.strip():
            remarks.skipped["lines without an operation"] += 1
            if (similar := _LIKE_EVENT.search(line)) and running.get(similar[1]) == similar[2]:
                remarks.doubt = f"line {number} may be an answer, but has a wrong :type or no value"


def _may_be_cut(line: str, match: re.Match[str] | None, sent: dict[str, str]) -> bool:
    """Whether a line without an end may have lost a part of an answer."""
    if match is None:
        return bool(_BROKEN.search(line))
    process, kind, _, text = match.groups()
    reader = Reader(text)
    try:
        next(reader.items())
    except ValueError, StopIteration:
        return process.isdigit()
    is_closed = reader.at < len(text) or text.endswith(("]", "}", ")", '"')) or text == "nil"
    return kind.lower() == "ok" and not is_closed and text != sent.get(process)


def _fields(number: int, process: str, kind: str, f: str, text: str) -> dict[str, Any]:
    """Return an event's fields. The error is any text after the value, or a keyword in its place."""
    event = {"process": int(process) if process.isdecimal() else process.lstrip(":"), "type": kind, "f": f}
    if event["process"] == "nemesis":  # its values need not be EDN
        return event
    reader = Reader(text)
    try:
        value: Any = next(reader.items(), None)
    except ValueError as error:
        raise LineError(number, f"has a value that is not EDN: {error}") from error
    problem = text[reader.at :].strip().removeprefix(":")
    if isinstance(value, Keyword) and not problem and kind.lower() in ("fail", "info"):
        return {**event, "error": value}
    return {**event, "value": value, "error": problem or None}
