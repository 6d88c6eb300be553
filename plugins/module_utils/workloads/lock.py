# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Locks: acquire them for holders that are unique in a run, and release them."""

from __future__ import annotations

from typing import Any

from ..workload import Workload, checks_of


class Lock(Workload):
    """Each key is a lock that one holder at a time can have, until it releases the lock.

    - `acquire`: takes the holder, an integer; can `fail` with `held`
    - `release`: takes the holder; fails with `not_held` if this holder does not have the lock
    """

    mix = {"acquire": 0.5, "release": 0.5}
    read_only = returns_value = frozenset()
    refusals = frozenset({"held", "not_held"})
    ignores = frozenset({"final_read_timeout"})
    can_be_chained = True
    criteria = {
        "mutual-exclusion": "Locks that two holders had at once, or that a holder lost. Unknown if no "
        "lock was acquired."
    }

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._holders: dict[str, list[int]] = {}

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Release the lock for a holder that may have it; if there is none, acquire it."""
        holders = self._holders.get(key)
        if f == "release" and holders:
            return f, holders.pop()
        return "acquire", self.unique(number)

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Remember who may have the lock, and who has it for certain last.

        An operation without an answer may take effect later, so its holder is tried again.
        """
        holders = self._holders.setdefault(key, [])
        if f == "acquire" and outcome == "ok":
            holders.append(value)
        elif outcome == "info" or (f == "release" and outcome == "fail"):
            holders.insert(0, value)

    def final_reads(self) -> list[tuple[str, ...]]:
        """Return nothing: locks cannot be read."""
        return []

    def probe_write(self, number: int) -> tuple[str, Any]:
        """Acquire the lock."""
        return "acquire", self.unique(number)

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        return {"mutual-exclusion": checks_of("lock").check_lock}


WORKLOAD = Lock
