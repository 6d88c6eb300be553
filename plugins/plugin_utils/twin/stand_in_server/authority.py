# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin's own certificate authority."""

from __future__ import annotations

import secrets
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

LIFETIME = timedelta(days=90)
"""That of Let's Encrypt's certificates."""
PROFILES = {"classic": LIFETIME, "tlsserver": timedelta(days=45), "shortlived": timedelta(hours=160)}
"""The lifetimes that a client of Let's Encrypt can choose from. Serial numbers depend on their order."""
AUTHORITY_LIFETIME = timedelta(days=7300)
OWN_LIFETIME = timedelta(days=730)
BACKDATING = timedelta(hours=1)
TIME_LEFT = timedelta(days=2)
"""That of an aged certificate."""
RANDOM_SERIAL_BITS = 96
END_SERIAL_BITS = 40
MAX_COMMON_NAME = 64


def create_authority(twin: str) -> tuple[str, str]:
    """Return a new root certificate, and the certificate and key of an issuer below it, in PEM format.

    The root's key is thrown away. Its name has a random part, as clients find a root by its name.
    """
    label = f"Foundation Testbed {secrets.token_hex(4)}"
    root_key = _new_key()
    issuer_key = _new_key()
    root_name = _name(f"{label} root of {twin}")
    root = _authority_certificate(root_name, root_key, root_name, root_key)
    issuer = _authority_certificate(_name(f"{label} issuer of {twin}"), issuer_key, root_name, root_key)
    return _pem(root), _pem(issuer) + _key_pem(issuer_key)


class Issuer:
    """Signs the certificates of a twin. It stores nothing: a serial number has the end and the profile."""

    def __init__(self, pem: str):
        key = serialization.load_pem_private_key(pem.encode(), None)
        if not isinstance(key, ec.EllipticCurvePrivateKey):
            raise ValueError("the issuer's key is not on an elliptic curve")
        self._key = key
        self._certificate = x509.load_pem_x509_certificate(pem.encode())

    def issue(
        self, names: Sequence[str], request: x509.CertificateSigningRequest, lifetime: timedelta = LIFETIME
    ) -> str:
        """Return the chain for the key of a request, in PEM format."""
        return self._chain(names, request, lifetime)

    @property
    def name(self) -> str:
        """The common name by which its certificates name it."""
        return str(self._certificate.subject.get_attributes_for_oid(x509.NameOID.COMMON_NAME)[0].value)

    def has_issued(self, certificate: x509.Certificate) -> bool:
        """Return whether a certificate names this issuer."""
        return certificate.issuer == self._certificate.subject

    def aged(self, certificate: x509.Certificate, left: timedelta = TIME_LEFT) -> x509.Certificate:
        """Return a certificate with the same names, key and lifetime, which has only some time left."""
        lifetime = lifetime_of(certificate.serial_number)
        return self._certificate_for(names_in(certificate), certificate, lifetime, age=lifetime - left)

    def server_identity(self, host: str) -> str:
        """Return a chain and its key, with which the stand-in itself can answer for a host."""
        key = _new_key()
        request = x509.CertificateSigningRequestBuilder(_name(host)).sign(key, hashes.SHA256())
        return self._chain([host], request, OWN_LIFETIME) + _key_pem(key)

    def _chain(
        self, names: Sequence[str], request: x509.CertificateSigningRequest, lifetime: timedelta
    ) -> str:
        return f"{_pem(self._certificate_for(names, request, lifetime))}\n{_pem(self._certificate)}"

    def _certificate_for(
        self,
        names: Sequence[str],
        request: x509.CertificateSigningRequest | x509.Certificate,
        lifetime: timedelta,
        age: timedelta = BACKDATING,
    ) -> x509.Certificate:
        builder = _builder(
            _name(names[0]), self._certificate.subject, self._key, lifetime, is_authority=False, age=age
        )
        builder = builder.public_key(request.public_key())
        for extension in (
            x509.SubjectKeyIdentifier.from_public_key(request.public_key()),
            x509.SubjectAlternativeName(list(map(_alternative_name, names))),
            x509.ExtendedKeyUsage([x509.oid.ExtendedKeyUsageOID.SERVER_AUTH]),
        ):
            builder = builder.add_extension(extension, critical=False)
        return builder.sign(self._key, hashes.SHA256())


