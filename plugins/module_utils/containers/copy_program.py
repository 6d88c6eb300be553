# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that this machine's `cp` can copy the disks of a twin.

An overlay marks a deleted file with a device, and a replaced folder with an extended attribute. A `cp` that
loses either would bring deleted files back at each reset.
"""

from __future__ import annotations

import os
import stat
import tempfile
from pathlib import Path

from ..lab.command import LabError, run
from ..shortfall import Shortfall

COPY = ("cp", "--archive", "--preserve=xattr", "--reflink=auto")
"""It keeps holes and hard links. Only `--preserve` makes the loss of an extended attribute an error."""
OPAQUE = "trusted.overlay.opaque"
WHITEOUT = os.makedev(0, 0)
TIMEOUT_S = 30
NEEDS_GNU = Shortfall(
    "a twin needs GNU's cp, as this machine's does not copy the devices and attributes of an overlay",
    "apt-get install --allow-remove-essential coreutils-from-gnu coreutils-from-uutils-",
)


def shortfalls() -> list[Shortfall]:
    """Copy both marks in memory, which needs root; raises OSError."""
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        original = Path(folder, "original")
        copy = Path(folder, "copy")
        original.mkdir()
        os.setxattr(original, OPAQUE, b"y")
        os.mknod(original / "deleted", stat.S_IFCHR, WHITEOUT)
        try:
            run([*COPY, "--", str(original), str(copy)], timeout_s=TIMEOUT_S)
        except LabError:
            return [NEEDS_GNU]
        has_both = (copy / "deleted").is_char_device() and OPAQUE in os.listxattr(copy)
    return [] if has_both else [NEEDS_GNU]
