# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tell a request that only reads from one that may change something. Pure.

What is not known to read counts as a write. This stops accidents, and no attack: a server may act on any GET.
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from urllib.parse import parse_qsl

Headers = Sequence[tuple[str, str]]

DOWNLOADING_METHODS = ("GET", "HEAD")
ASKING_METHODS = ("OPTIONS", "PROPFIND", "REPORT")
"""They have a body, and change nothing. Subversion checks out with them."""
OVERRIDING_HEADERS = ("x-http-method-override", "x-http-method", "x-method-override")
# Those of "OAuth2 Token Authentication" in the documentation of CNCF Distribution.
TOKEN_GRANTS = ("password", "refresh_token")
TOKEN_FIELDS = {
    "grant_type", "service", "client_id", "access_type", "scope", "refresh_token", "username", "password",
}  # fmt: skip
# Behind a ?, a # or a ;, the end of a target would not be what the server routes by.
_PLAIN_PATH = re.compile(r"/[^?#;]*")
_NPM_AUDIT = re.compile(r".*/-/npm/v1/security/(advisories/bulk|audits|audits/quick)")


@dataclass(frozen=True)
class Request:
    """A whole request. Any part but its method may hold a secret."""

    method: str
    target: str = field(repr=False)
    headers: Headers = field(default=(), repr=False)
    body: bytes = field(default=b"", repr=False)

    def values(self, name: str) -> list[str]:
        """Return the values of a header, whose name is given in lower case."""
        return [value for given, value in self.headers if given.lower() == name]

    def header(self, name: str) -> str:
        """Return all values of a header as one; empty if there is none."""
        return ", ".join(self.values(name))


def write_in(request: Request) -> str | None:
    """Return what a request is if it may write, in words that quote no secret; None if it only reads."""
    path, _mark, query = request.target.partition("?")
    parameters = parse_qsl(query)
    # Git first asks for the references. Refusing that ends a push before the client packs anything.
    if path.endswith("/git-receive-pack") or ("service", "git-receive-pack") in parameters:
        return "git push"
    if "websocket" in request.header("upgrade").lower():
        return "WebSocket"
    overrides = [value for name in OVERRIDING_HEADERS for value in request.values(name)]
    overrides += [value for name, value in parameters if name == "_method"]
    if any(method.upper() not in DOWNLOADING_METHODS for method in overrides):
        return f"{request.method} with another method"
    if request.method in DOWNLOADING_METHODS:
        # A server that ignores this body would take it for the next request.
        return f"{request.method} with a body" if request.body else None
    if request.method in ASKING_METHODS or (request.method == "POST" and _is_reading_post(request)):
        return None
    return request.method


def _is_reading_post(request: Request) -> bool:
    content_type = request.header("content-type").partition(";")[0].strip().lower()
    if content_type == "application/x-www-form-urlencoded":
        return _asks_for_registry_token(request.body)
    if not _PLAIN_PATH.fullmatch(request.target):
        return False
    if request.target.endswith("/git-upload-pack"):
        return content_type == "application/x-git-upload-pack-request"
    if request.target.endswith("/objects/batch"):
        return content_type == "application/vnd.git-lfs+json" and _asks_for_lfs_download(request.body)
    return bool(_NPM_AUDIT.fullmatch(request.target))


def _asks_for_registry_token(body: bytes) -> bool:
    """Only a registry's form has `service`. Elsewhere, a refresh may revoke the real site's token."""
    fields = parse_qsl(body.decode("latin-1"), keep_blank_values=True)
    names = {name for name, _value in fields}
    has_known_grant = all(value in TOKEN_GRANTS for name, value in fields if name == "grant_type")
    return {"grant_type", "service"} <= names <= TOKEN_FIELDS and has_known_grant


def _asks_for_lfs_download(body: bytes) -> bool:
    try:
        pairs = json.loads(body, object_pairs_hook=tuple)  # servers differ on which of two equal keys counts
    except ValueError, RecursionError:
        return False
    if not isinstance(pairs, tuple):
        return False
    return [value for name, value in pairs if name.lower() == "operation"] == ["download"]
