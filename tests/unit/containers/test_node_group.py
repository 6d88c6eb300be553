# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Nodes in control groups of the testbed, on machines without systemd."""

from __future__ import annotations

import errno
import json
import os
import subprocess
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import node
from ansible_collections.foundation.testbed.plugins.module_utils.lab import cgroup
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths

LIMITS = cgroup.Limits(2**29, 1, 100)


@pytest.fixture
def unified(tmp_path, monkeypatch):
    """Return a mounted cgroup v2 hierarchy with every controller."""
    hierarchy = cgroup.Hierarchy(tmp_path / "cgroup", 2, frozenset(cgroup.CONTROLLERS))
    hierarchy.mount_point.mkdir()
    monkeypatch.setattr(cgroup, "_wanted_hierarchies", lambda: [hierarchy])
    monkeypatch.setattr(cgroup.NodeGroup, "set_limits", lambda self, limits: True)
    return hierarchy


@pytest.fixture
def held(unified, tmp_path, monkeypatch):
    """Return a node in a control group."""
    monkeypatch.setattr(node, "systemd_is_init", lambda: False)
    return node.Node(LabPaths(tmp_path, "t"), "n1")


def test_a_group_begins_without_the_groups_of_the_nodes_earlier_life(unified):
    """Old groups hold controllers, and cgroup v2 allows no process beside them, so a restart would fail."""
    group = cgroup.NodeGroup("t", "n1")
    group.create(LIMITS)
    (group.folders()[0] / "payload" / "init.scope").mkdir(parents=True)
    group.create(LIMITS)
    assert list(group.folders()[0].iterdir()) == []


@pytest.fixture
def in_docker(unified, monkeypatch):
    """Return the root group of a container, with two processes; writes follow the kernel's rules."""
    top, write = unified.mount_point, Path.write_text
    (top / "cgroup.type").write_text("domain\n")
    (top / "cgroup.procs").write_text("1\n7\n")

    def write_like_the_kernel(path, text, **_):
        pids = (top / "cgroup.procs").read_text().split()
        if path == top / "cgroup.subtree_control" and pids:
            raise OSError(errno.EBUSY, "Device or resource busy")
        if path == top / "init/cgroup.procs":
            write(top / "cgroup.procs", "\n".join(pid for pid in pids if pid != text))
            text = f"{path.read_text() if path.exists() else ''} {text}"
        return write(path, text)

    monkeypatch.setattr(Path, "write_text", write_like_the_kernel)
    return top


def test_the_processes_of_a_containers_root_group_make_room_for_nodes(in_docker):
    """Regression: in Docker on cgroup v2, creating a node failed with EBUSY."""
    cgroup.NodeGroup("t", "n1").create(LIMITS)
    assert cgroup.pids_below(in_docker / "init") == {1, 7}
    assert (in_docker / "cgroup.subtree_control").read_text() == "+memory +cpu +pids"


def test_processes_that_cannot_be_moved_are_an_error_with_a_hint(in_docker):
    (in_docker / "cgroup.procs").write_text("0\n")
    with pytest.raises(LabError, match=r"another PID namespace.*--cgroupns=host"):
        cgroup.vacate_root(in_docker, timeout_s=0)


def test_the_processes_of_the_machines_true_root_group_stay(unified):
    (unified.mount_point / "cgroup.procs").write_text("1\n7\n")
    cgroup.NodeGroup("t", "n1").create(LIMITS)
    assert not (unified.mount_point / "init").exists()


def test_a_node_that_cannot_join_its_group_is_named(held, monkeypatch):
    """Regression: the error was not a LabError, so what the call had created stayed."""
    monkeypatch.setattr(held, "boot_command", lambda _limits: ["true"])
    monkeypatch.setattr(held.group, "join", lambda: Path("/nonexistent").stat())
    held.paths.home.mkdir(parents=True)
    with pytest.raises(LabError, match="n1"):
        held.start(LIMITS)


def test_groups_that_end_while_they_are_counted_hold_nobody(tmp_path, monkeypatch):
    """Regression: a booting node keeps creating and removing groups, which made the count fail."""
    for folder, pids in (("payload", "7\n8\n"), ("payload/ended.service", "9\n")):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "cgroup.procs").write_text(pids)
    scandir = os.scandir

    def ended(path="."):
        if "ended" in str(path):
            raise FileNotFoundError(path)
        return scandir(path)

    monkeypatch.setattr(os, "scandir", ended)
    assert {7, 8} <= cgroup.pids_below(tmp_path) <= {7, 8, 9}


def test_a_process_that_ends_while_it_is_looked_at_has_no_network(held, monkeypatch):
    """Regression: a process ended before nsenter could use it, and `destroy` failed."""
    ended = subprocess.Popen(["true"])
    ended.wait()
    monkeypatch.setattr(held, "pids", lambda: {os.getpid(), ended.pid})
    assert held._let_network_die() is None


@pytest.mark.parametrize(
    ("links", "index"),
    [
        ([["lo"], ["lo", "host0"]], 70),
        ([["lo", "host0"], ["lo"]], 70),
        ([["lo"]], None),
        ([], None),
    ],
)
def test_the_network_that_dies_is_the_one_with_the_nodes_link(held, monkeypatch, links, index):
    """A service may have its own network namespace, and a node that has just started has no link yet."""
    spaces = {f"/fd/{i}": names for i, names in enumerate(links)}
    commands = []

    def run(argv, **_):
        commands.append(argv)
        names = spaces[argv[1].removeprefix("--net=")]
        return json.dumps([{"ifname": name, "link_index": 70} for name in names])

    monkeypatch.setattr(node, "run", run)
    monkeypatch.setattr(held, "_network_namespaces", lambda: iter(spaces), raising=False)
    assert held._let_network_die() == index
    assert sum("sysctl" in argv for argv in commands) == (index is not None)


@pytest.mark.parametrize(("version", "name"), [(1, "cpu.shares"), (2, "cpu.weight")])
def test_all_nodes_together_weigh_as_much_as_each_by_itself(tmp_path, monkeypatch, version, name):
    """The kernel shares processors between groups; otherwise ten nodes would get as much as one process."""
    hierarchy = cgroup.Hierarchy(tmp_path, version, frozenset({"cpu"}))
    monkeypatch.setattr(cgroup, "_wanted_hierarchies", lambda: [hierarchy])
    for lab, node_name in (("a", "n1"), ("a", "n2"), ("b", "n1")):
        group = cgroup.NodeGroup(lab, node_name)
        folder = tmp_path / group.below
        folder.mkdir(parents=True)
        for file in cgroup.limit_files(version, LIMITS)["cpu"]:
            (folder / file).write_text("1")
        group.set_limits(LIMITS)
    one = int((folder / name).read_text())
    top = tmp_path / "foundation-testbed"
    assert [int((each / name).read_text()) for each in (top / "a", top / "b", top)] == [2 * one, one, 3 * one]
