# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keys that a release has removed or made stricter: the error or warning says what to write."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.workload import workload_class
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.view import cluster_view
from ansible_collections.foundation.testbed.plugins.plugin_utils.contracts.reading import load_contract
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import Importing, compiled
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.page import render
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.timeline import overview
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system

COLLECTION = "ansible_collections.foundation.testbed"
ROOT = Path(__file__).parents[3]

SYSTEM = "title: Old\nunits: [old.service]\nworkloads: [register, registry]\n"
CLIENT = f"from {COLLECTION}.roles.observer.files.client_connection import StickyClient as Client\n"


@pytest.fixture
def role(project):
    """A system with a client of its own."""
    (project / "roles/old/files").mkdir(parents=True)
    (project / "roles/old/system.yml").write_text(SYSTEM)
    (project / "roles/old/files/client.py").write_text(CLIENT)
    return project / "roles/old"


@pytest.fixture
def compile_file(role, project):
    """A function that compiles a scenario for three nodes and two observers."""

    def compile_with(system="etcd", conditions=(), finding=None, **workload):
        scenario = {
            "name": "old", "system": system, "duration": "20s", "workload": {"rate": 50, **workload},
            "conditions": list(conditions), "success_criteria": {"error_rate": 0.1},
        }  # fmt: skip
        if finding:
            scenario["finding"] = finding
        (project / "old.yml").write_text(yaml.safe_dump(scenario))
        groups = {"nodes": ["n1", "n2", "n3"], "observers": ["observer1", "observer2"]}
        shared = {"testbed_id": "t", "testbed_provider": "container", "testbed_partition_tolerance": 1}
        hostvars = {
            name: {**shared, "testbed_address": f"10.0.0.{number}", "testbed_applications": [system]}
            for number, name in enumerate([*groups["nodes"], *groups["observers"]], 2)
        }
        return compiled(
            project / "old.yml", cluster_view({"groups": groups, "hostvars": hostvars}), Importing()
        )

    return compile_with


def test_observer_packages_is_an_unknown_key(role):
    (role / "system.yml").write_text(SYSTEM + "observer_packages: [curl]\n")
    with pytest.raises(InputError, match=r"system.yml:4: observer_packages: unknown key.*client_packages"):
        read_system("old")


def test_a_system_may_use_the_workload_of_another_one(role):
    read_system("old")
    assert workload_class("registry", "old") is workload_class("registry", "foundation")


def test_the_requirement_of_a_contract_is_an_unknown_key(tmp_path):
    shipped = ROOT / "roles/foundation/contracts/events.yml"
    (tmp_path / "old.yml").write_text(f"{shipped.read_text()}requirement: F2.3\n")
    with pytest.raises(InputError, match="requirement: unknown key"):
        load_contract(tmp_path / "old.yml")


def connections(result):
    return sum(client["connections"] for part in result.data["load"] for client in part["clients"])


def test_max_in_flight_is_an_unknown_key(compile_file):
    with pytest.raises(InputError, match="max_in_flight: unknown key"):
        compile_file(max_in_flight=30)


@pytest.mark.parametrize(
    ("workload", "users"),
    [
        ({"max_in_flight": 30}, 60),
        ({"max_in_flight": 30, "generators": "nodes"}, 90),
        ({"max_in_flight": 30, "generators": 4}, 120),
        ({"max_in_flight": 10**5}, 10**4),
        ({"max_in_flight": 1}, 8),
        ({"max_in_flight": 1, "clients": [{"to": "n1"}, {"to": "any"}]}, 4),
        ({"max_in_flight": 1, "types": [{"type": "register"}, {"type": "set"}]}, 16),
    ],
)
def test_a_stored_finding_with_max_in_flight_runs_with_as_many_connections(compile_file, workload, users):
    finding = {"format": 15, "kind": "error_rate", "failed": 3, "runs": 4}
    assert connections(compile_file(finding=finding, **workload)) == users


def test_undeclared_client_options_reach_the_client_with_a_warning_in_the_report(compile_file, project):
    result = compile_file("old", clients=[{"to": "any", "options": {"<b>quorum": 2}}])
    assert result.data["load"][0]["clients"][0]["options"] == {"<b>quorum": 2}
    page = render(
        Results(run="r", scenario="s", verdict="pass"), RunRecords(run={"warnings": result.warnings}), None
    )
    assert "were not checked, so a misspelt one has no effect: &lt;b&gt;quorum." in page


def test_declared_client_options_are_still_checked(compile_file):
    with pytest.raises(InputError, match="quorum: unknown key"):
        compile_file(clients=[{"to": "any", "options": {"quorum": 2}}])


@pytest.mark.parametrize(
    ("workload", "lines"),
    [
        ({}, []),
        ({"mix": {"read": 1, "write": 1, "cas": 0}}, []),
        ({"mix": {"read": 1}}, ["write and cas"]),
        ({"clients": [{"to": "n1", "mix": {"read": 1, "cas": 1}}, {"to": "any"}]}, ["write for n1"]),
    ],
)
def test_a_partial_mix_prints_the_operations_that_it_leaves_out(compile_file, workload, lines):
    printed = overview(Plan.model_validate(json.loads(compile_file(**workload).text))).splitlines()
    assert [line for line in printed if line.startswith("mix")] == [
        f"mix       leaves out {words}: only operations with a share are sent" for words in lines
    ]


def test_the_errors_of_a_destructive_fault_say_what_to_write(compile_file):
    kill = {"type": "process", "action": "kill", "at": "1s", "for": "2s"}
    with pytest.raises(InputError, match=r"write `nodes: \{random: 1\}`, or `nodes: all` with `max_down: 3`"):
        compile_file(conditions=[kill])
    with pytest.raises(InputError, match="write `max_down: 3`"):
        compile_file(conditions=[kill | {"nodes": "all"}])
    assert compile_file(conditions=[kill | {"nodes": "all", "max_down": 3}]).data["faults"]
