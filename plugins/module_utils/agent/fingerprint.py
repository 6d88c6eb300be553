# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A checksum of the state that deployment gives a node; it changes if files or services are changed."""

from __future__ import annotations

import contextlib
import os
import subprocess
from collections.abc import Iterable, Iterator
from hashlib import sha256
from pathlib import Path

FOLDERS = ("/etc", "/opt", "/usr/local", "/var/lib/dpkg/info")
BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
ACTIVE = ("systemctl", "list-units", "--type=service", "--state=active", "--plain", "--no-legend")


def fingerprint() -> str:
    """Return the checksum of this boot, the active services, and the attributes of the deployed files."""
    listing = subprocess.run(ACTIVE, capture_output=True, text=True, check=True).stdout
    # Logins start and stop the services of users.
    services = [line.split()[0] for line in listing.splitlines() if not line.startswith("user")]
    state = [BOOT_ID.read_text(encoding="utf-8"), sorted(services), sorted(file_attributes(FOLDERS))]
    return sha256(ascii(state).encode()).hexdigest()


def file_attributes(folders: Iterable[str]) -> Iterator[tuple[str, int]]:
    """Yield each file in these folders, with the time at which its content, owner or mode last changed."""
    for folder, subfolders, names in (entry for top in folders for entry in os.walk(top)):
        subfolders[:] = set(subfolders) - {"__pycache__"}
        for path in (Path(folder, name) for name in names):
            with contextlib.suppress(FileNotFoundError):
                yield str(path), path.lstat().st_ctime_ns
