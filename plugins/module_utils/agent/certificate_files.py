# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the files that have certificates of a twin's authority, and put others in their place."""

from __future__ import annotations

import base64
import binascii
import contextlib
import os
import re
import ssl
import stat
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from . import acme_clients
from .enrolment import require_own_host

MIN_BYTES = 400
MAX_BYTES = 2**20
MAX_FOUND = 500
SEARCH_S = 90.0
FIRST_FOLDERS = ("/etc", "/root", "/home", "/opt", "/usr/local", "/srv", "/var")
WITHOUT_CERTIFICATES = re.compile(
    r"/(proc|sys|dev|boot|tmp|lib\w*|s?bin|usr|snap|var/(cache|log|tmp|lib/(dpkg|apt|foundation-testbed)))"
    r"|.*/(site-packages|node_modules|\.git|testbed-layers)"
    r"|.*/(overlay2?|(fuse-)?overlayfs|io\.containerd\.[\w.]+)"  # the layers of images
)
OTHER_FILES = re.compile(
    r"\.(pyc?|[jt]s|php|so|html|css|png|jpe?g|svg|mo|rb|go|jar|class|gz|map|md|ibd|frm)$"
)
_PEM = re.compile(rb"-----BEGIN CERTIFICATE-----([A-Za-z0-9+/=\s]+)-----END CERTIFICATE-----")
_PEM_IN_BASE64 = re.compile(rb"LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t[\w+/=]+")
"""As Traefik stores a chain."""


def find_certificates(check: bool, issuer: str) -> dict[str, Any]:
    """List each file with each certificate in it that has an issuer's name. No key leaves the host."""
    found: list[list[str]] = []
    deadline_s = time.monotonic() + SEARCH_S
    for path in _small_files():
        if time.monotonic() > deadline_s or len(found) >= MAX_FOUND:
            return {"found": found, "is_complete": False}
        with contextlib.suppress(OSError):
            content = path.read_bytes()
            if b"\0" in content:  # a text of another length would ruin a database
                continue
            certificates = dict.fromkeys(certificates_in(content))
            found += [[str(path), _text(der)] for der in certificates if issuer.encode() in der]
    return {"found": found, "is_complete": True}


def replace_certificates(
    check: bool, paths: list[str], replacements: dict[str, str], older_s: dict[str, int]
) -> dict[str, Any]:
    """Swap certificates in place, so that owners, links and mounts stay; returns the files that had any.

    `older_s` says for each certificate how much earlier its replacement ends.
    """
    require_own_host()
    swaps = {base64.b64decode(old): base64.b64decode(new) for old, new in replacements.items()}
    changed = []
    for path in map(Path, paths):
        with contextlib.suppress(FileNotFoundError):
            content = path.read_bytes()
            if old := next((der for der in certificates_in(content) if der in swaps), None):
                path.write_bytes(with_replaced(content, swaps))
                acme_clients.move_renewal(path, older_s[_text(old)])
                changed.append(str(path))
    acme_clients.keep_awake(paths)
    return {"paths": changed}


def _small_files() -> Iterator[Path]:
    seen: set[str] = set()
    for top in (*FIRST_FOLDERS, "/"):
        for folder, inner, names in os.walk(top):
            seen.add(folder)
            paths = {name: str(Path(folder, name)) for name in inner}
            inner[:] = [
                name
                for name, path in paths.items()
                if path not in seen and not WITHOUT_CERTIFICATES.fullmatch(path)
            ]
            for path in (Path(folder, name) for name in names if not OTHER_FILES.search(name)):
                with contextlib.suppress(OSError):
                    status = path.lstat()
                    if stat.S_ISREG(status.st_mode) and MIN_BYTES <= status.st_size <= MAX_BYTES:
                        yield path


def certificates_in(content: bytes) -> Iterator[bytes]:
    """Yield the certificates in a file, in DER format. Pure."""
    for text in (content, *map(_decoded, _PEM_IN_BASE64.findall(content))):
        yield from filter(None, map(_decoded, _PEM.findall(text)))


def with_replaced(content: bytes, swaps: Mapping[bytes, bytes]) -> bytes:
    """Return a file with other certificates in the place of some. Pure."""

    def swap(match: re.Match[bytes]) -> bytes:
        new = swaps.get(_decoded(match[1]))
        return ssl.DER_cert_to_PEM_cert(new).strip().encode() if new else match[0]

    def swap_encoded(match: re.Match[bytes]) -> bytes:
        chain = _decoded(match[0])
        swapped = _PEM.sub(swap, chain)
        return match[0] if swapped == chain else base64.b64encode(swapped)

    return _PEM_IN_BASE64.sub(swap_encoded, _PEM.sub(swap, content))


def _decoded(text: bytes) -> bytes:
    try:
        return base64.b64decode(text)
    except binascii.Error:
        return b""


def _text(der: bytes) -> str:
    return base64.b64encode(der).decode()
