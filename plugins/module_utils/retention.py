# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a key must still hold long after its episode, and what a later read of it lacks. Pure.

Only acknowledged writes count. One without an answer may take effect at any later time, or never.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import combinations
from typing import Any, NamedTuple, Optional

from .values import quoted

MOST_DOUBTFUL = 8
"""With more transfers of unknown outcome, only the total of a bank is compared."""

Writes = Callable[[Any], Iterable[tuple[str, Any]]]
"""Returns what an operation writes, in order: the name of a part of its key, and a value."""
Parts = Callable[[Any], Mapping[str, Any]]
"""Returns what a final read's value says about each part of its key."""


class Kept(NamedTuple):
    """How many acknowledged writes a read of a key can show, and what it must return, as JSON."""

    writes: int
    expected: Any


class Loss(NamedTuple):
    """How many writes a read lacks, and a clause about the node that returned it."""

    writes: int
    words: str


class Retention:
    """The rule of one workload."""

    def kept(self, operations: Sequence[Any], slack_ns: int) -> Kept:
        """Return what a key must keep, from its operations that may have taken effect.

        The clocks of two operations may differ by `slack_ns`.
        """
        raise NotImplementedError

    def loss(self, expected: Any, value: Any) -> Optional[Loss]:
        """Return what the value of a final read lacks; may raise if that has the wrong type."""
        raise NotImplementedError


def _whole(value: Any) -> Mapping[str, Any]:
    return {"": value}


def _of(part: str) -> str:
    return part and f" of {part}"


class _InParts(Retention):
    """A key may have parts, such as the lists of a group; by default it has one, without a name."""

    def __init__(self, writes: Writes, parts: Parts = _whole) -> None:
        self._writes, self._parts = writes, parts


class Elements(_InParts):
    """Every write adds an element that stays."""

    def kept(self, operations: Sequence[Any], slack_ns: int) -> Kept:
        """Return the acknowledged elements."""
        elements: dict[str, list[Any]] = {}
        for part, element in (
            each for one in operations if one.outcome == "ok" for each in self._writes(one)
        ):
            elements.setdefault(part, []).append(element)
        return Kept(sum(map(len, elements.values())), elements)

    def loss(self, expected: Any, value: Any) -> Optional[Loss]:
        """Count the elements that are missing."""
        held = {part: set(self._parts(value)[part] or ()) for part in expected}
        gone = [(part, each) for part, own in expected.items() for each in own if each not in held[part]]
        return Loss(len(gone), f"did not return element {gone[0][1]}{_of(gone[0][0])}") if gone else None


class LastValue(_InParts):
    """Every write replaces the value."""

    def kept(self, operations: Sequence[Any], slack_ns: int) -> Kept:
        """Return the values that no acknowledged write has certainly replaced."""
        writes = [(one, dict(self._writes(one))) for one in operations]
        last_ns: dict[str, int] = {}
        for one, values in writes:
            for part in values if one.outcome == "ok" else ():
                last_ns[part] = max(one.invoke_ns, last_ns.get(part, one.invoke_ns))
        possible = {
            part: [
                values[part]
                for one, values in writes
                if part in values and (one.outcome != "ok" or one.complete_ns + slack_ns >= began_ns)
            ]
            for part, began_ns in last_ns.items()
        }
        return Kept(len(possible), possible)

    def loss(self, expected: Any, value: Any) -> Optional[Loss]:
        """Count the parts that hold none of these values."""
        held = self._parts(value)
        wrong = [part for part, possible in expected.items() if held[part] not in possible]
        if not wrong:
            return None
        part, due = wrong[0], " or ".join(map(str, expected[wrong[0]][-3:]))
        returned = "nothing" if held[part] is None else quoted(held[part])
        return Loss(len(wrong), f"returned {returned} as the value{_of(part)} instead of {due}")


class Items(Retention):
    """An item stays from its `append` until its `delete`."""

    def kept(self, operations: Sequence[Any], slack_ns: int) -> Kept:
        """Return the items that must be there, and those that must be gone."""
        deletes = {one.value["item"]: one.outcome for one in operations if one.f == "delete"}
        appended = [one.value["item"] for one in operations if one.f == "append" and one.outcome == "ok"]
        present = [item for item in appended if item not in deletes]
        deleted = [item for item, outcome in deletes.items() if outcome == "ok"]
        return Kept(len(present) + len(deleted), {"present": present, "deleted": deleted})

    def loss(self, expected: Any, value: Any) -> Optional[Loss]:
        """Count the items that are missing, and those that are back."""
        held = set(value)
        wrong = [f"did not return item {item}" for item in expected["present"] if item not in held]
        wrong += [f"returned the deleted item {item}" for item in expected["deleted"] if item in held]
        return Loss(len(wrong), wrong[0]) if wrong else None


class Count(Retention):
    """Every `increment` adds 1."""

    def kept(self, operations: Sequence[Any], slack_ns: int) -> Kept:
        """Return the number of acknowledged increments."""
        count = sum(one.f == "increment" and one.outcome == "ok" for one in operations)
        return Kept(count, count)

    def loss(self, expected: Any, value: Any) -> Optional[Loss]:
        """Count the increments that are missing."""
        count = value or 0
        return Loss(expected - count, f"counted {count} of {expected}") if count < expected else None


class Balances(Retention):
    """A bank has the balances that its transfers lead to."""

    def kept(self, operations: Sequence[Any], slack_ns: int) -> Kept:
        """Return the balances after the acknowledged transfers, and the transfers of unknown outcome."""
        opening = next((one.value for one in operations if one.f == "open" and one.outcome == "ok"), None)
        if opening is None:
            return Kept(0, None)
        transfers = [one for one in operations if one.f == "transfer"]
        balances = _after(opening, [one.value for one in transfers if one.outcome == "ok"])
        return Kept(1, {"balances": balances, "doubtful": [t.value for t in transfers if t.outcome != "ok"]})

    def loss(self, expected: Any, value: Any) -> Optional[Loss]:
        """Count a bank as one lost write if no choice of the doubtful transfers explains its balances."""
        balances, doubtful = expected["balances"], expected["doubtful"]
        total, due = sum(value.values()), sum(balances.values())
        if value.keys() != balances.keys() or total != due:
            return Loss(1, f"had {total} in {len(value)} accounts instead of {due} in {len(balances)}")
        choices = (each for count in range(len(doubtful) + 1) for each in combinations(doubtful, count))
        if len(doubtful) > MOST_DOUBTFUL or any(_after(balances, each) == value for each in choices):
            return None
        return Loss(1, "had other balances than the acknowledged transfers lead to")


def _after(balances: Mapping[str, int], transfers: Iterable[Sequence[Any]]) -> dict[str, int]:
    after = Counter(balances)
    for payer, payee, amount in transfers:
        after[payer] -= amount
        after[payee] += amount
    return dict(after)


def values_of(*names: str) -> Writes:
    """Return the writes of operations with these names; a `cas` writes the second half of its value."""
    return lambda one: [("", one.value[1] if one.f == "cas" else one.value)] if one.f in names else []


def written_steps(operation: Any) -> list[tuple[str, Any]]:
    """Return the writes of a transaction."""
    return [(name, value) for step, name, value in operation.value if step != "r"]


def read_steps(value: Any) -> dict[str, Any]:
    """Return what a transaction of reads has read."""
    return {name: held for _step, name, held in value}
