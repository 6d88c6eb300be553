# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check the images of a cluster, of its groups and of its nodes against each other and the provider."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import combinations
from pathlib import Path
from typing import Any

from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among, quoted
from .image import BASES, Image


def image_problems(cluster: Any, folder: Path) -> Iterator[Mistake]:
    """Yield the mistakes in the images of a `Cluster`, and resolve their paths against a folder."""
    yield from _group_image_problems(cluster)
    for key, image in cluster.images.items():
        if image.given and (cluster.provider == "baremetal" or (cluster.vm and cluster.vm.image)):
            yield Mistake(key, given="for bare metal or with vm.image", allowed="where the testbed builds it")
        elif (image.debs or image.files) and cluster.vm and cluster.vm.hypervisor:
            yield Mistake(key, given="local files for a remote hypervisor", allowed="sources and packages")
        elif image.from_ and not cluster.twin:
            yield Mistake(f"{key}.from", given=quoted(image.from_), allowed="only in a twin")
        elif key != "image" and image.given.keys() >= BASES:
            yield Mistake(key, given="from and release", allowed="one of them")
        else:
            yield from (problem.under(key) for problem in image.locate(folder))


def _group_image_problems(cluster: Any) -> Iterator[Mistake]:
    groups = cluster.node_groups()
    yield from (not_among("group_image", name, groups) for name in cluster.group_image if name not in groups)
    for node in cluster.nodes:
        if clash := _contradiction(cluster.images_of_groups(node)):
            one, other, key = clash
            given = f"a different {key} for {one} and {other}, which both have {node.name}"
            yield Mistake("group_image", given=given, allowed="one for each node")


def _contradiction(images: Mapping[str, Image]) -> tuple[str, str, str] | None:
    """Return two groups whose images differ in a key that both have, and that key."""
    for (one, first), (other, second) in combinations(images.items(), 2):
        for key in first.given:
            rivals = BASES if key in BASES else {key}
            if rivals & second.given.keys() and first.given[key] != second.given.get(key):
                return one, other, key
    return None
