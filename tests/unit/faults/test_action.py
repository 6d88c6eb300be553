# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An operator's actions: their declaration, their plan, and their commands."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.faults import _action_commands as commands
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import (
    InputError,
    parse_model,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.faults import compile_faults
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.actions import Action
from ansible_collections.foundation.testbed.tests.support.simulated_campaign import (
    SCENARIO,
    SWEPT,
    cluster_of,
)


def compiled(**keys):
    condition = {"type": "action", "id": "a", "at": "1s", "for": "9s", **keys}
    scenario = parse_model(
        Scenario,
        SCENARIO
        | {"duration": "20s", "conditions": [condition], "success_criteria": {"data_consistency": 1}},
        "",
    )
    faults, mistakes = compile_faults(scenario, replace(cluster_of(3), **SWEPT))
    return faults, list(map(str, mistakes))


def test_the_nodes_of_a_rolling_restart_take_turns_and_so_keep_max_down():
    faults, problems = compiled(name="restart", nodes="all")
    turns = [(each["id"], each["targets"], each["start_s"], each["end_s"]) for each in faults]
    assert turns == [("a-n1", ["n1"], 1, 4), ("a-n2", ["n2"], 4, 7), ("a-n3", ["n3"], 7, 10)]
    assert not problems and all(each["takes_down"] for each in faults)


def test_only_an_action_that_stops_its_node_counts_against_max_down():
    assert compiled(name="defragment", nodes="all")[1] == []
    assert "allowed: max_down, 1" in compiled(name="replace_member", nodes=["n1", "n2"])[1][0]


def test_an_unknown_action_is_named_with_the_closest():
    assert "did you mean 'defragment'" in compiled(name="defrag")[1][0]


@pytest.mark.parametrize(
    ("keys", "error"),
    [
        ({}, "allowed: one of command, shell, operation"),
        ({"command": "echo 'x"}, "allowed: a command"),
        ({"command": " "}, "not empty"),
        ({"command": "x", "changes_members": True}, "undo: is required"),
        ({"command": "x", "takes": "2h"}, "from 500ms to 10m"),
    ],
)
def test_a_mistake_in_a_declaration_is_one_clear_error(keys, error):
    with pytest.raises(InputError, match=error):
        parse_model(Action, keys, "system.yml")


@pytest.mark.parametrize(
    ("script", "for_s", "missed"),
    [
        ("echo done", 60, None),
        ("echo no leader >&2; exit 3", 60, "it ended with status 3 (no leader)"),
        ("sleep 600 & wait", 0.1, "it did not end in time"),
    ],
)
def test_a_command_ends_with_its_children_and_says_how(script, for_s, missed):
    result = commands.Running(["sh", "-c", script], for_s).result(60)
    assert result.get("missed") == missed and result["took_s"] is not None


def test_an_undo_that_fails_is_reported_once_and_then_blocks_nothing(tmp_path, monkeypatch):
    monkeypatch.setattr(commands, "OWED", tmp_path)
    monkeypatch.setattr(commands, "UNDO_S", 0)
    commands.owe_undo({"name": "r.a"}, ["false"])
    assert commands.owed() == [{"name": "r.a"}]
    with pytest.raises(RuntimeError, match="testbed reset"):
        commands.run_undo("r.a")
    commands.run_undo("r.a")
    assert commands.owed() == []
