# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Fetch the files of apt's sources, and cache those that never change."""

from __future__ import annotations

import hashlib
import re
import tempfile
from collections.abc import Iterator
from http import HTTPStatus
from pathlib import Path
from urllib.parse import urljoin, urlsplit

from ..downloads import WEB_PORTS, never_changes
from .http_link import CHUNK_BYTES, Answer, BrokenMessage
from .reads import Request
from .real_servers import Origin, Session

MAX_REDIRECTS = 10
REDIRECTS = (301, 302, 303, 307, 308)
AGENT = ("User-Agent", "foundation-testbed")


def fetch_package_file(session: Session, origin: Origin, request: Request, cache: Path) -> Answer:
    """Return a file of an archive; raises OSError.

    Of the client's headers, only a date reaches the archive, and over TLS a login.
    """
    login = request.header("authorization") if origin.scheme == "https" else ""
    url = f"{origin.scheme}://{origin.authority}{request.target}"
    cached = cache / hashlib.sha256(url.encode()).hexdigest()
    if not cached.exists():
        # All twins of this machine share the cache.
        is_kept = never_changes(request.target) and request.method == "GET" and not login
        since = "" if is_kept else request.header("if-modified-since")
        headers = [AGENT, ("If-Modified-Since", since)] if re.fullmatch(r"[\w ,:]{29}", since) else [AGENT]
        answer = _follow(session, origin, Request(request.method, request.target, headers), login)
        if not (is_kept and answer.status == HTTPStatus.OK):
            return answer
        _store(answer, cached)
    length = [("Content-Length", str(cached.stat().st_size))]
    return Answer(HTTPStatus.OK.value, "OK", length, _content(cached) if request.method == "GET" else ())


def _follow(session: Session, source: Origin, request: Request, login: str) -> Answer:
    """Return the answer at the end of the redirects. The twin could not reach the mirrors that they name."""
    origin = source
    target = request.target
    for _hop in range(MAX_REDIRECTS):
        own_login = [("Authorization", login)] if login and origin == source else []
        answer = session.ask(origin, Request(request.method, target, [*request.headers, *own_login]))
        if answer.status not in REDIRECTS:
            return answer
        origin, target = _redirected(origin, target, answer.header("location"))
    raise BrokenMessage


def _redirected(origin: Origin, target: str, location: str) -> tuple[Origin, str]:
    try:
        url = urlsplit(urljoin(f"{origin.scheme}://{origin.authority}{target}", location.replace(" ", "%20")))
        port = url.port or WEB_PORTS[url.scheme]
    except KeyError, ValueError:
        raise BrokenMessage from None
    # Like apt, never go from TLS to plain HTTP.
    if url.scheme not in ("https", origin.scheme) or not url.hostname or not url.geturl().isascii():
        raise BrokenMessage
    path = url.path or "/"
    return Origin(url.scheme, url.hostname, port), f"{path}?{url.query}" if url.query else path


def _store(answer: Answer, path: Path) -> None:
    """Put an answer into the cache, if it is whole."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=path.parent) as folder:
        fresh = Path(folder, path.name)
        with fresh.open("wb") as file:
            file.writelines(answer.body)
        fresh.replace(path)


def _content(path: Path) -> Iterator[bytes]:
    with path.open("rb") as file:
        while chunk := file.read(CHUNK_BYTES):
            yield chunk