def names_in(certificate: x509.Certificate) -> list[str]:
    """Return the names that a certificate is for, in its own order."""
    names = []
    for extension in certificate.extensions:
        if isinstance(extension.value, x509.SubjectAlternativeName):
            names += [str(name.value) for name in extension.value]
    common = certificate.subject.get_attributes_for_oid(x509.NameOID.COMMON_NAME)
    return names or [str(part.value) for part in common]


def end_of(serial_number: int) -> datetime | None:
    """Return when the certificate with a serial number ends; None if no `Issuer` can have chosen it."""
    end_s = (serial_number >> RANDOM_SERIAL_BITS) % 2**END_SERIAL_BITS
    now_s = datetime.now(UTC).timestamp()
    if not now_s - AUTHORITY_LIFETIME.total_seconds() < end_s < now_s + LIFETIME.total_seconds():
        return None
    return datetime.fromtimestamp(end_s, UTC)


def lifetime_of(serial_number: int) -> timedelta:
    """Return the lifetime of the certificate with a serial number."""
    lifetimes = dict(enumerate(PROFILES.values()))
    return lifetimes.get(serial_number >> (RANDOM_SERIAL_BITS + END_SERIAL_BITS), LIFETIME)


def _serial_number(end: datetime, lifetime: timedelta) -> int:
    profile = next((place for place, own in enumerate(PROFILES.values()) if own == lifetime), 0)
    dates = profile << END_SERIAL_BITS | int(end.timestamp())
    return dates << RANDOM_SERIAL_BITS | secrets.randbits(RANDOM_SERIAL_BITS)


def _authority_certificate(
    name: x509.Name,
    key: ec.EllipticCurvePrivateKey,
    issuer: x509.Name,
    issuer_key: ec.EllipticCurvePrivateKey,
) -> x509.Certificate:
    builder = _builder(name, issuer, issuer_key, AUTHORITY_LIFETIME, is_authority=True).public_key(
        key.public_key()
    )
    builder = builder.add_extension(
        x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False
    )
    return builder.sign(issuer_key, hashes.SHA256())


def _builder(
    subject: x509.Name,
    issuer: x509.Name,
    issuer_key: ec.EllipticCurvePrivateKey,
    lifetime: timedelta,
    is_authority: bool,
    age: timedelta = BACKDATING,
) -> x509.CertificateBuilder:
    """Return a certificate without its key. Python 3.13 insists on the key identifiers and usages."""
    start = datetime.now(UTC).replace(microsecond=0) - age
    end = start + lifetime
    serial_number = _serial_number(end, lifetime)
    usage = x509.KeyUsage(
        digital_signature=True,
        content_commitment=False,
        key_encipherment=not is_authority,
        data_encipherment=False,
        key_agreement=False,
        key_cert_sign=is_authority,
        crl_sign=is_authority,
        encipher_only=False,
        decipher_only=False,
    )
    return (
        x509.CertificateBuilder(issuer_name=issuer, subject_name=subject, serial_number=serial_number)
        .not_valid_before(start)
        .not_valid_after(end)
        .add_extension(x509.BasicConstraints(is_authority, None), critical=True)
        .add_extension(usage, critical=True)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(issuer_key.public_key()), False)
    )


def _alternative_name(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ip_address(name))
    except ValueError:
        return x509.DNSName(name)


def _name(text: str) -> x509.Name:
    return x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, text[:MAX_COMMON_NAME])])


def _new_key() -> ec.EllipticCurvePrivateKey:
    return ec.generate_private_key(ec.SECP256R1())


def _pem(certificate: x509.Certificate) -> str:
    return certificate.public_bytes(serialization.Encoding.PEM).decode()


def _key_pem(key: ec.EllipticCurvePrivateKey) -> str:
    plain = serialization.NoEncryption()
    return key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, plain).decode()
