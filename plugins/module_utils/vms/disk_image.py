# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Inspect a disk image from outside. A qcow2 file can name other files, which its machine then reads."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from ..lab.command import LabError, run
from ..values import quoted

QCOW2, BOOT_SIGNATURE, MOST_BACKING_FILES = b"QFI\xfb", b"\x55\xaa", 16


def inspect(path: Path) -> dict[str, Any]:
    """Return what `qemu-img info` reports; raises LabError if an image names any file but a disk image."""
    top = image = _info(path)
    for _ in range(MOST_BACKING_FILES):
        if "backing-filename" not in image:
            return top
        image = _backing_info(image)
    raise LabError("it has too many backing files")


def _first_sector(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            return file.read(512).ljust(512, b"\0")
    except OSError as error:
        raise LabError(str(error)) from None


def _info(path: Path) -> dict[str, Any]:
    sector = _first_sector(path)
    # From version 3 on, bit 2 of the incompatible features stands for a data file. Older qemu-img opens it.
    if sector.startswith(QCOW2) and sector[7] >= 3 and sector[79] & 4:
        raise LabError("it keeps its data in another file")
    return dict(json.loads(run(["qemu-img", "info", "--output=json", str(path)], timeout_s=30)))


def _backing_info(image: dict[str, Any]) -> dict[str, Any]:
    path = Path(image.get("full-backing-filename", ""))
    # QEMU takes a name such as nbd:... or json:... for a protocol, and does not make it absolute.
    sector = _first_sector(path) if path.is_absolute() and path.is_file() else b""
    if sector.startswith(QCOW2) or sector.endswith(BOOT_SIGNATURE):
        backing, own = _info(path), "qcow2" if sector.startswith(QCOW2) else "raw"
        if backing["format"] == own == image.get("backing-filename-format", own):
            return backing
    raise LabError(
        f"its backing file {quoted(image['backing-filename'])} is not a qcow2 or bootable raw image"
    )
