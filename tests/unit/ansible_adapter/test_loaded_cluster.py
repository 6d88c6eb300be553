# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the inventory plugin hands over to the action plugins, besides variables."""

from __future__ import annotations

import json

import pytest
from ansible.inventory.data import InventoryData
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.loaded_cluster import (
    loaded_cluster,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.hosts import LAB_COPY
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.tests.support.own_files import read_inventory, write_system

TWIN = {
    "folder": "site",
    "inventories": "hosts",
    "playbooks": "{{ site }}.yml",
    "networks": [{"subnet": "10.1.0.0/24"}],
}


@pytest.fixture(autouse=True)
def _system(project):
    (project / "site").mkdir()
    write_system(workloads=[], load="curl n1")


def test_a_twin_reaches_the_tasks_without_becoming_a_variable(project):
    variables = read_inventory(twin=TWIN, nodes=[{"name": "n1"}])
    twin = loaded_cluster().require_twin(variables["hostvars"]["n1"])
    assert twin.site.twin.playbooks == ["{{ site }}.yml"]
    assert "{{ site }}" not in repr(variables)
    assert loaded_cluster().view(variables).ansible_folder == str(project / "site")


def test_a_later_cluster_keeps_nothing_of_the_one_before():
    read_inventory(twin=TWIN, nodes=[{"name": "n1"}])
    variables = read_inventory(applications=["etcd"])
    assert list(loaded_cluster().systems) == ["etcd"]
    assert loaded_cluster().view(variables).ansible_folder is None
    with pytest.raises(InputError, match="given none with a twin"):
        loaded_cluster().require_twin(variables["hostvars"]["n1"])


def test_two_files_of_one_inventory_bring_the_systems_of_both():
    inventory = InventoryData()
    read_inventory(inventory, applications=["etcd"])
    read_inventory(inventory, applications=["minikv"])
    assert list(loaded_cluster().systems) == ["etcd", "minikv"]


def test_the_copy_of_a_twin_has_its_own_id_and_knows_its_original(monkeypatch):
    monkeypatch.setenv(LAB_COPY, json.dumps({"testbed_id": "t-2", "subnet": "10.0.2.0/24"}))
    read_inventory(twin=TWIN, nodes=[{"name": "n1"}])
    assert loaded_cluster().require_twin({"testbed_id": "t-2"}).original_id == "t"
    with pytest.raises(InputError, match="given none with a twin"):
        loaded_cluster().require_twin({"testbed_id": "t"})


def test_attached_hosts_have_no_view_without_their_terms():
    variables = read_inventory()
    variables["hostvars"]["n1"]["testbed_attached"] = True
    with pytest.raises(InputError, match="attached hosts without their terms"):
        loaded_cluster().view(variables)
