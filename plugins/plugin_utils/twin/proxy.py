# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The only way out of a twin: a proxy for HTTP and TLS that runs outside the seal while a playbook does.

Nodes need no setting for it. Every outside name resolves to the site's router, where the proxy's sockets are.
The proxy learns the wanted host from the request's `Host` header, or from the server name in TLS's greeting.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import http.client
import re
import shutil
import socket
import ssl
import tempfile
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

from .downloads import DownloadRules, entry_for, never_changes
from .serving import relay

TIMEOUT_S = 60
TLS_HANDSHAKE = b"\x16"
TLS_ACCESS_DENIED = b"\x15\x03\x03\x00\x02\x02\x31"
MAX_BODY_BYTES = 64 * 2**20
# Headers about one connection, which a proxy does not pass on (RFC 9110, 7.6.1).
HOP_BY_HOP = ("connection", "keep-alive", "proxy-connection", "te", "transfer-encoding", "upgrade")
_HOST_NAME = re.compile(r"[a-z0-9_][a-z0-9_.-]{0,252}")


def stays_closed(_host: str, _port: int, _client: socket.socket) -> bool:
    """Return False: there is no user who could open a host."""
    return False


def leads_into_site(host: str, rules: DownloadRules) -> bool:
    """Return whether this machine resolves a name to one of the original site's hosts or networks."""
    try:
        answers = socket.getaddrinfo(host, None, socket.AF_INET, flags=socket.AI_CANONNAME)
    except (OSError, UnicodeError):  # only this machine's own proxy may know it
        return False
    return any(
        rules.is_in_site(str(address[0])) or real_name.lower() in rules.original_names
        for _family, _type, _protocol, real_name, address in answers
    )


@dataclass(frozen=True)
class Proxy:
    """The rules and the cache of one proxy; `upstream` has this machine's own proxies by scheme."""

    rules: DownloadRules
    cache: Path
    upstream: Mapping[str, str]
    on_blocked: Callable[[str], None]
    on_unlisted: Callable[[str, int, socket.socket], bool] = stays_closed
    """Returns whether a client may reach a host that the rules lack. It may hold the client for minutes."""

    def handle(self, connection: socket.socket) -> None:
        """Serve one connection from the twin."""
        connection.settimeout(TIMEOUT_S)
        first = connection.recv(1, socket.MSG_PEEK)
        if first == TLS_HANDSHAKE:
            self._tunnel(connection)
        elif first:
            _Request(connection, connection.getpeername(), self)  # type: ignore[arg-type]

    def admits(self, host: str, port: int, client: socket.socket) -> bool:
        """Return whether a host is open, and is not one of the original site's."""
        if not _HOST_NAME.fullmatch(host):
            return False
        is_open = self.rules.allows(host, port) or self.on_unlisted(host, port, client)
        return is_open and not leads_into_site(host, self.rules)

    def block(self, host: str, port: int) -> str:
        """Report a blocked host, and return its name as `twin.downloads` would need it."""
        name = entry_for(host if _HOST_NAME.fullmatch(host) else "an invalid name", port)
        self.on_blocked(name)
        return name

    def _tunnel(self, connection: socket.socket) -> None:
        address, port = connection.getsockname()
        greeting, name = read_greeting(connection)
        host = (name or address).lower()
        if not (self.rules.is_encrypted_source(host, port) or self.admits(host, port, connection)):
            self.block(host, port)
            connection.sendall(TLS_ACCESS_DENIED)
            return
        with self._connect(host, port) as far:
            far.sendall(greeting)
            relay(connection, far)

    def _connect(self, host: str, port: int) -> socket.socket:
        """Connect to a host, through this machine's own proxy if it has one; raises OSError."""
        if "https" not in self.upstream or urllib.request.proxy_bypass(host):
            return socket.create_connection((host, port), TIMEOUT_S)
        url = self.upstream["https"]
        proxy = urlsplit(url if "://" in url else f"http://{url}")
        headers = {}
        if proxy.username:
            login = f"{unquote(proxy.username)}:{unquote(proxy.password or '')}"
            headers["Proxy-Authorization"] = f"Basic {base64.b64encode(login.encode()).decode()}"
        tunnel = http.client.HTTPConnection(proxy.hostname or "", proxy.port, TIMEOUT_S)
        tunnel.set_tunnel(host, port, headers)
        tunnel.connect()
        return tunnel.sock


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


