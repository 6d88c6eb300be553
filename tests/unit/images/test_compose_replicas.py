# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Each replica of a service is a node, and the service's name stands for all of them."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.tests.support.compose_files import (
    convert,
    members,
    planned,
    write_compose,
    write_yaml,
)
from ansible_collections.foundation.testbed.tests.support.own_files import read_inventory

pytestmark = pytest.mark.usefixtures("project")
KILL = {"type": "process", "action": "kill"}


@pytest.fixture
def shop():
    write_compose(app={"scale": 2}, migrate={"scale": 2})
    convert()


def test_each_replica_is_a_node_of_its_service():
    write_yaml(api={"deploy": {"replicas": 2}}, db={"scale": 1}, idle={"scale": 0})
    convert("compose.yaml")
    services = {node: each.planned.service for node, each in members().items()}
    assert services == {"api-1": "api", "api-2": "api", "db": "db"}


def test_the_name_of_a_service_resolves_to_all_replicas(shop):
    lines = read_inventory(node_count=5)["hostvars"]["observer1"]["testbed_host_lines"]
    assert lines[:2] == ["10.0.0.11 app-1 app", "10.0.0.12 app-2 app"]


def test_a_service_waits_for_all_replicas_of_another(shop):
    assert members()["app-2"].needs == {"migrate-1": True, "migrate-2": True}


def test_clients_and_faults_reach_all_replicas_of_a_service(shop):
    plan = planned(**KILL, nodes=["app"])
    assert plan["faults"][0]["targets"] == list(plan["monitor"]["endpoints"]) == ["app-1", "app-2"]


def test_a_fault_can_draw_one_replica(shop):
    fault = planned(**KILL, nodes={"group": "app", "random": 1})["faults"][0]
    assert fault["targets"] in (["app-1"], ["app-2"])


def test_a_fault_cannot_name_the_service_of_a_job(shop):
    with pytest.raises(InputError, match="given migrate, a job"):
        planned(**KILL, nodes=["migrate"])


@pytest.mark.parametrize(
    ("keys", "others", "message"),
    [
        ({"container_name": "one"}, {}, "container_name: given 'one' for 2 replicas"),
        ({"networks": {"n": {"ipv4_address": "10.0.0.9"}}}, {}, "given '10.0.0.9' for 2 replicas"),
        ({"deploy": {"replicas": 3}}, {}, "scale: given 2; allowed: 3"),
        ({}, {"app-1": {}}, "would have the name of services.app"),
        ({}, {"other": {"hostname": "app-2"}}, "that no replica has"),
    ],
)
def test_what_replicas_cannot_share_is_refused(keys, others, message):
    write_compose(app={"scale": 2, **keys}, **others)
    with pytest.raises(InputError, match=message):
        convert()
