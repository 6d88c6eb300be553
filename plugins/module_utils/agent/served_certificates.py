# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask this host's own ports for their certificates, with TLS or with STARTTLS."""

from __future__ import annotations

import base64
import contextlib
import re
import socket
import subprocess
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Optional

from ..checks.http_request import any_certificate
from .enrolment import require_own_host

ANSWER_S = 5.0
GREETING_S = 1.5
SLOW_GREETING_S = 15.0
"""A server for mail may test a client's patience first."""
MAIL_PORTS = (25, 587)
PIECE_BYTES = 2**14
POSTGRESQL_REQUEST = b"\x00\x00\x00\x08\x04\xd2\x16\x2f"
MYSQL_REQUEST = b"\x20\x00\x00\x01" + b"\x00\x8a\x00\x00" + b"\x00\x00\x00\x01" + b"\x21" + bytes(23)
DIALOGUES = (
    (rb"220.*FTP", [(b"AUTH TLS\r\n", rb"234")]),
    (rb"220", [(b"EHLO testbed.invalid\r\n", rb"(?m)^250 "), (b"STARTTLS\r\n", rb"220")]),
    (rb"\* OK", [(b"a STARTTLS\r\n", rb"(?m)^a OK")]),
    (rb"\+OK", [(b"STLS\r\n", rb"\+OK")]),
    (rb'"IMPLEMENTATION"', [(b"STARTTLS\r\n", rb"(?m)^OK")]),
    (rb"(?s)...\x00\x0a", [(MYSQL_REQUEST, None)]),
    (rb"\Z", [(POSTGRESQL_REQUEST, rb"S\Z")]),
)
"""By the start of a server's greeting, each message that leads to TLS with the reply that it must get."""
LAST_LINES = {b"220-": rb"(?m)^220 ", b'"IMP': rb"(?m)^OK"}
"""How a greeting of several lines ends."""


def served_certificates(check: bool, address: str, ports: list[int], names: list[str]) -> dict[str, Any]:
    """List each port with each name and the certificate for it. `address` is this host's in the site."""
    require_own_host()
    places = {(port, own) for port in ports for own in _listening_addresses(port) or [""]}
    targets = sorted({(port, own or address) for port, own in places})
    with _reachable([own for _port, own in targets]), ThreadPoolExecutor(16) as pool:
        answers = pool.map(lambda target: _ask_port(target[1], target[0], names), targets)
        return {"served": [entry for entries in answers for entry in entries]}


def _listening_addresses(port: int) -> list[str]:
    """Return the IPv4 addresses on which a port is open; an empty one stands for all."""
    command = ["ss", "--no-header", "--listening", "--tcp", "--numeric", f"sport = :{port}"]
    lines = subprocess.run(command, capture_output=True, text=True, timeout=20).stdout.splitlines()
    bound = (line.split()[3].rpartition(":")[0].partition("%")[0] for line in lines)
    return [
        "" if own in ("0.0.0.0", "*", "[::]") else own for own in bound if own == "[::]" or ":" not in own
    ]


@contextlib.contextmanager
def _reachable(addresses: Sequence[str]) -> Iterator[None]:
    """Let this host answer its own calls to some addresses.

    A standby may listen on a floating address that it does not have. The call would reach the active host.
    """

    def route(verb: str, address: str) -> None:
        subprocess.run(["ip", "route", verb, "local", address, "dev", "lo"], capture_output=True, timeout=20)

    def is_local(address: str) -> bool:
        done = subprocess.run(["ip", "route", "get", address], capture_output=True, timeout=20)
        return done.stdout.startswith(b"local ")

    with contextlib.ExitStack() as stack:
        for address in (address for address in set(addresses) if not is_local(address)):
            stack.callback(route, "del", address)
            route("add", address)
        yield


def _ask_port(address: str, port: int, names: Sequence[str]) -> list[list[Any]]:
    for start in (_at_once, _by_dialogue):
        served = []
        for name in names:
            try:
                certificate = _certificate(address, port, name, start)
            except NoTls:
                break
            if certificate:
                served.append([port, name, base64.b64encode(certificate).decode()])
        if served:
            return served
    return []


class NoTls(Exception):
    """A port does not begin TLS in some way, whichever name it is asked for."""


def _certificate(
    address: str, port: int, name: str, start: Callable[[socket.socket], None]
) -> Optional[bytes]:
    """Return the certificate for a name; None if the server refuses that name. Raises NoTls."""
    try:
        with socket.create_connection((address, port), ANSWER_S) as plain:
            start(plain)
            with any_certificate().wrap_socket(plain, server_hostname=name or None) as encrypted:
                return encrypted.getpeercert(binary_form=True)
    except OSError as error:
        if "ALERT" in (getattr(error, "reason", None) or "") or "TLSV1" in str(error):
            return None
        raise NoTls from None


def _at_once(_connection: socket.socket) -> None:
    """Do nothing: the port speaks TLS from its first byte."""


def _by_dialogue(connection: socket.socket) -> None:
    """Ask a server to begin TLS, in the protocol that its greeting shows; raises NoTls or OSError."""
    connection.settimeout(SLOW_GREETING_S if connection.getpeername()[1] in MAIL_PORTS else GREETING_S)
    greeting = b""
    with contextlib.suppress(socket.timeout):
        greeting = connection.recv(PIECE_BYTES)
    if last_line := LAST_LINES.get(greeting[:4]):
        _read_until(connection, last_line, greeting)
    connection.settimeout(ANSWER_S)
    steps = next((steps for start, steps in DIALOGUES if re.match(start, greeting)), None)
    if steps is None:
        raise NoTls
    for message, reply in steps:
        connection.sendall(message)
        if reply:
            _read_until(connection, reply)


def _read_until(connection: socket.socket, wanted: bytes, read: bytes = b"") -> None:
    while not re.search(wanted, read):
        piece = connection.recv(PIECE_BYTES)
        if not piece or len(read) > PIECE_BYTES:
            raise NoTls
        read += piece
