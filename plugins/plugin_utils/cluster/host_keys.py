# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Verify ssh host keys with known_hosts, the inventory's fingerprints, or the user."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

# Accepted key types, the preferred one first.
KINDS = ("ssh-ed25519", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521", "ssh-rsa")


@dataclass(frozen=True)
class SshEnd:
    """The ssh address of one host, and its fingerprint in the inventory."""

    name: str
    address: str
    port: int
    fingerprint: str = ""

    @property
    def token(self) -> str:
        """The host's name in a known_hosts file."""
        return self.address if self.port == 22 else f"[{self.address}]:{self.port}"


@dataclass(frozen=True)
class Key:
    """A public key that a host offers."""

    kind: str
    blob: str

    @property
    def fingerprint(self) -> str:
        """The fingerprint, as ssh-keygen -l prints it."""
        digest = hashlib.sha256(base64.b64decode(self.blob, validate=True)).digest()
        return "SHA256:" + base64.b64encode(digest).decode("ascii").rstrip("=")

    def line(self, end: SshEnd) -> str:
        """Return the key's line in a known_hosts file."""
        return f"{end.token} {self.kind} {self.blob}\n"


@dataclass
class Checked:
    """The result of a check: lines to add to known_hosts, and unverified keys and problems by host."""

    lines: list[str] = field(default_factory=list)
    unknown: dict[str, Key] = field(default_factory=dict)
    problems: dict[str, str] = field(default_factory=dict)


def parse_scan(text: str) -> dict[str, list[Key]]:
    """Parse the output of ssh-keyscan into keys by the host's name in known_hosts. Pure."""
    keys: dict[str, list[Key]] = {}
    for line in text.splitlines():
        words = line.split()
        if len(words) >= 3 and not line.startswith("#") and words[1] in KINDS and _is_blob(words[2]):
            keys.setdefault(words[0], []).append(Key(words[1], words[2]))
    return keys


def _is_blob(word: str) -> bool:
    try:
        return bool(base64.b64decode(word, validate=True))
    except ValueError:
        return False


def check(
    ends: Iterable[SshEnd], with_key: set[str], scanned: Mapping[str, Sequence[Key]], accepted: set[str]
) -> Checked:
    """Check the keys of all hosts except those in `with_key`, which are in known_hosts already. Pure.

    `accepted` are fingerprints that the user confirmed. If the inventory has a fingerprint for a host, only
    that one counts.
    """
    checked = Checked()
    for end in ends:
        if end.name in with_key:
            continue
        offered = sorted(scanned.get(end.token, ()), key=lambda key: KINDS.index(key.kind))
        if not offered:
            checked.problems[end.name] = (
                f"no ssh server answered at {end.token}, and known_hosts has no key for it"
            )
        elif end.fingerprint:
            matching = [key for key in offered if key.fingerprint == end.fingerprint]
            if matching:
                checked.lines.append(matching[0].line(end))
            else:
                fingerprints = ", ".join(key.fingerprint for key in offered)
                checked.problems[end.name] = (
                    f"given host_key {end.fingerprint}; "
                    f"the host at {end.token} has {fingerprints}: "
                    "this may be another machine, or a man-in-the-middle attack"
                )
        elif offered[0].fingerprint in accepted:
            checked.lines.append(offered[0].line(end))
        else:
            checked.unknown[end.name] = offered[0]
    return checked


def question(unknown: Mapping[str, Key], ends: Iterable[SshEnd]) -> str:
    """Return the question that asks the user to verify keys. Pure."""
    tokens = {end.name: end.token for end in ends}
    width = max(map(len, unknown), default=0)
    lines = [f"  {name:{width}} {tokens[name]} {key.kind} {key.fingerprint}" for name, key in unknown.items()]
    return (
        "The keys of these hosts are not verified. Compare each with the host's console\n(ssh-keygen -l -f "
        "/etc/ssh/ssh_host_ed25519_key.pub):\n\n" + "\n".join(lines) + "\n\nType yes if all of them match"
    )


def unchecked(unknown: Mapping[str, Key], ends: Iterable[SshEnd]) -> list[str]:
    """Return an error line for each unverified key. Pure."""
    tokens = {end.name: end.token for end in ends}
    return [
        f"{name}: the key of {tokens[name]} ({key.kind} {key.fingerprint}) is not verified; add the "
        "fingerprint to cluster.yml (host_key) or the key to known_hosts, or answer yes when asked"
        for name, key in unknown.items()
    ]
