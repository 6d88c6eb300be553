# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask a twin's web servers for many paths, by GET only, and follow their own links."""

from __future__ import annotations

import base64
import contextlib
import http.client
import re
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from html.parser import HTMLParser
from itertools import chain
from typing import Any, NamedTuple, Optional
from urllib.parse import urljoin, urlsplit

from .port_probes import MAX_BYTES, PAGE_S, connect, has_valid_certificate

ASKS = 2
"""A balancer sends two requests in a row to different hosts."""
MAX_LINKS = 60
SERVER_S = 60.0
"""A server gets no further path after this time."""
MAX_LINKED = 2000
CLOSED = 444
"""nginx's status for a request that it refuses by closing the connection."""
LINKS = {("a", "href"), ("link", "href"), ("script", "src"), ("img", "src"), ("iframe", "src")}
_ASSET = re.compile(r"(?i)\.(css|m?js|map|wasm|png|jpe?g|gif|svg|webp|avif|ico|woff2?|ttf)$")
_PLAIN_PATH = re.compile(r"/[!-~]{0,200}")


class Server(NamedTuple):
    """A port that speaks HTTP, and the `name` by which it is asked; empty for none."""

    address: str
    port: int
    tls: bool
    name: str

    @property
    def authority(self) -> str:
        """Its part of a URL."""
        is_usual = self.port == (443 if self.tls else 80)
        return (self.name or self.address) + ("" if is_usual else f":{self.port}")

    def url(self, path: str) -> str:
        """Return the URL of one of its paths."""
        return f"{'https' if self.tls else 'http'}://{self.authority}{path}"


class _Links(HTMLParser):
    def __init__(self) -> None:
        super().__init__()
        self.targets: list[str] = []

    def handle_starttag(self, tag: str, attrs: list[tuple[str, Optional[str]]]) -> None:
        self.targets += [value for name, value in attrs if value and (tag, name) in LINKS]


def ask_pages(check: bool, servers: list[list[Any]], paths: list[str], known: list[str]) -> dict[str, Any]:
    """Return for each server its certificate, and the answers for some `paths` and for their links.

    The `known` paths are asked too, but lead to no others, or each look would go further than the last.
    """
    with ThreadPoolExecutor(8) as pool:
        return {"servers": list(pool.map(lambda server: _ask_server(Server(*server), paths, known), servers))}


def is_asset(path: str) -> bool:
    """Return whether a path names a script, a style, a picture or a font. Pure."""
    return bool(_ASSET.search(path))


def links_in(page: str) -> list[str]:
    """Return the targets of a page's links. Pure."""
    parser = _Links()
    with contextlib.suppress(AssertionError):  # its answer to some broken declarations
        parser.feed(page)
    return parser.targets


def own_paths(server: Server, path: str, targets: Sequence[str]) -> Iterator[str]:
    """Yield the paths of those links that stay on a server. Only an asset works without its query. Pure."""
    for target in targets:
        with contextlib.suppress(ValueError):
            url = urlsplit(urljoin(server.url(path), target.strip()))
            is_own = f"{url.scheme}://{url.netloc}" == server.url("")
            if is_own and _PLAIN_PATH.fullmatch(url.path) and (is_asset(url.path) or not url.query):
                yield url.path


def _ask_server(server: Server, given: Sequence[str], known: Sequence[str]) -> dict[str, Any]:
    deadline_s = time.monotonic() + SERVER_S
    paths = list(given)
    answers: dict[str, list[list[Any]]] = {}
    linked: set[str] = set()
    for path in chain(paths, known):  # the first list grows
        if time.monotonic() >= deadline_s:
            break
        if path in answers:
            continue
        answers[path] = []
        for _ask in range(ASKS):
            status, location, page = _get(server, path)
            answers[path].append([status, location])
            targets = links_in(page) if path in paths else []
            if location and (path == "/" or path in linked):  # any other path is only a guess
                targets.append(location)
            for link in own_paths(server, path, targets):
                linked.add(link)
                if link not in paths and len(paths) < len(given) + MAX_LINKS:
                    paths.append(link)
    certificate = _certificate(server) if server.tls else None
    is_named = bool(certificate and server.name)
    return {
        "answers": answers,
        "linked": sorted(linked, key=lambda link: link not in answers)[:MAX_LINKED],
        "is_complete": answers.keys() >= {*given, *known},
        "certificate": base64.b64encode(certificate or b"").decode(),
        "is_trusted": is_named and has_valid_certificate(server.address, server.port, server.name),
    }


def _get(server: Server, path: str) -> tuple[int, str, str]:
    """Return the status, the target of a redirect, and the start of a page of HTML; 0 without an answer."""
    try:
        with contextlib.closing(http.client.HTTPConnection(server.address, server.port)) as connection:
            connection.sock = connect(server.address, server.port, server.tls, PAGE_S, server.name)
            connection.request("GET", path, headers={"Host": server.authority, "Accept": "*/*"})
            answer = connection.getresponse()
            is_page = answer.status == 200 and "html" in answer.getheader("Content-Type", "")
            page = answer.read(MAX_BYTES).decode(errors="replace") if is_page else ""
            return answer.status, answer.getheader("Location", "")[:300], page
    except http.client.RemoteDisconnected:
        return CLOSED, "", ""
    except (OSError, ValueError, http.client.HTTPException):
        return 0, "", ""


def _certificate(server: Server) -> Optional[bytes]:
    with contextlib.suppress(OSError), connect(server.address, server.port, True, PAGE_S, server.name) as tls:
        return tls.getpeercert(binary_form=True)  # type: ignore[attr-defined, no-any-return]
    return None
