# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Traffic between two nodes, to measure a link at its far end; runs on the nodes, standard library only.

`receive PORT SECONDS`, `send ADDRESS PORT COUNT PER_S [BYTES]`, `sink PORT SECONDS`,
`flood ADDRESS PORT SECONDS [BUFFER]`, `floods ADDRESS PORT SECONDS TIMES`,
`messages ADDRESS PORT SECONDS`, `message_times PORT SECONDS`,
`pings ADDRESS COUNT INTERVAL_S`: each prints JSON. With `at SECONDS` in front, a command waits until that
wall-clock time, so it can be started early. Delays are correct only between nodes that share a clock, such as
nodes of one machine.
"""

from __future__ import annotations

import json
import re
import select
import socket
import struct
import subprocess
import sys
import time
import zlib

MESSAGE_BYTES = 300


def receive(port: int, seconds: float) -> dict:
    """Receive datagrams of `send`; return their numbers and delays in ms, and how many were `damaged`."""
    arrivals, damaged, end = [], 0, time.monotonic() + seconds
    with (
        socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock,
        socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP) as raw,
    ):
        for one in (sock, raw):
            one.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 * 2**20)
        sock.bind(("", port))
        while (left := end - time.monotonic()) > 0:
            ready = select.select([sock, raw], [], [], left)[0]
            if sock in ready:
                packet = sock.recv(65536)
                if intact(packet):  # a fault's own probes use the same port
                    number, sent_ns = struct.unpack_from("!IQ", packet)
                    arrivals.append([number, round((time.time_ns() - sent_ns) / 1e6, 3)])
            if raw in ready:
                packet = raw.recv(65536)[20:]
                ours = struct.unpack_from("!HH", packet)[1] == port and len(packet) >= 8 + 64
                damaged += ours and not intact(packet[8:])
    return {"arrivals": arrivals, "damaged": damaged}


def intact(body: bytes) -> bool:
    """Whether a datagram arrived as it was sent."""
    return len(body) >= 16 and zlib.crc32(body[:12] + body[16:]) == struct.unpack_from("!I", body, 12)[0]


def send(address: str, port: int, count: int, per_s: float, size: int = 64) -> dict:
    """Send datagrams at a constant rate."""
    sent, late_s, begun = 0, 0.0, time.monotonic()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        for number in range(count):
            due = begun + number / per_s
            while (left := due - time.monotonic()) > 0:
                time.sleep(left)
            late_s = max(late_s, -left)
            body = b"x" * (size - 16)
            head = struct.pack("!IQ", number, time.time_ns())
            sock.sendto(head + struct.pack("!I", zlib.crc32(head + body)) + body, (address, port))
            sent += 1
    return {"sent": sent, "seconds": time.monotonic() - begun, "latest_ms": late_s * 1000}


def sink(port: int, seconds: float) -> dict:
    """Accept TCP connections for some time, and return the bytes per second of each."""
    rates, end = [], time.monotonic() + seconds
    with socket.create_server(("", port)) as server:
        while (left := end - time.monotonic()) > 0:
            server.settimeout(left)
            try:
                connection = server.accept()[0]
            except TimeoutError:
                break
            with connection:
                connection.settimeout(max(end - time.monotonic(), 0.1))
                total, begun = 0, time.monotonic()
                try:
                    while got := len(connection.recv(2**18)):
                        total += got
                except TimeoutError:
                    pass
                rates.append(total / (time.monotonic() - begun))
    return {"bytes_per_s": rates}


def flood(address: str, port: int, seconds: float, buffer: int = 0) -> dict:
    """Send as much as TCP accepts; `buffer` sets the size of the send buffer in bytes."""
    block, total, end = b"x" * 2**16, 0, time.monotonic() + seconds
    with socket.create_connection((address, port), timeout=10) as sock:
        if buffer:
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, buffer)
        while time.monotonic() < end:
            total += sock.send(block)
    return {"bytes": total, "bytes_per_s": total / seconds}


def floods(address: str, port: int, seconds: float, times: int) -> dict:
    """Run `flood` several times."""
    return {"bytes_per_s": [flood(address, port, seconds)["bytes_per_s"] for _ in range(times)]}


def messages(address: str, port: int, seconds: float) -> dict:
    """Send 50 numbered messages a second on one TCP connection."""
    count = int(seconds * 50)
    with socket.create_connection((address, port), timeout=10) as sock:
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for number in range(count):
            sock.sendall(struct.pack("!IQ", number, time.time_ns()).ljust(MESSAGE_BYTES))
            time.sleep(0.02)
        sock.shutdown(socket.SHUT_WR)
        sock.recv(1)
    return {"sent": count}


def message_times(port: int, seconds: float) -> dict:
    """Receive one connection of `messages`; return their numbers and delays in ms, and the sender's port."""
    arrivals = []
    with socket.create_server(("", port)) as server:
        server.settimeout(seconds)
        connection, (_address, from_port) = server.accept()
    connection.settimeout(seconds)
    with connection, connection.makefile("rb") as stream:
        while message := stream.read(MESSAGE_BYTES):
            number, sent_ns = struct.unpack_from("!IQ", message)
            arrivals.append([number, round((time.time_ns() - sent_ns) / 1e6, 3)])
    return {"arrivals": arrivals, "from_port": from_port}


def pings(address: str, count: int, interval_s: float) -> dict:
    """Return round trips in ms, with None for a missing answer."""
    answer = subprocess.run(
        ["ping", "-n", "-c", str(count), "-i", str(interval_s), "-W", "1", address],
        capture_output=True,
        text=True,
        check=False,
    ).stdout
    times = dict(re.findall(r"icmp_seq=(\d+) .*time=([0-9.]+)", answer))
    return {"ms": [float(times[str(i)]) if str(i) in times else None for i in range(1, count + 1)]}


def main(verb: str, *rest: str) -> dict:
    """Run one of the commands."""
    if verb == "at":
        time.sleep(max(float(rest[0]) - time.time(), 0))
        return main(*rest[1:])
    numbers = [part if part.count(".") == 3 else float(part) if "." in part else int(part) for part in rest]
    verbs = (receive, send, sink, flood, floods, messages, message_times, pings)
    return {one.__name__: one for one in verbs}[verb](*numbers)


if __name__ == "__main__":
    print(json.dumps(main(*sys.argv[1:])))
