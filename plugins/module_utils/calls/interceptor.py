# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The thread that reads a netfilter queue, and does what its trap decides."""

from __future__ import annotations

import contextlib
import errno
import select
import socket
import struct
import threading
import time
from collections.abc import Mapping
from typing import Any, Callable

from ..packets import netlink, nfqueue
from . import segments, sockets
from .trap import HOLD, PASS, Trap

QUEUES = range(nfqueue.LAST_QUEUE + 1, nfqueue.LAST_QUEUE + 257)
CLOSING_S = 1.0
"""The longest time for the resets to end a connection."""
_COPIED_BYTES = 4096
_QUEUE_LENGTH = 8192
_AT_ONCE = 64
_LOOK_S = 0.02
_FORWARD_HOOK = 2
_OUTPUT_HOOK = 3


class Interceptor(threading.Thread):
    """Serves one queue until it is stopped, or until `end_s` on the monotonic clock.

    The queue lives as long as the agent, and the kernel bypasses a queue that nobody reads. So traffic flows
    again if the agent dies. Other threads hold `lock` while they read the `trap`.
    """

    def __init__(self, program: Mapping[str, Any], end_s: float, kill: Callable[[], int]):
        super().__init__(daemon=True)
        self.trap = Trap(program)
        self.lock = threading.Lock()
        self.killed = 0
        self.has_finished = False
        """Whether it has come to its end without an error, and left no connection that has lost bytes."""
        self._action = program["action"]
        self._delay_s = program.get("delay", 0.0)
        self._callees = {address for own in program["callees"].values() for address in own}
        self._end_s = end_s
        self._kill = kill
        self._held: list[int] = []
        self._must_stop = threading.Event()
        self._raw = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
        self._netlink = netlink.open_socket()
        self.queue = nfqueue.bind_free_queue(self._netlink, QUEUES, _COPIED_BYTES, _QUEUE_LENGTH)
        self._netlink.setblocking(False)
        self._raw.setblocking(False)

    def stop(self) -> None:
        """End whatever the trap has begun, and wait for that."""
        self._must_stop.set()
        self.join(3 * CLOSING_S)

    def run(self) -> None:
        """Serve the queue, and then end the connection that has lost bytes."""
        with self._raw, self._netlink:
            while not self._must_stop.is_set() and time.monotonic() < self._end_s:
                self._serve()
            self.has_finished = self._finish()

    def _finish(self) -> bool:
        hit = self.trap.hit
        deadline_s = time.monotonic() + CLOSING_S
        while hit:
            is_last_try = time.monotonic() > deadline_s
            self.trap.end(time.monotonic())
            self._carry_out()
            self._serve()
            if self.trap.delays or not sockets.is_open(hit.connection.caller, hit.connection.callee):
                break
            if is_last_try:
                return False
        return True

    def _serve(self) -> None:
        select.select([self._netlink], [], [], _LOOK_S)
        with self.lock:
            for _ in range(_AT_ONCE):
                try:
                    self._take(self._netlink.recv(2 * _COPIED_BYTES))
                except BlockingIOError:
                    break
                except OSError as error:
                    if error.errno != errno.ENOBUFS:  # TCP sends again what did not fit
                        raise
            self._end_if_due()
            self._carry_out()

    def _take(self, message: bytes) -> None:
        if struct.unpack_from("=H", message, 4)[0] != netlink.PACKET:
            return
        attributes = netlink.attributes(message[20:])
        packet_id, _protocol, hook = struct.unpack_from("!IHB", attributes[netlink.PACKET_HEADER])
        segment = segments.parse(attributes.get(netlink.PAYLOAD, b""))
        fate = PASS
        if segment:
            is_from_container = hook == _FORWARD_HOOK and segment.target.address in self._callees
            fate = self.trap.take(segment, hook == _OUTPUT_HOOK or is_from_container, time.monotonic())
        if fate == HOLD:
            self._held.append(packet_id)
        else:
            self._answer(packet_id, netlink.ACCEPT if fate == PASS else netlink.DROP)

    def _end_if_due(self) -> None:
        """End a hit, except for a loss: that lasts until the caller gives up, or the fault ends."""
        hit = self.trap.hit
        if hit is None or hit.ended_s is not None or self._action in ("lose_request", "lose_reply"):
            return
        if self._action == "kill_caller":
            self.killed = self._kill()
        if time.monotonic() >= hit.at_s + self._delay_s:
            self.trap.end(time.monotonic())

    def _carry_out(self) -> None:
        """Send the trap's resets, and release the packets of a delay that has ended."""
        for reset in self.trap.resets:
            with contextlib.suppress(OSError):  # such as in a partition; `_finish` checks the result
                self._raw.sendto(segments.reset_packet(reset), (reset.target.address, 0))
        self.trap.resets.clear()
        if self.trap.hit and self.trap.hit.ended_s is not None:
            for packet_id in self._held:
                self._answer(packet_id, netlink.ACCEPT)
            self._held.clear()

    def _answer(self, packet_id: int, verdict: int) -> None:
        with contextlib.suppress(OSError):  # the packet is gone, with its device or rule
            self._netlink.send(netlink.verdict(self.queue, packet_id, verdict))
