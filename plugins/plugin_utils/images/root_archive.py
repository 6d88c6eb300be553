# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make an image of a tar file with a root file system, so that the checks of any image apply to it."""

from __future__ import annotations

import gzip
import json
import platform
import shutil
from hashlib import file_digest
from pathlib import Path
from typing import Any

from . import tar_stream
from .allowance import Allowance
from .layers import check_layer
from .layout import CONFIG_TYPE, INDEX

MEDIA = "application/vnd.oci.image"


def as_image(archive: Path, work: Path, limit: int) -> str:
    """Write an OCI layout whose only layer is the archive; returns its name for skopeo.

    Raises ValueError or OSError.
    """
    layout = work / "source"
    (layout / "blobs/sha256").mkdir(parents=True)
    digest = check_layer(archive, Allowance(limit))
    with tar_stream.decompressed(archive) as plain, gzip.GzipFile(layout / "new", "wb", 1, mtime=0) as packed:
        shutil.copyfileobj(plain, packed)
    layer = _add_blob(layout, f"{MEDIA}.layer.v1.tar+gzip")
    root = {"type": "layers", "diff_ids": [digest]}
    config = {"architecture": platform.machine(), "os": "linux", "rootfs": root}
    manifest = {"schemaVersion": 2, "config": _add_json(layout, CONFIG_TYPE, config), "layers": [layer]}
    index = {"schemaVersion": 2, "manifests": [_add_json(layout, f"{MEDIA}.manifest.v1+json", manifest)]}
    (layout / INDEX).write_text(json.dumps(index), encoding="utf-8")
    (layout / "oci-layout").write_text(json.dumps({"imageLayoutVersion": "1.0.0"}), encoding="utf-8")
    return f"oci:{layout}"


def _add_json(layout: Path, media_type: str, content: dict[str, Any]) -> dict[str, Any]:
    (layout / "new").write_text(json.dumps(content), encoding="utf-8")
    return _add_blob(layout, media_type)


def _add_blob(layout: Path, media_type: str) -> dict[str, Any]:
    """Move the layout's file `new` to its blobs, and return its descriptor."""
    with (layout / "new").open("rb") as file:
        checksum = file_digest(file, "sha256").hexdigest()
    blob = (layout / "new").rename(layout / "blobs/sha256" / checksum)
    return {"mediaType": media_type, "digest": f"sha256:{checksum}", "size": blob.stat().st_size}
