# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node's files go back to their copy, whatever the node has done and wherever a restore is killed."""

from __future__ import annotations

import contextlib
import os
import random
import shutil
import stat
import time

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import deployed_disk
from ansible_collections.foundation.testbed.plugins.module_utils.containers.deployed_disk import DeployedDisk
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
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
    assert sorted(path.name for path in tmp_path.iterdir()) == ["deployed", "disk", "restored"]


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


def restored_node(home):
    """Return a node whose files are older than its last restore, by the coarse clock of files."""
    paths = NodePaths(home)
    write(paths.upper, {**DEPLOYED, "a/one": "1", "a/deep/two": "2", "b/one": "9", "usr/bin/tool": "tool"})
    (paths.upper / "a/link").symlink_to("one")
    (paths.upper / "b/same").hardlink_to(paths.upper / "a/deep/two")
    DeployedDisk(paths).keep()
    restore(paths)
    time.sleep(0.02)
    restore(paths)
    return paths


def described(root):
    def describe(path):
        status = path.lstat()
        content = path.read_text() if stat.S_ISREG(status.st_mode) else None
        return status.st_mode, status.st_mtime_ns, content

    return {str(path.relative_to(root)): describe(path) for path in (root, *root.rglob("*"))}


def test_a_later_restore_leaves_untouched_files_alone(tmp_path):
    paths = restored_node(tmp_path)
    before = (paths.upper / "usr/bin/tool").stat()
    write(paths.upper, LATER)
    restore(paths)
    after = (paths.upper / "usr/bin/tool").stat()
    assert (after.st_ino, after.st_ctime_ns) == (before.st_ino, before.st_ctime_ns)
    assert (paths.upper / "srv/page").read_text() == "deployed"


def test_after_a_failed_disk_a_restore_trusts_no_file(tmp_path):
    paths = restored_node(tmp_path)
    before = (paths.upper / "usr/bin/tool").stat()
    DeployedDisk(paths).forget_restore()
    restore(paths)
    assert (paths.upper / "usr/bin/tool").stat().st_ctime_ns > before.st_ctime_ns


def overwrite_in_secret(path):
    before = path.stat()
    path.write_text("x" * before.st_size)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def swap(one, other):
    one.rename(one.with_name("spare"))
    other.rename(one)
    one.with_name("spare").rename(other)


CHANGES = [
    lambda root: overwrite_in_secret(root / "a/one"),
    lambda root: overwrite_in_secret(root / "b/same"),
    lambda root: swap(root / "a", root / "b"),
    lambda root: shutil.rmtree(root / "a/deep"),
    lambda root: (root / "a").chmod(0o700),
    lambda root: (root / "usr/bin/tool").chmod(0o4755),
    lambda root: (root / "a/link").unlink(),
    lambda root: (root / "b/new").mkdir(),
    lambda root: (shutil.rmtree(root / "b"), (root / "b").symlink_to("a")),
    lambda root: ((root / "srv/page").unlink(), (root / "srv/page").mkdir()),
]


@pytest.mark.parametrize("seed", range(25))
def test_a_later_restore_undoes_any_changes(tmp_path, seed):
    paths = restored_node(tmp_path)
    for change in random.Random(seed).sample(CHANGES, 1 + seed % 4):
        with contextlib.suppress(OSError):  # an earlier change has removed its file
            change(paths.upper)
    restore(paths)
    assert described(paths.upper) == described(tmp_path / "deployed")
    assert (paths.upper / "b/same").samefile(paths.upper / "a/deep/two")


def test_a_shared_copy_gets_its_own_files_without_changing_the_original(tmp_path):
    original = deployed_node(tmp_path / "original")
    other = NodePaths(tmp_path / "other")
    other.disk.mkdir(parents=True)
    DeployedDisk(original).share_with(other)
    DeployedDisk(other).replace_files({"srv/page": "own", RECORD: None, "no/such": None})
    restore(other)
    assert read(other.upper) == {"srv/page": "own", AGENT: "old"}
    assert read(original.home / "deployed") == DEPLOYED


def test_no_file_is_replaced_through_a_link_of_the_node(tmp_path):
    write(tmp_path, {"outside/page": "outside"})
    paths = deployed_node(tmp_path / "node")
    (paths.home / "deployed/etc").symlink_to(tmp_path / "outside")
    with pytest.raises(LabError, match="/etc is no folder"):
        DeployedDisk(paths).replace_files({"etc/page": "own"})
    DeployedDisk(paths).replace_files({"etc/page": None})
    assert read(tmp_path / "outside") == {"page": "outside"}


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
    assert commands > 2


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
