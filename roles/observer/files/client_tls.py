# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""TLS for the ready-made clients. The server's certificate is checked; its name only with `server_name`."""

from __future__ import annotations

import functools
import os
import ssl
from pathlib import Path
from typing import Any, NamedTuple, Optional

from ....plugins.module_utils.linux.descriptors import open_memory_file

PEM = "-----BEGIN "


class Tls(NamedTuple):
    """The `tls` of a client; its first three members are paths, or empty."""

    ca: str
    certificate: str
    key: str
    server_name: str
    verify: bool

    @property
    def context(self) -> ssl.SSLContext:
        """The context of all connections with these settings; raises OSError."""
        return _context(self)


def tls_of(description: dict[str, Any]) -> Optional[Tls]:
    """Return the TLS settings of a client, if it has any; raises OSError."""
    given = description.get("tls")
    if not given:
        return None
    texts = (_text(key, given[key], description["folder"]) for key in ("ca", "certificate", "key"))
    ca, certificate, key = (text and _private_file(text, os.getpid()) for text in texts)
    return Tls(ca, certificate, key or certificate, given["server_name"], given["verify"])


def _text(key: str, given: str, folder: str) -> str:
    try:
        return Path(folder, given).read_text("utf-8-sig", "replace") if given and PEM not in given else given
    except OSError as error:  # without the path, which may be a key in another format
        raise OSError(f"tls.{key} is neither PEM nor a readable file: {error.strerror}") from None


@functools.cache
def _private_file(text: str, _process: int) -> str:
    """Return the path of a file in memory. Libraries take only paths, and libpq only a private key file."""
    descriptor = open_memory_file("tls")
    os.fchmod(descriptor, 0o600)
    os.write(descriptor, text.encode())
    return f"/proc/self/fd/{descriptor}"


@functools.cache
def _context(tls: Tls) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = tls.verify and bool(tls.server_name)
    if not tls.verify:
        context.verify_mode = ssl.CERT_NONE
    elif tls.ca:
        context.load_verify_locations(tls.ca)
    else:
        context.load_default_certs()
    if tls.certificate:
        context.load_cert_chain(tls.certificate, tls.key, password="")  # never ask for one
    return context
