# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Apply a container's `sysctls` to the network of its node, which it shares."""

from __future__ import annotations

from pathlib import Path

from ..linux.files import read_json, write_json
from .installed import Spec

BEFORE = Path("/run/testbed-container-sysctls.json")
LOW_PORTS = {"net.ipv4.ip_unprivileged_port_start": "0"}


def apply(spec: Spec) -> None:
    """Set the container's values, and restore those that an earlier one has set; raises RuntimeError."""
    before = read_json(BEFORE) or {}
    for name, value in {
        **before,
        **(LOW_PORTS if spec["opens_low_ports"] else {}),
        **spec.get("sysctls", {}),
    }.items():
        path = Path("/proc/sys", *name.split("."))
        try:
            before.setdefault(name, path.read_text(encoding="ascii"))
            write_json(BEFORE, before)
            path.write_text(value, encoding="utf-8")
        except OSError as error:
            raise RuntimeError(
                f"sysctls.{name}: given {value!r}, which this node refuses: {error.strerror}"
            ) from None
