# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Recognize the format of another tool's history, and read those in JSON."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

from . import log
from .edn import LineError
from .edn_events import edn_events
from .event import Event, event_of
from .remarks import Remarks

_JSON = re.compile(r'\s*+\[?\s*+\{\s*+"[^"]*+"\s*+:')
_EDN = re.compile(r"\s*+(?:;.*+\s*+)*(?:[\[(]\s*+(?:;.*+\s*+)*)?(?:#[^\s{]++\s*+)?\{")
_LOG = re.compile(r".{0,80}\b(?:INFO|WARN)\s.{0,80}\bjepsen\.")
_BETWEEN = re.compile(r"[\s,]*+")


def read_events(text: str, remarks: Remarks) -> Iterator[Event]:
    """Yield the events of a text in any of the formats; raises LineError."""
    if _JSON.match(text):
        return _json_events(text)
    if not _EDN.match(text) and (_LOG.match(text) or log.EVENT.search(text)):
        return log.read_events(text, remarks)
    return edn_events(text)


def _json_events(text: str) -> Iterator[Event]:
    """Yield the events of a text, one after the other or in one array."""
    decoder, line, counted = json.JSONDecoder(), 1, 0
    at = _next(text, 0)
    closing = "]" if text[at] == "[" else ""
    at = _next(text, at + len(closing))
    while text[at : at + 1] != closing:
        line, counted = line + text.count("\n", counted, at), at
        try:
            value, at = decoder.raw_decode(text, at)
        except ValueError as error:
            raise LineError(line, f"is not JSON: {error}") from error
        yield event_of(line, value)
        at = _next(text, at)
    if text[at + 1 :].strip():
        raise LineError(text.count("\n", 0, at) + 1, "is not JSON: there is more after the closing ]")


def _next(text: str, at: int) -> int:
    """Return where the next value starts."""
    match = _BETWEEN.match(text, at)
    return match.end() if match else at
