# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Every example of a fault in the docs can be pasted into a scenario, and a bridge's rules can be loaded."""

from __future__ import annotations

import dataclasses

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.fault import fault_kinds
from ansible_collections.foundation.testbed.plugins.module_utils.faults._cut_rules import ruleset
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import parse_model
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.tests.support.clusters import with_every_system
from ansible_collections.foundation.testbed.tests.support.documented_faults import documented, in_sequence
from ansible_collections.foundation.testbed.tests.support.simulated_campaign import SWEPT


@pytest.mark.parametrize("kind", fault_kinds())
def test_the_examples_of_a_fault_type_compile(kind):
    cluster = with_every_system()
    provider = dict.fromkeys(cluster.nodes, "container" if kind == "disk" else "vm")
    cluster = dataclasses.replace(cluster, provider=provider, **SWEPT)
    if kind == "interface":
        cluster = dataclasses.replace(cluster, site_interfaces=dict.fromkeys(cluster.nodes, ("eth0", "eth1")))
    for condition in documented(kind):
        scenario = parse_model(Scenario, in_sequence([condition]), str(condition))
        assert compile_plan("example", scenario, cluster)["faults"]


def test_the_node_in_the_middle_of_a_bridge_has_no_empty_list_of_elements():
    assert "elements" not in ruleset("table", [], 1000)
