# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find values that were written twice. Most checks rely on unique ones, which the testbed's clients send."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from typing import Any

from ..records.history import Operation
from .edn import comparable, write

UNIQUE = ("add", "enqueue", "acquire")
"""Operations whose values must be unique."""
TRANSACTIONS = ("txn", "rw_txn")


def repetition(operations: Iterable[Operation]) -> str:
    """Return one sentence if a value was written twice, else an empty string."""
    written: defaultdict[tuple[str, str | None], set[Any]] = defaultdict(set)
    for one in operations:
        if one.outcome == "drop" or (one.f not in UNIQUE and one.f not in TRANSACTIONS):
            continue
        for name, item in _written(one):
            value, values = comparable(item), written[one.key, name]
            if value in values or (value is None and one.f == "rw_txn"):  # a register starts as nil
                place = one.key if name is None else f"{one.key}, in {name}"
                return f"{one.f} has the value {write(value)} twice on key {place}; values must be unique"
            values.add(value)
    return ""


def _written(one: Operation) -> list[tuple[str | None, Any]]:
    """Return what an operation wrote, and to which list or register of its key."""
    return (
        [(None, one.value)] if one.f in UNIQUE else [(name, item) for f, name, item in one.value if f != "r"]
    )
