# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Banks: transfers between accounts, and reads of all their balances at once."""

from __future__ import annotations

import random
from typing import Any

from ..retention import Balances
from ..workload import Refusal, Workload, checks_of

DEPOSIT = 1_000_000
"""Opening balance of each account."""
OPENING = dict.fromkeys("abcdefgh", DEPOSIT)


class Bank(Workload):
    """Each key is a bank with eight accounts. Money moves between them, but their total stays the same.

    - `open`: takes `{account: balance}`; changes nothing if the accounts exist
    - `transfer`: takes `[from, to, amount]`; can `fail` with `insufficient_funds`, or with `conflict` if a
      concurrent transaction prevented it
    - `balances`: takes null; returns `{account: balance}` of all accounts at one instant, and `{}` before
      `open`
    """

    mix = {"transfer": 0.6, "balances": 0.4}
    read_only = returns_value = frozenset({"balances"})
    refusals = frozenset({"insufficient_funds", "conflict"})
    final_read = "balances"
    initial = {}
    can_be_chained = True
    can_be_revisited = True
    retention = Balances()
    criteria = {
        "bank-balances": "Banks where money was created, destroyed or overdrawn, or where a read returned "
        "balances that the accounts never had together."
    }

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._random = random.Random(first)
        self._open: set[str] = set()
        self._balances: dict[str, Any] = {}

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Open each bank first. Large random amounts let balances reveal which transfers were made."""
        if key not in self._open:
            return "open", OPENING
        if f == "balances":
            return f, None
        payer, payee = self._random.sample(sorted(OPENING), 2)
        return f, [payer, payee, self._random.randint(1, DEPOSIT // 2)]

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Remember which banks are open, and the last balances that were read."""
        if f == "balances" and outcome == "ok":
            self._balances[key] = value
        if f == "open" and outcome == "ok":
            self._open.add(key)

    def probe_write(self, number: int) -> tuple[str, Any]:
        """Open the bank."""
        return "open", OPENING

    def rewrite(self, number: int, key: str) -> Any:
        """Transfer an amount that the richest account can pay many times; nothing if the bank is not open."""
        balances = self._balances.get(key)
        if not isinstance(balances, dict) or not all(isinstance(balances.get(name), int) for name in OPENING):
            return None
        payer = max(OPENING, key=balances.__getitem__)
        payee = self._random.choice(sorted(OPENING.keys() - {payer}))
        return "transfer", [payer, payee, self._random.randint(1, DEPOSIT // 50)]

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        return {"bank-balances": checks_of("bank").check_bank}

    @staticmethod
    def serve(state: Any, f: str, value: Any) -> tuple[Any, Any]:
        """Open the accounts, move money, or return all balances."""
        if f == "balances":
            return state, state
        if f == "open":
            return state or value, value
        payer, payee, amount = value
        if state.get(payer, 0) < amount:
            return state, Refusal("insufficient_funds")
        return {**state, payer: state[payer] - amount, payee: state[payee] + amount}, value


WORKLOAD = Bank
