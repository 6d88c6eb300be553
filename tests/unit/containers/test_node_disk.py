# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node's disk is created once with the requested size; without a size, the node has just a folder."""

from __future__ import annotations

import re
import shutil
import subprocess

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import disk, node
from ansible_collections.foundation.testbed.plugins.module_utils.faults.disk_fill import MOST_FILES
from ansible_collections.foundation.testbed.plugins.module_utils.lab import cgroup
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths


def test_a_node_without_a_size_has_a_folder(tmp_path):
    paths = LabPaths(tmp_path, "t").node("n1")
    disk.make(paths, None)
    disk.mount(paths)
    disk.unmount(paths)
    assert paths.disk.is_dir()
    assert not paths.disk_image.exists()
    assert paths.upper.parent == paths.work.parent == paths.disk


@pytest.mark.skipif(shutil.which("mkfs.ext4") is None, reason="mkfs.ext4 is not installed")
def test_a_disk_is_made_once_and_takes_no_room_before_it_is_used(tmp_path):
    paths = LabPaths(tmp_path, "t").node("n1")
    disk.make(paths, 256 * 2**20)
    made = paths.disk_image.stat()
    assert made.st_size == 256 * 2**20
    assert made.st_blocks * 512 < 8 * 2**20
    disk.make(paths, 512 * 2**20)
    assert paths.disk_image.stat() == made


@pytest.mark.parametrize(("busy_tries", "is_unmounted"), [(2, True), (10**6, False)])
def test_an_unmount_waits_for_a_process_that_walks_through_the_files_but_not_for_ever(
    tmp_path, monkeypatch, busy_tries, is_unmounted
):
    tries = []

    def umount(command):
        tries.append(command)
        if len(tries) <= busy_tries:
            raise LabError("target is busy")

    monkeypatch.setattr(disk, "run", umount)
    monkeypatch.setattr(disk.os.path, "ismount", lambda _path: True)
    monkeypatch.setattr(disk, "AGAIN_S", 0.001)
    if is_unmounted:
        disk.unmount_point(tmp_path)
        assert len(tries) == busy_tries + 1
    else:
        monkeypatch.setattr(disk, "RELEASE_S", 0.01)
        with pytest.raises(LabError, match="target is busy"):
            disk.unmount_point(tmp_path)


@pytest.mark.skipif(shutil.which("mkfs.ext4") is None, reason="mkfs.ext4 is not installed")
@pytest.mark.parametrize("size_bytes", [4 * 2**30, 20 * 2**30])
def test_a_twins_host_has_inodes_for_its_software_and_a_fault_can_use_them_up(tmp_path, size_bytes):
    paths = LabPaths(tmp_path, "t").node("n1")
    disk.make(paths, size_bytes, disk.server_bytes_per_inode(size_bytes))
    header = subprocess.check_output(["dumpe2fs", "-h", paths.disk_image], text=True)
    assert 150_000 < int(re.search(r"Inode count: +(\d+)", header)[1]) < MOST_FILES


def test_another_size_is_another_node():
    def of(size):
        return node.NodeSpec("n1", "10.0.0.11", 24, "10.0.0.1", cgroup.Limits(1, 1, 1), ("/a",), size)

    assert of(2**30).identity() != of(2**31).identity() != of(None).identity()
