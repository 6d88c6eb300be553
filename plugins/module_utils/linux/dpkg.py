# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read dpkg's list of packages."""

from __future__ import annotations

import hashlib
import re

# Relative to the root of a file system.
STATUS = "var/lib/dpkg/status"


def installed_packages(status: str) -> frozenset[str]:
    """Return the packages that dpkg's status file lists as installed, and the virtual ones they provide."""
    installed = (part for part in status.split("\n\n") if re.search(r"^Status: .* installed$", part, re.M))
    lines = (line for part in installed for line in re.findall(r"^(?:Package|Provides): (.*)$", part, re.M))
    return frozenset(package_name(package) for line in lines for package in line.split(","))


def package_name(package: str) -> str:
    """Return a package's name without version, suite or architecture."""
    return re.split(r"[ =/:]", package.strip())[0]


def is_as_shipped(status: str, path: str, content: bytes) -> bool:
    """Return whether dpkg's status file lists a file of settings with this very content."""
    return f"\n {path} {hashlib.md5(content, usedforsecurity=False).hexdigest()}\n" in status
