# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the events of a history that is EDN, JSON or a log, each with its line."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from functools import lru_cache
from typing import Any

from . import log
from .edn import LineError, Reader, Set, keyword, read_values
from .remarks import Remarks

Events = Iterator[tuple[int, Any]]

_JSON = re.compile(r'\s*+\[?\s*+\{\s*+"[^"]*+"\s*+:')
_EDN = re.compile(r"(?:\s|;.*+)*+(?:[\[(](?:\s|;.*+)*+)?(?:#[^\s{]++\s*+)?\{")
_BETWEEN = re.compile(r"[\s,]*+")

# Most events are flat maps. One pattern reads them several times faster than the general reader.
_ATOM = r'(?:[\w:.?!/*+-]++|"[^"\\]*+")'
_FLAT = r'[^\[\]{}()"\\;]*+'
_BRACKETS = rf"[\[{{]{_FLAT}[\]}}]"
for _ in range(2):
    _BRACKETS = rf'[\[{{]{_FLAT}(?:(?:"[^"\\]*+"|{_BRACKETS}){_FLAT})*[\]}}]'
_NESTED = rf"\#?{_BRACKETS}"
_EVENT = re.compile(
    rf"""[\s,]*+ (?:\#[\w.]++)? (\{{) (?: :(?:
        type\ :(invoke|ok|fail|info) | f\ ({_ATOM}) | process\ ({_ATOM}) | time\ (-?\d{{1,19}}+)
      | value\ ({_ATOM}|{_NESTED}) | index\ \d++ | key\ ({_ATOM}) | node\ ({_ATOM})
      | error\ ({_ATOM}|{_NESTED})
      | (?!(?:type|f|process|time|value|key|node|error|final\?)\ )[a-z?-]++\ {_ATOM}
    ) (?:[\s,]++|(?=\}})) )+ \}}""",
    re.VERBOSE | re.ASCII,
)
_NUMBERS = re.compile(r"\[[\d \[\]nil-]*+")
_SET = re.compile(r"(?:\[(\d++) )?#\{([\d ]*+)\}(?(1)\])")
_STEPS = re.compile(r"\[(?:\[:(?:append|r|w) \d++ (?:\d++|nil|\[[\d ]*+\])\] ?)+\]")


def read_events(text: str, remarks: Remarks) -> Events:
    """Yield the events of a text in any of the formats; raises LineError."""
    if _JSON.match(text):
        return _json_events(text)
    if not _EDN.match(text) and log.EVENT.search(text):
        return log.read_events(text, remarks)
    return edn_events(text)


def edn_events(text: str) -> Events:
    """Yield the values of a text, or of the one vector or list that it is; unused keys may be left out."""
    reader, line, counted = Reader(text), 1, 0
    try:
        for value in reader.top():
            line, counted = line + text.count("\n", counted, reader.began), reader.began
            yield line, value
            while (match := _EVENT.match(text, reader.at)) and match[2]:
                reader.began, reader.at = match.start(1), match.end()
                line, counted = line + text.count("\n", counted, reader.began), reader.began
                yield line, _event(*match.groups())
    except ValueError as error:
        raise LineError(text.count("\n", 0, reader.began) + 1, f"is not EDN: {error}") from error


def _event(
    _: str, kind: str, f: str, process: str, time: str, value: str, key: str, node: str, error: str
) -> dict[str, Any]:
    """Return an event, given the text of each value; None stands for a missing one."""
    event = {"type": kind, "f": _repeated(f), "process": _repeated(process), "value": _value(value)}
    if time:
        event["time"] = int(time)
    if key or node or error:
        event |= {"key": _repeated(key), "node": _repeated(node), "error": _repeated(error)}
    return event


def _value(text: str | None) -> Any:
    """Return the one value of a text. The usual large values are rewritten as JSON, which is read faster."""
    if text is None or text == "nil":
        return None
    if text.isdigit():
        return int(text)
    try:
        if _NUMBERS.fullmatch(text):
            return json.loads(text.replace(" ", ",").replace("nil", "null"))
        if match := _SET.fullmatch(text):
            elements = Set(json.loads(f"[{match[2].replace(' ', ',')}]"))
            return [int(match[1]), elements] if match[1] else elements
        if _STEPS.fullmatch(text):
            quoted = text.replace(":append", '"append"').replace(":r", '"r"').replace(":w", '"w"')
            steps = json.loads(quoted.replace(" ", ",").replace("nil", "null"))
            return [[keyword(f), name, item] for f, name, item in steps]
    except ValueError:  # it is spaced in another way
        pass
    (value,) = read_values(text)
    return value


_repeated = lru_cache(maxsize=1 << 14)(_value)


def _json_events(text: str) -> Events:
    """Yield the values of a text, one after the other or in one array."""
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
        yield line, value
        at = _next(text, at)
    if text[at + 1 :].strip():
        raise LineError(text.count("\n", 0, at) + 1, "is not JSON: there is more after the closing ]")


def _next(text: str, at: int) -> int:
    """Return where the next value starts."""
    match = _BETWEEN.match(text, at)
    return match.end() if match else at
