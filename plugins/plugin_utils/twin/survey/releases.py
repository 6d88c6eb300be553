# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The system that a twin's hosts run, as far as it is known before they exist. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from .variables import UNKNOWN

PACKAGE_MANAGERS = {"Debian": "apt", "RedHat": "dnf", "Suse": "zypper", "Archlinux": "pacman"}
"""That of each of Ansible's families of systems."""


@dataclass(frozen=True)
class Release:
    """A release of a distribution, with the version of its Python. What is not known is empty."""

    codename: str
    version: str
    python: str
    distribution: str = "Debian"
    """Its name in Ansible's facts."""
    os_family: str = "Debian"

    def __str__(self) -> str:
        return f"{self.distribution} {self.version}".strip() if self.distribution else "your distribution"

    @property
    def package_manager(self) -> str:
        """The program that installs its packages."""
        return PACKAGE_MANAGERS.get(self.os_family, "")

    @property
    def facts(self) -> dict[str, Any]:
        """The facts that all its hosts have, under both of Ansible's names."""
        facts = {
            "system": "Linux",
            "os_family": self.os_family,
            "distribution": self.distribution,
            "distribution_release": self.codename,
            "distribution_version": self.version,
            "distribution_major_version": self.version.partition(".")[0],
            "pkg_mgr": self.package_manager,
            "service_mgr": "systemd",
            "selinux": {"status": "disabled"},
        }
        return {
            "ansible_facts": {name: value for name, value in facts.items() if value},
            **{f"ansible_{name}": value or UNKNOWN for name, value in facts.items()},
        }


DEFAULT_RELEASE = Release("bookworm", "12", "3.11")
RELEASES = (DEFAULT_RELEASE, Release("trixie", "13", "3.13"))
"""Those that the testbed builds without an image of the user's."""
ANY_RELEASE = Release("", "", "", distribution="", os_family="")
