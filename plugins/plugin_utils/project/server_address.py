# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The server of `testbed try`: its address as people copy it, and whether it speaks TLS."""

from __future__ import annotations

import contextlib
import re
import socket
import ssl
from typing import NamedTuple
from urllib.parse import urlsplit

from ...module_utils.mistake import Mistake
from ..inputs.validation import InputError
from ..system.clients import Driver, Sql
from ..system.system_model import System

PORTS = {
    "http": 80, "https": 443, "redis": 6379, "rediss": 6379, "amqp": 5672, "amqps": 5671, "postgres": 5432,
    "postgresql": 5432, "mysql": 3306,
}  # fmt: skip
ALLOWED = "allowed: HOST:PORT or the URL of a running server"


class Server(NamedTuple):
    """Where a server listens; `unused` names the other parts of its URL."""

    host: str
    port: int
    unused: list[str]


def find_server(given: str, system: System, timeout_s: float) -> Server:
    """Return the server at an address or a URL; raises InputError unless it fits the client."""
    address = re.sub(r"^(\w+://)?.*@", r"\1", given.strip())
    shown = address.partition("?")[0]  # without passwords
    try:
        url = urlsplit(address if "://" in address else f"//{address}")
        host = url.hostname or "127.0.0.1"
        port = url.port or PORTS.get(url.scheme) or system.ports["client"]
        socket.create_connection((host, port), timeout_s).close()
    except (OSError, ValueError, KeyError) as error:
        raise InputError(Mistake("server", f"given {shown!r} ({error}); {ALLOWED}")) from None
    client = system.client
    is_plain = isinstance(client, Driver) and not client.tls and not isinstance(client, Sql)
    if is_plain and (url.scheme in ("https", "rediss", "amqps") or _speaks_tls(host, port, timeout_s)):
        remedy = "give the client in system.yml `tls: {ca: FILE}`, or `tls: {verify: false}`"
        raise InputError(Mistake("server", f"given {shown!r}, which speaks TLS; {remedy}"))
    if isinstance(client, Driver) and client.tls and url.scheme in ("http", "redis", "amqp"):
        raise InputError(
            Mistake("server", given=repr(shown), allowed=f"{url.scheme}s://, as the client has tls")
        )
    parts = {"login": "@" in given, "path": url.path.strip("/"), "query": url.query}
    return Server(host, port, [name for name, part in parts.items() if part])


def _speaks_tls(host: str, port: int, timeout_s: float) -> bool:
    """Whether a server answers the start of a handshake with a TLS record; a plain server may just wait."""
    hello = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(ssl.MemoryBIO(), hello, False, host).do_handshake()
    with contextlib.suppress(OSError), socket.create_connection((host, port), timeout_s) as connection:
        connection.sendall(hello.read())
        return connection.recv(2) in (b"\x16\x03", b"\x15\x03")  # a handshake, or an alert
    return False
