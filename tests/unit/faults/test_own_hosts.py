# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Single faults on hosts of a plain inventory, without a testbed (docs/reference/faults.md)."""

from __future__ import annotations

import socket
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter import fault_action

HOSTS = {f"db{i}": {"ansible_host": f"192.0.2.1{i}"} for i in (1, 2, 3)}
CUT = {"peers": "db2", "for": "10s"}
KILL = {"action": "kill", "unit": "postgresql.service", "for": "10s"}


@pytest.fixture
def act(monkeypatch):
    """A function that runs a fault's module on db1, and returns its result with what the agent was told."""
    monkeypatch.setattr("ansible.plugins.action.ActionBase.run", lambda *_: {})
    monkeypatch.setattr(fault_action, "ask_agent", lambda _action, _module, arguments: arguments)

    def run(kind, args, hostvars=HOSTS, play=("db1",), **variables):
        task = SimpleNamespace(args=args, check_mode=False, async_val=0)
        action = fault_action.FaultAction(task, *[SimpleNamespace(_shell=None)] * 5, kind=kind)
        return action.run(
            task_vars={
                "groups": {"all": list(hostvars), "nodes": ["db3"]}, "hostvars": hostvars,
                "inventory_hostname": "db1", "ansible_play_hosts": list(play), **variables,
            }
        )  # fmt: skip

    return run


def test_every_host_of_the_inventory_can_be_a_peer(act):
    """Regression: only hosts of the play could, or those in a group called nodes."""
    result = act("partition", CUT, testbed_id="mine")
    assert result["program"]["blocked"] == {"db2": "192.0.2.12"}
    assert result["testbed_id"] == "mine"


def test_a_host_that_stands_alone_is_cut_off_from_the_whole_inventory(act):
    result = act("partition", {"shape": "alone", "for": "10s"}, testbed_id="mine")
    assert list(result["program"]["blocked"]) == ["db2", "db3"]


def test_a_missing_testbed_id_says_where_it_belongs(act):
    msg = act("partition", CUT)["msg"]
    assert msg == (
        "foundation.testbed.partition: testbed_id: is required but missing; allowed: here, or as a variable "
        "of the inventory (docs/reference/faults.md)"
    )


def test_a_peer_behind_a_forwarded_port_is_refused_with_the_variable_that_helps(act):
    forwarded = {name: {"ansible_host": "127.0.0.1"} for name in ("db1", "db2")}
    refused = act("partition", CUT, forwarded, testbed_id="mine")
    assert (
        "'db2', a host that Ansible reaches at 127.0.0.1: set its variable testbed_address" in refused["msg"]
    )


def test_a_host_without_an_address_is_looked_up(act, monkeypatch):
    def look_up(name):
        if name != "db2":
            raise socket.gaierror
        return "192.0.2.22"

    monkeypatch.setattr(socket, "gethostbyname", look_up)
    names = {"db1": {}, "db2": {}, "alias": {}}
    result = act("partition", CUT, names, testbed_id="mine")
    assert result["program"]["blocked"] == {"db2": "192.0.2.22"}
    refused = act("partition", {**CUT, "peers": "alias"}, names, testbed_id="mine")
    assert "given 'alias', a host with an unknown address: set its variable testbed_address" in refused["msg"]


def test_one_host_at_a_time_may_be_taken_down(act):
    """Regression: a command for a single host was refused."""
    assert act("process", KILL, testbed_id="mine")["program"]["units"] == ["postgresql.service"]
    refused = act("process", KILL, play=("db1", "db2"), testbed_id="mine")
    assert "given 2 nodes down at once (db1, db2); allowed: max_down, 1" in refused["msg"]
