# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Two test files on a node's disk that show whether a power cut lost only data not fsynced."""

from __future__ import annotations

from pathlib import Path
from typing import ClassVar, Optional

from ..linux.files import sync

CONTENT = b"written" * 512


class Witness:
    """One file that is fsynced before the cut, and one that is not."""

    # Whether it can be read while the node is off.
    needs_no_node: ClassVar[bool] = False

    def prepare(self) -> None:
        """Do the slow part of `write` ahead of the cut, if there is one."""

    def write(self) -> None:
        """Write both files right before the cut. Raises LabError."""
        raise NotImplementedError

    def read(self) -> Optional[dict[str, bool]]:
        """Return `synced_kept` and `unsynced_lost`, or None while the files cannot be read."""
        raise NotImplementedError

    def remove(self) -> None:
        """Remove both files. Raises LabError."""
        raise NotImplementedError


class DiskWitness(Witness):
    """Test files on a disk that is mounted on this machine."""

    needs_no_node: ClassVar[bool] = True

    def __init__(self, path: Path):
        self.synced, self.unsynced = path.with_suffix(".synced"), path.with_suffix(".unsynced")

    def prepare(self) -> None:
        """Write the synced file: right before the cut, its sync would delay that and save the node's data."""
        self.synced.write_bytes(CONTENT)
        sync(self.synced)
        sync(self.synced.parent)

    def write(self) -> None:
        """Write what is missing of both files right before the cut."""
        if _content(self.synced) != CONTENT:
            self.prepare()
        self.unsynced.write_bytes(CONTENT)

    def read(self) -> Optional[dict[str, bool]]:
        """Return the state of both files; the disk is mounted even if the node is off."""
        return {
            "synced_kept": _content(self.synced) == CONTENT,
            "unsynced_lost": _content(self.unsynced) != CONTENT,
        }

    def remove(self) -> None:
        """Remove both files."""
        for path in (self.synced, self.unsynced):
            path.unlink(missing_ok=True)


def _content(path: Path) -> bytes:
    try:
        return path.read_bytes()
    except OSError:
        return b""
