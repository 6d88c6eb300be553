# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make a lab's folder a shared mount, so that unmounting below it also applies to all nodes' namespaces.

A node's mount namespace starts as a copy of this machine's. Without shared mounts (no systemd), it would
hold the disks of all nodes that existed when it started, for as long as it lives.
"""

from __future__ import annotations

from pathlib import Path

from ..lab.command import LabError, run


def ensure(folder: Path) -> None:
    """Make the folder a shared mount, unless it already lies in one; raises LabError."""
    folder.mkdir(parents=True, exist_ok=True)
    if "shared" not in run(["findmnt", "--noheadings", "--output=PROPAGATION", f"--target={folder}"]):
        run(["mount", "--bind", str(folder), str(folder)])
        run(["mount", "--make-shared", str(folder)])


def remove(folder: Path) -> None:
    """Unmount what `ensure` mounted, if anything, even if it is in use; raises LabError."""
    try:
        run(["findmnt", "--noheadings", f"--mountpoint={folder}"])
    except LabError:
        return
    run(["umount", "--lazy", str(folder)])
