# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""HTTPS connections to a management controller, which is trusted by an authority or by its fingerprint."""

from __future__ import annotations

import hashlib
import http.client
import re
import ssl
from typing import Optional

from ..lab.command import LabError
from ..values import quoted

# Timeout in seconds for an answer; management controllers are slow.
ANSWER_S = 15.0
_FINGERPRINT = re.compile(
    r"(?:sha-?256(?: fingerprint)?\s*[:= ]\s*)?((?:[0-9a-f]{2}[:\s]?){31}[0-9a-f]{2})", re.ASCII
)


def parse_fingerprint(value: object) -> str:
    """Parse a SHA-256 fingerprint, as openssl or a browser shows it, into 64 digits; raises ValueError."""
    match = _FINGERPRINT.fullmatch(value.strip().lower()) if isinstance(value, str) else None
    if match is None:
        raise ValueError(
            f"given {quoted(value)}; allowed: the SHA-256 fingerprint of a certificate, 64 hexadecimal "
            "digits, as from `openssl x509 -noout -fingerprint -sha256`"
        )
    return re.sub(r"[:\s]", "", match[1])


def connect(
    address: str, port: int, ca: Optional[str], fingerprint: Optional[str]
) -> http.client.HTTPSConnection:
    """Return an open connection to a trusted controller; raises LabError or OSError.

    Without `ca` and `fingerprint`, the authorities of this machine are trusted.
    """
    if fingerprint:
        return _pinned(address, port, fingerprint)
    try:
        return _open(address, port, _verifying(ca))
    except ssl.SSLCertVerificationError as error:
        connection, presented = _unverified(address, port)
        connection.close()
        raise LabError(
            f"the certificate of {address}:{port} is not trusted: {error.verify_message.rstrip('.')}. If the "
            f"controller's own console shows this fingerprint, write `fingerprint: {presented}` under "
            f"`power`{' in place of `ca`' if ca else ''}. Or give as `ca` the authority of a certificate "
            f"that names {address}"
        ) from None


def _pinned(address: str, port: int, fingerprint: str) -> http.client.HTTPSConnection:
    try:
        expected = parse_fingerprint(fingerprint)
    except ValueError as error:  # from host_vars, which the inventory does not check
        raise LabError(f"power.fingerprint: {error}") from None
    connection, presented = _unverified(address, port)
    if presented != expected:
        connection.close()
        raise LabError(
            f"power.fingerprint: given {expected}, but the certificate of {address}:{port} has {presented}; "
            "check it on the controller's own console before you change it"
        )
    return connection


def _verifying(ca: Optional[str]) -> ssl.SSLContext:
    try:
        tls = ssl.create_default_context(cafile=ca)
    except OSError as error:
        raise LabError(f"power.ca: given {ca}, which cannot be read: {error}") from None
    # Python 3.13 sets this flag, which refuses an authority from a plain `openssl req -x509`
    tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return tls


def _unverified(address: str, port: int) -> tuple[http.client.HTTPSConnection, str]:
    """Return a connection on which no request was sent yet, and the fingerprint of its certificate."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    connection = _open(address, port, tls)
    certificate = connection.sock.getpeercert(binary_form=True) or b""
    return connection, hashlib.sha256(certificate).hexdigest()


def _open(address: str, port: int, tls: ssl.SSLContext) -> http.client.HTTPSConnection:
    connection = http.client.HTTPSConnection(address, port, timeout=ANSWER_S, context=tls)
    connection.connect()
    connection.auto_open = 0  # a second connection would not be checked against the fingerprint
    return connection
