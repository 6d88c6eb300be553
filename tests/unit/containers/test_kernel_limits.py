# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A lab that exceeds the kernel's limits for inotify instances or neighbours is refused before it starts."""

from __future__ import annotations

import os

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import kernel_limits as limits
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError


def test_as_many_as_there_is_room_for():
    assert limits.watches_problem(3, 107, 128) is None
    assert str(limits.watches_problem(4, 107, 128)) == (
        "node_count: given 4 more nodes to boot; allowed: 3, as root may have 128 inotify instances on this "
        "machine, and 107 are in use; run: sysctl fs.inotify.max_user_instances=135"
    )


def test_none_are_left():
    assert "allowed: 0," in str(limits.watches_problem(1, 130, 128))


def test_no_more_hosts_than_the_kernel_remembers_neighbours_of_all():
    """Each of 31 hosts has entries for the 30 others and the gateway, which has one for each host."""
    assert limits.neighbours_problem(31, 1024) is None
    assert str(limits.neighbours_problem(41, 1024)) == (
        "node_count: given 41 hosts, including observers; allowed: 31, as the kernel's neighbour table has "
        "room for 1024 entries across all network namespaces; run: sysctl "
        "net.ipv4.neigh.default.gc_thresh3=1722"
    )


def kernel(folder, watches, neighbours):
    for path, value in ((limits.WATCHES, watches), (limits.NEIGHBOURS, neighbours)):
        (folder / path).parent.mkdir(parents=True)
        (folder / path).write_text(f"{value}\n")
    return folder


@pytest.mark.parametrize(
    ("watches", "neighbours", "fitting"),
    [
        (128, 1024, (3, "fs.inotify.max_user_instances")),
        (20, 1024, (1, "fs.inotify.max_user_instances")),
        (1024, 200, (4, "net.ipv4.neigh.default.gc_thresh3")),
    ],
)
def test_the_copies_of_a_lab_share_both_limits(tmp_path, watches, neighbours, fitting):
    assert limits.labs_that_fit(6, kernel(tmp_path, watches, neighbours)) == fitting


def test_only_roots_own_instances_count(tmp_path):
    for pid, targets in {
        "1": ["anon_inode:inotify", "anon_inode:[eventpoll]"],
        "7": ["anon_inode:inotify"],
    }.items():
        for number, target in enumerate(targets):
            (tmp_path / pid / "fd").mkdir(parents=True, exist_ok=True)
            (tmp_path / pid / "fd" / str(number)).symlink_to(target)
    own = 2 if os.getuid() == 0 else 0
    assert limits.watches_in_use(tmp_path) == own
    with pytest.raises(LabError, match=f"and {own} are in use"):
        limits.require(3, 2, kernel(tmp_path, 8, 1024))


def test_both_are_asked(tmp_path):
    limits.require(31, 1, kernel(tmp_path / "enough", 128, 1024))
    with pytest.raises(LabError, match=r"gc_thresh3=1056"):
        limits.require(32, 1, kernel(tmp_path / "few", 128, 1024))


def test_a_lab_may_start_inside_a_container_that_cannot_see_the_limit_of_neighbours(tmp_path):
    (kernel(tmp_path, 128, 1024) / limits.NEIGHBOURS).unlink()
    limits.require(3, 3, tmp_path)
