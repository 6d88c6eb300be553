# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the requests of one connection, and write their answers. Nothing is logged: a URL may be a secret."""

from __future__ import annotations

import socket
import ssl
import tempfile
from collections.abc import Callable
from functools import lru_cache
from http.server import BaseHTTPRequestHandler
from io import BufferedIOBase
from typing import Any

from .authority import Issuer
from .messages import Answer, Request, is_host_name

TIMEOUT_S = 60
MAX_BODY_BYTES = 2**24
MAX_LINE_BYTES = 1024

Responder = Callable[[Request], Answer]


def serve_http(respond: Responder, connection: socket.socket) -> None:
    """Serve a connection until it ends; raises OSError."""
    connection.settimeout(TIMEOUT_S)
    _Exchanges(connection, connection.getpeername(), respond)  # type: ignore[arg-type]


def serve_https(context: ssl.SSLContext, respond: Responder, connection: socket.socket) -> None:
    """Serve a connection with TLS until it ends; raises OSError."""
    connection.settimeout(TIMEOUT_S)
    with context.wrap_socket(connection, server_side=True) as encrypted:
        serve_http(respond, encrypted)
        encrypted.settimeout(1)
        encrypted.unwrap()  # some clients take a close without TLS's own for an attack


def server_context(issuer: Issuer, plays: Callable[[str], bool], default_host: str = "") -> ssl.SSLContext:
    """Return a context that has a certificate for each host that the server `plays`.

    Any other client is refused, or gets that of the `default_host`.
    """

    @lru_cache(maxsize=256)
    def context_of(host: str) -> ssl.SSLContext:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        with tempfile.NamedTemporaryFile("w") as file:
            print(issuer.server_identity(host), file=file, flush=True)
            context.load_cert_chain(file.name)
        return context

    def choose_certificate(connection: Any, name: str | None, _context: Any) -> int | None:
        host = _plain_host(name or "")
        host = host if host and plays(host) else default_host
        if not host:
            return ssl.ALERT_DESCRIPTION_UNRECOGNIZED_NAME
        connection.context = context_of(host)
        return None

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.sni_callback = choose_certificate
    return context


def _plain_host(given: str) -> str:
    """Return a host's name without its port; empty if it is no name."""
    host = given.partition(":")[0].lower().removesuffix(".")
    return host if is_host_name(host) else ""


def read_chunks(stream: BufferedIOBase) -> bytes:
    """Return a body that is sent in chunks; raises ValueError if it is malformed or too long."""
    body = bytearray()
    while length := int(stream.readline(MAX_LINE_BYTES).partition(b";")[0], 16):
        if not 0 < length <= MAX_BODY_BYTES - len(body):
            raise ValueError("the body is too long")
        body += stream.read(length)
        stream.readline(MAX_LINE_BYTES)
    while stream.readline(MAX_LINE_BYTES).strip():  # trailing headers
        pass
    return bytes(body)


class _Exchanges(BaseHTTPRequestHandler):
    """The requests of one connection; `server` answers them."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Any

    def _serve(self) -> None:
        try:
            body = self._read_body()
        except ValueError:
            self.send_error(400, "the body is malformed, or longer than 16 MB")
            return
        host = _plain_host(self.headers.get("Host", ""))
        agent = self.headers.get("User-Agent", "")
        answer: Answer = self.server(
            Request(self.client_address[0], host, self.command, self.path, body, agent)
        )
        self.send_response(answer.status)
        for name, value in answer.headers.items():
            self.send_header(name, value)
        if answer.status != 204:
            self.send_header("Content-Type", answer.content_type)
            self.send_header("Content-Length", str(len(answer.body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(answer.body)

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = _serve

    def _read_body(self) -> bytes:
        if self.headers.get("Transfer-Encoding", "").lower() == "chunked":
            return read_chunks(self.rfile)
        length = int(self.headers.get("Content-Length", 0))
        if not 0 <= length <= MAX_BODY_BYTES:
            raise ValueError("the body is too long")
        return self.rfile.read(length)

    def log_message(self, *_arguments: Any) -> None:
        """Log nothing."""
