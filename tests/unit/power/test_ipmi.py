# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Power by IPMI: ipmitool against OpenIPMI's simulator, and its command line with a fake."""

from __future__ import annotations

import socket
import subprocess
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.power import ipmi
from ansible_collections.foundation.testbed.plugins.module_utils.power.switches import switch_of
from ansible_collections.foundation.testbed.tests.support.ipmi_simulator import serving
from hypothesis import given
from hypothesis import strategies as st

POWER = {"switch": "ipmi", "address": "127.0.0.1", "user": "u", "password": "secret"}
CHASSIS = 'if [ "$1" = get ]; then echo "power:$(cat power)"; else echo "$3" > power; fi'


def switch_with(power):
    settings = {"provider": "baremetal", "power": power, "host": {"address": "192.0.2.11"}}
    return switch_of(LabPaths(Path("/nowhere"), "t"), "n1", settings)


@pytest.fixture
def power(tmp_path):
    """The inventory's description of a running simulator."""
    with socket.socket(type=socket.SOCK_DGRAM) as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    (tmp_path / "power").write_text("1\n")
    with serving(CHASSIS, tmp_path, "127.0.0.1", port, "u", "secret"):
        yield {**POWER, "port": port, "cipher_suite": 3}


@pytest.mark.parametrize(
    ("privilege", "administers"), [(None, True), ("administrator", True), ("operator", False)]
)
def test_a_session_has_the_given_level_and_switches_the_power(power, privilege, administers):
    switch = switch_with({**power, "privilege": privilege})
    switch.cut()
    assert not switch.running()
    switch.on({})
    assert switch.running()
    for_administrators = [*switch.controller.command[:-2], "user", "set", "name", "3", "other"]
    done = subprocess.run(for_administrators, env=switch.controller.environment, check=False)
    assert (done.returncode == 0) is administers


def test_a_password_in_the_users_environment_does_not_replace_the_inventorys(power, monkeypatch):
    for name in ("IPMITOOL_PASSWORD", "IPMI_PASSWORD"):
        monkeypatch.setenv(name, "of another machine")
    assert switch_with(power).running()


@pytest.mark.parametrize(("privilege", "hinted"), [(None, True), ("operator", False)])
def test_a_refused_login_suggests_the_level_unless_it_was_given(power, privilege, hinted):
    with pytest.raises(LabError, match="Unable to establish") as error:
        switch_with({**power, "password": "wrong", "privilege": privilege}).running()
    assert ("write `privilege: operator`" in str(error.value)) is hinted


@pytest.fixture
def ipmitool(tmp_path, monkeypatch):
    """A fake ipmitool that records its calls and keeps a power state."""
    tool = tmp_path / "ipmitool"
    tool.write_text(
        '#!/bin/sh\nprintf "%s|%s\\n" "$*" "$IPMI_PASSWORD" >> "$0.calls"\n'
        'for last; do :; done\ncase $last in status) echo "Chassis Power is $(cat "$0.state")";;\n'
        '*) echo $last > "$0.state";; esac\n'
    )
    tool.chmod(0o755)
    (tmp_path / "ipmitool.state").write_text("on\n")
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    return tmp_path / "ipmitool.calls"


def test_ipmi_never_shows_the_password_in_a_command_line(ipmitool):
    switch = switch_with(POWER)
    switch.cut()
    switch.on({})
    assert switch.running()
    calls = [line.split("|") for line in ipmitool.read_text().splitlines()]
    assert all(command.startswith("-I lanplus -H 127.0.0.1 -p 623 -U u -E chassis") for command, _ in calls)
    assert {password for _, password in calls} == {"secret"}
    assert "-C 17 -E" in " ".join(ipmi.Ipmi({**POWER, "cipher_suite": 17}).command)


@given(st.text(max_size=40))
def test_a_status_is_on_or_off_or_an_error(text):
    try:
        assert ipmi.parse_status(text) == text.strip().lower().endswith("on")
    except LabError:
        assert text.strip().lower() not in ("chassis power is on", "chassis power is off")
