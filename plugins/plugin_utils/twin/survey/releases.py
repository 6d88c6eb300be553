# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The releases of Debian that a twin's hosts run without an image of the user's. Pure."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Release:
    """A release of Debian, with the version of its Python."""

    codename: str
    version: str
    python: str

    def __str__(self) -> str:
        return f"Debian {self.version}"

    @property
    def facts(self) -> dict[str, Any]:
        """The facts that all its hosts have, under both of Ansible's names."""
        facts = {
            "system": "Linux",
            "os_family": "Debian",
            "distribution": "Debian",
            "distribution_release": self.codename,
            "distribution_version": self.version,
            "distribution_major_version": self.version,
            "pkg_mgr": "apt",
            "service_mgr": "systemd",
            "selinux": {"status": "disabled"},
        }
        return {"ansible_facts": facts, **{f"ansible_{name}": value for name, value in facts.items()}}


DEFAULT_RELEASE = Release("bookworm", "12", "3.11")
RELEASES = (DEFAULT_RELEASE, Release("trixie", "13", "3.13"))
