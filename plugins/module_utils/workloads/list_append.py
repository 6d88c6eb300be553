# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Transactions that append to lists and read them, from which almost every anomaly can be inferred."""

from __future__ import annotations

import random
from functools import partial
from typing import Any, ClassVar

from ..retention import Elements, read_steps, written_steps
from ..workload import REPEATED_WRITE, Promise, Workload, checks_of

LISTS = ("x", "y", "z")
MOST_STEPS = 4
"""Maximum number of steps in a transaction."""
ATOMIC = (REPEATED_WRITE, "half a write")


class ListAppend(Workload):
    """Each key is a group of three lists, `x`, `y` and `z`, on which clients run transactions.

    - `txn`: takes steps such as `["append", "x", 7]` and `["r", "y", null]`, which take effect at one
      instant; returns them with the contents of each list that was read, such as `["r", "y", [3, 5]]`; can
      `fail` with `conflict` if a concurrent transaction prevented it

    The check's `detail` in `results.json` has the strongest isolation level that the history allows: `strict
    serializable`, `serializable`, `snapshot isolation`, `read committed`, `read uncommitted` or `none`.
    Only the first one says when an append must become visible: the others allow most lost writes. Run `set`
    beside them to check for those.
    """

    mix = {"txn": 1}
    read_only = frozenset()
    returns_value = frozenset({"txn"})
    refusals = frozenset({"conflict"})
    final_read = "txn"
    initial = dict.fromkeys(LISTS, ())
    can_be_chained = True
    can_be_revisited = True
    retention: ClassVar[Any] = Elements(written_steps, read_steps)
    criteria = {
        "transaction-isolation": "Groups of lists whose transactions were not isolated as the system "
        "promises. Unknown if no element was read."
    }
    promises = {
        "strict serializable": Promise("Transactions run one after the other, in the order of real time."),
        "serializable": Promise("They run one after the other, in any order.", ATOMIC),
        "snapshot isolation": Promise("Also allows write skew (`G2`).", ATOMIC),
        "read committed": Promise(
            "Also allows `lost update`, `internal`, `G-single`, `long fork` and `G-nonadjacent`.",
            (REPEATED_WRITE,),
        ),
        "read uncommitted": Promise(
            "Also allows `G1a`, `G1b`, `G1c` and `incompatible order`.", (REPEATED_WRITE,)
        ),
    }
    level: ClassVar[str] = "strict serializable"
    """The isolation level that is checked if the scenario names no promise."""

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._random = random.Random(first)

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Append unique values and read, in random order."""
        steps: list[list[Any]] = []
        for place in range(self._random.randint(1, MOST_STEPS)):
            name = self._random.choice(LISTS)
            appends = self._random.random() < 0.5
            value = self.unique(MOST_STEPS * number + place)
            steps.append(["append", name, value] if appends else ["r", name, None])
        return f, steps

    def prepare_final(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Read all lists of a group."""
        return f, [["r", name, None] for name in LISTS]

    def probe_write(self, number: int) -> tuple[str, Any]:
        """Append to one list."""
        return "txn", [["append", LISTS[0], self.unique(number)]]

    def rewrite(self, number: int, key: str) -> tuple[str, Any]:
        """Append to every list, as each may have a lock of its own."""
        values = (self.unique(MOST_STEPS * number + place) for place in range(len(LISTS)))
        return "txn", [["append", name, value] for name, value in zip(LISTS, values)]

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        check = checks_of("list_append").check_isolation
        return {"transaction-isolation": partial(check, level=cls.promise or cls.level)}

    @staticmethod
    def serve(state: Any, f: str, value: Any) -> tuple[Any, Any]:
        """Run the steps of a transaction."""
        lists, answer = dict(state), []
        for step, name, element in value:
            if step == "append":
                lists[name] = (*lists[name], element)
            answer.append([step, name, element if step == "append" else list(lists[name])])
        return lists, answer


WORKLOAD = ListAppend
