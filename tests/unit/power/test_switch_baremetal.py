# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Power of bare metal: the host's shell, a reset by its own kernel, and the file of switches."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.power import switch_baremetal, switch_host
from ansible_collections.foundation.testbed.plugins.module_utils.power.switches import (
    FILE,
    staged_switch,
    switch_of,
    write_switches,
)

LAB = LabPaths(Path("/nowhere"), "t")
HOST = {
    "address": "192.0.2.11",
    "port": 2222,
    "options": ["-o", "UserKnownHostsFile=/inv/known_hosts"],
    "user": "admin",
    "become": True,
}


def test_the_shell_of_a_host_checks_its_key_and_becomes_root():
    command = switch_host.HostShell(HOST).command
    assert "StrictHostKeyChecking=yes" in command
    assert "UserKnownHostsFile=/inv/known_hosts" in command
    assert command[-4:] == ["192.0.2.11", "sudo", "-n", "sh"]


def sysrq(monkeypatch, answers):
    """Return the switch of a host with prepared answers, and a list of the scripts that the host gets."""
    answer: list[str] = []
    switch = switch_of(LAB, "n1", {"provider": "baremetal", "power": {"switch": "sysrq"}, "host": HOST})

    def run(script):
        answer.append(script)
        return next((text() for word, text in answers.items() if word in script), "")

    monkeypatch.setattr(switch.shell, "run", run)
    monkeypatch.setattr(switch_host, "answers_ssh", lambda *_: True)
    return switch, answer


def test_a_host_without_a_controller_is_reset_by_its_own_kernel_and_never_off(monkeypatch):
    boots = ["boot-1", "boot-1", "boot-1"]
    boot_id = {"boot_id": lambda: boots.pop() if boots else "boot-2", "test -w": lambda: "able"}
    switch, answer = sysrq(monkeypatch, boot_id)
    assert switch.refuses("crash", False) == []
    assert "no management controller" in switch.refuses("off", False)[0]
    switch.cut()
    switch.panic()
    assert any("echo b > /proc/sysrq-trigger" in script for script in answer)
    assert "echo c > /proc/sysrq-trigger" in answer[-1]
    assert switch.running()


def test_a_host_whose_kernel_takes_no_orders_is_refused_and_never_called_reset(monkeypatch):
    switch, _scripts = sysrq(monkeypatch, {"boot_id": lambda: "boot-1", "test -w": lambda: "not"})
    for action in ("crash", "panic"):
        assert switch.refuses(action, False) == ["n1: /proc/sysrq-trigger is not writable"]
    monkeypatch.setattr(switch_baremetal, "POWER_S", 0.1)
    with pytest.raises(LabError, match="did not reset itself"):
        switch.cut()


def test_what_is_known_of_switches_is_for_its_owner_alone(tmp_path):
    power = {"switch": "ipmi", "address": "192.0.2.111", "user": "u", "password": "secret"}
    write_switches(tmp_path, {"n1": {"provider": "baremetal", "power": power, "host": HOST}})
    assert (tmp_path / FILE).stat().st_mode & 0o777 == 0o600
    assert staged_switch(LAB, tmp_path, "n1").controller.environment["IPMI_PASSWORD"] == "secret"
    with pytest.raises(LabError, match="has no switch for n2"):
        staged_switch(LAB, tmp_path, "n2")


@pytest.mark.parametrize(
    ("options", "straight"),
    [
        ([], True),
        (["-o", "UserKnownHostsFile=/x"], True),
        (["-J", "gate"], False),
        (["-Jgate"], False),
        (["-o", "ProxyCommand=ssh gate"], False),
        (["-oproxyjump=gate"], False),
    ],
)
def test_a_host_behind_another_is_asked_over_ssh_alone(options, straight):
    """The host's address does not answer the controller directly, so the host would seem to be down."""
    assert switch_host.straight(options) is straight
