# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a cluster allows in outages, and what a plan with one contains."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.fault import fault_class
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.view import cluster_view
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import parse_model
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.tests.support.clusters import with_every_system
from ansible_collections.foundation.testbed.tests.support.own_files import read_inventory

VARIANTS = {each.name: each for kind in ("power", "process") for each in fault_class(kind).variants}


@pytest.mark.parametrize("name", ["kill", "crash"])
def test_an_outage_weakens_from_all_nodes_to_a_majority_to_one(name):
    every = VARIANTS[f"{name}-all"]
    chain = [every, majority := VARIANTS[every.weaker], VARIANTS[majority.weaker]]
    assert [(each.count(5), each.is_outage) for each in chain] == [(5, True), (3, True), (1, False)]


def test_a_power_cut_is_drawn_only_where_a_node_has_its_disk_or_will_get_it(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def reasons(**keys):
        variables = read_inventory(applications=["etcd"], **keys)
        for own in variables["hostvars"].values():
            own["testbed_state_dir"] = str(tmp_path)
        return [VARIANTS["crash"].needs(cluster_view(variables), node) for node in ("n1", "n2")]

    assert all("resource_limits.disk" in each for each in reasons())
    assert reasons(allow_outages=True) == reasons(resource_limits={"disk": "1G"}) == ["", ""]
    spec = LabPaths(tmp_path, "t").node("n1").spec
    spec.parent.mkdir(parents=True)
    spec.touch()
    assert ["created without a disk" in each for each in reasons(allow_outages=True)] == [True, False]


@pytest.mark.parametrize(
    ("nodes", "with_step", "waits"),
    [(["n1", "n2"], ["etcd"], True), (["n1"], ["etcd"], False), ("all", [], False)],
)
def test_the_final_read_waits_for_the_recovery_step_only_after_an_outage(nodes, with_step, waits):
    kill = {"type": "process", "action": "kill", "nodes": nodes, "max_down": 3, "at": "1s", "for": "1s"}
    data = {"name": "s", "system": "etcd", "duration": "5s", "workload": {"rate": 50}, "conditions": [kill]}
    data["success_criteria"] = {"data_consistency": 1.0}
    cluster = replace(with_every_system(3), with_recovery_step=with_step)
    plan = compile_plan("s", parse_model(Scenario, data, ""), cluster)
    assert ("recovery_step_in_run" in plan, plan["load"][0]["final_read_timeout_s"] > 30) == (waits, waits)
