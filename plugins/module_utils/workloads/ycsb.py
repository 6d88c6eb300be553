# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""YCSB's core workloads: records of 1000 bytes, some of them much more popular than others."""

from __future__ import annotations

import hashlib
import random
from collections.abc import Sequence
from itertools import accumulate
from typing import Any, Optional

from ..model import READ, WRITE, Effect, ValueModel
from ..retention import LastValue, values_of
from ..workload import Workload

DIGITS = 20
"""Characters of the version with which a record starts."""
SKEW = 0.99
"""The zipfian constant: the record of rank n has a weight of `n ** -SKEW`."""
ALL_WEIGHTS = 26.469
"""Sum of the weights of all ranks that YCSB draws. Those beyond the last record fall on any record."""
SCATTER = 2_654_435_761
"""An odd factor that scatters consecutive records modulo 2**32, so that popular ones are not neighbours."""
LONGEST_SCAN = 100


def record_of(version: int) -> str:
    """Return a record as text: ten fields of 100 bytes, the first of which starts with the version."""
    return f"{version:0{DIGITS}}{hashlib.shake_128(str(version).encode()).hexdigest(490)}"


def version_of(record: str) -> int:
    """Return the version of a record; -1, which is never written, if the record is damaged."""
    version = record[:DIGITS]
    return int(version) if version.isdecimal() and record == record_of(int(version)) else -1


class RecordModel(ValueModel):
    """The version of a record."""

    def effect(self, operation: Any) -> Optional[Effect]:
        """Return the effect of an operation on a record."""
        if operation.f in Ycsb.read_only:
            return Effect(READ, expect=operation.value) if operation.outcome == "ok" else None
        return Effect(WRITE, new=operation.value) if operation.outcome in ("ok", "info") else None


class Ycsb(Workload):
    """Each key is a record of ten fields of 100 bytes, as in [YCSB](#compare-with-ycsb).

    - `read_record`: takes null; returns the record's version or null
    - `update`, `insert`: take the new version, an integer, and write the whole record
    - `read_modify_write`: the same, but reads the record first
    - `scan`: takes a number of records to read from this key on, in the order of keys; returns the version
      of the first one, or null if this key has no record

    In a mix, `read_latest` is a `read_record` that prefers new records. `module_utils/workloads/ycsb.py` has
    functions that convert a version to a record and back.
    """

    mix = {
        "read_record": 0.5, "update": 0.5, "read_latest": 0, "insert": 0, "scan": 0, "read_modify_write": 0
    }  # fmt: skip
    read_only = returns_value = frozenset({"read_record", "scan"})
    final_read = "read_record"
    can_be_chained = True
    can_be_revisited = True
    retention = LastValue(values_of("update", "insert", "read_modify_write"))
    criteria = {"linearizable-record": "Records that were damaged, or whose history is not linearizable."}
    model = RecordModel()
    ignores = frozenset({"operations_per_key"})

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._random = random.Random(first)
        self._inserted = [_key(0)]
        self._existing: set[str] = set()

    def start(self, keys: int) -> None:
        """Set how often each record is chosen, by popularity and by age."""
        weights = [rank**-SKEW for rank in range(1, keys + 1)]
        rest = (ALL_WEIGHTS - sum(weights)) / keys
        self._by_popularity = list(accumulate(weight + rest for weight in weights))
        self._by_age = list(accumulate(weights))

    def choose(self, number: int, f: str, key: str, client: str) -> tuple[str, str, Any]:
        """Insert `keys` records, then choose among them as YCSB does."""
        record, version = self._first + number * self._step, self.unique(number)
        if f == "insert" or record < len(self._by_popularity):
            return "insert", _key(record), version
        if f == "read_latest":
            age = self._draw(self._by_age) % len(self._inserted)
            return "read_record", self._inserted[-1 - age], None
        values = {"read_record": None, "scan": self._random.randint(1, LONGEST_SCAN)}
        return f, _key(self._draw(self._by_popularity)), values.get(f, version)

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Remember which records were inserted."""
        if f == "insert" and outcome == "ok":
            self._inserted.append(key)
            self._existing.add(key)

    def probe_write(self, number: int) -> tuple[str, Any]:
        """Insert a record."""
        return "insert", self.unique(number)

    def rewrite(self, number: int, key: str) -> Any:
        """Update a record, if it certainly exists."""
        return ("update", self.unique(number)) if key in self._existing else None

    @staticmethod
    def serve(state: Any, f: str, value: Any) -> tuple[Any, Any]:
        """Return the version of a record, or replace it."""
        return (state, state) if f in Ycsb.read_only else (value, value)

    def _draw(self, bounds: Sequence[float]) -> int:
        return self._random.choices(range(len(bounds)), cum_weights=bounds)[0]


def _key(record: int) -> str:
    return f"user{record * SCATTER % 2**32:010}"


WORKLOAD = Ycsb
