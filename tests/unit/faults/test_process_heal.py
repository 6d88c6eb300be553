# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The heal of a process fault starts what its fault has taken down, and nothing of a cluster manager's."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.faults import _process_units
from ansible_collections.foundation.testbed.plugins.module_utils.linux import processes, service_units
from ansible_collections.foundation.testbed.plugins.module_utils.linux.service_units import UnitState


class Systemd:
    """Units by name, and the commands that start them."""

    def __init__(self):
        self.units = {}
        self.commands = []
        self.managed = set()

    def set(self, name, active="active", sub="running", job=False, **keys):
        self.units[name] = UnitState(name, "loaded", active, sub, 1, 0, "", 0.0, job, **keys)

    def systemctl(self, verb, *arguments):
        if verb != "reset-failed":
            self.commands.append((verb, *arguments[2:]))
        return SimpleNamespace(returncode=0)

    def undo(self, name):
        return {"units": {name: True}, "hold": True, **_process_units.surroundings([self.units[name]])}


@pytest.fixture
def systemd(monkeypatch):
    own = Systemd()
    monkeypatch.setattr(service_units, "show", lambda names: [own.units[name] for name in names])
    monkeypatch.setattr(service_units, "systemctl", own.systemctl)
    monkeypatch.setattr(processes, "of_units", lambda _units: [])
    for module in (service_units, _process_units):
        monkeypatch.setattr(module, "managed_units", lambda: own.managed)
    return own


def test_the_dependents_that_ran_are_started_and_only_those_that_would_stay_down_are_reported(systemd):
    systemd.set(
        "db.service", dependents=("app.service", "off.service", "wanted.service", "multi-user.target")
    )
    systemd.set("app.service", dependents=("worker.service", "db.service"))
    for name in ("worker.service", "wanted.service", "multi-user.target"):
        systemd.set(name)
    systemd.set("off.service", "inactive")
    undo = systemd.undo("db.service")
    for name in ("db.service", "app.service", "worker.service"):
        systemd.set(name, "inactive")
    systemd.set("wanted.service", "inactive", job=True)
    assert _process_units.start_again(undo, []) == ["app.service", "worker.service"]
    assert systemd.commands == [
        ("start", "db.service"),
        ("start", "app.service", "wanted.service", "worker.service"),
    ]


def test_a_socket_that_has_failed_is_started_with_its_service(systemd):
    systemd.set("app.service", triggers=("app.socket",))
    systemd.set("app.socket")
    undo = systemd.undo("app.service")
    systemd.set("app.service", "inactive")
    systemd.set("app.socket", "failed")
    assert _process_units.start_again(undo, []) == []
    assert systemd.commands == [("start", "app.socket", "app.service")]


def test_the_socket_of_a_hold_is_opened_again_even_if_its_service_was_only_waiting(systemd):
    systemd.set("app.service", "inactive", triggers=("app.socket",))
    systemd.set("app.socket")
    undo = systemd.undo("app.service") | {"units": {"app.service": False}}
    systemd.set("app.socket", "inactive")
    _process_units.start_again(undo, [])
    assert systemd.commands == [("start", "app.socket")]


def test_of_two_holds_the_last_one_opens_the_socket(systemd):
    systemd.set("app.service", triggers=("app.socket",))
    systemd.set("app.socket")
    first = systemd.undo("app.service")
    systemd.set("app.service", "inactive", triggers=("app.socket",))
    systemd.set("app.socket", "inactive")
    second = first | _process_units.surroundings([systemd.units["app.service"]], [first])
    _process_units.start_again(first, [second])
    assert systemd.commands == []
    _process_units.start_again(second, [])
    assert systemd.commands == [("start", "app.socket", "app.service")]


def test_a_service_that_was_started_without_its_socket_is_restarted_with_it(systemd):
    systemd.set("app.service", triggers=("app.socket",))
    systemd.set("app.socket")
    undo = systemd.undo("app.service")
    systemd.set("app.socket", "inactive")
    _process_units.start_again(undo, [])
    assert systemd.commands == [("restart", "app.service"), ("start", "app.socket")]


@pytest.mark.parametrize("active", ["deactivating", "active"])
def test_a_service_whose_stop_has_not_ended_is_restarted_so_that_its_socket_waits(systemd, active):
    systemd.set("app.service", triggers=("app.socket",))
    systemd.set("app.socket")
    undo = systemd.undo("app.service")
    systemd.set("app.service", active, job=True, triggers=("app.socket",))
    systemd.set("app.socket", "inactive")
    _process_units.start_again(undo, [])
    assert systemd.commands[0] == ("restart", "app.service")


@pytest.mark.parametrize(("before", "commands"), [("running", [("restart", "old.service")]), ("exited", [])])
def test_an_active_unit_without_a_process_is_restarted_if_it_had_one(systemd, before, commands):
    systemd.set("old.service", sub=before)
    undo = systemd.undo("old.service")
    systemd.set("old.service", sub="exited")
    _process_units.start_again(undo, [])
    assert systemd.commands == commands


def test_a_unit_of_a_cluster_manager_is_never_started(systemd):
    systemd.managed.add("web.service")
    systemd.set("web.service")
    undo = systemd.undo("web.service")
    systemd.set("web.service", "failed")
    _process_units.start_again(undo, [])
    service_units.start(["web.service"])
    assert systemd.commands == []
