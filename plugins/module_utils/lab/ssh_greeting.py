# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check whether a node's ssh server answers."""

from __future__ import annotations

import socket


def answers_ssh(
    address: str, timeout_s: float = 1.0, greeting_timeout_s: float = 5.0, port: int = 22
) -> bool:
    """Return whether an ssh server greets; a slow machine accepts the connection long before that."""
    try:
        with socket.create_connection((address, port), timeout=timeout_s) as connection:
            connection.settimeout(greeting_timeout_s)
            return connection.recv(8).startswith(b"SSH-2.0")
    except OSError:
        return False
