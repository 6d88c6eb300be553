# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check whether this process may create a lab."""

from __future__ import annotations

import os
import re
from pathlib import Path

from ..shortfall import Shortfall

CAP_NET_ADMIN = 1 << 12
CAP_SYS_ADMIN = 1 << 21
NEEDS_ROOT = Shortfall("a lab needs root", 'sudo env "PATH=$PATH" bash', as_root=False)


def privilege_shortfalls(status: Path = Path("/proc/self/status")) -> list[Shortfall]:
    """Return why this process cannot mount file systems or create bridges."""
    if os.geteuid() != 0:
        return [NEEDS_ROOT]
    (digits,) = re.findall(rb"^CapEff:\s*(\w+)", status.read_bytes(), re.MULTILINE)
    capabilities = int(digits, 16)
    if capabilities & CAP_NET_ADMIN and capabilities & CAP_SYS_ADMIN:
        return []
    return [
        Shortfall(
            "root may not mount file systems or create bridges here; if this is a container, start it with "
            "--privileged"
        )
    ]
