# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The process that impairs the packets of one link fault.

It takes them from a netfilter queue and releases each one when it is due. If it dies, packets pass
unimpaired, because its rule has the flag `bypass`.

`begin` starts it as a child of the agent. It reads its job from the first line of standard input and ends
when that is closed. It answers queries on a socket named after the fault's table.
"""

from __future__ import annotations

import contextlib
import errno
import gc
import heapq
import json
import os
import select
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Optional, Protocol

from . import detaching
from . import netlink as _netlink
from .impairment import Impairment, Line, flipped, is_ipv6, length_of

_CONTROL = b"\0foundation-testbed-link-"
# The queue numbers of link faults; each chain's priority depends on its queue number.
FIRST_QUEUE, LAST_QUEUE = 0x8000, 0x8FFF
# Duplicates carry this mark and their queue's number, so that this queue and earlier ones skip them.
COPY_MARK = 0x7E570000
# Bytes to read of each packet: the IP header, which contains the length, or the whole packet.
_HEADER_BYTES, _ALL_BYTES = 20, 0xFFFF
# Packets to take before checking again which ones are due.
_AT_ONCE = 64
_BUFFER = 16 * 2**20
_SO_MARK, _SO_RCVBUFFORCE, _SO_SNDBUFFORCE, _IP_PKTINFO = 36, 33, 32, 8
_READY_S, _ANSWER_S = 5.0, 0.5
# Seconds after the planned end at which the process exits in any case.
_LEASE_MARGIN_S = 5.0


def control_name(table: str) -> bytes:
    """Return the name of the socket on which the process of a fault answers."""
    return _CONTROL + table.encode()


def parse_holders(sockets: str) -> list[str]:
    """Return the tables of the faults with a running process, from the text of /proc/net/unix. Pure."""
    prefix = "@" + _CONTROL[1:].decode()  # a leading null byte is shown as @
    paths = (line.split()[-1] for line in sockets.splitlines() if line.strip())
    return sorted({path[len(prefix) :] for path in paths if path.startswith(prefix)})


def release_all(but: str = "") -> None:
    """Make all processes that delay packets on this node release them, except that of the table `but`.

    Call this before removing a base chain of any table: the kernel then drops all queued packets.
    """
    sockets = Path("/proc/net/unix").read_text(encoding="utf-8", errors="replace")
    for table in parse_holders(sockets):
        if table != but:
            ask(table, "release")


def taken_queues() -> set[int]:
    """Return the numbers of the queues that a process is bound to."""
    rows = Path("/proc/net/netfilter/nfnetlink_queue").read_text(encoding="ascii").splitlines()
    return {int(row.split()[0]) for row in rows if row.split()}


def bind_free_queue(connection: socket.socket, queues: Sequence[int], copied: int, limit: int) -> int:
    """Bind a socket to the first queue that no other has, and return its number; raises OSError."""
    for option in (_SO_RCVBUFFORCE, _SO_SNDBUFFORCE):
        connection.setsockopt(socket.SOL_SOCKET, option, _BUFFER)
    for queue in queues:
        try:
            _netlink.bind_queue(connection, queue, copied, limit)
        except OSError:  # EPERM or EBUSY if another process has it
            if queue not in taken_queues():
                raise
            continue
        return queue
    raise OSError(errno.EBUSY, "all netfilter queues are in use")


class Copies:
    """Sends duplicates with a mark, through the device of the original; this node gets none of them."""

    def __init__(self, mark: int):
        self._ipv4 = self._open(socket.AF_INET, mark)
        self._ipv4.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        self._ipv4.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_LOOP, 0)
        self._ipv6: Optional[socket.socket] = None
        with contextlib.suppress(OSError):  # the kernel has no IPv6
            self._ipv6 = self._open(socket.AF_INET6, mark)
            self._ipv6.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_LOOP, 0)

    @staticmethod
    def _open(family: int, mark: int) -> socket.socket:
        opened = socket.socket(family, socket.SOCK_RAW, socket.IPPROTO_RAW)
        opened.setblocking(False)
        opened.setsockopt(socket.SOL_SOCKET, _SO_MARK, mark)
        return opened

    def send(self, packet: bytes, device: int) -> None:
        """Send a packet through the device with this index; it is lost if that fails."""
        with contextlib.suppress(OSError):
            if not is_ipv6(packet):
                through = (socket.IPPROTO_IP, _IP_PKTINFO, struct.pack("=I8x", device))
                self._ipv4.sendmsg([packet], [through], 0, (socket.inet_ntoa(packet[16:20]), 0))
            elif self._ipv6 is not None:
                through = (socket.IPPROTO_IPV6, socket.IPV6_PKTINFO, struct.pack("=16xI", device))
                self._ipv6.sendmsg(
                    [packet], [through], 0, (socket.inet_ntop(socket.AF_INET6, packet[24:40]), 0)
                )


class Holder:
    """Impairs the packets of one queue.

    A packet waits in the kernel, and `held` has its id until it is due. A TCP segment that is delayed comes
    through the queue twice, which detaches it from its socket. A holder that falls behind detaches nothing,
    so that TCP slows down to what the holder can handle.
    """

    def __init__(self, program: dict[str, Any], queues: Sequence[int] = range(FIRST_QUEUE, LAST_QUEUE + 1)):
        self.asked = Impairment.of(program)
        self.line = Line(self.asked, str(program.get("seed", 0)))
        self.detaches = bool(self.asked.delay_s) and not self.asked.rate_bps
        self._mark = os.urandom(detaching.MARK_BYTES)
        self._padded = 0
        self.netlink = _netlink.open_socket()
        copied = _ALL_BYTES if self.asked.needs_payload or self.detaches else _HEADER_BYTES
        self.queue = bind_free_queue(self.netlink, queues, copied, self.asked.limit)
        self.netlink.setblocking(False)
        self.copies = Copies(COPY_MARK | self.queue) if self.asked.duplicate else None
        # Due time, sequence number, packet id (0 for a duplicate), changed content or None, and device.
        self.held: list[tuple[float, int, int, Optional[bytes], int]] = []
        self.count = 0
        self.figures: dict[str, float] = dict.fromkeys(
            ("seen", "bytes", "dropped", "corrupted", "duplicated", "reordered", "released", "overflowed"), 0
        )
        self.figures["detached"] = 0
        self.late_s, self.latest_s, self.held_s = 0.0, 0.0, 0.0

    def take(self) -> None:
        """Take a limited number of waiting packets, and decide what happens to each."""
        padded_before = self._padded
        messages = self._receive(_AT_ONCE)
        may_detach = self.detaches and len(messages) < _AT_ONCE
        self._say([self._take(message, may_detach) for message in messages])
        if self._padded > padded_before:  # these segments are in the queue again by now
            messages = self._receive(2 * _AT_ONCE)
            self._say([self._take(message, may_detach=False) for message in messages])
            if not self.figures["detached"] and len(messages) < 2 * _AT_ONCE:
                self.detaches = False  # this kernel drops padded segments

    def _receive(self, limit: int) -> list[bytes]:
        messages = []
        for _ in range(limit):
            try:
                message = self.netlink.recv(_ALL_BYTES + 4096)
            except BlockingIOError:
                break
            except OSError as error:
                if error.errno != errno.ENOBUFS:
                    raise
                self.figures["overflowed"] += 1
                continue
            if struct.unpack_from("=H", message, 4)[0] == _netlink.PACKET:
                messages.append(message)
        return messages

    def _take(self, message: bytes, may_detach: bool) -> bytes:
        """Decide the fate of one packet; returns its verdict, or nothing if the packet is held."""
        attributes = _netlink.attributes(message[20:])
        (packet_id,) = struct.unpack_from("!I", attributes[_netlink.PACKET_HEADER])
        packet = attributes.get(_netlink.PAYLOAD, b"")
        figures = self.figures
        if returned := detaching.unpad(packet, self._mark):
            segment, ticket = returned
            figures["detached"] += 1
            heapq.heappush(self.held, (*ticket, packet_id, segment, 0))
            return b""
        length = length_of(packet)
        now_s = time.monotonic()
        figures["seen"] += 1
        figures["bytes"] += length
        fate = self.line.fate(now_s, length)
        if fate is None:
            figures["dropped"] += 1
            return _netlink.verdict(self.queue, packet_id, _netlink.DROP)
        content = None
        if fate.flip is not None:
            content = packet = flipped(packet, fate.flip)
            figures["corrupted"] += 1
        figures["reordered"] += fate.overtakes
        self.held_s += fate.due_s - now_s
        verdict = b""
        if may_detach and detaching.is_tcp_data(packet):
            verdict = self._detach(fate.due_s, packet_id, packet)
        else:
            self._hold(fate.due_s, packet_id, content)
        if fate.copy_due_s is not None:
            figures["duplicated"] += 1
            device = int.from_bytes(attributes.get(_netlink.OUT_DEVICE, b""), "big")
            self._hold(fate.copy_due_s, 0, packet, device)
        return verdict

    def _detach(self, due_s: float, packet_id: int, segment: bytes) -> bytes:
        """Return the verdict that pads a segment and queues it again."""
        self.count += 1
        self._padded += 1
        padded = detaching.pad(segment, detaching.Ticket(due_s, self.count), self._mark)
        return _netlink.verdict(self.queue, packet_id, _netlink.to_queue(self.queue), padded)

    def _hold(self, due_s: float, packet_id: int, content: Optional[bytes], device: int = 0) -> None:
        self.count += 1
        heapq.heappush(self.held, (due_s, self.count, packet_id, content, device))

    def release(self, everything: bool = False) -> None:
        """Release the packets that are due, or all."""
        now_s = time.monotonic()
        answers = []
        while self.held and (everything or self.held[0][0] <= now_s):
            due_s, _, packet_id, content, device = heapq.heappop(self.held)
            if not everything:
                late_s = now_s - due_s
                self.late_s += late_s
                self.latest_s = max(self.latest_s, late_s)
            self.figures["released"] += 1
            if packet_id:
                answers.append(_netlink.verdict(self.queue, packet_id, _netlink.ACCEPT, content or b""))
            elif self.copies is not None and content:
                self.copies.send(content, device)
        self._say(answers)

    def _say(self, answers: list[bytes]) -> None:
        answers = list(filter(None, answers))
        for at in range(0, len(answers), _AT_ONCE):
            with contextlib.suppress(OSError):  # the packet is gone, with its device or rule
                self.netlink.send(b"".join(answers[at : at + _AT_ONCE]))

    def until_due_s(self) -> float:
        """Return the seconds until the next packet is due."""
        return max(0.0, self.held[0][0] - time.monotonic()) if self.held else 1.0

    def stats(self) -> dict[str, Any]:
        """Return the counters."""
        passed = self.figures["seen"] - self.figures["dropped"]
        return {
            **{key: int(value) for key, value in self.figures.items()},
            "queue": self.queue,
            "holding": len(self.held),
            "asked_delay_ms": _milliseconds(self.held_s, passed),
            "late_ms": _milliseconds(self.late_s, self.figures["released"]),
            "latest_ms": round(self.latest_s * 1000, 3),
        }


def _milliseconds(total_s: float, count: float) -> float:
    return round(total_s / count * 1000, 3) if count else 0.0


class Holding(Protocol):
    """The interface of whatever delays packets, from one queue or several."""

    def take(self) -> None:
        """Take waiting packets."""

    def release(self, everything: bool = False) -> None:
        """Release the packets that are due, or all."""

    def stats(self) -> dict[str, Any]:
        """Return the counters by name."""


def answer(holder: Holding, control: socket.socket) -> bool:
    """Answer one query; returns whether the process has to end."""
    question, asker = control.recvfrom(64)
    if question in (b"end", b"release"):
        holder.take()
        holder.release(everything=True)
    if asker:
        with contextlib.suppress(OSError):
            control.sendto(json.dumps(holder.stats()).encode(), asker)
    return question == b"end"


def serve(holder: Holder, control: socket.socket, lease_s: float) -> None:
    """Delay packets until told to end, the agent is gone or the lease is over."""
    watched = [holder.netlink, control, sys.stdin]
    lease_end_s = time.monotonic() + lease_s
    while time.monotonic() < lease_end_s:
        ready = select.select(watched, [], [], holder.until_due_s())[0]
        if holder.netlink in ready:
            holder.take()
        holder.release()
        if control in ready and answer(holder, control):
            return
        if sys.stdin in ready and not os.read(sys.stdin.fileno(), 64):
            return


def main() -> None:
    """Serve the fault described on standard input."""
    job = json.loads(sys.stdin.buffer.readline())
    become_punctual()
    control = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    control.bind(control_name(job["table"]))
    holder = Holder(job["program"])
    gc.collect()
    gc.disable()
    print(json.dumps({"queue": holder.queue}), flush=True)
    serve(holder, control, job["left_s"] + _LEASE_MARGIN_S)
    holder.release(everything=True)


def become_punctual() -> None:
    """Raise this process's priority and the precision of its timers."""
    with contextlib.suppress(OSError):
        os.nice(-10)
    with contextlib.suppress(OSError):
        Path("/proc/self/timerslack_ns").write_text("1000", encoding="ascii")


