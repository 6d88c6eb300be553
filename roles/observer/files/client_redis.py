# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The ready-made client for Redis. It uses only the parser of hiredis, as full libraries retry commands."""

from __future__ import annotations

import socket
from typing import Any

import hiredis

from ....plugins.module_utils.load.placeholders import as_text, filled
from .client_described import Blocking, Data, Failed, Refused, arguments_of, decoded
from .client_tls import tls_of

# Errors with which a server rejects a command before it writes anything.
REJECTIONS = (
    "ASK",
    "BUSY",
    "CLUSTERDOWN",
    "LOADING",
    "MASTERDOWN",
    "MOVED",
    "NOAUTH",
    "NOREPLICAS",
    "READONLY",
)


class Session:
    """One connection."""

    usable = True

    def __init__(self, description: Data, host: str, port: int, timeout_s: float) -> None:
        self.socket, self._reader = socket.create_connection((host, port), timeout_s), hiredis.Reader()
        self._value_size = description["value_size"]
        if tls := tls_of(description):
            self.socket = tls.context.wrap_socket(self.socket, server_hostname=tls.server_name or host)
        if description["password"]:
            self.ask(["AUTH", description["password"]])

    def perform(self, operation: Data, key: str, value: Any) -> Any:
        """Send one command."""
        answer = decoded(self.ask(filled(operation["command"], arguments_of(key, value, self._value_size))))
        if operation["refusals"] and as_text(answer) in operation["refusals"]:
            raise Refused(operation["refusals"][as_text(answer)])
        return answer

    def ask(self, command: list[Any]) -> Any:
        """Send the words of a command, and return its answer; raises the server's error."""
        words = [as_text(word).encode() for word in command]
        self.socket.sendall(
            b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
        )
        while (answer := self._reader.gets()) is False:
            data = self.socket.recv(65536)
            if not data:
                raise ConnectionError("connection-lost")
            self._reader.feed(data)
        if isinstance(answer, Exception):
            raise Failed(answer) if str(answer).partition(" ")[0] in REJECTIONS else answer
        return answer

    def close(self) -> None:
        """Close the connection."""
        self.socket.close()


class Client(Blocking):
    """A client for Redis."""

    session = Session
