# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A reset erases nothing on a host that is in use, and leaves no server stopped."""

from __future__ import annotations

import contextlib
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import forking, resetting
from ansible_collections.foundation.testbed.plugins.module_utils.agent.unit import unit_command
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine import resetting as engine
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.hosts import Hosts
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.resetting import (
    ResetStep,
    Taken,
    reset,
)

STEPS = [ResetStep({"n1": ["stop"], "n2": ["stop"]}), ResetStep({"n1": ["a"], "n2": ["b"]}, in_order=True)]


def reset_with(answers, commands):
    def host(name):
        def ask(task, arguments):
            commands.extend(arguments.get("command", ()))
            return answers.get((name, task), {})

        return SimpleNamespace(name=name, ask=ask)

    hosts = {name: host(name) for name in ("n1", "n2", "o1")}
    return reset(
        SimpleNamespace(name="r", plan=SimpleNamespace(hosts=hosts, faults=[])),
        Hosts(hosts, None, bytes),
        STEPS,
        None,
    )


def test_each_step_is_taken_on_all_nodes_before_the_next():
    assert reset_with({}, commands := []) == [] and commands == ["stop", "stop", "a", "b"]


def test_nothing_is_erased_while_any_host_is_taken_or_silent():
    with pytest.raises(Taken, match="o1: locked"):
        reset_with({("o1", "vacant"): {"taken": "locked"}}, commands := [])
    assert reset_with({("o1", "vacant"): {"unreachable": True}}, commands) and commands == []


def test_a_step_that_fails_is_the_last():
    problems = reset_with({("n2", "reset"): {"failed": True, "msg": "no"}}, commands := [])
    assert (problems, commands) == (["n2 was not reset: no"], ["stop", "stop"])


class Node:
    """Knows the commands stop, start and write, and notes them together with its syncs."""

    name = "n1"

    def __init__(self):
        self.is_running = True
        self.done = []

    def ask(self, task, arguments):
        if task == "sync_if_stopped" and not self.is_running:
            self.done.append("sync")
            return {"synced": True}
        command = arguments.get("command", [])
        self.done += command
        self.is_running = "start" in command or (self.is_running and "stop" not in command)
        return {"wrote": "write" in command}


@pytest.mark.parametrize(
    ("steps", "done", "synced"),
    [
        ("stop, write, start, wait", "stop sync write sync start wait", ["n1"]),
        ("stop start", "stop start", []),
        ("stop, write start", "stop sync write start", []),
        ("stop, start, write", "stop sync start write", []),
    ],
)
def test_the_sync_before_the_start_is_the_last_unless_a_step_writes_after_it(
    monkeypatch, steps, done, synced
):
    assert reset_before({"type": "power"}, steps, monkeypatch) == (done.split(), synced)


def test_a_power_cut_with_sync_first_leaves_the_sync_to_the_start_of_the_run(monkeypatch):
    cut = {"type": "power", "sync_first": True}
    assert reset_before(cut, "stop, start", monkeypatch) == (["stop", "start"], [])


def reset_before(fault, steps, monkeypatch):
    """Return what a node did in a reset, and the nodes that are not synced again."""
    monkeypatch.setattr(engine, "provider_faults", lambda _plan: [fault])
    node = Node()
    state = SimpleNamespace()
    plan = SimpleNamespace(hosts=["n1"], logs=SimpleNamespace(nodes=["n1"], units_on=lambda _node: ["kv"]))
    run = SimpleNamespace(name="r", plan=plan, editing=lambda: contextlib.nullcontext(state))
    commands = [ResetStep({"n1": step.split()}) for step in steps.split(",")]
    assert reset(run, Hosts({"n1": node}, None, bytes), commands, None) == []
    return node.done, state.synced_at_reset


def test_a_reset_is_finished_when_the_controller_is_gone(tmp_path):
    resetting.take_step(["true"], [["touch", str(tmp_path / "started")]])
    assert not (tmp_path / "started").exists()
    resetting.finish()
    assert (tmp_path / "started").exists()


@pytest.mark.parametrize(
    ("wanted", "only_v2", "groups"),
    [
        ("0::/u", True, ["u"]),
        (
            "3:pids:/\n2:cpu,cpuacct:/u\n1:name=systemd:/u\n0::/u",
            False,
            ["unified/u", "systemd/u", "cpu,cpuacct/u"],
        ),
    ],
)
def test_a_forked_agent_joins_its_unit_in_every_hierarchy(wanted, only_v2, groups):
    joined = forking.groups_to_join("3:pids:/\n0::/ssh", wanted, only_v2)
    assert list(joined) == [forking.CGROUPS / each for each in groups]


def test_the_unit_of_a_forked_agent_has_started_only_once_its_control_groups_are_set():
    program = {"run": "r", "load": [], "faults": [], "duration_s": 1}
    assert "--property=Type=exec" in unit_command(program, forked=True)
