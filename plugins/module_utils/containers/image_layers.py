# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the layers of images in the stores of a twin's host. The host is not trusted.

No engine changes such a layer once it is complete. So the deployed state has each layer only once, beside the
node's disk, and a symbolic link in its place. A restore then copies only the link, and an engine that removes
the image removes only the link.
"""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Iterator
from pathlib import Path

from ..lab.root_files import is_plain

LAYERS_IN_NODE = Path("/var/lib/testbed-layers")
DOCKER_LAYERS = Path("docker/overlay2")
DOCKER_INDEX = Path("docker/image/overlay2/layerdb/sha256")
PODMAN_LAYERS = Path("containers/storage/overlay")
PODMAN_INDEX = Path("containers/storage/overlay-layers/layers.json")
MAX_INDEX_BYTES = 2**26
_ID = re.compile(r"[0-9a-z]{20,64}")


def own_layers(stores: Path) -> dict[str, Path]:
    """Return the layers that lie on the node's disk, by their names, as paths below its `stores`."""
    folders = [
        *(DOCKER_LAYERS / layer / "diff" for layer in _of_docker(stores) if _ID.fullmatch(layer)),
        *(PODMAN_LAYERS / layer / "diff" for layer in _of_podman(stores) if _ID.fullmatch(layer)),
    ]
    return {
        _name(folder): folder for folder in folders if is_plain(stores, folder) and (stores / folder).is_dir()
    }


def linked_layers(stores: Path) -> set[str]:
    """Return the names of the layers for which the node's disk has only a link."""
    tops = [top for top in (DOCKER_LAYERS, PODMAN_LAYERS) if is_plain(stores, top)]
    folders = [top / layer.name / "diff" for top in tops for layer in (stores / top).glob("*")]
    return {_name(folder) for folder in folders if (stores / folder).is_symlink()}


def _name(folder: Path) -> str:
    return f"{folder.parts[0]}-{folder.parent.name}"


def _of_docker(stores: Path) -> Iterator[str]:
    if is_plain(stores, DOCKER_INDEX):
        for folder in (stores / DOCKER_INDEX).glob("*"):
            yield _text(stores, DOCKER_INDEX / folder.name / "cache-id").strip()


def _of_podman(stores: Path) -> Iterator[str]:
    """Yield the layers that have a digest; that of a container has none."""
    with contextlib.suppress(ValueError, TypeError, KeyError, AttributeError, RecursionError):
        for layer in json.loads(_text(stores, PODMAN_INDEX)):
            if layer.get("diff-digest") and not (layer.get("flags") or {}).get("incomplete"):
                yield str(layer["id"])


def _text(stores: Path, name: Path) -> str:
    path = stores / name
    if is_plain(stores, name) and path.is_file() and path.stat().st_size <= MAX_INDEX_BYTES:
        return path.read_text(encoding="utf-8", errors="replace")
    return ""
