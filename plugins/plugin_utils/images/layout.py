# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check OCI layouts: one from outside before skopeo reads it, and skopeo's copy before the cache takes it."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any

from pydantic import BaseModel, Field

from ...module_utils.values import quoted
from .allowance import Allowance
from .layers import check_layer
from .tar_stream import GZIP, compression

INDEX, LARGEST_JSON = "index.json", 4 * 2**20
BLOB = r"sha(256|384|512)[:/][0-9a-f]{64,128}"
CONFIG_TYPE = "application/vnd.oci.image.config.v1+json"
LAYER_TYPE = re.compile(r"application/vnd\.oci\.image\.layer\.(nondistributable\.)?v1\.tar\+gzip")


class _Descriptor(BaseModel):
    digest: Annotated[str, Field(pattern=f"^{BLOB}$")]
    mediatype: str = ""
    urls: list[str] | None = None

    def path(self, layout: Path) -> Path:
        return layout / "blobs" / self.digest.replace(":", "/")


class _Manifest(BaseModel):
    """An index or the manifest of one image."""

    manifests: list[_Descriptor] | None = None
    config: _Descriptor | None = None
    layers: list[_Descriptor] | None = None


def read_small(path: Path) -> bytes:
    """Return the content of an index or a manifest; raises OSError."""
    if (size := _size(path)) > LARGEST_JSON:
        raise OSError(f"{path.name} is larger than {LARGEST_JSON >> 20} MiB")
    return path.read_bytes() if size else b""


def _size(path: Path) -> int:
    """Return the size of a regular file, or of the one that a link leads to; raises OSError."""
    size = path.stat().st_size
    if not path.is_file():
        raise OSError(f"{path.name} is not a regular file")
    return size


def _manifest(path: Path) -> _Manifest:
    try:
        return _Manifest.model_validate(json.loads(read_small(path), object_pairs_hook=_as_go_reads))
    except ValueError, RecursionError:
        raise ValueError(f"{path.name} is not a valid index or manifest") from None


def _as_go_reads(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    """Return an object with its keys in lower case, as skopeo and umoci ignore case; raises ValueError."""
    keys = [key.casefold() for key, _value in pairs]
    if any(keys.count(key) > 1 for key in (*_Manifest.model_fields, *_Descriptor.model_fields)):
        raise ValueError("a key is repeated")
    return {key.casefold(): value for key, value in pairs}


def check_source(layout: Path) -> None:
    """Refuse a layout that would make skopeo read a device, a pipe or a URL; raises ValueError or OSError.

    A blob may be a link to a file elsewhere, as skopeo checks its digest. Those of other platforms may be
    missing.
    """
    pending, seen = [layout / INDEX], set[Path]()
    while pending:
        manifest = _manifest(pending.pop())
        if manifest.config and manifest.config.urls:
            raise ValueError("its configuration is at a URL")
        for each in filter(None, [manifest.config, *(manifest.layers or ())]):
            # The files of /proc have no size, and reading some of them never ends.
            if (path := each.path(layout)).exists() and not _size(path) and path.is_symlink():
                raise ValueError(f"{path.name} is a link to an empty file")
        inner = {each.path(layout) for each in manifest.manifests or ()} - seen
        pending += filter(Path.exists, inner)
        seen |= inner


def _only_image(layout: Path) -> _Manifest:
    images = _manifest(layout / INDEX).manifests or []
    manifest = _manifest(images[0].path(layout)) if len(images) == 1 else _Manifest()
    if not manifest.config or manifest.config.mediatype != CONFIG_TYPE:
        raise ValueError("it is not a container image")
    return manifest


def check_layers(layout: Path, config: Mapping[str, Any], limit: int) -> None:
    """Refuse layers that are too large, or not those that `config` names; raises ValueError or OSError."""
    allowance, rootfs = Allowance(limit), config.get("rootfs")
    digests = [check_layer(each.path(layout), allowance) for each in _only_image(layout).layers or ()]
    if not isinstance(rootfs, dict) or digests != (rootfs.get("diff_ids") or []):
        raise ValueError("its layers do not match the checksums in its configuration")


def is_gzipped(layout: Path) -> bool:
    """Whether all layers are compressed with gzip; umoci 0.4 reads no other compression."""
    return all(compression(each.path(layout)) == GZIP for each in _only_image(layout).layers or ())


def check_types(layout: Path) -> None:
    """Refuse layers that umoci would not read as gzipped tar files; raises ValueError or OSError."""
    for each in _only_image(layout).layers or ():
        if not LAYER_TYPE.fullmatch(each.mediatype) or compression(each.path(layout)) != GZIP:
            raise ValueError(f"a layer of the type {quoted(each.mediatype)} cannot be unpacked")
