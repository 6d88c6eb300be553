# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Limit the I/O operations per second of a node's own disk.

With cgroup v1, the limit belongs to the device (`blkio.throttle` in the root group); with v2, it belongs to
the node's group (`io.max`). The effect is the same, as only the node uses its disk.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path
from typing import Optional

from ..lab.cgroup import Hierarchy, parse_hierarchies
from ..lab.command import LabError

V1_FILES = ("blkio.throttle.read_iops_device", "blkio.throttle.write_iops_device")
V2_FILE = "io.max"


@dataclass(frozen=True)
class DiskLimit:
    """The limit of one device (`MAJOR:MINOR`) in one control group."""

    folder: Path
    version: int
    number: str

    def files(self, iops: Optional[int]) -> dict[str, str]:
        """Return the text to write to each file; None removes the limit. Pure."""
        if self.version == 1:
            return dict.fromkeys(V1_FILES, f"{self.number} {iops or 0}")
        wanted = "max" if iops is None else iops
        return {V2_FILE: f"{self.number} riops={wanted} wiops={wanted}"}

    def read_in(self, text: str) -> Optional[int]:
        """Return the limit in a file's text, or None. Pure."""
        pattern = rf"^{self.number} (\d+)$" if self.version == 1 else rf"^{self.number} .*\bwiops=(\d+)"
        match = re.search(pattern, text, re.MULTILINE)
        return int(match[1]) if match else None

    def set(self, iops: Optional[int]) -> None:
        """Set the limit, or remove it with None; raises LabError if the kernel refuses."""
        try:
            for name, text in self.files(iops).items():
                (self.folder / name).write_text(text, encoding="utf-8")
        except OSError as error:
            raise LabError(
                f"{self.folder} does not accept a limit for the disk {self.number}: {error}"
            ) from error

    def get(self) -> Optional[int]:
        """Return the current limit, or None."""
        name = V1_FILES[1] if self.version == 1 else V2_FILE
        return self.read_in((self.folder / name).read_text(encoding="utf-8"))


def can_limit(mounts: str) -> bool:
    """Return whether this machine can limit a single disk, given the text of /proc/mounts."""
    for hierarchy in parse_hierarchies(mounts):
        if hierarchy.version == 1 and _throttles(hierarchy):
            return True
        controllers = hierarchy.mount_point / "cgroup.controllers"
        if hierarchy.version == 2 and "io" in controllers.read_text(encoding="utf-8").split():
            return True
    return False


def _throttles(hierarchy: Hierarchy) -> bool:
    return "blkio" in hierarchy.controllers and (hierarchy.mount_point / V1_FILES[0]).exists()


def disk_limit(number: str, group: Optional[Path], mounts: str) -> Optional[DiskLimit]:
    """Return the limit of a disk, or None if it cannot have one; `group` is the node's cgroup v2 folder."""
    for hierarchy in parse_hierarchies(mounts):
        if hierarchy.version == 1 and _throttles(hierarchy):
            return DiskLimit(hierarchy.mount_point, 1, number)
    if group is not None and (group / V2_FILE).exists():
        return DiskLimit(group, 2, number)
    return None
