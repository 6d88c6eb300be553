# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the controller tells the server, and where both find the server's files and ports."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from pathlib import Path

PROGRAM_FOLDER = Path("/opt/foundation-testbed-stand-ins")
SETTINGS_FILE = PROGRAM_FOLDER / "settings.json"
ISSUER_FILE = PROGRAM_FOLDER / "issuer.pem"
STATE_FOLDER = Path("/var/lib/foundation-testbed-stand-ins")
FORWARDS_FILE = STATE_FOLDER / "forwards"
"""The domains for which the site's name server asks this server."""
NAME_SERVER_UNIT = "foundation-testbed-names.service"
# These two are open only on the observer's loopback.
NAMES_PORT = 5335
CONTROL_PORT = 5336
WEB_PORTS = (80, 443)
MAIL_PORTS = (25, 587, 2525)
ENCRYPTED_MAIL_PORT = 465
MAIL = "mail"
"""What a report has in place of the host of a mail, which SMTP does not name."""


@dataclass(frozen=True)
class Settings:
    """The settings of one twin. In its lists of hosts, `*` stands for any text."""

    address: str
    """The server's own address in the site."""
    outside_address: str
    """Where all names lead that are neither the site's nor stood in for."""
    acme_hosts: list[str] = field(default_factory=list)
    notified_hosts: list[str] = field(default_factory=list)
    outside_hosts: list[str] = field(default_factory=list)
    """Hosts that stay outside even if the site orders a certificate for them."""
    floating_addresses: list[str] = field(default_factory=list)
    host_addresses: list[str] = field(default_factory=list)
    aliases: dict[str, str] = field(default_factory=dict)
    """The address of each name that the user has given to a host as an alias."""
    earlier_orders: dict[str, str] = field(default_factory=dict)
    """The address that has ordered each name before. A new observer knows nothing of that."""
    challenges_ansible: bool = False
    """Whether Ansible's modules get a challenge; see `Acme`."""

    def plays(self, host: str) -> bool:
        """Return whether the server answers for a host."""
        return is_among(host, self.acme_hosts) or is_among(host, self.notified_hosts)


def is_among(host: str, patterns: Iterable[str]) -> bool:
    """Return whether any pattern matches a host's name."""
    return any(fnmatchcase(host, pattern) for pattern in patterns)
