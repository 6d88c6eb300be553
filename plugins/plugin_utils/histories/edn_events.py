# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the events of a history in EDN.

Most events are flat maps. One pattern finds hundreds of these at a time, and their values are rewritten as
JSON, which is several times faster. The general reader takes all others, and both give the same result.
"""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterator, Sequence
from functools import lru_cache
from itertools import accumulate, repeat
from typing import Any

from .edn import LineError, Reader, Set, keyword, read_values
from .event import Event, event_of, function_name

BATCH = 1 << 16
"""The number of characters after which a batch of events ends."""

_STRING = r'"[^"\\\n]*+"'
_ATOM = rf"(?:[\w:.?!/*+-]++|{_STRING})"
_FLAT = r'[^\[\]{}()"\\;\n]*+'
_BRACKETS = rf"[\[{{]{_FLAT}[\]}}]"
for _ in range(2):
    _BRACKETS = rf"[\[{{]{_FLAT}(?:(?:{_STRING}|{_BRACKETS}){_FLAT})*[\]}}]"
_VALUE = rf"(?:{_ATOM}|\#?{_BRACKETS})"
_EVENT = re.compile(
    rf"""([\s,]*+) (?:\#[A-Za-z][\w.]*+)? \{{ (?: :(?:
        type\ :(invoke|ok|fail|info) | f\ ({_ATOM}) | process\ ({_ATOM}) | value\ ({_VALUE})
      | time\ (-?\d{{1,19}}+) | index\ \d++ | key\ ({_ATOM}) | node\ ({_ATOM}) | error\ ({_VALUE})
      | final\?\ ({_ATOM}) | (?!(?:type|f|process|value|time|key|node|error|final\?)\ )[a-z?-]++\ {_ATOM}
    ) (?:[ ,]++|(?=\}})) )+ \}} (?(2)|(?!))""",
    re.VERBOSE | re.ASCII,
)
_NUMBERS = re.compile(r"[\d ,\[\]nil-]*+", re.ASCII)
_STEPS = re.compile(r"(?:\[(?:\[:(?:append|r|w) \d++ (?:\d++|nil|\[[\d ]*+\])\] ?)+\],?|nil,?)+", re.ASCII)
_SET = re.compile(r"(?:\[(\d++) )?#\{([\d ]*+)\}(?(1)\])", re.ASCII)


def edn_events(text: str) -> Iterator[Event]:
    """Yield the events of a text, or of the one vector or list that it is; raises LineError."""
    reader, line, counted, general_until = Reader(text), 1, 0, 0
    try:
        for value in reader.top():
            line, counted = line + text.count("\n", counted, reader.began), reader.began
            yield event_of(line, value)
            while reader.at >= general_until and (matches := _matches(text, reader.at)):
                try:
                    events = _events(matches, line + text.count("\n", counted, reader.at))
                except ValueError:  # the general reader reports it with its line
                    general_until = matches[-1].end()
                    break
                yield from events
                line, counted = events[-1][0], matches[-1].end()
                reader.at = counted
    except LineError:
        raise
    except ValueError as error:
        raise LineError(text.count("\n", 0, reader.began) + 1, f"is not EDN: {error}") from error


def _matches(text: str, at: int) -> list[re.Match[str]]:
    """Return the flat events that follow each other from a place on."""
    matches, end = [], at + BATCH
    while at < end and (match := _EVENT.match(text, at)):
        matches.append(match)
        at = match.end()
    return matches


def _events(matches: Sequence[re.Match[str]], line: int) -> list[Event]:
    """Return the events that follow a place on a line, column by column; raises ValueError."""
    spaces, types, names, processes, values, times, *others = zip(*map(re.Match.groups, matches), strict=True)
    lines = accumulate(map(str.count, spaces, repeat("\n")), initial=line)
    next(lines)
    columns = (
        lines, types, map(_name, names), map(_repeated, processes), _values(values),
        map(int if all(times) else _value, times),
        *(map(_repeated, column) if any(column) else column for column in others),
    )  # fmt: skip
    return list(zip(*columns, strict=True))


def _values(texts: Sequence[str | None]) -> list[Any]:
    """Return the value of each text, all at once if possible."""
    return _by_json(",".join([text or "nil" for text in texts])) or list(map(_value, texts))


def _value(text: str | None) -> Any:
    """Return the one value of a text; raises ValueError."""
    if text is None:
        return None
    if (match := _SET.fullmatch(text)) and (elements := _by_json(f"[{match[2]}]")):
        return [int(match[1]), Set(elements[0])] if match[1] else Set(elements[0])
    (value,) = _by_json(text) or read_values(text)
    return value


def _by_json(text: str) -> list[Any]:
    """Return values with commas between them; none unless they are made of numbers, or are transactions."""
    has_steps = not _NUMBERS.fullmatch(text)
    if has_steps:
        if not _STEPS.fullmatch(text):
            return []
        text = text.replace(":append", '"append"').replace(":r", '"r"').replace(":w", '"w"')
    values: list[Any] = []
    with contextlib.suppress(ValueError):  # they are spaced in another way
        values = json.loads(f"[{text}]".replace(" ", ",").replace("nil", "null"))
    for steps in filter(None, values) if has_steps else ():
        for step in steps:
            step[0] = keyword(step[0])
    return values


_repeated = lru_cache(maxsize=1 << 14)(_value)
_name = lru_cache(maxsize=1024)(lambda text: function_name(_value(text)))
