# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide whether a node must get cgroup v2, instead of the version that systemd-nspawn would choose."""

from __future__ import annotations

import os
import re
from pathlib import Path
from typing import Optional

from ..lab.root_files import path_below

WITH_V2 = ("env", "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1")
"""The start of a command that runs systemd-nspawn."""
CONTROLLERS_OF_V2 = Path("/sys/fs/cgroup/cgroup.controllers")
FIRST_SYSTEMD_WITHOUT_V1 = 258


def systemd_version(root: Path) -> Optional[int]:
    """Return the version in the name of systemd's library, if a root has one; raises LabError."""
    for folder in (f"usr/lib/{os.uname().machine}-linux-gnu/systemd", "lib/systemd", "usr/lib64/systemd"):
        for library in path_below(root, folder).glob("libsystemd-shared-*"):
            if version := re.match(r"libsystemd-shared-(\d{3})", library.name):
                return int(version[1])
    return None


def needs_v2(root: Path, runs_containers: bool) -> bool:
    """Return whether the node with this root must be told to use v2; raises LabError."""
    # An old systemd-nspawn does not find Debian's systemd, and would then choose v1 even on such a machine.
    is_machine_on_v2 = CONTROLLERS_OF_V2.exists()
    boots_on_v1 = (systemd_version(root) or 0) < FIRST_SYSTEMD_WITHOUT_V1
    # Docker needs groups that it can write to. With those of v1, a node could lift its own limits.
    return is_machine_on_v2 or not boots_on_v1 or runs_containers
