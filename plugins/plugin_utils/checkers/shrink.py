# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Reduce the operations of a key without a valid order to a smallest set that still has none.

Removing an operation must not create a violation. Observations can always be removed. A writer can be removed
only if no remaining operation saw its value, and no remaining comparison may have failed because of it. So
each value that is still observed keeps all writers that began in time.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from ...module_utils.model import APPEND, DIFFERS, READ
from .appends import has_order
from .blocks import Contradiction
from .entries import NEVER, Entry
from .wgl import Search

TRIAL_STEPS = 20_000


def shrink(entries: Sequence[Entry], initial: Any, max_seconds: float) -> tuple[list[Entry], bool]:
    """Return a smaller set without an order, and whether nothing more can be removed from it."""
    deadline = time.process_time() + max_seconds
    kept = sorted(entries, key=lambda entry: entry.start)
    size = max(1, len(kept) // 2)
    while True:
        before = len(kept)
        for end in range(len(kept), 0, -size):
            if time.process_time() > deadline:
                return kept, False
            candidate = without(kept, kept[max(0, end - size) : end])
            if len(candidate) < len(kept) and _refuted(candidate, initial):
                kept = candidate
        if size == 1 and len(kept) == before:
            return kept, True
        size = max(1, size // 2)


def without(entries: Sequence[Entry], unwanted: Iterable[Entry]) -> list[Entry]:
    """Return the entries without those of `unwanted` that can be removed."""
    gone = set(unwanted)
    kept = [entry for entry in entries if entry not in gone]
    appends = any(entry.kind == APPEND for entry in entries)
    writers = [entry for entry in gone if entry.writes]
    while True:
        owed = list(filter(_owed_by(kept, appends), writers))
        if not owed:
            return sorted(kept, key=lambda entry: entry.start)
        kept.extend(owed)
        gone.difference_update(owed)
        writers = [entry for entry in writers if entry in gone]


def _owed_by(kept: Sequence[Entry], appends: bool) -> Callable[[Entry], bool]:
    """Return a function that checks whether an answer in `kept` may depend on a given writer."""
    if appends:
        last_read = max((entry.end for entry in kept if entry.kind == READ), default=NEVER)
        return lambda writer: writer.start <= last_read
    last_end = max((entry.end for entry in kept if not entry.open), default=NEVER)
    ends = ((last_end if entry.open else entry.end, entry.expect) for entry in kept if entry.observes)
    seen = {value: end for end, value in sorted(ends, key=lambda pair: pair[0])}
    missed: dict[Any, int] = {}
    for entry in kept:
        if entry.kind == DIFFERS:
            missed[entry.expect] = max(entry.end, missed.get(entry.expect, NEVER))
    # A writer explains failed comparisons with any value but its own, so the two latest of them are enough.
    last = sorted(missed.items(), key=lambda item: -item[1])[:2]
    return lambda writer: (
        writer.start <= seen.get(writer.new, NEVER)
        or any(writer.start <= end and writer.new != value for value, end in last)
    )


def _refuted(entries: Sequence[Entry], initial: Any) -> bool:
    try:
        if any(entry.kind == APPEND for entry in entries) and has_order(entries, initial):
            return False
    except Contradiction:
        return True
    return Search(entries, initial).run(TRIAL_STEPS) is False
