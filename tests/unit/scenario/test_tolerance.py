# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A plan states what its faults may cost: the operator's step, and the nodes that the system needs."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.tolerance import replica_groups
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.tests.support.applications import application
from ansible_collections.foundation.testbed.tests.support.clusters import with_every_system

CUT = {"type": "partition", "shape": "alone", "nodes": ["n1"], "at": "2s", "for": "2s"}
KILL = {"type": "process", "action": "kill", "hold": True, "nodes": ["n1"], "at": "2s", "for": "2s"}
OUTAGE = KILL | {"nodes": "all", "max_down": 5}


def planned(condition, **cluster):
    scenario = {
        "name": "s",
        "system": "etcd",
        "duration": "9s",
        "success_criteria": {"error_rate": 1},
        "workload": {"rate": 50},
        "conditions": [condition],
    }
    return compile_plan("s", Scenario.model_validate(scenario), replace(with_every_system(), **cluster))


@pytest.mark.parametrize(
    ("condition", "types", "cause"),
    [
        (OUTAGE, [], "an outage"),
        (CUT, [], None),
        (CUT, ["partition"], "fault partition-1"),
        (KILL, ["partition"], None),
    ],
)
def test_the_step_is_expected_only_after_an_outage_or_a_named_fault(condition, types, cause):
    plan = planned(condition, with_recovery_step=["etcd"], recovery_step_after={"etcd": types})
    assert plan.get("expected_steps") == (cause and {"etcd": cause})
    assert plan.get("recovery_step_in_run", False) == bool(cause)


def test_a_system_without_failover_needs_each_node():
    assert "replica_groups" not in planned(CUT)
    assert planned(CUT, without_failover=["etcd"])["replica_groups"] == [[f"n{k}"] for k in range(1, 6)]


@pytest.mark.usefixtures("project")
def test_an_application_needs_a_majority_of_each_service():
    groups = replica_groups("own", application())
    assert ["main-db"] in groups and ["app-1", "app-2"] in groups


def test_damage_belongs_to_the_system_whose_data_it_hits():
    flip = {
        "type": "storage",
        "action": "bit_flip",
        "file": "/srv/a/db",
        "nodes": ["n1"],
        "at": "2s",
        "for": "2s",
    }
    paths = {"etcd": ["/srv/a"], "minikv": ["/srv/ab"]}
    assert planned(flip, data_paths=paths)["damaged_systems"] == {"storage-1": ["etcd"]}
