# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a check has seen. Queries, requests, commands, log lines and assertions all end up in this form."""

from __future__ import annotations

from typing import NamedTuple, Optional

ALWAYS, EVENTUALLY, SOMETIMES = RULES = "always", "eventually", "sometimes"
FOUND, NOTHING, UNABLE, UNREACHED = "found", "nothing", "unable", "unreached"
"""A check has found a violation, or what must `sometimes` be seen; or nothing; or it could not ask; or it is
only known to exist."""
UNDECIDED = "undecided"
"""A check has an answer that shows neither that it holds nor that it is violated; its output says why."""
EVENT = "sighting"
"""The event in the ledger."""
MOST_OUTPUT = 2000
Stretches = dict[str, list[list[int]]]
"""For the prefix of each generator, the first and the last number of each stretch of ids, in order."""


class Result(NamedTuple):
    """The fields of a `Sighting` that an answer decides."""

    result: str
    output: str = ""
    size: int = 0
    may_be_violation: bool = False
    missing: Optional[Stretches] = None


class Sighting(NamedTuple):
    """One result of a check; `size` is the number of rows, values or lines that it has found."""

    name: str
    rule: str
    result: str
    output: str = ""
    size: int = 0
    may_be_violation: bool = False
    """Of an error: the check's own program or endpoint has reported it, so it may mean a violation."""
    missing: Optional[Stretches] = None
    """Of a check that lists ids: it lacks every id in these stretches that this run has acknowledged."""
    times: int = 1
    """Of an error: how many this sighting stands for."""
