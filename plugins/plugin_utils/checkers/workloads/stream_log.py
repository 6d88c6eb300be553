# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the history of a stream says about its events: who wrote each one, and where it was seen. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ...records.history import Operation
from ..anomaly import ended_at, ended_ns, who

WRITES = ("append", "delete")


class Event(NamedTuple):
    """A change of a stream. Each item is appended once and deleted at most once, so events are unique."""

    f: str
    item: Any

    def __str__(self) -> str:
        return f"the {self.f} of item {self.item}"


class Sighting(NamedTuple):
    """An answer that gave an event a position: its acknowledgement, or a watch."""

    event: Event
    position: int
    answer: Operation

    def __str__(self) -> str:
        verb = "delivered" if self.answer.f == "watch" else "acknowledged"
        return (
            f"{who(self.answer)} {verb} {self.event} with position {self.position} at {ended_at(self.answer)}"
        )


@dataclass
class Log:
    """The history of one stream. Everything is in the order of the answers."""

    key: str
    writes: dict[Event, Operation] = field(default_factory=dict)
    watches: list[Operation] = field(default_factory=list)
    reads: list[Operation] = field(default_factory=list)
    sightings: dict[tuple[Event, int], Sighting] = field(default_factory=dict)
    """The first sighting of each event at each position."""
    first_seen: dict[Event, Sighting] = field(default_factory=dict)

    @property
    def acknowledged(self) -> list[Operation]:
        """The writes that succeeded."""
        return [write for write in self.writes.values() if write.outcome == "ok"]

    def add(self, operation: Operation) -> None:
        """Add the operation that ended next; raises LookupError or TypeError if its value is malformed."""
        if operation.f in WRITES:
            self.writes[event_of(operation)] = operation
        if operation.outcome != "ok":
            return
        if operation.f in WRITES:
            self._see(event_of(operation), operation.value["position"], operation)
        elif operation.f == "watch":
            self.watches.append(operation)
            for position, f, item in operation.value["events"]:
                self._see(Event(f, item), position, operation)
        else:
            self.reads.append(operation)

    def _see(self, event: Event, position: int, answer: Operation) -> None:
        if (event, position) in self.sightings:
            return
        if not isinstance(position, int):
            raise TypeError("a position must be an integer")
        sighting = Sighting(event, position, answer)
        self.sightings[event, position] = sighting
        self.first_seen.setdefault(event, sighting)


def event_of(write: Operation) -> Event:
    """Return the event of an append or a delete."""
    return Event(write.f, write.value["item"])


def logs_of(operations: Iterable[Operation]) -> list[Log]:
    """Return the history of each stream; raises ValueError for an answer of the wrong form."""
    by_key: defaultdict[str, list[Operation]] = defaultdict(list)
    for operation in sorted(operations, key=ended_ns):
        if operation.outcome != "drop":
            by_key[operation.key].append(operation)
    return [_log_of(key, history) for key, history in by_key.items()]


def _log_of(key: str, history: Iterable[Operation]) -> Log:
    log = Log(key)
    for operation in history:
        try:
            log.add(operation)
        except LookupError, TypeError, ValueError:
            given = f"{operation.value!r:.100}"
            raise ValueError(
                f"{operation.f}: given {given}; allowed: see docs/reference/streams.md"
            ) from None
    return log
