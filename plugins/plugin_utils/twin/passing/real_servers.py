# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Every connection that leaves a twin is made here, and none leads into the original site."""

from __future__ import annotations

import base64
import contextlib
import http.client
import socket
import ssl
import urllib.request
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, NamedTuple
from urllib.parse import SplitResult, unquote, urlsplit

from ..downloads import WEB_PORTS, DownloadRules
from .http_link import Answer, BrokenMessage, ServerLink
from .reads import Request, write_in

CONNECT_S = 60
SILENCE_S = 600
"""A server may pack a large repository, or fetch a layer itself, before it answers."""


class Origin(NamedTuple):
    """A server as a URL names it."""

    scheme: str
    host: str
    port: int

    @property
    def authority(self) -> str:
        """Its name in the header `Host`."""
        return self.host if self.port == WEB_PORTS[self.scheme] else f"{self.host}:{self.port}"


class InSite(OSError):
    """A name leads to one of the original site's hosts or networks."""

    def __init__(self, host: str, port: int):
        super().__init__(f"{host} belongs to the real site")
        self.host = host
        self.port = port


def leads_into_site(host: str, rules: DownloadRules) -> bool:
    """Return whether this machine resolves a name to one of the original site's hosts or networks."""
    return rules.is_original(host) or _is_any_in_site(_resolve(host), rules)


def _resolve(host: str) -> Sequence[Any]:
    try:
        return socket.getaddrinfo(host, None, type=socket.SOCK_STREAM, flags=socket.AI_CANONNAME)
    except OSError, UnicodeError:  # only this machine's own proxy may know it
        return []


def _is_any_in_site(answers: Sequence[Any], rules: DownloadRules) -> bool:
    return any(
        rules.is_in_site(str(address[0])) or rules.is_original(real_name)
        for _family, _type, _protocol, real_name, address in answers
    )


def verifying_context(authorities: Iterable[str]) -> ssl.SSLContext:
    """Return a context that checks a server's name and certificate, and trusts only these authorities."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # a listed authority need not be a root
    for certificate in authorities:
        with contextlib.suppress(ssl.SSLError, TypeError):  # a damaged one vouches for no server
            context.load_verify_locations(cadata=certificate)
    return context


@dataclass(frozen=True)
class RealServers:
    """The way to the outside. Every method raises OSError, such as InSite or SSLCertVerificationError."""

    rules: DownloadRules
    upstream: Mapping[str, str] = field(default_factory=dict)
    """This machine's own proxies, by scheme."""
    authorities: Callable[[], Iterable[str]] = tuple
    """Returns the certificates by which a real server is verified."""
    connect_s: float = CONNECT_S

    @cached_property
    def _context(self) -> ssl.SSLContext:
        return verifying_context(self.authorities())

    def proxy_for(self, origin: Origin) -> SplitResult | None:
        """Return this machine's proxy, if it needs one for a server."""
        url = self.upstream.get(origin.scheme)
        if not url or urllib.request.proxy_bypass(origin.host):
            return None
        return urlsplit(url if "://" in url else f"http://{url}")

    def connect(self, origin: Origin) -> socket.socket:
        """Return a connection without TLS. For plain HTTP, it may be one to this machine's proxy."""
        answers = [] if self.rules.is_original(origin.host) else _resolve(origin.host)
        if self.rules.is_original(origin.host) or _is_any_in_site(answers, self.rules):
            raise InSite(origin.host, origin.port)
        if proxy := self.proxy_for(origin):
            return self._connect_by(proxy, origin)
        failure = OSError("its name is unknown")
        for *_kind, address in answers:  # a second look-up could give addresses that were not checked
            try:
                return socket.create_connection((address[0], origin.port), self.connect_s)
            except OSError as error:
                failure = error
        raise failure

    def open(self, origin: Origin) -> socket.socket:
        """Return a connection for requests. With https, the server has been verified."""
        connection = self.connect(origin)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if origin.scheme == "https":
            return self._secure(connection, origin.host)
        proxy = self.proxy_for(origin)
        if proxy and proxy.scheme == "https":
            return self._secure(connection, proxy.hostname or "")
        return connection

    def _secure(self, connection: socket.socket, host: str) -> socket.socket:
        with connection:  # the result takes its descriptor over
            try:
                return self._context.wrap_socket(connection, server_hostname=host)
            except UnicodeError:
                raise OSError("its name is invalid") from None

    def _connect_by(self, proxy: SplitResult, origin: Origin) -> socket.socket:
        try:
            port = proxy.port or WEB_PORTS.get(proxy.scheme)
            link = http.client.HTTPConnection(proxy.hostname or "", port, self.connect_s)
            if origin.scheme == "https":
                link.set_tunnel(origin.host, origin.port, _login_of(proxy))
            link.connect()
        except http.client.HTTPException, ValueError:  # the text may quote the proxy's password
            raise BrokenMessage("this machine's proxy cannot be used") from None
        connection: socket.socket = link.sock
        return connection


def _login_of(proxy: SplitResult) -> dict[str, str]:
    if not proxy.username:
        return {}
    login = f"{unquote(proxy.username)}:{unquote(proxy.password or '')}"
    return {"Proxy-Authorization": f"Basic {base64.b64encode(login.encode()).decode()}"}


class Session:
    """The requests of one client. It keeps the last connection, to save a handshake for each file."""

    def __init__(self, servers: RealServers):
        self._servers = servers
        self._origin: Origin | None = None
        self._connection: socket.socket | None = None
        self._link: ServerLink | None = None

    def ask(self, origin: Origin, request: Request) -> Answer:
        """Return a server's answer; raises OSError."""
        # The server may have closed a kept connection. Only a read can safely be sent twice.
        if self._link and self._origin == origin and self._link.is_ready_for_more() and not write_in(request):
            with contextlib.suppress(OSError):
                return self._send(self._link, origin, request)
        self.close()
        self._connection = self._servers.open(origin)
        self._connection.settimeout(SILENCE_S)
        self._origin = origin
        self._link = ServerLink(self._connection)
        return self._send(self._link, origin, request)

    def close(self) -> None:
        """Close the kept connection."""
        if self._connection:
            self._connection.close()
        self._link = None

    def _send(self, link: ServerLink, origin: Origin, request: Request) -> Answer:
        headers = [("Host", origin.authority)]
        if origin.scheme == "http" and (proxy := self._servers.proxy_for(origin)):
            url = f"http://{origin.authority}{request.target}"
            return link.ask(request, url, [*headers, *_login_of(proxy).items()])
        return link.ask(request, request.target, headers)
