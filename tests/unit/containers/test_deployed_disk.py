# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node's files go back to their copy, whatever the node has done and wherever a restore is killed."""

from __future__ import annotations

import os
import shutil

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import deployed_disk
from ansible_collections.foundation.testbed.plugins.module_utils.containers.deployed_disk import DeployedDisk
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import NodePaths

pytestmark = pytest.mark.skipif(not shutil.which("setpriv"), reason="needs util-linux")
AGENT = "usr/local/lib/foundation-testbed/agent/checksum"
RUN = "var/lib/foundation-testbed/runs/one/done.json"
RECORD = "var/lib/foundation-testbed/deployment.json"
UNDO = "var/lib/foundation-testbed/undo/fault.json"
DEPLOYED = {"srv/page": "deployed", AGENT: "old", RECORD: "deployed"}
LATER = {"srv/page": "damaged", "srv/new": "new", AGENT: "new", RECORD: "later", RUN: "run", UNDO: "fault"}
RESTORED = {"srv/page": "deployed", AGENT: "new", RECORD: "deployed", RUN: "run"}


class Killed(BaseException):
    pass


def write(root, files):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


def read(root):
    return {str(path.relative_to(root)): path.read_text() for path in root.rglob("*") if path.is_file()}


def deployed_node(home):
    paths = NodePaths(home)
    write(paths.upper, DEPLOYED)
    DeployedDisk(paths).keep()
    return paths


def restore(paths):
    DeployedDisk(paths).mark()
    DeployedDisk(paths).finish()


def test_all_goes_back_but_the_agent_and_the_records_of_runs(tmp_path):
    paths = deployed_node(tmp_path)
    write(paths.upper, LATER)
    restore(paths)
    assert read(paths.upper) == RESTORED
    assert sorted(path.name for path in tmp_path.iterdir()) == ["deployed", "disk"]


def test_holes_and_hard_links_survive_and_the_caches_of_apt_do_not(tmp_path):
    paths = NodePaths(tmp_path)
    write(paths.upper, {"data": "data", "sparse": "", "var/cache/apt/pkgcache.bin": "cache"})
    os.truncate(paths.upper / "sparse", 2**30)
    (paths.upper / "linked").hardlink_to(paths.upper / "data")
    DeployedDisk(paths).keep()
    restore(paths)
    sparse = (paths.upper / "sparse").stat()
    assert (sparse.st_size, sparse.st_blocks) == (2**30, 0)
    assert (paths.upper / "linked").samefile(paths.upper / "data")
    assert not any((paths.upper / "var/cache/apt").iterdir())


def test_a_node_that_has_lost_its_agent_gets_the_deployed_one(tmp_path):
    paths = deployed_node(tmp_path)
    shutil.rmtree(paths.upper / "usr")
    restore(paths)
    assert read(paths.upper) == DEPLOYED


@pytest.mark.parametrize("linked_in", ["deployed", "disk/upper"])
def test_a_link_of_the_node_never_leads_to_other_files(tmp_path, linked_in):
    outside = tmp_path / "outside"
    write(outside, {AGENT.removeprefix("usr/local/"): "outside"})
    before = read(outside)
    paths = deployed_node(tmp_path / "node")
    shutil.rmtree(paths.home / linked_in / "usr/local")
    (paths.home / linked_in / "usr/local").symlink_to(outside)
    restore(paths)
    assert read(outside) == before
    assert "outside" not in read(paths.upper).values()


def test_a_restore_that_is_killed_after_any_command_can_be_finished(tmp_path, monkeypatch):
    real_run = deployed_disk.run
    for commands in range(1, 100):
        paths = deployed_node(tmp_path / str(commands))
        write(paths.upper, LATER)
        left = iter(range(commands - 1))

        def run_until_killed(command, left=left):
            real_run(command)
            if next(left, None) is None:
                raise Killed

        with monkeypatch.context() as patch:
            patch.setattr(deployed_disk, "run", run_until_killed)
            try:
                restore(paths)
                break
            except Killed:
                assert DeployedDisk(paths).is_marked()
        DeployedDisk(paths).finish()
        assert read(paths.upper) == RESTORED
    assert commands > 5


def test_a_copy_that_was_cut_short_does_not_count(tmp_path, monkeypatch):
    paths = NodePaths(tmp_path)
    write(paths.upper, DEPLOYED)
    real_run = deployed_disk.run

    def run_and_die(command):
        real_run(command)
        raise Killed

    with monkeypatch.context() as patch, pytest.raises(Killed):
        patch.setattr(deployed_disk, "run", run_and_die)
        DeployedDisk(paths).keep()
    assert not DeployedDisk(paths).exists()
    DeployedDisk(paths).discard()
    assert [path.name for path in tmp_path.iterdir()] == ["disk"]
