# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Follow the calls on one TCP connection. Pure."""

from __future__ import annotations

from .names import by_position
from .protocols import Namer, has_no_reply, is_interim
from .segments import ACK, End, Segment, is_after

REQUEST = "request"
REPLY = "reply"
MAX_POSITION = 12
"""After this position, the count starts again."""
IDLE_S = 0.03
"""After so much silence, the count starts again: a pooled connection has probably been lent out anew."""
YOUNG_S = 1.0
"""A connection that was opened less than this ago counts from its start."""


class Connection:
    """Divides the bytes of a connection into calls.

    A call is all that the caller sends until the callee answers. Its first segment gives it its name. If
    that is not understood, the name is its position since the last call that was, or since a silence.
    """

    def __init__(self, caller: End, callee: End):
        self.caller = caller
        self.callee = callee
        self.call = ""
        """The name of the latest call."""
        self.next_seq: dict[End, int] = {}
        """By sender, the sequence number that follows all that has passed."""
        self._namer = Namer()
        self._awaits_reply = False
        self._request_seq = 0
        self._position = 0
        self._old_from_s = 0.0
        self._last_data_s = 0.0

    def begins(self, segment: Segment, now_s: float) -> str:
        """Take a segment, and return whether it begins a REQUEST or a REPLY; empty if neither."""
        if segment.opens:
            self._old_from_s = now_s + YOUNG_S
        if segment.flags & ACK:
            self.next_seq.setdefault(segment.target, segment.ack)
        expected = self.next_seq.setdefault(segment.source, segment.seq)
        if not segment.length or is_after(expected, segment.seq):  # the latter is a retransmission
            return ""
        was_idle = now_s > max(self._last_data_s + IDLE_S, self._old_from_s)
        self._last_data_s = now_s
        if segment.source == self.caller:
            return self._begins_request(segment, was_idle)
        if not self._awaits_reply or not is_after(segment.ack, self._request_seq) or is_interim(segment.data):
            return ""
        self._awaits_reply = False
        self._namer.see_reply(segment.data)
        return REPLY

    def let_pass(self, segment: Segment) -> None:
        """Note that a segment goes on to its target."""
        if is_after(segment.next_seq, self.next_seq[segment.source]):
            self.next_seq[segment.source] = segment.next_seq

    def _begins_request(self, segment: Segment, was_idle: bool) -> str:
        if self._awaits_reply or has_no_reply(segment.data):
            return ""
        self._awaits_reply = True
        self._request_seq = segment.seq
        self.call = self._namer.name(segment.data)
        if self.call or was_idle:
            self._position = 0
        if not self.call:
            self._position = self._position % MAX_POSITION + 1
            self.call = by_position(self.callee.port, self._position)
        return REQUEST
