# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The controller of a campaign gets CPU time beside its labs."""

from __future__ import annotations

import os

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import controller_group
from ansible_collections.foundation.testbed.plugins.module_utils.lab import cgroup


@pytest.fixture(params=[1, 2])
def hierarchy(request, tmp_path, monkeypatch):
    hierarchy = cgroup.Hierarchy(tmp_path, request.param, frozenset({"cpu"}))
    monkeypatch.setattr(cgroup, "_wanted_hierarchies", lambda: [hierarchy])
    monkeypatch.setattr(controller_group, "OWN_GROUPS", tmp_path / "own")
    (tmp_path / "own").write_text("3:cpuset:/other\n2:cpu,cpuacct:/home1\n0::/home2\n")
    (tmp_path / f"home{hierarchy.version}").mkdir()
    (tmp_path / f"home{hierarchy.version}/cgroup.procs").touch()
    return hierarchy


def test_the_controller_weighs_half_as_much_as_all_labs_and_goes_home(hierarchy, tmp_path):
    name, labs = cgroup.WEIGHTS[hierarchy.version][0], tmp_path / cgroup.LABS_GROUP
    own, home = tmp_path / cgroup.CONTROLLER_GROUP, tmp_path / f"home{hierarchy.version}"
    for lab in "ab":
        (labs / lab).mkdir(parents=True)
    (labs / "a" / name).write_text("1100")
    with controller_group.beside_labs():
        assert (own / "cgroup.procs").read_text() == str(os.getpid())
        assert (own / name).read_text() == "550"
        (labs / "b" / name).write_text("1100")
        cgroup.weigh_labs(hierarchy)
        assert [(each / name).read_text() for each in (labs, own)] == ["2200", "1100"]
    assert (home / "cgroup.procs").read_text() == str(os.getpid())


def test_the_controller_stays_where_it_is_if_labs_have_no_groups(hierarchy, tmp_path):
    with controller_group.beside_labs():
        assert not (tmp_path / cgroup.LABS_GROUP).exists()


def test_what_a_controller_left_running_is_moved_out_with_the_last_lab(hierarchy, tmp_path):
    for group in (cgroup.CONTROLLER_GROUP, cgroup.LABS_GROUP / "a"):
        (tmp_path / group).mkdir(parents=True)
    (tmp_path / cgroup.CONTROLLER_GROUP / "cgroup.procs").write_text("77\n")
    cgroup.remove_unused(hierarchy)
    assert not (tmp_path / "cgroup.procs").exists()
    cgroup.remove_unused(hierarchy, cgroup.LABS_GROUP / "a")
    assert (tmp_path / "cgroup.procs").read_text() == "77"


def test_removing_a_lab_survives_another_thread_that_removes_the_group_of_all_labs(tmp_path, monkeypatch):
    labs = tmp_path / cgroup.LABS_GROUP
    labs.mkdir()
    scandir = os.scandir

    def scandir_after_the_other_thread(path):
        if str(path) == str(labs) and labs.exists():
            labs.rmdir()
        return scandir(path)

    monkeypatch.setattr(os, "scandir", scandir_after_the_other_thread)
    cgroup.remove_unused(cgroup.Hierarchy(tmp_path, 1, frozenset({"pids"})))
    assert not labs.exists()
