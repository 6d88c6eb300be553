# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide what happens to each segment between a node and the servers that it calls. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Optional

from .connection import REPLY, REQUEST, Connection
from .segments import ACK, FIN, RST, End, Segment, is_after

PASS = "pass"
DROP = "drop"
HOLD = "hold"
ACTS_AT = {
    "lose_request": REQUEST,
    "lose_reply": REPLY,
    "delay_reply": REPLY,
    "reset": REQUEST,
    "kill_caller": REPLY,
}
MAX_CALLS = 200
"""The most names that are listed."""
MAX_CONNECTIONS = 10_000
"""Beyond so many, the connection that has been silent for longest is forgotten."""


@dataclass
class Hit:
    """The call that was acted at, and the `first` segment that was kept back."""

    connection: Connection
    first: Segment
    at_s: float
    ended_s: Optional[float] = None
    dropped: int = 0
    has_leaked: bool = False
    """Whether the receiver has acknowledged bytes that were kept back."""


class Trap:
    """Lets every segment pass until one call comes, and then acts on that call's connection alone.

    TCP would send lost bytes again. So a connection that has lost any stays silent in both directions, and
    `end` then resets both of its ends. The interceptor sends the `resets`, and releases what was held.
    """

    def __init__(self, program: Mapping[str, Any]):
        self.hit: Optional[Hit] = None
        self.occurred = 0
        self.calls: Counter[tuple[str, str]] = Counter()
        """How often each call was made, by the callee's name and its own."""
        self.resets: list[Segment] = []
        self.delays = program["action"] == "delay_reply"
        self._program = program
        self._peers = {at: name for name, addresses in program["callees"].items() for at in addresses}
        self._connections: dict[tuple[End, End], Optional[Connection]] = {}
        """By the local end and the remote one; None if the remote one has opened the connection."""

    def take(self, segment: Segment, is_outgoing: bool, now_s: float) -> str:
        """Return the fate of a segment: PASS, DROP or HOLD."""
        connection = self._connection_of(segment, is_outgoing)
        if connection is None:
            return PASS
        if self.hit and self.hit.connection is connection:
            return self._fate_after(self.hit, segment, now_s)
        part = connection.begins(segment, now_s)
        key = (self.peer_of(connection), connection.call)
        if part == REQUEST and (key in self.calls or len(self.calls) < MAX_CALLS):
            self.calls[key] += 1
        if self._is_awaited(part, connection.call):
            self.occurred += 1
            if self.occurred == self._program.get("occurrence", 1):
                self.hit = Hit(connection, segment, now_s)
                return self._fate_after(self.hit, segment, now_s)
        connection.let_pass(segment)
        return PASS

    def peer_of(self, connection: Connection) -> str:
        """Return the name of a connection's callee."""
        return str(self._peers.get(connection.callee.address, connection.callee.address))

    def end(self, now_s: float) -> None:
        """End the delay, or else the connection that has lost bytes."""
        hit = self.hit
        if hit is None:
            return
        if hit.ended_s is None:
            hit.ended_s = now_s
        if not self.delays:
            ends = (hit.connection.callee, hit.connection.caller)
            for source, target in (ends, ends[::-1]):
                self.resets.append(Segment(source, target, hit.connection.next_seq.get(source, 0), 0, RST))

    def _is_awaited(self, part: str, call: str) -> bool:
        return part == ACTS_AT.get(self._program["action"]) and call.lower() == self._program["call"].lower()

    def _connection_of(self, segment: Segment, is_outgoing: bool) -> Optional[Connection]:
        ends = (segment.source, segment.target) if is_outgoing else (segment.target, segment.source)
        hit = self.hit.connection if self.hit else None
        if segment.opens:
            self._connections[ends] = Connection(*ends) if is_outgoing else None
        elif ends in self._connections:
            self._connections[ends] = self._connections.pop(ends)
        elif hit and ends == (hit.caller, hit.callee):
            return hit
        else:
            self._connections[ends] = Connection(*ends)
        if len(self._connections) > MAX_CONNECTIONS:
            del self._connections[next(iter(self._connections))]
        return self._connections[ends]

    def _fate_after(self, hit: Hit, segment: Segment, now_s: float) -> str:
        is_from_caller = segment.source == hit.connection.caller
        if hit.ended_s is not None and (self.delays or segment.flags & RST):
            return PASS
        if (
            segment.source == hit.first.target
            and segment.flags & ACK
            and is_after(segment.ack, hit.first.seq)
        ):
            hit.has_leaked = True
        if self.delays:
            return PASS if is_from_caller else HOLD
        if hit.ended_s is not None:  # answer as a closed port would
            self.resets.append(Segment(segment.target, segment.source, segment.ack, 0, RST))
        elif is_from_caller and segment.flags & (FIN | RST):  # the caller has given up
            self.end(now_s)
        hit.dropped += 1
        return DROP
