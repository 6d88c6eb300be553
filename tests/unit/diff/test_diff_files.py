# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The testbed's own files in a diff, the edited files that nothing exercises, and the file of a base."""

from __future__ import annotations

import json
import os

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers.twin_state import TwinState
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff import own_files
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.base_file import BaseFile
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.exercised import (
    edited_lines,
    edits_before_failure,
    unexercised,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.outcome import TaskResult

SECRET = "0123456789abcdef" * 2


def cluster(playbook, *hosts):
    return {"twin": {"playbooks": [playbook]}, "nodes": [{"name": name, "groups": ["web"]} for name in hosts]}


def test_the_old_lab_has_the_hosts_of_both_revisions_and_each_plays_only_its_own():
    base, change = cluster("old.yml", "kept", "removed"), cluster("new.yml", "added", "kept")
    for write, playbook, idle in [
        (own_files.cluster_of_base, "old.yml", "added"),
        (own_files.cluster_on_old_hosts, "new.yml", "removed"),
    ]:
        own = write(base, change)
        assert [node["name"] for node in own["nodes"]] == ["kept", "removed", "added"]
        assert [node["name"] for node in own["nodes"] if not node["groups"]] == [idle]
        assert own["twin"]["playbooks"] == [playbook]


@pytest.mark.parametrize(
    ("base", "change", "is_loosened"),
    [
        ({"longest_outage": "5s"}, {"longest_outage": "1m"}, True),
        ({"longest_outage": "5s"}, {}, True),
        ({"longest_outage": "1m"}, {"longest_outage": "5s"}, False),
        ({"single_points": {"db": "60s"}}, {"single_points": {"db": "2m"}}, True),
        ({"single_points": {"db": "60s"}}, {"single_points": {"db": "30s"}}, False),
        ({}, {"accepted_failures": [{"failure": "outage"}]}, True),
        ({}, {"left_out": {"web/worker": "flaky"}}, True),
        ({"always": {"a": "x", "b": "y"}}, {"always": {"a": "x"}}, True),
        ({"always": {"a": "x"}}, {"always": {"a": "x", "b": "y"}}, False),
        ({"load": "http://a/"}, {"load": "http://a/health"}, True),
        ({"units": {"web": ["a"]}}, {"units": {"web": ["a", "b"]}}, False),
    ],
)
def test_a_change_that_promises_less_is_shown(base, change, is_loosened):
    assert bool(list(own_files.loosened(base, change))) == is_loosened


def test_an_acceptance_counts_only_in_the_change_that_adds_it():
    base = {"accepted_changes": {"port 80 closed": "moved"}}
    change = {"accepted_changes": {"port 80 closed": "moved", "port  81 closed": "unused"}}
    assert own_files.new_acceptances(base, change) == {"port 81 closed": "unused"}


def task(place, status):
    return TaskResult(
        host="a", name="", place=place, action="", status=status, began_wall_s=0, ended_wall_s=0
    )


READ = {
    f"roles/{name}"
    for name in (
        "web/tasks/main.yml",
        "web/handlers/main.yml",
        "web/templates/a.j2",
        "idle/tasks/main.yml",
        "idle/defaults/main.yml",
    )
}
TASKS = [task("roles/web/tasks/main.yml:2", "ok"), task("roles/web/tasks/main.yml:9", "skipped")]


@pytest.mark.parametrize(
    ("name", "line", "is_checked"),
    [
        ("roles/web/tasks/main.yml", 3, True),
        ("roles/web/templates/a.j2", 1, True),
        ("roles/web/tasks/main.yml", 10, False),
        ("roles/web/handlers/main.yml", 1, False),
        ("roles/web/templates/unused.j2", 1, False),
        ("roles/idle/defaults/main.yml", 1, False),
        ("roles/unlisted/tasks/main.yml", 1, False),
        ("group_vars/production.yml", 1, False),
    ],
)
def test_an_edit_is_checked_only_if_a_deployment_has_used_it(name, line, is_checked):
    assert (not list(unexercised({name: [line]}, READ, TASKS))) == is_checked


def test_many_idle_roles_share_one_line():
    edited = {f"roles/idle{number}/tasks/main.yml": [1] for number in range(24)}
    assert len(list(unexercised(edited, [], []))) == 1


def test_a_failure_names_the_edits_that_have_run():
    tasks = [task("roles/web/tasks/main.yml:5", "changed"), task("roles/web/handlers/main.yml:1", "failed")]
    edited = {
        "roles/web/tasks/main.yml": [6, 7],
        "roles/web/files/a": [1],
        "roles/db/files/b": [1],
        "c.md": [1],
    }
    assert list(edits_before_failure(edited, tasks)) == ["roles/web/tasks/main.yml:5", "roles/web/files/a"]


def test_a_comment_is_no_edited_line():
    assert edited_lines("a\nb\n", "a\n# why\nc\n") == [3]


@pytest.fixture
def saved(tmp_path):
    lab = LabPaths(tmp_path / "state", "r000000-old")
    image = lab.state_dir / "images/abc"
    for folder in (image, lab.kept / "nodes/web1"):
        folder.mkdir(parents=True)
    (image / "program").write_bytes(os.urandom(2**18))
    (lab.kept / "nodes/web1/spec.json").write_text(json.dumps({"images": [str(image)]}))
    (lab.kept / "password").write_text("hunter2-hunter2")
    file = BaseFile(tmp_path / "cache/base", lab, SECRET)
    file.save("key")
    return file


def test_a_base_comes_back_with_its_own_image_and_is_never_written_in_plain(saved):
    assert b"hunter2" not in saved.path.read_bytes() and list(saved.path.parent.iterdir()) == [saved.path]
    assert saved.restore("key")
    (image,) = TwinState(saved.lab.kept).images("web1")
    assert image == str(saved.lab.kept / "images/abc")
    assert (saved.lab.kept / "images/abc/program").stat().st_size == 2**18
    assert (saved.lab.kept / "password").read_text() == "hunter2-hunter2"


def test_a_file_says_which_base_it_has(saved):
    assert (saved.has("key"), saved.has("other")) == (True, False)
    saved.path.unlink()
    assert not saved.has("key")


@pytest.mark.parametrize("damage", ["key", "secret", "cut", "flipped", "longer", "empty"])
def test_a_damaged_or_foreign_file_leaves_nothing(saved, damage):
    content = saved.path.read_bytes()
    flipped = content[:-50000] + bytes([content[-50000] ^ 1]) + content[-49999:]
    saved.path.write_bytes(
        {"cut": content[:-50000], "flipped": flipped, "longer": content + b"x", "empty": b""}.get(
            damage, content
        )
    )
    file = BaseFile(saved.path, saved.lab, SECRET + "x" * (damage == "secret"))
    assert not file.restore("other" if damage == "key" else "key")
    assert not list(saved.lab.kept.parent.iterdir())


@pytest.mark.parametrize("secret", ["", "short", SECRET])
def test_the_key_must_be_a_long_secret_of_its_own(saved, secret):
    with pytest.raises(InputError, match="TESTBED_CACHE_KEY"):
        BaseFile(saved.path, saved.lab, secret).require_own_secret([SECRET])
