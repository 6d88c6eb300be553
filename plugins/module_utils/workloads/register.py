# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Registers: read, write and compare-and-set of integers that are unique in a run."""

from __future__ import annotations

from typing import Any, Optional

from ..model import CAS, DIFFERS, READ, WRITE, Effect, ValueModel
from ..retention import LastValue, values_of
from ..workload import LOSSES, REPEATED_WRITE, Promise, Refusal, Workload, checks_of

LINEARIZABLE_WRITES = "linearizable writes"


class RegisterModel(ValueModel):
    """A single value; a failed comparison also reveals something about it."""

    def effect(self, operation: Any) -> Optional[Effect]:
        """Return the effect of a register operation."""
        outcome, value = operation.outcome, operation.value
        if operation.f == "read":
            return Effect(READ, expect=value) if outcome == "ok" else None
        if operation.f == "write":
            return Effect(WRITE, new=value) if outcome in ("ok", "info") else None
        if operation.f != "cas":
            raise ValueError(f"given the operation {operation.f!r}; allowed: read, write, cas")
        expected, new = value
        if outcome in ("ok", "info"):
            return Effect(CAS, expected, new)
        return Effect(DIFFERS, expected) if operation.error == "mismatch" else None


class Register(Workload):
    """Each key is a register that holds an integer, or nothing.

    - `read`: takes null; returns the integer or null
    - `write`: takes an integer
    - `cas`: takes `[expected, new]`; if the register holds another value, `fail` with `mismatch`

    If the mix has `cas`, a `write` becomes one unless the key was read since the last write: overwriting a
    value would hide its loss. A read that may be stale does not count. All generators read every key, but
    only one of them writes to it.
    """

    mix = {"read": 0.5, "write": 0.3, "cas": 0.2}
    read_only = returns_value = returns_plain = frozenset({"read"})
    refusals = frozenset({"mismatch"})
    can_be_chained = True
    can_be_revisited = True
    retention = LastValue(values_of("write", "cas"))
    criteria = {"linearizable-register": "Keys whose history is not linearizable."}
    model = RegisterModel()
    promises = {
        "linearizable": Promise("Every operation takes effect at one instant between request and answer."),
        LINEARIZABLE_WRITES: Promise(
            "As in ZooKeeper: `write` and `cas` are linearizable. Reads may be stale, but those of one "
            "connection never go back. At the end all nodes agree on the latest value.",
            (*LOSSES, REPEATED_WRITE),
            converges=True,
        ),
    }

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._held: dict[str, int] = {}
        self._read: set[str] = set()
        self._compares = False
        self._own = range(0)

    def start(self, keys: int) -> None:
        """Choose the keys to which this generator writes; none if there are more generators than keys."""
        self._own = range(self._first, keys, self._step)

    def choose(self, number: int, f: str, key: str, client: str) -> tuple[str, str, Any]:
        """Write only to this generator's own keys, if it has any."""
        if f != "read" and self._own:
            generation, place = key.split("-")
            key = f"{generation}-{self._own[int(place) % len(self._own)]}"
        return super().choose(number, f, key, client)

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Write unique values; a cas expects the last known value, or becomes a write if there is none."""
        if f == "read":
            return f, None
        self._compares |= f == "cas"
        compares = f == "cas" or (self._compares and key not in self._read)
        self._read.discard(key)
        if compares and key in self._held:
            return "cas", [self._held[key], self.unique(number)]
        return "write", self.unique(number)

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Remember the last known value of the key, and whether it was read."""
        if outcome != "ok":
            return
        if f == "read" and self.promise != LINEARIZABLE_WRITES:
            self._read.add(key)
        held = value[1] if f == "cas" else value
        if held is None:
            self._held.pop(key, None)
        else:
            self._held[key] = held

    def probe_write(self, number: int) -> tuple[str, Any]:
        """Write a value."""
        return "write", self.unique(number)

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history; none if linearizability with `model` is all."""
        if cls.promise != LINEARIZABLE_WRITES:
            return {}
        return {"linearizable-register": checks_of("linearizable_writes").check_linearizable_writes}

    @staticmethod
    def serve(state: Any, f: str, value: Any) -> tuple[Any, Any]:
        """Read, write, or compare and set."""
        if f == "read":
            return state, state
        if f == "write":
            return value, value
        expected, new = value
        return (new, value) if expected == state else (state, Refusal("mismatch"))


WORKLOAD = Register
