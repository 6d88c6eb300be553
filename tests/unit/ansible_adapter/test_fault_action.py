# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A single fault as a task or ad hoc: every key has an effect, or is refused in one line."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.action import fault as fault_plugin
from ansible_collections.foundation.testbed.plugins.module_utils.agent.ad_hoc import require_names
from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.fault import fault_class
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.fault_action import (
    own_program,
    read_common,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.conditions import Condition
from hypothesis import given
from hypothesis import strategies as st

MODULE = {"type": "link", "id": "slow", "state": "absent"}
NODES = {f"n{i}": f"10.0.0.{i}" for i in range(1, 6)}
CLUSTER = ClusterView(
    "t", NODES, {}, {}, {}, provider=dict.fromkeys(NODES, "container"), max_down=2, management=["10.0.0.254"]
)
CUT = {"peers": "n2", "for": "30s"}
CONDITION_KEYS = sorted(
    {field.alias or name for name, field in Condition.model_fields.items()} - {"for", "id", "max_down"}
)


def program(kind, chosen=("n1",), **args):
    return own_program(kind, args, "n1", list(chosen), CLUSTER)[1]


def refusal(kind, chosen=("n1",), **args):
    with pytest.raises(InputError) as caught:
        program(kind, chosen, **args)
    (line,) = caught.value.problems
    assert line.startswith(f"foundation.testbed.{kind}: ") and len(line.splitlines()) == 1
    return line


@pytest.mark.parametrize("key", [*CONDITION_KEYS, "max_down", "taget"])
def test_a_key_that_means_nothing_here_is_refused(key):
    """Regression: such keys were accepted and had no effect."""
    assert f": {key}: unknown key; given {key!r}; allowed: " in refusal(
        "link", **{"delay": "5ms", "for": "5s", key: "1"}
    )


def test_the_nearest_key_is_offered():
    assert "did you mean 'peers'?" in refusal("partition", **{"for": "5s", "peer": "n2"})


def test_never_more_nodes_down_at_once_than_allowed():
    down = {"action": "off", "for": "20s"}
    off = {"action": "off", "lose_unsynced": False, "sync_first": False, "switch": "container"}
    assert program("power", ["n1", "n2"], **down) == off
    assert "hosts: given 3 nodes down at once (n1, n2, n3); allowed: max_down, 2" in refusal(
        "power", ["n1", "n2", "n3"], **down
    )
    assert program("power", ["n1", "n2", "n3"], **down, max_down="3") == off
    assert "max_down: given 'x'; allowed: a whole number" in refusal("power", **down, max_down="x")


@pytest.mark.parametrize(
    ("kind", "params", "limited"),
    [
        ("process", {"action": "kill"}, True),
        ("process", {"action": "pause"}, True),
        ("storage", {"action": "truncate"}, True),
        ("storage", {"action": "read_only"}, True),
        ("disk", {"action": "fail"}, True),
        ("disk", {"action": "slow"}, False),
        ("disk_fill", {"target": 100.0}, True),
        ("disk_fill", {"target": 99.9}, True),
        ("disk_fill", {"target": 90.0}, False),
        ("pressure", {"resource": "oom"}, True),
        ("pressure", {"resource": "cpu"}, False),
        ("partition", {}, False),
        ("link", {}, False),
    ],
)
def test_whatever_ends_a_service_or_destroys_data_is_limited_by_max_down(kind, params, limited):
    assert fault_class(kind).takes_down(params) is limited


@pytest.mark.parametrize("name", ["../../x y", "", "A", "x" * 22, "a_b", 5, ["a"]])
def test_a_name_is_part_of_a_path_and_of_a_unit(name):
    assert f"id: given {name!r}; allowed: a lower-case letter, then" in refusal("partition", **CUT, id=name)
    with pytest.raises(ValueError, match="id: given "):
        require_names("partition", str(name))


def test_a_kinds_own_name_is_a_name():
    assert read_common("disk_fill", {}).id == "disk_fill"
    require_names("disk_fill", "disk_fill")
    with pytest.raises(ValueError, match=r"type: given '\.\./x'"):
        require_names("../x", "../x")


@pytest.mark.parametrize("seed", ["abc", -1, 2**64, 1.5, True, None])
def test_a_seed_is_a_whole_number(seed):
    assert "seed: given" in refusal("partition", **CUT, seed=seed)


@given(st.integers(0, 2**63))
def test_a_seed_is_taken_exactly(seed):
    assert (
        read_common("partition", {"seed": str(seed)}).seed
        == read_common("partition", {"seed": seed}).seed
        == seed
    )


@given(st.dictionaries(
    st.sampled_from(["state", "id", "seed", "for", "peers", "shape"]),
    st.text(max_size=8) | st.integers() | st.none() | st.lists(st.text(max_size=3), max_size=2),
))  # fmt: skip
def test_whatever_is_said_is_a_fault_or_lines_that_name_the_module(args):
    try:
        read_common("partition", args)
        own_program("partition", args, "n1", ["n1"], CLUSTER)
    except InputError as error:
        assert error.problems
        for line in error.problems:
            assert line.startswith("foundation.testbed.partition: ") and len(line.splitlines()) == 1


def test_the_nodes_own_module_works_by_itself(monkeypatch):
    """Regression: the action for all fault types treated this module as one of them, due to its name."""
    monkeypatch.setattr("ansible.plugins.action.ActionBase.run", lambda *_: {})
    monkeypatch.setattr(fault_plugin, "run_on_node", lambda action, _variables: dict(action._task.args))
    task = SimpleNamespace(action="foundation.testbed.fault", args=MODULE, async_val=0)
    assert fault_plugin.ActionModule(task, *[SimpleNamespace(_shell=None)] * 5).run(task_vars={}) == MODULE
