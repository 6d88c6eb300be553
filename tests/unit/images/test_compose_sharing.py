# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A folder with files is copied. A volume or an empty folder is shared, but only by container nodes."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.promises import system_caveats
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.tests.support.compose_files import (
    convert,
    members,
    planned,
    write_compose,
    write_yaml,
)
from ansible_collections.foundation.testbed.tests.support.own_files import read_inventory, view_of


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


def shared():
    """Return the mounts of each shared volume."""
    volumes = {}
    for node, member in members().items():
        for share in member.shares:
            volumes.setdefault(share.place, []).append(f"{node}:{share.target}")
    return sorted(map(" ".join, volumes.values()))


@pytest.mark.parametrize(
    ("app", "expected"),
    [
        ({"volumes": ["one:/a"]}, "app:/a db:/one"),
        ({"volumes": ["two:/a"]}, "app:/a db:/one"),
        ({"volumes": ["./uploads:/a"]}, "app:/a db:/uploads"),
        ({"volumes": ["./logs:/a"]}, "app:/a db:/logs"),
        ({"volumes": ["./logs/app:/a:ro"]}, "app:/a db:/logs/app"),
        ({"volumes": ["data:/a"], "scale": 2}, "app-1:/a app-2:/a"),
        ({"volumes": ["data:/a", "data:/b"]}, "app:/a app:/b"),
    ],
)
def test_a_volume_or_an_empty_folder_is_shared_by_containers_and_refused_for_machines(app, expected, capsys):
    top = {"volumes": {"one": {"name": "same"}, "two": {"name": "same"}}}
    write_compose(top, app=app, db={"volumes": ["one:/one", "./uploads:/uploads:ro", "./logs:/logs"]})
    assert not any("cop" in warning for warning in convert())
    assert shared() == [expected]
    read_inventory(node_count=len(members()))
    with pytest.raises(SystemExit):
        read_inventory(node_count=len(members()), provider="vm")
    assert "provider: given vm, whose nodes cannot share" in capsys.readouterr().err


def test_a_shared_folder_stays_writable_inside_a_read_only_copy_of_the_project():
    volumes = {"volumes": [".:/code", "./uploads:/code/uploads"]}
    write_compose(app=volumes, db=volumes, cron={"volumes": [".:/code"]})
    convert()
    assert shared() == ["app:/code/uploads cron:/code/uploads db:/code/uploads"]
    assert set(protected().values()) == {"/code"}


def test_a_folder_inside_a_shared_folder_is_a_part_of_it():
    write_compose(app={"volumes": ["./logs:/a"], "scale": 2}, db={"volumes": ["./logs/db:/b"]})
    convert()
    assert members()["db"].shares[0].place == members()["app-1"].shares[0].place + "/db"


def test_one_image_on_every_node_shares_nothing():
    Path("roles/own").mkdir(parents=True)
    Path("roles/own/system.yml").write_text(
        "{title: own, load: 'true', container: {image: a, volumes: ['data:/a', 'data:/b']}}"
    )
    with pytest.raises(InputError, match="given 'data' for two mounts"):
        members()


def test_the_printed_override_lets_the_file_run_on_machines(capsys):
    volumes = {"volumes": ["media:/a$$b", "./uploads:/up loads"]}
    write_yaml(top={"volumes": {"media": {}}}, web=volumes, worker=volumes)
    convert("compose.yaml")
    with pytest.raises(SystemExit):
        read_inventory(provider="vm")
    Path("compose.override.yaml").write_text(capsys.readouterr().err.partition("in system.yml: ")[2])
    read_inventory(provider="vm")
    assert shared() == []


def test_a_verdict_says_which_faults_miss_a_shared_volume():
    write_compose(app={"volumes": ["media:/a"]}, main_db={"volumes": ["media:/a", "own:/b"]})
    note = "Disk, power and network faults do not reach what services share: media."
    assert note in convert()
    assert system_caveats(view_of(node_count=3)) == [note]


def test_services_fill_a_volume_in_the_order_in_which_they_start():
    write_compose(app={"volumes": ["media:/a"]}, main_db={"volumes": ["media:/a"]})
    convert()
    steps = read_system("own").containers.sharing_steps
    assert [step.split('"')[1] for step in steps if "fill" in step] == ["main-db", "app"]


@pytest.mark.parametrize(
    "fault", [{"type": "disk_fill", "target": 90}, {"type": "storage", "action": "read_only"}]
)
def test_a_disk_fault_is_refused_in_a_shared_volume_but_not_beside_it(fault):
    write_compose(app={"volumes": ["media:/srv/media"], "scale": 2})
    convert()
    planned(**fault, nodes=["app-1"], path="/srv/media2")
    with pytest.raises(InputError, match="outside the shared volume /srv/media"):
        planned(**fault, nodes=["app-1"], path="/srv/media/new")
