# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find values that were written twice. Most checks rely on unique ones, which the testbed's clients send."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from ..records.history import Operation
from .edn import write

UNIQUE = ("add", "enqueue", "acquire")
"""Operations whose values must be unique."""


def repetition(operations: Iterable[Operation]) -> str:
    """Return one sentence if a value was written twice, else an empty string."""
    written = set()
    for one in (one for one in operations if one.outcome != "drop"):
        for value in map(write, _written(one)):
            if (one.key, value) in written:
                return f"{one.f} has the value {value} twice on key {one.key}; values must be unique"
            written.add((one.key, value))
    return ""


def _written(one: Operation) -> Iterator[Any]:
    """Yield what an operation wrote, if that must be unique."""
    if one.f in UNIQUE:
        yield one.value
    elif one.f == "txn":
        yield from ([name, value] for f, name, value in one.value if f == "append")
