# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Fold the tracebacks of Python, Java, Node, Go and Ruby into one log entry each. Pure.

The lines have lost their indentation, and may be hostile. What is not clearly a traceback stays as it is.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from .log_lines import LogLine
from .log_message import ERROR
from .stack_frames import Frame, frame_of, frames_in, own_frame

MAX_PAUSE_S = 0.5
"""A program writes a traceback at once, so a longer pause ends it."""
MAX_OTHER_LINES = 8
"""The lines between two known parts of a traceback: source code, or the rest of a message."""
MAX_PROPERTIES = 40
"""The lines in braces that Node prints after a stack."""

_PYTHON_START = "Traceback (most recent call last):"
_PYTHON_EXCEPTION = re.compile(
    r"(?:(?:[\w<>]+\.)*_?[A-Z][A-Z\d]*[a-z]\w*|(?:\w+\.)+(?:[a-z]*error|timeout))(?::(?: |$)|$)"
)
_PYTHON_CHAIN = re.compile(r"During handling of the above exception|The above exception was the direct cause")
_RUBY_PLACE = re.compile(r"^\S+:\d+:in [`'][^']+': ")
_EXCEPTION = re.compile(rf"(?:Exception|Error|^error)(?: \[\w+\])?(?::|$)|{_RUBY_PLACE.pattern}")
_CAUSE = "Caused by: "
_BETWEEN_FRAMES = re.compile(rf"{_CAUSE}|Suppressed: |\.\.\. \d+ (?:more|common frames|levels|lines)")
_GOROUTINE = re.compile(r"goroutine \d+ [^\[]*\[.*\]:$")
_PANIC = re.compile(r"\bpanic(?::| serving )|^fatal error: |^SIG[A-Z]+: ")


class Entry(NamedTuple):
    """A log line. That of a traceback has its exception as the text, and stands for all its `lines`."""

    line: LogLine
    frame: str = ""
    lines: tuple[str, ...] = ()


class _Traceback(NamedTuple):
    """The lines from `start` up to `end`; the first of its `exceptions` led to the others."""

    start: int
    end: int
    exceptions: list[str]
    frame: str

    @property
    def text(self) -> str:
        """The last exception, and the first one if its message adds something."""
        first = self.exceptions[0]
        last = self.exceptions[-1]
        return last if first.split(": ", 1)[-1] in last else f"{last} (after {first})"


def fold_tracebacks(lines: Sequence[LogLine]) -> list[Entry]:
    """Return the lines of all nodes in their order, with each traceback in the place of its first line."""
    entries = dict(enumerate(map(Entry, lines)))
    for places in _bursts(lines):
        texts = [lines[place].text for place in places]
        for found in _tracebacks(texts):
            first, *others = places[found.start : found.end]
            line = lines[first]._replace(text=found.text, level=ERROR)
            entries[first] = Entry(line, found.frame, tuple(texts[found.start : found.end]))
            for place in others:
                del entries[place]
    return list(entries.values())


def _bursts(lines: Sequence[LogLine]) -> Iterator[list[int]]:
    """Yield the places of the lines that one node has logged without a pause."""
    by_node: dict[str, list[int]] = {}
    for place, line in enumerate(lines):
        if line.node in by_node and line.at_s - lines[by_node[line.node][-1]].at_s > MAX_PAUSE_S:
            yield by_node.pop(line.node)
        if line.text:
            by_node.setdefault(line.node, []).append(place)
    yield from by_node.values()


def _tracebacks(texts: Sequence[str]) -> Iterator[_Traceback]:
    end = 0
    for place, text in enumerate(texts):
        if place < end:
            continue
        earlier = range(max(end, place - MAX_OTHER_LINES), place)[::-1]
        found = None
        if text.endswith(_PYTHON_START):
            found = _python(texts, place)
        elif _GOROUTINE.match(text):
            found = _go(texts, place, earlier)
        elif _is_stack_line(text):
            found = _exception_with_stack(texts, place, earlier)
        if found:
            end = found.end
            yield found


def _find(pattern: re.Pattern[str], texts: Sequence[str], places: range) -> int | None:
    return next((place for place in places if pattern.search(texts[place])), None)


def _python(texts: Sequence[str], start: int) -> _Traceback | None:
    """Read a traceback, and those that are chained to it."""
    exceptions = []
    frames: list[Frame] = []
    end = start
    part: int | None = start
    while part is not None and (last := _python_exception(texts, part)):
        exceptions.append(texts[last])
        frames += reversed(list(frames_in(texts[part:last])))
        end = last + 1
        part = _python_chained(texts, end)
    return _Traceback(start, end, exceptions, own_frame(frames)) if exceptions else None


def _python_exception(texts: Sequence[str], start: int) -> int | None:
    """Return the place of the line that ends a traceback."""
    last_frame = start
    for place in range(start + 1, len(texts)):
        if texts[place].endswith(_PYTHON_START) or place - last_frame > MAX_OTHER_LINES:
            break
        if frame_of(texts[place]):
            last_frame = place
        elif last_frame > start and _PYTHON_EXCEPTION.match(texts[place]):
            return place
    return None


def _python_chained(texts: Sequence[str], end: int) -> int | None:
    """Return the start of the next traceback, if it continues the one that has just ended."""
    for place in range(end, min(end + MAX_OTHER_LINES, len(texts))):
        if texts[place].endswith(_PYTHON_START):
            return place if _PYTHON_CHAIN.match(texts[place - 1]) else None
    return None


def _go(texts: Sequence[str], goroutine: int, earlier: range) -> _Traceback | None:
    """Read a panic with the stacks of all goroutines. A frame takes two lines."""
    start = _find(_PANIC, texts, earlier)
    if start is None:
        return None
    end = goroutine
    while end < len(texts) and (_GOROUTINE.match(texts[end]) or any(map(frame_of, texts[end : end + 2]))):
        end += 1
    first_stack = texts[goroutine : _find(_GOROUTINE, texts, range(goroutine + 1, end)) or end]
    return _Traceback(start, end, [texts[start]], own_frame(list(frames_in(first_stack))))


def _is_stack_line(text: str) -> bool:
    return text.startswith(("at ", "from ")) and frame_of(text) is not None


def _exception_with_stack(texts: Sequence[str], first_frame: int, earlier: range) -> _Traceback | None:
    """Read the form of Java, Node and Ruby, in which the exception comes before its frames."""
    start = _find(_EXCEPTION, texts, earlier)
    if start is None:
        return None
    end = first_frame
    while end < len(texts) and (_is_stack_line(texts[end]) or _BETWEEN_FRAMES.match(texts[end])):
        end += 1
    exceptions = [_RUBY_PLACE.sub("", texts[start])]
    frames = list(frames_in(texts[start:end]))
    if causes := [place for place in range(first_frame, end) if texts[place].startswith(_CAUSE)]:
        exceptions.insert(0, texts[causes[-1]].removeprefix(_CAUSE))
        frames = [*frames_in(texts[causes[-1] : end]), *frames]
    return _Traceback(start, _after_properties(texts, end), exceptions, own_frame(frames))


def _after_properties(texts: Sequence[str], end: int) -> int:
    """Return the place after the braces that the last line of a stack opens, if it does."""
    depth = 0
    for place in range(end - 1, min(end + MAX_PROPERTIES, len(texts))):
        depth += texts[place].endswith("{") - texts[place].startswith("}")
        if depth == 0:
            return place + 1
    return end
