# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Nodes that lose their unsynced data are cut together, or one would be back before the next is off."""

from __future__ import annotations

import fcntl

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import disk
from ansible_collections.foundation.testbed.plugins.module_utils.containers.node import Node
from ansible_collections.foundation.testbed.plugins.module_utils.lab import bridge
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.power.switch_container import ContainerSwitch


def test_two_nodes_are_cut_at_once_but_none_is_started_or_cut_twice_meanwhile(tmp_path, monkeypatch):
    flock = fcntl.flock
    monkeypatch.setattr(fcntl, "flock", lambda file, how: flock(file, how | fcntl.LOCK_NB))
    monkeypatch.setattr(Node, "made_from", lambda _node: {"address": "", "images": []})
    one, other = (
        ContainerSwitch(LabPaths(state_dir=tmp_path, testbed_id="t"), name) for name in ("n1", "n2")
    )
    for switch in (one, other):
        switch.node.paths.home.mkdir(parents=True)
    with one.cutting(), other.cutting():
        for lock in (one.cutting, one.exclusively):
            with pytest.raises(BlockingIOError), lock():
                pass


def test_the_disk_stops_right_after_the_link_and_before_any_process_ends(tmp_path, monkeypatch):
    steps = []
    monkeypatch.setattr(Node, "made_from", lambda _node: {"address": "", "images": []})
    monkeypatch.setattr(Node, "_let_network_die", lambda _node: 7)
    monkeypatch.setattr(Node, "pids", lambda _node: {1, 2})
    monkeypatch.setattr("os.path.ismount", lambda _path: True)
    acts = {"silence_port": bridge, "shut_down": disk, "cut_port": bridge, "kill": Node}
    for name, owner in acts.items():
        monkeypatch.setattr(owner, name, lambda _what, name=name: steps.append(name))
    switch = ContainerSwitch(LabPaths(state_dir=tmp_path, testbed_id="t"), "n1")
    assert switch.cut_together(lambda: steps.append("others"), lose_unsynced=True) == 2
    assert steps == ["others", *acts]