class _KeepRedirects(urllib.request.HTTPRedirectHandler):
    """Leaves a redirect to the client, so that the rules apply to its target too."""

    def redirect_request(self, *_arguments: Any) -> None:
        return None


class _Request(BaseHTTPRequestHandler):
    """The HTTP requests of one connection."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Any

    def _serve(self) -> None:
        proxy: Proxy = self.server
        address, port = self.connection.getsockname()
        host = self.headers.get("Host", address).partition(":")[0].lower()
        url = f"http://{host}{self.path}" if port == 80 else f"http://{host}:{port}{self.path}"
        try:
            if self.command in ("GET", "HEAD") and proxy.rules.is_package_file(host, port, self.path):
                self._serve_package_file(proxy, url)
            elif self.path.startswith("/") and proxy.admits(host, port, self.connection):
                self._forward(proxy, url)
            else:
                self.send_error(HTTPStatus.FORBIDDEN, f"{proxy.block(host, port)} is not in twin.downloads")
        except (urllib.error.URLError, http.client.HTTPException, ValueError):
            self.send_error(HTTPStatus.BAD_GATEWAY, "the controller cannot fetch this")

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = do_CONNECT = _serve

    def _serve_package_file(self, proxy: Proxy, url: str) -> None:
        """Answer with a file of an archive. Of the client's headers, only a date reaches the archive."""
        cached = proxy.cache / hashlib.sha256(url.encode()).hexdigest()
        if not cached.exists():
            is_kept = never_changes(self.path) and self.command == "GET"
            since = "" if is_kept else self.headers.get("If-Modified-Since", "")
            headers = {"If-Modified-Since": since} if re.fullmatch(r"[\w ,:]{29}", since) else {}
            with _fetch(proxy, urllib.request.Request(url, None, headers, method=self.command)) as answer:
                if not (is_kept and answer.status == HTTPStatus.OK):
                    self._pass_on(answer)
                    return
                _store(answer, cached)
        with cached.open("rb") as file:
            self.send_response(HTTPStatus.OK)
            self.send_header("Content-Length", str(cached.stat().st_size))
            self.end_headers()
            if self.command == "GET":
                self.connection.sendfile(file)

    def _forward(self, proxy: Proxy, url: str) -> None:
        length = int(self.headers.get("Content-Length", 0))
        if "Transfer-Encoding" in self.headers or not 0 <= length <= MAX_BODY_BYTES:
            self.send_error(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, "a twin sends at most 64 MB, in one piece")
            return
        headers = {name: value for name, value in self.headers.items() if name.lower() not in HOP_BY_HOP}
        request = urllib.request.Request(url, self.rfile.read(length) or None, headers, method=self.command)
        with _fetch(proxy, request, _KeepRedirects()) as answer:
            self._pass_on(answer)

    def _pass_on(self, answer: Any) -> None:
        self.send_response_only(answer.status, answer.reason)
        for name, value in answer.headers.items():
            if name.lower() not in HOP_BY_HOP:
                self.send_header(name, value)
        if "Content-Length" not in answer.headers and answer.status != HTTPStatus.NOT_MODIFIED:
            self.send_header("Connection", "close")
        self.end_headers()
        shutil.copyfileobj(answer, self.wfile)

    def log_message(self, *_arguments: Any) -> None:
        """Log nothing: a URL may hold a secret."""


@contextlib.contextmanager
def _fetch(proxy: Proxy, request: urllib.request.Request, *handlers: Any) -> Iterator[Any]:
    """Yield the answer to a request, whatever its status; raises URLError."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler(dict(proxy.upstream)), *handlers)
    try:
        answer = opener.open(request, timeout=TIMEOUT_S)
    except urllib.error.HTTPError as error:
        answer = error
    with answer:
        yield answer


def _store(answer: Any, path: Path) -> None:
    """Put an answer into the cache, if it is whole; raises IncompleteRead or OSError."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=path.parent) as folder:
        fresh = Path(folder, path.name)
        with fresh.open("wb") as file:
            shutil.copyfileobj(answer, file)
        if answer.length:  # what is still missing of the announced length
            raise http.client.IncompleteRead(b"", answer.length)
        fresh.replace(path)
