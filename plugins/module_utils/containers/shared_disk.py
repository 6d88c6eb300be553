# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The disk on which the containers of a lab share volumes. It belongs to no node, so no fault reaches it.

Every lab that runs images has one, so that a Compose file can begin to share a volume without new nodes.
"""

from __future__ import annotations

import shutil
from collections.abc import Sequence
from typing import Optional

from ..lab.paths import LabPaths, NodePaths
from . import disk


class SharedDisk:
    """A disk like that of a node. Nodes get only its `folder`, which this machine never reads."""

    def __init__(self, lab: LabPaths):
        self._paths = NodePaths(lab.home / "shared")
        self.folder = self._paths.disk / "volumes"

    def ensure(self, node_disks_bytes: Sequence[Optional[int]]) -> None:
        """Mount the disk; a new one is as large as the largest of its nodes. Raises LabError."""
        if not self.folder.exists():
            size_bytes = max(filter(None, node_disks_bytes), default=None)
            disk.make(self._paths, size_bytes, disk.USUAL_BYTES_PER_INODE)  # volumes hold many small files
            disk.mount(self._paths)
            self.folder.mkdir(0o700, exist_ok=True)

    def remove(self) -> None:
        """Remove the disk, which no node may be using; raises LabError."""
        disk.unmount(self._paths)
        if self._paths.home.exists():
            shutil.rmtree(self._paths.home)