def begin(table: str, program: dict[str, Any], left_s: float) -> tuple[subprocess.Popen[bytes], int]:
    """Start the process of a fault as a child; returns it and its queue. Raises RuntimeError."""
    child = subprocess.Popen(
        [sys.executable, "-m", __name__],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        env={**os.environ, "PYTHONPATH": os.pathsep.join(path for path in sys.path if path)},
    )
    if child.stdin is None or child.stdout is None or child.stderr is None:
        raise RuntimeError("the program that delays packets has no pipes")
    job = {"table": table, "program": program, "left_s": left_s}
    child.stdin.write(json.dumps(job).encode() + b"\n")
    child.stdin.flush()
    ready = select.select([child.stdout], [], [], _READY_S)[0]
    line = child.stdout.readline() if ready else b""
    if not line:
        child.kill()
        errors = child.stderr.read().decode(errors="replace").strip().splitlines() or ["no answer"]
        raise RuntimeError(f"the program that delays packets did not start: {errors[-1]}")
    return child, int(json.loads(line)["queue"])


def ask(table: str, question: str) -> Optional[dict[str, Any]]:
    """Query the process of a fault (stats, release or end); returns None if there is none."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as asker:
        asker.bind("")
        asker.settimeout(_ANSWER_S)
        try:
            asker.connect(control_name(table))
            asker.send(question.encode())
            answer: dict[str, Any] = json.loads(asker.recv(65536))
        except (OSError, ValueError):
            return None
    return answer


if __name__ == "__main__":
    main()
