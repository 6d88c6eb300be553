# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Nodes can run different releases and builds side by side."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.image import recipes
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.hosts import expand
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError


def images(folder, **given):
    cluster = parse_cluster(
        {"testbed_id": "t", "node_count": 2, "subnet": "192.0.2.0/24", **given}, "c", set(), folder
    )
    return {host["name"]: recipes(["db"], host["vars"]["testbed_image"]) for host in expand(cluster, {})}


def test_a_node_replaces_keys_of_the_clusters_image(tmp_path):
    own = {"name": "n2", "image": {"release": "bookworm"}}
    made = images(tmp_path, image={"release": "trixie", "packages": ["db=2"]}, nodes=[own])
    assert {name: (base["suite"], layer["packages"]) for name, (base, layer) in made.items()} == {
        "observer1": ("trixie", ["db"]), "n1": ("trixie", ["db=2"]), "n2": ("bookworm", ["db=2"]),
    }  # fmt: skip


@pytest.mark.parametrize("image", [{"debs": ["build"]}, {"files": {"/usr/bin/db": "build"}}])
def test_a_new_build_gives_a_new_image(tmp_path, image):
    (tmp_path / "build").write_text("1")
    before = images(tmp_path, image=image)
    assert images(tmp_path, image=image) == before
    (tmp_path / "build").write_text("2")
    assert images(tmp_path, image=image)["n1"] != before["n1"]


@pytest.mark.parametrize(
    "image",
    [
        {"release": "trixy"},
        {"debs": ["no.deb"]},
        {"packages": ["--purge"]},
        {"sources": ["x"]},
        {"files": {"x": "y"}},
    ],
)
def test_a_mistake_is_one_error(tmp_path, image):
    with pytest.raises(InputError, match=rf"^c: image\.{next(iter(image))}\S*: given .*; allowed: .*$"):
        images(tmp_path, image=image)
