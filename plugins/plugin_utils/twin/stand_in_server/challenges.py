# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check the answer to a challenge as an authority would, but only at the twin's own addresses."""

from __future__ import annotations

import contextlib
import http.client
import socket
import ssl
import time
from collections import deque
from collections.abc import Callable, Sequence
from typing import NamedTuple
from urllib.parse import urljoin, urlsplit

from cryptography import x509

ANSWER_S = 3.0
ALL_ANSWERS_S = 20.0
MAX_BYTES = 1024
PORTS = {"http": 80, "https": 443}
ALPN_PROTOCOL = "acme-tls/1"
ALPN_EXTENSION = "1.3.6.1.5.5.7.1.31"


class Checked(NamedTuple):
    """The `address` that has answered a challenge, or else the `problem` at the first one."""

    address: str = ""
    problem: str = ""


def check_challenge(kind: str, name: str, token: str, places_of: Callable[[str], Sequence[str]]) -> Checked:
    """Ask in turn each address to which the name may lead, and likewise for the name in a redirect."""
    problem = ""
    deadline_s = time.monotonic() + ALL_ANSWERS_S
    first_url = f"http://{name}/.well-known/acme-challenge/{token}"
    waiting = deque((address, first_url) for address in places_of(name))
    seen = set(waiting)
    while waiting and time.monotonic() < deadline_s:
        address, url = waiting.popleft()
        try:
            target = _ask_by_http(address, url, token) if kind == "http-01" else _ask_by_alpn(address, name)
        except (OSError, ValueError, http.client.HTTPException) as error:
            problem = problem or f"{address}: {getattr(error, 'strerror', None) or error}"
            continue
        if not target:
            return Checked(address=address)
        others = sorted(places_of(urlsplit(target).hostname or ""), key=lambda other: other != address)
        further = [(other, target) for other in others if (other, target) not in seen]
        seen.update(further)
        waiting.extendleft(reversed(further))
    return Checked(problem=problem or "its redirects have no end")


def _ask_by_http(address: str, url: str, token: str) -> str:
    """Return the target of a redirect, or nothing if the token is there; raises an error otherwise."""
    parts = urlsplit(url)
    if parts.scheme not in PORTS or parts.port not in (None, *PORTS.values()):
        raise ValueError("a redirect leads to another port than 80 and 443")
    port = parts.port or PORTS[parts.scheme]
    with contextlib.closing(http.client.HTTPConnection(address, port, timeout=ANSWER_S)) as server:
        server.connect()
        if parts.scheme == "https":
            server.sock = _any_certificate().wrap_socket(server.sock, server_hostname=parts.hostname)
        path = f"{parts.path or '/'}?{parts.query}".removesuffix("?")
        server.request("GET", path, headers={"Host": parts.netloc})
        answer = server.getresponse()
        body = answer.read(MAX_BYTES)
    if answer.status // 100 == 3 and (location := answer.getheader("Location")):
        return urljoin(url, location)
    shown = url.replace(token, "TOKEN")[:200]
    if answer.status != 200:
        raise ValueError(f"{shown} has the status {answer.status}")
    if not body.strip().startswith(f"{token}.".encode()):
        raise ValueError(f"{shown} does not have the token")
    return ""


def _ask_by_alpn(address: str, name: str) -> str:
    """Return nothing if a server has the certificate of a challenge; raises an error otherwise."""
    context = _any_certificate()
    context.set_alpn_protocols([ALPN_PROTOCOL])
    with (
        socket.create_connection((address, PORTS["https"]), ANSWER_S) as plain,
        context.wrap_socket(plain, server_hostname=name) as encrypted,
    ):
        certificate = x509.load_der_x509_certificate(encrypted.getpeercert(binary_form=True) or b"")
        is_agreed = encrypted.selected_alpn_protocol() == ALPN_PROTOCOL
    if not (is_agreed and any(one.oid.dotted_string == ALPN_EXTENSION for one in certificate.extensions)):
        raise ValueError("port 443 does not answer the challenge by ALPN")
    return ""


def _any_certificate() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context
