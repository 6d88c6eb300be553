# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find out which protocol a port of a twin speaks, and which names its web servers have."""

from __future__ import annotations

import contextlib
import http.client
import re
import socket
import ssl
import zlib
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import islice
from pathlib import Path
from typing import Any, NamedTuple, Optional
from urllib.parse import urlsplit

from ..checks.http_request import any_certificate, valid_certificate

WAIT_S = 0.7
PAGE_S = 20.0
"""An application may compile itself at its first request, and a mail server may delay its greeting."""
HANDSHAKE_S = 3.0
MAX_BYTES = 2**18
MAX_REDIRECTS = 3
MAX_FILES = 500
MAX_NAMES = 10
SETTINGS = Path("/etc")


class Greeting(NamedTuple):
    """What a client says first, and how a server of that protocol begins its reply."""

    protocol: str
    message: bytes
    reply: bytes
    wait_s: float = WAIT_S


SERVER_SPEAKS_FIRST = rb'(220|\* OK|\+OK|"IMPLEMENTATION"|INFO)[ -]'
"""How servers of SMTP, FTP, IMAP, POP3, Sieve and NATS begin. The host's own sshd is no part of the site."""
# MySQL speaks first. Redis comes before HTTP, which it would take for an attack.
GREETINGS = (
    Greeting("mysql", b"", rb"(?s)...\x00[\x0a\xff]"),
    Greeting("redis", b"*1\r\n$4\r\nPING\r\n", rb"\+PONG|-NOAUTH"),
    Greeting("postgresql", b"\x00\x00\x00\x08\x04\xd2\x16\x2f", rb"[SN]\Z"),
    Greeting("amqp", b"AMQP\x00\x00\x09\x01", rb"\x01\x00\x00"),
    Greeting("http", b"GET / HTTP/1.0\r\n\r\n", rb"HTTP/1\.", PAGE_S),
)
_NAMING_LINE = re.compile(r"(?im)^[^#\n]*?(?:server_?name|serveralias|\bhost\b)(.*)$")
_NAME = re.compile(r"(?<![\w.*/$-])(?:[a-z0-9][a-z0-9-]{0,62}\.){1,8}[a-z]{2,20}(?![\w.-])")
_ALERT = re.compile(r"TLSV1|SSLV3_ALERT")
"""How OpenSSL names a refusal by a server that does speak TLS."""
_MASTER = re.compile(rb"\$4\r\nname\r\n\$\d+\r\n([\w.-]{1,100})\r\n")


def probe_ports(check: bool, ports: list[list[Any]], names: list[str]) -> dict[str, Any]:
    """Return what each address and port speaks. A web server is asked for its own address, and each name."""
    with ThreadPoolExecutor(len(ports) or 1) as pool:
        return {"probes": list(pool.map(lambda place: _probe(place[0], place[1], names), ports))}


def served_names(check: bool, programs: list[str]) -> dict[str, Any]:
    """Return what looks like the name of a site in the settings of some programs."""
    names: dict[str, None] = {}
    folders = [SETTINGS / name for name in programs if re.fullmatch(r"\w[\w.-]*", name)]
    for path in islice((path for folder in folders for path in sorted(folder.rglob("*"))), MAX_FILES):
        if path.is_file():
            with contextlib.suppress(OSError), path.open(encoding="utf-8", errors="replace") as file:
                names |= dict.fromkeys(names_in(file.read(MAX_BYTES)))
    return {"names": list(names)[:MAX_NAMES]}


def names_in(settings: str) -> Iterator[str]:
    """Yield the domain names on the lines of a file that name a server or a host. Pure."""
    for rest in _NAMING_LINE.findall(settings):
        yield from _NAME.findall(rest.partition("#")[0].lower())


