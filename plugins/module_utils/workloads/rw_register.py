# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Transactions that write and read registers, for systems that cannot append."""

from __future__ import annotations

from functools import partial
from typing import Any

from ..retention import LastValue, read_steps, written_steps
from ..workload import Promise, checks_of
from .list_append import LISTS, MOST_STEPS, ListAppend


class RwRegister(ListAppend):
    """Each key is a group of three registers, `x`, `y` and `z`, on which clients run transactions.

    - `rw_txn`: takes steps such as `["w", "x", 7]` and `["r", "y", null]`, which take effect at one instant;
      returns them with each value that was read, or null if there is none; can `fail` with `conflict` if a
      concurrent transaction prevented it

    A transaction reads a register before it writes it, which shows the order of its values. Promises and
    `detail` are those of `list_append`. Prefer that if you can: one read of a list shows all appends.
    """

    mix = {"rw_txn": 1}
    returns_value = frozenset({"rw_txn"})
    final_read = "rw_txn"
    initial = dict.fromkeys(LISTS)
    can_be_chained = True
    can_be_revisited = True
    retention = LastValue(written_steps, read_steps)
    criteria = {
        "register-isolation": "Groups of registers whose transactions were not isolated as the system "
        "promises. Unknown if no written value was read."
    }
    promises = {
        **ListAppend.promises,
        "read committed": ListAppend.promises["read committed"]._replace(forbids=()),
        "read uncommitted": Promise("Also allows `G1a`, `G1b` and `G1c`.", ()),
    }

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Read registers in random order, and write unique values to some of them."""
        steps: list[list[Any]] = []
        for place in range(self._random.randint(1, MOST_STEPS)):
            name = self._random.choice(LISTS)
            steps.append(["r", name, None])
            if self._random.random() < 0.4:
                steps.append(["w", name, self.unique(MOST_STEPS * number + place)])
        return f, steps

    def probe_write(self, number: int) -> tuple[str, Any]:
        """Write to one register."""
        return "rw_txn", [["r", LISTS[0], None], ["w", LISTS[0], self.unique(number)]]

    def rewrite(self, number: int, key: str) -> tuple[str, Any]:
        """Read and write every register, as each may have a lock of its own."""
        steps: list[list[Any]] = []
        for place, name in enumerate(LISTS):
            steps += [["r", name, None], ["w", name, self.unique(MOST_STEPS * number + place)]]
        return "rw_txn", steps

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        check = checks_of("rw_register").check_registers
        return {"register-isolation": partial(check, level=cls.promise or cls.level)}

    @staticmethod
    def serve(state: Any, f: str, value: Any) -> tuple[Any, Any]:
        """Run the steps of a transaction."""
        registers, answer = dict(state), []
        for step, name, item in value:
            if step == "w":
                registers[name] = item
            answer.append([step, name, registers[name]])
        return registers, answer


WORKLOAD = RwRegister
