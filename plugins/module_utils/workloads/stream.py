# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Streams: append and delete items, and follow these events in sessions that resume.

Every `watch` names the position after which it continues. So each answer can be checked on its own, and a
client may keep a subscription open between two watches, or open a new one on any node.
"""

from __future__ import annotations

import contextlib
import random
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any, Optional

from ..retention import Items
from ..workload import Promise, Workload, checks_of

AT_LEAST_ONCE = "at least once"
OPERATIONS_PER_STREAM = 500
"""Enough for a session to outlast a fault, and few enough to read a stream again in one answer."""
REPLAY = "replay"
"""The session of each stream that keeps going back to an earlier position."""
REPLAY_SHARE = 0.2


def position_after(answer: Mapping[str, Any]) -> int:
    """Return the position from which a session continues after an answer to `watch`."""
    positions = [position for position, _f, _item in answer["events"]]
    return int(max(answer["after"], answer.get("compacted") or answer["after"], *positions))


@dataclass
class _Session:
    position: int
    is_busy: bool = False
    got_events: bool = False
    """Whether its last watch returned any."""


@dataclass
class _Progress:
    """What the generator knows about one stream."""

    positions: list[int] = field(default_factory=list)
    """Those of the acknowledged events."""
    deletable: list[int] = field(default_factory=list)
    sessions: dict[str, _Session] = field(default_factory=dict)
    end: Optional[int] = None
    """The position of the last event that was acknowledged after the load."""
    has_advanced: bool = False
    """Whether the last answer brought a new position."""

    def session(self, name: str) -> _Session:
        """Return a session; a new one starts just before the first acknowledged event."""
        if name not in self.sessions:
            self.sessions[name] = _Session(min(self.positions) - 1)
        return self.sessions[name]

    def lagging(self) -> list[str]:
        """Return the sessions that have not reached the end of the stream."""
        end = max(self.positions, default=0) if self.end is None else self.end
        return [name for name, session in self.sessions.items() if session.position < end]

    def begin_watch(self, name: str) -> tuple[str, Any]:
        """Return the next watch of a session."""
        session = self.session(name)
        session.is_busy = True
        return "watch", {"session": name, "after": session.position}


class Stream(Workload):
    """Each key is a [stream](streams.md): a set of integers whose changes are events with rising positions.

    - `append`: takes `{item}`; returns it with the event's `position` added
    - `delete`: the same; can `fail` with `absent` if the item is not there
    - `watch`: takes `{session, after}`; returns it with `events` added, the next events after that position,
      such as `[[7, "append", 3], [9, "delete", 3]]`. If the system has discarded events, it also adds
      `compacted`, the last position that is gone
    - `items`: takes null; returns the items that are there now, in any order. Only the final read sends it
    """

    mix = {"append": 0.35, "delete": 0.15, "watch": 0.5}
    read_only = frozenset({"watch", "items"})
    returns_value = frozenset({"append", "delete", "watch", "items"})
    returns_plain = frozenset({"items"})
    refusals = frozenset({"absent"})
    final_read = "items"
    ignores = frozenset({"operations_per_key"})
    can_be_chained = True
    can_be_revisited = True
    retention = Items()
    _request_fields = ("item", "session", "after")
    criteria = {
        "ordered-stream": "Streams with an event that was lost, skipped, repeated, out of order or never "
        "written. Unknown if a session has not read to the end."
    }
    promises = {
        "exactly once": Promise("A session gets every event once, in the order of the positions."),
        AT_LEAST_ONCE: Promise("It may also get events again that it has passed."),
    }

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._rng = random.Random(first)
        self._per_generation = OPERATIONS_PER_STREAM
        self._streams: defaultdict[str, _Progress] = defaultdict(_Progress)
        self._current: dict[str, str] = {}
        """For each slot of the schedule, the stream that takes its writes."""
        self._followed: dict[tuple[str, str], str] = {}
        """For each slot and session, the stream that it has watched last."""
        self._has_load_ended = False

    def start(self, keys: int) -> None:
        """Work out after how many operations the streams are replaced."""
        self._per_generation = keys * OPERATIONS_PER_STREAM

    def choose(self, number: int, f: str, key: str, client: str) -> tuple[str, str, Any]:
        """Use a stream of this generator alone. Append if there is nothing to delete or to watch."""
        slot = key.rpartition("-")[2]
        generation = self._first + number // self._per_generation * self._step
        key = f"r{generation}-{slot}"
        self._current[slot] = key
        deletable = self._streams[key].deletable
        if f == "delete" and deletable:
            return f, key, {"item": deletable.pop(self._rng.randrange(len(deletable)))}
        if f == "watch":
            name = REPLAY if self._rng.random() < REPLAY_SHARE else client
            if watch := self._next_watch(slot, name):
                return watch
        return "append", key, {"item": self.unique(number)}

    def _next_watch(self, slot: str, name: str) -> Optional[tuple[str, str, Any]]:
        """Return a watch unless one is running. A session finishes a replaced stream before it moves on."""
        key = self._followed.get((slot, name))
        if key is None or name not in self._streams[key].lagging():
            key = self._current[slot]
        stream = self._streams[key]
        if not stream.positions or stream.session(name).is_busy:
            return None
        self._followed[slot, name] = key
        session = stream.session(name)
        if name == REPLAY and session.got_events and key == self._current[slot]:
            session.position = self._rng.choice(stream.positions) - 1
        f, value = stream.begin_watch(name)
        return f, key, value

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Remember the positions of events and sessions."""
        stream = self._streams[key]
        with contextlib.suppress(LookupError, TypeError, ValueError):  # the check reports a malformed answer
            if f == "watch":
                self._observe_watch(stream, value, outcome)
            elif f != "items" and outcome == "ok":
                self._observe_write(stream, f, value)

    def _observe_watch(self, stream: _Progress, value: Any, outcome: str) -> None:
        stream.has_advanced = False
        session = stream.sessions[str(value["session"])]
        session.is_busy = False
        session.got_events = outcome == "ok" and bool(value["events"])
        if outcome == "ok":
            session.position = position_after(value)
            stream.has_advanced = session.position > value["after"]

    def _observe_write(self, stream: _Progress, f: str, value: Any) -> None:
        position = int(value["position"])
        stream.positions.append(position)
        stream.has_advanced = True
        if f == "append":
            stream.deletable.append(value["item"])
        if self._has_load_ended:
            stream.end = position

    def final_reads(self) -> list[tuple[str, ...]]:
        """Read the items of every stream, and follow those to their end that the sessions have not left."""
        self._has_load_ended = True
        current = set(self._current.values())
        reads = super().final_reads()
        for key in self.keys:
            stream = self._streams[key]
            if key in current or stream.lagging() or not stream.sessions:
                reads.append(("watch", key))
        return reads

    def prepare_final(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Append a last item before the watches: a session that gets it has passed all earlier events."""
        if f != "watch":
            return f, None
        stream = self._streams[key]
        if stream.end is None:
            return self.probe_write(number)
        return stream.begin_watch(self._rng.choice(stream.lagging() or [REPLAY]))

    def is_read(self, f: str, key: str, client: str) -> bool:
        """Whether all sessions have reached the last item."""
        stream = self._streams[key]
        return f != "watch" or (stream.end is not None and bool(stream.sessions) and not stream.lagging())

    def _reads_on_at_once(self, key: str) -> bool:
        return self._streams[key].has_advanced

    def has_converged(self, key: str, values: Sequence[Any]) -> bool:
        """Whether all nodes have the same items, in any order."""
        return len(set(map(frozenset, values))) == 1

    def must_catch_up(self) -> bool:
        """Return True: the promises differ only in what a session may get."""
        return True

    def probe_write(self, number: int) -> tuple[str, Any]:
        """Append an item."""
        return "append", {"item": self.unique(number)}

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        check = checks_of("stream").check_stream
        return {"ordered-stream": partial(check, may_repeat=cls.promise == AT_LEAST_ONCE)}

    @classmethod
    def _own_planter(cls) -> Any:
        return checks_of("stream_planting").StreamPlanter


WORKLOAD = Stream
