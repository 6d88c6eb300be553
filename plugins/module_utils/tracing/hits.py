# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A hit is one occurrence of a point in one phase of a server, such as `start: sync log #2`. Pure."""

from __future__ import annotations

import re
from typing import NamedTuple

from ..values import described, quoted
from ..words import counted
from .points import parse_point

ANY = "any"
"""Instead of the name of a point: one untried point after the other."""
START = "start"
LOAD = "load"
ACTION = "action "
"""The phase of an operator's action is this, followed by the action's name."""
MAX_OCCURRENCE = 5
"""A point is exhausted once this occurrence has been tried."""
MAX_HITS = 200
"""A fault acts at most so often."""
MAX_LISTED = 2000
"""The most hits in a list."""

_HIT = re.compile(
    rf"({START}|{LOAD}|{ACTION}[A-Za-z0-9_.-]{{1,200}})( as leader)?: ([^#]+?)(?: #([1-9][0-9]{{0,8}}))?"
)


class Hit(NamedTuple):
    """An occurrence of a point, counted from the beginning of its phase; `led` if the server was leader."""

    phase: str
    point: str
    occurrence: int = 1
    led: bool = False

    def __str__(self) -> str:
        role = " as leader" if self.led else ""
        number = f" #{self.occurrence}" if self.occurrence > 1 else ""
        return f"{self.phase}{role}: {self.point}{number}"

    @property
    def action(self) -> str:
        """The name of the operator's action that runs in its phase; empty if none does."""
        return self.phase.removeprefix(ACTION) if self.phase.startswith(ACTION) else ""

    @property
    def first(self) -> Hit:
        """The first occurrence of the same point."""
        return self._replace(occurrence=1)

    @classmethod
    def parse(cls, value: object) -> Hit:
        """Return the hit that a text names; raises ValueError."""
        match = _HIT.fullmatch(" ".join(value.split())) if isinstance(value, str) else None
        if not match or (match[1] == START and match[2]):
            raise ValueError(
                f"given {quoted(value)}; allowed: a phase and a point in quotes, such as 'start: sync log', "
                "'load as leader: write log #2' or 'action compact: rename new to log'"
            )
        return cls(match[1], parse_point(match[3]), int(match[4] or 1), bool(match[2]))


@described(
    {
        "anyOf": [
            {"type": "array", "items": {"type": "string"}, "minItems": 1, "maxItems": MAX_LISTED},
            {"type": "string"},
        ]
    },
    lambda hits: counted(len(hits), "point"),
)
def parse_hits(value: object) -> list[str]:
    """Return a list of hits in their usual spelling, also from a string with commas; raises ValueError."""
    if isinstance(value, str):
        value = value.split(",")
    if not isinstance(value, list) or not 0 < len(value) <= MAX_LISTED:
        raise ValueError(
            f"given {quoted(value)}; allowed: a list of 1 to {MAX_LISTED} points with their phases"
        )
    return [str(Hit.parse(text)) for text in value]


@described({"type": "string", "examples": ["write wal/*.wal after sync", "rename meta.tmp to meta", ANY]})
def parse_point_or_any(value: object) -> str:
    """Return the name of a point, or `any`; raises ValueError."""
    return ANY if value == ANY else parse_point(value)
