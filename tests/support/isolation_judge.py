# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Definitions of isolation levels for tiny histories of lists: try every order of the transactions."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import chain, combinations, permutations
from typing import Any

from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation

Lists = dict[str, list[int]]
LEVELS: dict[str, Callable[[Sequence[Operation], Sequence[Operation]], bool]] = {
    "strict serializable": lambda some, _: _is_serial(some, {}, real_time=True),
    "serializable": lambda some, _: _is_serial(some, {}, real_time=False),
    "snapshot isolation": lambda some, _: _has_snapshots(some, [], {}),
    "read committed": lambda some, _: any(map(_is_read_committed, permutations(some))),
    "read uncommitted": lambda some, history: any(
        _is_read_uncommitted(order, history) for order in permutations(some)
    ),
}
"""Whether a level allows the transactions that took effect, of those in a history."""


def strongest_level(history: Sequence[Operation]) -> str:
    """Return the strongest isolation level that allows a history."""
    return next((level for level in LEVELS if allows(level, history)), "none")


def allows(level: str, history: Sequence[Operation]) -> bool:
    """Whether a level allows a history; in those of registers, `w` replaces a list by one element."""
    done = [one for one in history if one.outcome == "ok"]
    doubtful = [one for one in history if one.outcome == "info"]
    subsets = chain.from_iterable(combinations(doubtful, size) for size in range(len(doubtful) + 1))
    return any(LEVELS[level]([*done, *some], history) for some in subsets)


def _run(one: Operation, lists: Lists) -> Lists | None:
    """Return the lists after a transaction; None if it read something else."""
    after = {name: [*content] for name, content in lists.items()}
    for f, name, value in one.value:
        if f != "r":
            after[name] = [*after.get(name, []), value] if f == "append" else [value]
        elif one.outcome == "ok" and value != after.get(name, []):
            return None
    return after


def _is_serial(waiting: Sequence[Operation], lists: Lists, real_time: bool) -> bool:
    """Whether the transactions can have run one after the other."""
    for one in waiting:
        rest = [other for other in waiting if other is not one]
        late = real_time and any(
            other.outcome == "ok" and other.complete_ns < one.invoke_ns for other in rest
        )
        after = None if late else _run(one, lists)
        if after is not None and _is_serial(rest, after, real_time):
            return True
    return not waiting


def _has_snapshots(waiting: Sequence[Operation], running: Sequence[Any], lists: Lists) -> bool:
    """Whether the transactions can have run on snapshots, without two that append to a list at once."""
    for one in waiting:
        if _run(one, lists) is not None:
            rest = [other for other in waiting if other is not one]
            if _has_snapshots(rest, [*running, (one, lists)], lists):
                return True
    for one, snapshot in running:
        appended = {name for f, name, _ in one.value if f != "r"}
        if all(lists.get(name) == snapshot.get(name) for name in appended):
            after = _run(one, snapshot) or {}
            rest = [other for other in running if other[0] is not one]
            if _has_snapshots(waiting, rest, {**lists, **{name: after[name] for name in appended}}):
                return True
    return not waiting and not running


def _reads(order: Sequence[Operation]) -> Iterator[tuple[int, str, list[int], list[int]]]:
    """Yield the place of the reader, the list, what it read, and what it had appended to the list."""
    for place, one in enumerate(order):
        for step, (f, name, value) in enumerate(one.value):
            if f == "r" and one.outcome == "ok":
                own = [v for f, n, v in one.value[:step] if (f, n) == ("append", name)]
                yield place, name, value, own


def _appends(one: Operation, name: str) -> list[int]:
    return [value for f, where, value in one.value if (f, where) == ("append", name)]


def _is_read_committed(order: Sequence[Operation]) -> bool:
    """Whether each read shows only complete appends of earlier transactions, in this order.

    Of two reads of a list, one starts with the other. A transaction may miss its own appends.
    """
    for (_, name, one, _), (_, where, other, _) in combinations(_reads(order), 2):
        if name == where and one[: len(other)] != other[: len(one)]:
            return False
    for place, name, content, own in _reads(order):
        writers = [
            next((n for n, one in enumerate(order) if e in _appends(one, name)), None) for e in content
        ]
        if None in writers or writers != sorted(writers) or len(set(content)) < len(content):
            return False
        if any(
            writer > place or (writer == place and e not in own)
            for writer, e in zip(writers, content, strict=True)
        ):
            return False
        if any(writer != place and _appends(order[writer], name)[-1] not in content for writer in writers):
            return False
    return True


def _is_read_uncommitted(order: Sequence[Operation], history: Sequence[Operation]) -> bool:
    """Whether each read shows appends in this order; it may also show failed ones."""
    failed = [one for one in history if one.outcome == "fail"]
    for _, name, content, _ in _reads(order):
        vain = [e for one in failed for e in _appends(one, name)]
        writers = [
            next((n for n, one in enumerate(order) if e in _appends(one, name)), None)
            for e in content
            if e not in vain
        ]
        if None in writers or writers != sorted(writers) or len(set(content)) < len(content):
            return False
    return True
