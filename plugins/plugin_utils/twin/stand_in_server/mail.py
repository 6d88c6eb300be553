# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Take any mail by SMTP (RFC 5321), with any login. Nothing of it is kept."""

from __future__ import annotations

import socket
import ssl
from collections.abc import Callable
from io import BufferedIOBase

from .connections import MAX_BODY_BYTES, TIMEOUT_S

MAX_LINE_BYTES = 2**14
GREETING = b"220 stand-in ESMTP"
LOGINS = b"250 AUTH PLAIN LOGIN"
# "Username:" and "Password:", which some clients insist on.
LOGIN_PROMPTS = (b"334 VXNlcm5hbWU6", b"334 UGFzc3dvcmQ6")

Note = Callable[[str], None]
"""Gets the address of each caller that has handed a whole mail over."""


def serve_mail(context: ssl.SSLContext, note: Note, connection: socket.socket) -> None:
    """Serve a connection that may switch to TLS; raises OSError."""
    connection.settimeout(TIMEOUT_S)
    _say(connection, GREETING)
    if _converse(connection, note, offers_tls=True):
        with context.wrap_socket(connection, server_side=True) as encrypted:
            _converse(encrypted, note, offers_tls=False)


def serve_encrypted_mail(context: ssl.SSLContext, note: Note, connection: socket.socket) -> None:
    """Serve a connection that begins with TLS; raises OSError."""
    connection.settimeout(TIMEOUT_S)
    with context.wrap_socket(connection, server_side=True) as encrypted:
        _say(encrypted, GREETING)
        _converse(encrypted, note, offers_tls=False)


def _converse(connection: socket.socket, note: Note, offers_tls: bool) -> bool:
    """Answer commands until the client leaves, or starts TLS; returns whether it does that."""
    with connection.makefile("rb") as stream:
        while line := stream.readline(MAX_LINE_BYTES):
            match line.upper().split():
                case [b"EHLO", *_name]:
                    _say(connection, b"250-stand-in", *([b"250-STARTTLS"] if offers_tls else []), LOGINS)
                case [b"STARTTLS"] if offers_tls:
                    _say(connection, b"220 go ahead")
                    return True
                case [b"AUTH", mechanism, *given]:
                    for prompt in (LOGIN_PROMPTS if mechanism == b"LOGIN" else (b"334 ",))[len(given) :]:
                        _say(connection, prompt)
                        stream.readline(MAX_LINE_BYTES)
                    _say(connection, b"235 welcome")
                case [b"DATA"]:
                    _say(connection, b"354 go ahead")
                    if not _skip_mail(stream):
                        break
                    note(connection.getpeername()[0])
                    _say(connection, b"250 taken")
                case [b"QUIT"]:
                    _say(connection, b"221 bye")
                    break
                case _:
                    _say(connection, b"250 ok")
    return False


def _skip_mail(stream: BufferedIOBase) -> bool:
    """Read a mail; returns whether it has come to its end."""
    left_bytes = MAX_BODY_BYTES
    while line := stream.readline(left_bytes):
        if line.rstrip(b"\r\n") == b".":
            return True
        left_bytes -= len(line)
    return False


def _say(connection: socket.socket, *lines: bytes) -> None:
    connection.sendall(b"".join(line + b"\r\n" for line in lines))
