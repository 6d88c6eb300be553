# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send a datagram on each of some ways 20 times a second, and log those that arrive; runs on a node.

`beacon.py NAME LOG WAY=ADDRESS...` writes one line for each arrival: sender, way, time sent, time arrived.
"""

from __future__ import annotations

import contextlib
import select
import socket
import sys
import time
from pathlib import Path

PORT, EVERY_S = 7100, 0.05
GROUP = "239.1.1.1"


def open_sockets() -> dict[int, socket.socket]:
    """Return a socket for IPv4, which has joined the group, and one for IPv6."""
    ipv4 = socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    ipv4.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
    ipv4.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP) + bytes(4))
    ipv6 = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    ipv6.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
    for opened in (ipv4, ipv6):
        opened.bind(("", PORT))
    return {socket.AF_INET: ipv4, socket.AF_INET6: ipv6}


def main(name: str, log_path: str, *given: str) -> None:
    """Send and log for ever. Each way has its own socket, so one that waits for ARP holds up no other."""
    receivers = list(open_sockets().values())
    ways = []
    for way, _, address in (one.partition("=") for one in given):
        family, *_, target = socket.getaddrinfo(address, PORT, type=socket.SOCK_DGRAM)[0]
        sender = socket.socket(family, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
        sender.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        ways.append((way, sender, target))
    with Path(log_path).open("a", buffering=1, encoding="ascii", errors="replace") as log:
        while True:
            for way, sender, target in ways:
                with contextlib.suppress(OSError):
                    sender.sendto(f"{name} {way} {time.time():.4f}".encode(), target)
            next_s = time.monotonic() + EVERY_S
            while (left_s := next_s - time.monotonic()) > 0:
                for receiver in select.select(receivers, [], [], left_s)[0]:
                    with contextlib.suppress(BlockingIOError):
                        log.write(f"{receiver.recv(200).decode()} {time.time():.4f}\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
