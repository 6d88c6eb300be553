# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Nodes share no disk: a folder that services only read is copied, and shared data is refused."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.tests.support.compose_files import convert, members, write_compose


@pytest.fixture(autouse=True)
def folders(project):
    for name in ("checks/up.sh", "checks/db/up.sh", "uploads/.gitkeep"):
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).touch()


def protected():
    mounts = ((node, each) for node, own in members().items() for each in own.container.volumes)
    return {node: each.target for node, each in mounts if each.read_only}


@pytest.mark.parametrize(
    ("one", "other", "expected"),
    [
        ("./checks:/a", "./checks:/b", {"app": "/a", "db": "/b"}),
        ("./checks:/a", "./checks/db:/b", {"app": "/a/db", "db": "/b"}),
        (".:/a", "./data:/b", {"app": "/a/data"}),
    ],
)
def test_the_shared_part_of_a_folder_is_read_only_with_a_warning(one, other, expected):
    write_compose(app={"volumes": [one]}, db={"volumes": [other]})
    assert any("read-only copies" in each for each in convert())
    assert protected() == expected


def test_replicas_get_read_only_copies():
    write_compose(app={"volumes": ["./checks:/a"], "scale": 2})
    convert()
    assert protected() == {"app-1": "/a", "app-2": "/a"}


@pytest.mark.parametrize("pair", [("./uploads:/a", "./uploads:/b:ro"), ("one:/a", "two:/b")])
def test_an_empty_folder_and_a_volume_with_two_keys_are_shared_data(pair):
    top = {"volumes": {"one": {"name": "same"}, "two": {"name": "same"}}}
    write_compose(top, app={"volumes": [pair[0]]}, db={"volumes": [pair[1]]})
    with pytest.raises(InputError, match=r"app\.volumes: .*is shared with services\.db"):
        convert()
