# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read a frame of a stack trace, and guess whether it is the application's own or a library's. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

_FRAMES = [
    re.compile(pattern)
    for pattern in (
        r'File "(?P<file>[^"]+)", line (?P<line>\d+)(?:, in (?P<function>\S+))?',  # Python
        r"at (?:[^\s(]*/)?(?P<function>[^\s(/]+)\((?P<file>[^:()]+)(?::(?P<line>\d+))?\)(?: ~?\[.*)?",  # Java
        r"at (?:async )?(?P<function>[^(]+) \((?P<file>.+):(?P<line>\d+):\d+\),?(?: \{)?",  # Node
        r"at (?P<function>[^(]+) \((?P<file><anonymous>|native|index \d+)\),?(?: \{)?",  # Node, built in
        r"at (?:async )?(?P<file>\S+):(?P<line>\d+):\d+,?(?: \{)?",  # Node, outside a named function
        r"(?:from )?(?P<file>\S+):(?P<line>\d+):in [`'](?P<function>[^']+)'(?:: .*)?",  # Ruby
        r"(?P<file>\S+\.(?:go|s)):(?P<line>\d+)(?: \+0x.*| fp=.*)?",  # Go
    )
]
_LIBRARY_FILE = re.compile(
    r"^(?:<|node:|internal/|runtime/|net/)|@v\d|/(?:local|lib)/go(?:lang|-[\d.]+)?/src/"
    r"|/(?:site-packages|dist-packages|lib(?:64)?/python[\d.]+|node_modules|gems|lib/ruby|vendor)/"
)
_LIBRARY_PACKAGE = re.compile(
    r"(?:javax?|jakarta|jdk|sun|kotlinx?|scala|reactor|okhttp3|okio|redis\.clients"
    r"|com\.(?:sun|mysql|mongodb|rabbitmq|zaxxer|google|fasterxml)|io\.(?:netty|grpc|lettuce|vertx|quarkus)"
    r"|org\.(?:apache|springframework|hibernate|eclipse|postgresql|mariadb|jboss))\."
)


class Frame(NamedTuple):
    """A place in a program; its line and its function may be empty."""

    file: str
    line: str = ""
    function: str = ""

    @property
    def is_own(self) -> bool:
        """Whether it has a line, and lies in none of the usual places of libraries."""
        is_library = _LIBRARY_FILE.search(self.file) or _LIBRARY_PACKAGE.match(self.function)
        return bool(self.line) and not is_library

    @property
    def words(self) -> str:
        """The frame, such as `/app/tasks.py:12 in issue`."""
        place = f"{self.file}:{self.line}" if self.line else self.file
        return f"{place} in {self.function}" if self.function else place


def frame_of(text: str) -> Frame | None:
    """Return the frame that a line names, if it is one."""
    for pattern in _FRAMES:
        if match := pattern.fullmatch(text):
            return Frame(**match.groupdict(""))
    return None


def frames_in(texts: Iterable[str]) -> Iterator[Frame]:
    """Yield the frames among some lines. Go has each function on the line before its file."""
    for previous, text in pairwise(["", *texts]):
        if frame := frame_of(text):
            is_go = frame.file.endswith(".go")
            yield frame._replace(function=previous.rpartition("(")[0]) if is_go else frame


def own_frame(innermost_first: Sequence[Frame]) -> str:
    """Return the innermost frame of the application; without one, the innermost of all."""
    frames = [frame for frame in innermost_first if frame.is_own] or innermost_first
    return frames[0].words if frames else ""
