# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check mutual exclusion: a lock has one holder at a time, until this holder releases it.

Every holder acquires a lock once. Two holders exclude each other if one of them can have released the lock
before the other acquired it. That an acquisition is refused says nothing: the lock may just have been held.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from operator import attrgetter
from typing import Any

from ...records.history import Operation
from ...records.results import JudgedCheck
from ..anomaly import ended_at, ended_ns
from ..entries import FOREVER, NEVER
from ..findings import Finding, result_of

NAME = "mutual-exclusion"


@dataclass(slots=True)
class Holder:
    """What one holder did with a lock."""

    name: Any
    acquired: Operation | None = None
    """Its acquisition, unless that certainly failed."""
    released: list[Operation] = field(default_factory=list)
    attempts: list[Operation] = field(default_factory=list)
    """Releases with an unknown outcome."""
    refused: list[Operation] = field(default_factory=list)
    """Releases that were refused, because it did not have the lock."""

    @property
    def operations(self) -> list[Operation]:
        """The operations that show when it had the lock."""
        return [*([self.acquired] if self.acquired else []), *(self.released or self.attempts)]

    @property
    def acquired_ns(self) -> int:
        """The latest instant at which it can have acquired the lock."""
        ends = [ended_ns(one) for one in (self.acquired, *self.released) if one and one.outcome == "ok"]
        return min(ends, default=FOREVER)

    @property
    def released_ns(self) -> int:
        """The earliest instant at which it can have released the lock."""
        first = min((one.invoke_ns for one in self.released or self.attempts), default=FOREVER)
        return first if self.acquired is None else max(first, self.acquired.invoke_ns)


def check_lock(operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False) -> JudgedCheck:
    """Check a history of the workload `lock`; with `gaps`, holders without a release are ignored. Pure."""
    locks = locks_of(operations)
    slack_ns = 2 * clock_error_ns  # two clocks may be off in opposite directions
    findings: list[Finding] = []
    acquired = 0
    for key, everyone in locks.items():
        holders = [one for one in everyone if one.released or (one.acquired_ns < FOREVER and not gaps)]
        acquired += len(holders)
        wrong = [finding for one in holders for finding in _wrong_releases(key, one, slack_ns, gaps)]
        findings += wrong or _conflicts(key, holders, slack_ns)
    why_empty = "" if acquired else "no lock was acquired"
    return result_of(NAME, len(locks), len(operations), findings, {}, why_empty, acquired=acquired)


def locks_of(operations: Sequence[Operation]) -> dict[str, list[Holder]]:
    """Return the holders of each lock."""
    locks: defaultdict[str, dict[Any, Holder]] = defaultdict(dict)
    for one in operations:
        if one.outcome == "drop" or (one.outcome == "fail" and one.error != "not_held"):
            continue
        holder = locks[one.key].setdefault(one.value, Holder(one.value))
        if one.f == "acquire":
            holder.acquired = one
        else:
            {"ok": holder.released, "info": holder.attempts, "fail": holder.refused}[one.outcome].append(one)
    return {key: list(holders.values()) for key, holders in locks.items()}


def _wrong_releases(key: str, one: Holder, slack_ns: int, gaps: bool) -> Iterator[Finding]:
    """Check that a holder could release the lock while it had it, and only then."""
    for release in one.refused:
        if one.acquired_ns + slack_ns < release.invoke_ns and ended_ns(release) + slack_ns < one.released_ns:
            sentence = f"{_had(one)}, but could not release it at {ended_at(release)}"
            yield Finding(key, sentence, [*one.operations, release], kind="lost")
    for place, release in enumerate(one.released):
        began_ns = one.acquired.invoke_ns if one.acquired else NEVER if gaps else FOREVER
        if place or ended_ns(release) + slack_ns < began_ns:
            sentence = f"holder {one.name} released it at {ended_at(release)}, but did not have it"
            yield Finding(key, sentence, one.operations, kind="unexpected")


def _conflicts(key: str, holders: Sequence[Holder], slack_ns: int) -> Iterator[Finding]:
    """Find holders that had the lock at the same time."""
    last: Holder | None = None  # of those so far, to release the lock
    for one in sorted(holders, key=attrgetter("acquired_ns")):
        if (
            last is not None
            and min(last.released_ns - one.acquired_ns, one.released_ns - last.acquired_ns) > slack_ns
        ):
            proof = [*last.operations, *one.operations]
            yield Finding(key, f"{_had(last)}, and {_had(one)}", proof, kind="double holder")
        if last is None or one.released_ns > last.released_ns:
            last = one


def _had(one: Holder) -> str:
    """Return when a holder had the lock, as a clause."""
    from_ns, to_ns = one.acquired_ns, one.released_ns
    if to_ns == FOREVER:
        return f"holder {one.name} had it from {from_ns / 1e9:.3f} s"
    if to_ns < from_ns:  # for an instant in this interval
        return f"holder {one.name} had it between {to_ns / 1e9:.3f} s and {from_ns / 1e9:.3f} s"
    return f"holder {one.name} had it from {from_ns / 1e9:.3f} s to {to_ns / 1e9:.3f} s"
