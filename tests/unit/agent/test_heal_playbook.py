# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The playbook `heal`, with fake modules that only record that they were called."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.tests.support.fake_modules import ROOT, run_ansible

INVENTORY = """\
[nodes]
n1
[observers]
[all:vars]
testbed_id=t
testbed_provider=container
"""


@pytest.mark.parametrize("power_fails", [True, False])
@pytest.mark.slow
def test_nodes_are_healed_also_where_none_can_be_switched_on(tmp_path, power_fails):
    """A failure to restore power is reported only at the end of the playbook."""
    command = ["ansible-playbook", ROOT / "playbooks/heal.yml"]
    done, called = run_ansible(tmp_path, INVENTORY, command, {"power_program": power_fails, "heal": False})
    assert called == ["power_program", "heal"], done.stdout + done.stderr
    assert (done.returncode != 0) is power_fails, done.stdout
    assert ("Not switched on: it failed" in done.stdout) is power_fails


def test_hosts_of_a_plain_inventory_are_healed_if_they_have_a_testbed_id(tmp_path):
    command, fakes = (
        ["ansible-playbook", ROOT / "playbooks/heal.yml"],
        {"power_program": False, "heal": False},
    )
    done, called = run_ansible(tmp_path, "db1 testbed_id=t\nmail", command, fakes)
    assert (done.returncode, called) == (0, ["heal"]), done.stdout + done.stderr


def test_healing_fails_if_no_host_has_a_testbed_id(tmp_path):
    command = ["ansible-playbook", ROOT / "playbooks/heal.yml"]
    done, _called = run_ansible(tmp_path, "db1", command, {"power_program": False, "heal": False})
    assert done.returncode != 0 and "testbed_id: is required" in done.stdout
