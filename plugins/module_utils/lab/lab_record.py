# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`lab.json`: the format of a lab's state, and what was last requested for each of its nodes."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Optional

from ..linux.dpkg import STATUS, installed_packages, package_name
from ..linux.files import read_json, write_json
from ..record_format import FORMAT, require_known_format
from .command import LabError
from .image import SUITE, file_source
from .keeping import Content, Decision, Declared, Existing, Wanted, decide
from .node_spec import node_specs
from .paths import LabPaths


class LabRecord:
    """The record of one lab; raises LabError if this release cannot read it."""

    def __init__(self, paths: LabPaths):
        self.path = paths.home / "lab.json"
        try:
            record = read_json(self.path) or {}
        except ValueError:  # without the record, no node is recreated for its images
            record = {}
        try:
            require_known_format(record, self.path)
        except ValueError as error:
            raise LabError(f"{error}; the lab was not changed") from None
        self.requests: dict[str, Any] = record.get("nodes", {})

    def decide(
        self, wanted: Sequence[Wanted], identities: Mapping[str, Optional[Mapping[str, Any]]]
    ) -> Decision:
        """Decide which nodes are kept, given what each was made from (None: incomplete). Raises LabError."""
        existing = {
            name: Existing(identity, self.requests.get(name))
            for name, identity in identities.items()
            if identity
        }
        return decide(wanted, existing, image_content)

    def is_current(self, wanted: Sequence[Wanted]) -> bool:
        """Whether the record holds exactly these nodes."""
        return self.requests == _requests(wanted)

    def write(self, wanted: Sequence[Wanted]) -> None:
        """Record the nodes, once the lab has them."""
        if not self.is_current(wanted):
            write_json(self.path, {"format": FORMAT, "nodes": _requests(wanted)}, durable=True)


def _requests(wanted: Sequence[Wanted]) -> dict[str, Any]:
    return {node.spec.name: node.request for node in wanted}


def wanted_nodes(params: dict[str, Any]) -> list[Wanted]:
    """Return the nodes in a module's options; raises OSError."""
    return [
        Wanted(
            spec,
            {**node.get("declared", {"packages": node.get("packages", [])}), **_image_settings(node, params)},
            _needed_packages(node),
            int(node.get("default_disk_bytes") or 0) or None,
        )
        for spec, node in zip(node_specs(params), params["nodes"])
    ]


def _needed_packages(node: Mapping[str, Any]) -> frozenset[str]:
    """Return the packages without which a node cannot be kept; the user's own image may lack any."""
    if node.get("image", {}).get("from"):
        return frozenset()
    return frozenset(
        map(package_name, set(node.get("packages", ())) - set(node.get("optional_packages", ())))
    )


def _image_settings(node: Mapping[str, Any], params: Mapping[str, Any]) -> Declared:
    """Return a node's `image`, with checksums instead of local paths, or the user's own disk image."""
    if params.get("image"):
        return _own_image_settings(node["images"])
    image = dict(node.get("image", {}))
    image["release"] = None if image.get("release") == SUITE else image.get("release")
    if image.get("from") and node["images"]:  # check mode fetches no image
        image["from"] = Path(node["images"][-1]).name
    image["debs"] = [file_source(Path(path))[1:] for path in image.get("debs", ())]
    image["files"] = {to: file_source(Path(path))[1:] for to, path in image.get("files", {}).items()}
    return {f"image.{key}": value for key, value in image.items() if value}


def _own_image_settings(images: Sequence[str]) -> Declared:
    """Return the settings in the result of `ImageBoot.images`."""
    servers = [part for part in images if part.startswith("dns ")]
    return {"vm.image": images[0], **({"vm.nameservers": servers} if servers else {})}


def image_content(images: Sequence[str]) -> Content:
    """Return the content of a node's images: folders, topmost first, or the result of `ImageBoot.images`."""
    if not all(part.startswith("/") for part in images):
        return Content(frozenset(map(package_name, images[1:])), _own_image_settings(images))
    release = re.search(r"^VERSION_CODENAME=(\w+)$", _topmost(images, "usr/lib/os-release"), re.M)
    declared = {"image.release": release[1]} if release and release[1] != SUITE else {}
    return Content(installed_packages(_topmost(images, STATUS)), declared)


def _topmost(images: Sequence[str], name: str) -> str:
    """Return the text of a file in a stack of layers; empty if none has it."""
    path = next(filter(Path.is_file, (Path(image, name) for image in images)), None)
    return path.read_text(encoding="utf-8", errors="replace") if path else ""
