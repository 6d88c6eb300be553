# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The certificate authorities that only a twin trusts: its own, and those of `twin.trusted_authorities`."""

from __future__ import annotations

import os
import re
import ssl
from collections.abc import Iterator, Sequence
from pathlib import Path

from ...module_utils.containers.twin_state import AUTHORITIES
from ...module_utils.lab.paths import LabPaths
from ...module_utils.linux.files import read_json, write_json
from ...module_utils.mistake import Mistake
from ..cluster.twin_hosts import TwinLab
from ..inputs.validation import Source
from .stand_in_server.authority import create_authority

MAX_FILE_BYTES = 2**20
SYSTEM_BUNDLE = Path("/etc/ssl/certs/ca-certificates.crt")
LOCAL_FOLDER = Path("/usr/local/share/ca-certificates")
BUNDLE_VARIABLES = (
    "CURL_CA_BUNDLE", "GIT_SSL_CAINFO", "NODE_EXTRA_CA_CERTS", "REQUESTS_CA_BUNDLE", "SSL_CERT_FILE",
)  # fmt: skip
"""The variables by which programs find a list of authorities."""
_CERTIFICATE = re.compile(r"-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----")


class Authorities:
    """The authorities of one lab. Only root can read its folder, and no command in the seal sees it."""

    def __init__(self, lab: LabPaths):
        self._name = lab.testbed_id
        self._folder = lab.home / AUTHORITIES
        self._own = self._folder / "own.json"
        self._trusted = self._folder / "trusted.json"

    @property
    def exist(self) -> bool:
        """Whether the lab's hosts have ever been given an authority."""
        return self._folder.exists()

    def own(self) -> tuple[str, str]:
        """Return the twin's root, and its issuer with the key. The first call creates them."""
        if not self._own.exists():
            self._folder.mkdir(0o700, exist_ok=True)
            write_json(self._own, create_authority(self._name), durable=True)
        root, issuer = read_json(self._own)
        return root, issuer

    def trusted(self) -> list[str]:
        """Return the certificates that the seal trusts besides this machine's own."""
        return list(read_json(self._trusted) or ())

    def trust(self, certificates: Sequence[str]) -> None:
        """Replace the `trusted` certificates; raises OSError."""
        self._folder.mkdir(0o700, exist_ok=True)
        write_json(self._trusted, list(certificates), durable=True)


def bundle_with(certificates: Sequence[str]) -> str:
    """Return all authorities that programs on this machine trust, and some more."""
    return "".join(dict.fromkeys([*of_this_machine(), *certificates]))


def of_this_machine() -> list[str]:
    """Return all authorities that programs on this machine trust."""
    # Other distributions keep their list elsewhere.
    files = [str(SYSTEM_BUNDLE), ssl.get_default_verify_paths().openssl_cafile, *_named_bundles()]
    return list(dict.fromkeys(certificate for file in files for certificate in _readable_in(Path(file))))


def added_to_this_machine() -> dict[str, list[str]]:
    """Return the files with authorities that this machine trusts, and that a new host would not."""
    added = {str(path): _readable_in(path) for path in sorted(LOCAL_FOLDER.rglob("*.crt"))}
    of_system = set(_readable_in(SYSTEM_BUNDLE))
    for file in _named_bundles():
        added.setdefault(file, [one for one in _readable_in(Path(file)) if one not in of_system])
    return {file: certificates for file, certificates in added.items() if certificates}


def _named_bundles() -> list[str]:
    return list(dict.fromkeys(os.environ[name] for name in BUNDLE_VARIABLES if os.environ.get(name)))


def _readable_in(path: Path) -> list[str]:
    try:
        return certificates_in(path.read_text(encoding="utf-8", errors="replace"))
    except OSError:  # the programs cannot read it either
        return []


def certificates_in(text: str) -> list[str]:
    """Return the certificates in PEM format in a text, and nothing else of it, such as a key. Pure."""
    return ["\n".join(map(str.strip, block.splitlines())) + "\n" for block in _CERTIFICATE.findall(text)]


def listed_authorities(lab: TwinLab) -> list[str]:
    """Return the certificates in the files of `twin.trusted_authorities`; raises InputError."""
    certificates: list[str] = []
    problems = []
    for place, name in enumerate(lab.site.twin.trusted_authorities):
        try:
            certificates += _read_certificates(lab.folder / Path(name).expanduser())
        except ValueError as error:
            allowed = f"a file with certificates in PEM format, from {lab.folder}"
            key = f"twin.trusted_authorities[{place}]"
            problems.append(Mistake(key, given=f"{name}, which {error}", allowed=allowed))
    if problems:
        raise Source(lab.file).refused(problems)
    return list(dict.fromkeys(certificates))


def _read_certificates(path: Path) -> Iterator[str]:
    """Yield the certificates of a file; raises ValueError with the rest of a sentence on the file."""
    try:
        if not path.is_file():
            raise ValueError("is no file")
        if path.stat().st_size > MAX_FILE_BYTES:
            raise ValueError("is larger than 1 MiB")
        certificates = certificates_in(path.read_text(encoding="ascii", errors="replace"))
    except OSError as error:
        raise ValueError(f"cannot be read ({error.strerror})") from None
    if not certificates:
        raise ValueError("has no line -----BEGIN CERTIFICATE-----")
    for certificate in certificates:
        try:
            ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cadata=certificate)
        except ssl.SSLError, TypeError:
            raise ValueError("has a damaged certificate") from None
        yield certificate
