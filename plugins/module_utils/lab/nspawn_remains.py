# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Remove what a killed systemd-nspawn leaves in /run."""

from __future__ import annotations

import os
import shutil
from pathlib import Path

from .command import run

RUN_DIR = Path("/run/systemd/nspawn")


def remove(machine: str, root: Path) -> None:
    """Remove the lock on a dead machine's root, its mount tunnel and its socket folder; raises LabError."""
    status = root.stat()
    (RUN_DIR / "locks" / f"inode-{status.st_dev}:{status.st_ino}").unlink(missing_ok=True)
    tunnel = RUN_DIR / "propagate" / machine
    if tunnel.exists():
        tunnel.rmdir()
    remove_socket_folder(machine)


def remove_socket_folder(machine: str) -> None:
    """Unmount and remove a dead machine's socket folder; the nspawn of Debian 13 does not start over one."""
    folder = RUN_DIR / "unix-export" / machine
    if os.path.ismount(folder):
        run(["umount", "--lazy", str(folder)])
    if folder.exists():
        shutil.rmtree(folder)
