# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Systems are found as Ansible finds roles, and bring their workloads and contracts."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from ansible import constants, context
from ansible_collections.foundation.testbed.plugins.inventory.cluster import is_stopping, system_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.contracts.reading import contract_files
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.packing.agent_archive import (
    NAMESPACE,
    agent_files,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import (
    find_scenario,
    load_scenario,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system, role_name

ROOT = Path(__file__).parents[3]
IN_A_COLLECTION = "installed/ansible_collections/acme/db/roles/kv"
WORKLOAD = """
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.register import Register
class WORKLOAD(Register):
    criteria = {"carts-kept": "Carts that lost an item."}
"""
SCENARIO = (
    "{name: x, system: %s, duration: 9s, workload: {type: carts, rate: 9}, success_criteria: {carts-kept: 0}}"
)


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def write_role(folder, workload=WORKLOAD):
    system = "{title: KV, units: [kv.service], workloads: [carts]}"
    write(
        folder,
        {
            "system.yml": system,
            "workloads/carts.py": workload,
            "contracts/api.yml": "",
            "files/client.py": "",
        },
    )


@pytest.mark.parametrize(
    ("name", "place"),
    [("kv", "roles/kv"), ("kv", "plays/roles/kv"), ("kv", "shared/kv"), ("acme.db.kv", IN_A_COLLECTION)],
)
def test_a_system_comes_with_its_workloads_and_contracts(project, monkeypatch, name, place):
    monkeypatch.setattr(constants, "DEFAULT_ROLES_PATH", [project / "shared"])
    monkeypatch.setattr(constants, "COLLECTIONS_PATHS", [project / "installed"])
    monkeypatch.setattr(context, "CLIARGS", {"args": ["plays/site.yml"]})
    write(project, {"plays/site.yml": "", "scenarios/mine.yml": SCENARIO % name})
    write_role(project / place)
    assert read_system(name) == read_system("kv")
    assert role_name(name) == (name if "." in name else str(project / place))
    assert load_scenario(find_scenario("mine")).system == "kv"
    assert contract_files(["kv"]) == [project / place / "contracts/api.yml"]
    assert f"{NAMESPACE}/roles/kv/workloads/carts.py" in agent_files({})


def test_a_broken_workload_is_one_error_of_its_own_system_only(project):
    write_role(project / "roles/kv", "import shop")
    assert read_system("etcd")
    with pytest.raises(InputError, match=r"kv/workloads: cannot be imported: .* No module named 'shop'"):
        read_system("kv")


def test_the_nodes_of_a_collections_system_are_in_the_group_of_its_short_name(project):
    write_role(project / IN_A_COLLECTION)
    cluster = "{testbed_id: t, node_count: 2, subnet: 192.0.2.0/24, applications: [acme.db.kv]}"
    write(project, {"cluster.yml": cluster})
    settings = {
        "ANSIBLE_CONFIG": f"{ROOT}/ansible.cfg",
        "ANSIBLE_COLLECTIONS_PATH": f"{ROOT}/.collections:installed",
    }
    command = [Path(sys.executable).with_name("ansible-inventory"), "-i", "cluster.yml", "--list"]
    done = subprocess.run(command, env=os.environ | settings, capture_output=True, check=True, timeout=600)
    assert json.loads(done.stdout)["kv"]["hosts"] == ["n1", "n2"]


def test_a_broken_system_does_not_disable_the_emergency_stop(project, monkeypatch):
    write(project, {"roles/kv/system.yml": "titel: KV"})
    monkeypatch.setattr(context, "CLIARGS", {"args": ["foundation.testbed.heal", "playbooks/destroy.yml"]})
    assert system_of("kv", is_stopping({"provider": "container"})) is None
    assert is_stopping({"provider": "baremetal", "attach": {"load_from": "a"}})
    with pytest.raises(InputError):
        system_of("kv", is_stopping({"provider": "baremetal"}))  # releasing a host needs the system's paths


def test_a_changed_role_is_not_run_before_it_is_deployed(project):
    write_role(project / "roles/kv")
    read_system("kv")
    before = agent_files({})
    write(project, {"roles/kv/files/__pycache__/client.pyc": "", "roles/kv/tasks/.main.yml.swp": ""})
    assert agent_files({}) == before
    write(project, {"roles/kv/tasks/main.yml": ""})
    assert agent_files({}) != before
