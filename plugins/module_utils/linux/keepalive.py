# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""TCP keepalives for the connections of a load."""

from __future__ import annotations

import socket

PROBES = 127
"""The most that Linux allows. The load's own timeout decides when a silent server is given up."""


def probe_every_second(connection: socket.socket) -> None:
    """Let a connection notice that its address has moved: the new holder answers a probe with a reset.

    No site could end such a session itself. One that a living balancer leaves open still hangs.
    """
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 1)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPINTVL, 1)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_KEEPCNT, PROBES)
