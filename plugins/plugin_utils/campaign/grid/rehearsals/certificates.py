# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which files of a twin have each certificate, and which ports serve it. Pure; hosts are not trusted."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from .....module_utils.services import short_name
from .....module_utils.words import listed
from ....inputs.printable import printable
from ....twin.stand_in_server.authority import LIFETIME, Issuer, lifetime_of, names_in

SHOWN_SERVERS = 3


class Port(NamedTuple):
    """A port of a host, and the name that a client asks it for."""

    host: str
    number: int
    server_name: str
    unit: str = ""
    program: str = ""

    @property
    def is_of_postfix(self) -> bool:
        """Whether Postfix serves it, whose processes read their certificates whenever they are replaced."""
        return self.unit.startswith("postfix") or self.program in ("master", "smtpd")


def port_words(ports: Sequence[Port]) -> str:
    """Return some ports as the user reads them, such as `ports 143 and 993 of dovecot on mail1`."""
    by_server: dict[str, list[str]] = {}
    for port in sorted(ports):
        unit = f" of {short_name(port.unit)}" if port.unit else ""
        by_server.setdefault(f"{unit} on {port.host}", []).append(str(port.number))
    parts = [f"{'ports' if own[1:] else 'port'} {listed(own)}{server}" for server, own in by_server.items()]
    return listed([*parts[:SHOWN_SERVERS], "others"] if parts[SHOWN_SERVERS:] else parts)


@dataclass
class SiteCertificate:
    """All certificates for one set of `names`. Several hosts may each have ordered one.

    A certificate is the text of its DER format in Base64.
    """

    names: list[str]
    versions: set[str] = field(default_factory=set)
    paths: dict[str, list[str]] = field(default_factory=dict)
    """By host, the files that have any of its versions."""
    ports: list[Port] = field(default_factory=list)

    @property
    def name(self) -> str:
        """What the user calls it."""
        return printable(self.names[0], 100)

    @property
    def lifetime_s(self) -> float:
        """The shortest lifetime of its versions."""
        parsed = filter(None, map(parse_certificate, self.versions))
        return min((lifetime_of(one.serial_number) for one in parsed), default=LIFETIME).total_seconds()

    @property
    def server_name(self) -> str:
        """A name for which a server should choose it."""
        return self.names[0].replace("*", "www")


def parse_certificate(text: str) -> x509.Certificate | None:
    """Return a certificate with names; None if a host has sent anything else."""
    try:
        certificate = x509.load_der_x509_certificate(base64.b64decode(text))
        return certificate if names_in(certificate) and certificate.public_key() else None
    except Exception:  # the library has many errors for what is malformed
        return None


def as_text(certificate: x509.Certificate) -> str:
    """Return a certificate as the hosts send it."""
    return base64.b64encode(certificate.public_bytes(Encoding.DER)).decode()


class Certificates:
    """Collects the certificates of the twin's issuer by their names, and the ports that serve `others`."""

    def __init__(self, issuer: Issuer):
        self._issuer = issuer
        self._by_names: dict[frozenset[str], SiteCertificate] = {}
        self.others: dict[str, list[Port]] = {}

    def __iter__(self) -> Iterator[SiteCertificate]:
        return iter(self._by_names.values())

    def add_files(self, host: str, found: Iterable[tuple[str, str]]) -> None:
        """Take each path with a certificate in it."""
        for path, text in found:
            if (own := self._add(text)) and path not in own.paths.setdefault(host, []):
                own.paths[host].append(path)

    def add_port(self, port: Port, text: str) -> None:
        """Take the certificate that a port has served. One name for each port is enough."""
        own = self._add(text)
        certificate = parse_certificate(text)
        if certificate is None:
            return
        ports = own.ports if own else self.others.setdefault(printable(names_in(certificate)[0], 100), [])
        if all(other[:2] != port[:2] for other in ports):
            ports.append(port)

    def _add(self, text: str) -> SiteCertificate | None:
        certificate = parse_certificate(text)
        if certificate is None or not self._issuer.has_issued(certificate):
            return None
        names = names_in(certificate)
        own = self._by_names.setdefault(frozenset(names), SiteCertificate(names))
        own.versions.add(text)
        return own