def _probe(address: str, port: int, names: Sequence[str]) -> dict[str, Any]:
    server_name = _accepted_name(address, port, names) if names else ""
    # TLS comes first, as a web server also answers plain text on such a port, with an error.
    for uses_tls in (True, False):
        for greeting in GREETINGS:
            reply = _reply(address, port, uses_tls, greeting.message, server_name, greeting.wait_s)
            if reply is None:
                break
            if first := re.match(SERVER_SPEAKS_FIRST, reply):
                return {"protocol": "greeting", "tls": uses_tls, "greeting": first[1].decode()}
            if re.match(greeting.reply, reply):
                is_open = greeting.protocol == "http" or reply.startswith(b"+PONG")
                probe = {"protocol": greeting.protocol, "tls": uses_tls, "needs_login": not is_open}
                return probe | _details(greeting.protocol, address, port, uses_tls, names)
    return {}


def _accepted_name(address: str, port: int, names: Sequence[str]) -> str:
    """Return a name for a server that refuses TLS without one of its own, as Caddy does; else nothing."""
    for name in ("", *names):
        try:
            connect(address, port, True, WAIT_S, name).close()
        except OSError as error:
            if _ALERT.match(getattr(error, "reason", None) or ""):
                continue
            return ""
        return name
    return ""


def _details(protocol: str, address: str, port: int, uses_tls: bool, names: Sequence[str]) -> dict[str, Any]:
    if protocol == "http":
        answers = [page for name in ("", *names) if (page := _page(address, port, uses_tls, name))]
        pages = [page for page in answers if "status" not in page]
        for page in pages:
            if uses_tls and page["name"] and has_valid_certificate(address, port, page["name"]):
                page["has_valid_certificate"] = True
        return {"pages": pages, "error_pages": [page for page in answers if "status" in page]}
    if protocol != "redis":
        return {}
    masters = _reply(address, port, uses_tls, b"SENTINEL masters\r\n") or b""
    master = _MASTER.search(masters)
    return {"master": master[1].decode() if master else ""}


def connect(address: str, port: int, uses_tls: bool, timeout_s: float, name: str = "") -> socket.socket:
    """Return a connection to a server, whose certificate is not verified; raises OSError."""
    plain = socket.create_connection((address, port), timeout_s)
    return any_certificate().wrap_socket(plain, server_hostname=name or None) if uses_tls else plain


def has_valid_certificate(address: str, port: int, name: str) -> bool:
    """Return whether this host trusts a server under some name."""
    try:
        with socket.create_connection((address, port), HANDSHAKE_S) as plain:
            valid_certificate().wrap_socket(plain, server_hostname=name).close()
    except (OSError, ValueError):
        return False
    return True


def _reply(
    address: str, port: int, uses_tls: bool, message: bytes, name: str = "", wait_s: float = WAIT_S
) -> Optional[bytes]:
    """Return the start of a server's reply; None if it takes no such connection."""
    try:
        connection = connect(address, port, uses_tls, WAIT_S, name)
    except (OSError, ssl.SSLError):
        return None
    with connection, contextlib.suppress(OSError):
        connection.settimeout(wait_s)
        connection.sendall(message)
        return connection.recv(MAX_BYTES)
    return b""


def _page(address: str, port: int, uses_tls: bool, name: str) -> Optional[dict[str, Any]]:
    """Return the start page of a name, after any redirects within the same server; None if it has none.

    Only a server's error has a `status`.
    """
    path = "/"
    for _redirect in range(MAX_REDIRECTS + 1):
        try:
            with contextlib.closing(http.client.HTTPConnection(address, port)) as server:
                server.sock = connect(address, port, uses_tls, PAGE_S, name)
                server.request("GET", path, headers={"Host": name} if name else {})
                answer = server.getresponse()
                body = answer.read(MAX_BYTES)
            target = urlsplit(answer.getheader("Location", ""))
        except (OSError, ValueError, http.client.HTTPException):
            return None
        if answer.status // 100 == 2:
            return {"name": name, "path": path, "checksum": zlib.crc32(body)}
        if answer.status // 100 == 5:
            return {"name": name, "path": path, "status": answer.status}
        is_same_scheme = target.scheme in ("", "https" if uses_tls else "http")
        if not (
            target.path.startswith("/") and is_same_scheme and target.hostname in (None, name or address)
        ):
            return None
        path = f"{target.path}?{target.query}" if target.query else target.path
    return None
