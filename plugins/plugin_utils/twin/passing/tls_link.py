# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""TLS between a client in a twin and the proxy, which answers with the twin's own authority."""

from __future__ import annotations

import contextlib
import os
import socket
import ssl
import threading
from collections.abc import Callable
from typing import Any

from ....module_utils.linux.descriptors import open_memory_file
from ..stand_in_server.authority import Issuer

HANDSHAKE = b"\x16"
ACCESS_DENIED = b"\x15\x03\x03\x00\x02\x02\x31"
CHUNK_BYTES = 2**16
DISTRUSTING_ALERTS = (
    "ALERT_UNKNOWN_CA", "ALERT_BAD_CERTIFICATE", "ALERT_CERTIFICATE_UNKNOWN", "ALERT_UNSUPPORTED_CERTIFICATE",
)  # fmt: skip


def read_greeting(connection: socket.socket) -> tuple[bytes, str | None]:
    """Return the bytes of a client's first TLS message, and the server name in it; raises OSError."""
    names: list[str | None] = []

    def note_name(_socket: Any, name: str | None, _context: Any) -> int:
        names.append(name)
        return ssl.ALERT_DESCRIPTION_ACCESS_DENIED

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.sni_callback = note_name
    incoming = ssl.MemoryBIO()
    parser = context.wrap_bio(incoming, ssl.MemoryBIO(), server_side=True)
    greeting = b""
    while chunk := connection.recv(2**14):
        greeting += chunk
        incoming.write(chunk)
        try:
            parser.do_handshake()
        except ssl.SSLWantReadError:
            continue
        except ssl.SSLError:
            break
    return greeting, next(iter(names), None)


def is_distrust(error: OSError) -> bool:
    """Return whether a client has ended TLS with an alert about the certificate."""
    return isinstance(error, ssl.SSLError) and (error.reason or "").endswith(DISTRUSTING_ALERTS)


class Identities:
    """A certificate for each host that the proxy answers for. The issuer may be created only then."""

    def __init__(self, issuer: Callable[[], str]):
        self._issuer = issuer
        self._lock = threading.Lock()
        self._contexts: dict[str, ssl.SSLContext] = {}

    def of(self, host: str) -> ssl.SSLContext:
        """Return the context of a server for a host; raises OSError."""
        with self._lock:
            if host not in self._contexts:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.set_alpn_protocols(["http/1.1"])
                # Python loads a key only from a file. This one is on no disk.
                with os.fdopen(open_memory_file("identity"), "w", encoding="ascii") as file:
                    file.write(Issuer(self._issuer()).server_identity(host))
                    file.flush()
                    context.load_cert_chain(f"/proc/self/fd/{file.fileno()}")
                self._contexts[host] = context
            return self._contexts[host]


class TlsStream:
    """The server's end of TLS on a socket from which the greeting has been read. Methods raise OSError."""

    def __init__(self, connection: socket.socket, greeting: bytes, context: ssl.SSLContext):
        self._connection = connection
        self._incoming = ssl.MemoryBIO()
        self._outgoing = ssl.MemoryBIO()
        self._incoming.write(greeting)
        self._tls = context.wrap_bio(self._incoming, self._outgoing, server_side=True)

    def recv(self, size: int, /) -> bytes:
        """Return the next bytes; none at the end. The first call completes the handshake."""
        try:
            return self._complete(lambda: self._tls.read(size))
        except ssl.SSLEOFError, ssl.SSLZeroReturnError:
            return b""

    def sendall(self, data: bytes, /) -> None:
        """Send all bytes."""
        self._complete(lambda: self._tls.write(data))

    def finish(self) -> None:
        """Tell the client that nothing was cut off, without waiting for its reply."""
        with contextlib.suppress(ssl.SSLError):
            self._tls.unwrap()
        self._flush()

    def _complete[Result](self, step: Callable[[], Result]) -> Result:
        while True:
            try:
                result = step()
            except ssl.SSLWantReadError:
                self._flush()
                if chunk := self._connection.recv(CHUNK_BYTES):
                    self._incoming.write(chunk)
                else:
                    self._incoming.write_eof()
            else:
                self._flush()
                return result

    def _flush(self) -> None:
        if self._outgoing.pending:
            self._connection.sendall(self._outgoing.read())
