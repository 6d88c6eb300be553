# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A key that is accepted but can have no effect gets one warning, and no shipped file has such a key."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from ansible.utils.display import Display
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.cluster_warnings import (
    cluster_warnings,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.contracts.reading import load_contract
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.source_file import read_source
from ansible_collections.foundation.testbed.plugins.plugin_utils.pipeline import file as pipeline_file
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.unused import unused_parts
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import load_scenario
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import (
    all_systems,
    read_system,
)
from ansible_collections.foundation.testbed.tests.support.clusters import with_every_system
from ansible_collections.foundation.testbed.tests.support.own_files import (
    SYSTEM,
    compile_scenario,
    read_inventory,
    write_system,
)

ROOT = Path(__file__).resolve().parents[3]
READ = {"path": "/", "value": "."}
SELECT = {"sql": "A", "returns": "value"}
OPTION = {"about": "", "variable": "own_size", "type": "number", "default": 1, "minimum": 1, "maximum": 9}


def http(**operations):
    return {"type": "http", "operations": {"read": READ, **operations}}


def sql(**operations):
    login = {"server": "postgresql", "user": "u", "database": "d"}
    return {"type": "sql", **login, "operations": {"read": SELECT, **operations}}


def keys_of(warnings):
    """Return the key of each warning, which follows the file and the line."""
    return [line.split(": ")[1] for line in warnings]


@pytest.mark.parametrize(
    ("keys", "warned"),
    [
        ({"client": http(enqueue=READ)}, "client.operations.enqueue"),
        ({"client": http(open=READ)}, "client.operations.open"),
        ({"client": http(open=READ), "workloads": ["bank"]}, None),
        ({"client": http(lag=READ, version=READ), "states": ["lag"]}, None),
        ({"client": http(write=READ | {"default": 0})}, "client.operations.write.default"),
        (
            {"client": http(cas=READ | {"missing": [409], "refusals": {409: "mismatch"}})},
            "client.operations.cas.missing",
        ),
        ({"client": http() | {"headers": {"content-length": "1"}}}, "client.headers.content-length"),
        ({"client": http() | {"successes": [202], "failures": [202]}}, "client.successes"),
        ({"client": sql(write={"steps": {"r": SELECT}, "each": True})}, "client.operations.write.each"),
        (
            {"client": sql(write={"steps": {"r": SELECT | {"default": 0}}})},
            "client.operations.write.steps.r.default",
        ),
        ({"client": sql() | {"password": "{{ vault_password }}"}}, "client.password"),
        ({"client": sql(write={"sql": "SELECT '{{1,2},{3,4}}'"})}, None),
        ({"units": ["own@{{ testbed_id }}.service"]}, "units[0]"),
        ({"reset": ["own-join {{ testbed_address }}"]}, None),
        ({"units": [], "log_errors": ["panic"]}, "log_errors"),
        ({"options": {"size": OPTION}}, "options.size"),
        ({"client_options": {"level": {"about": "", "values": [1]}}}, "client_options.level"),
        (
            {"client": sql(), "client_options": {"isolation": {"about": "", "values": ["snapshot"]}}},
            "client_options.isolation.values[0]",
        ),
    ],
)
def test_a_system(project, keys, warned):
    write_system(**{"client": http(), **keys})
    assert keys_of(read_system(SYSTEM).warnings) == ([warned] if warned else [])


@pytest.mark.parametrize(
    ("file", "text", "warned"),
    [
        ("defaults/main.yml", "own_size: 1", ["options.size"]),
        ("templates/own.j2", "{{ own_size_mb }}", ["options.size"]),
        ("templates/own.j2", "{{ own_size }}", []),
        ("tasks/main.yml", "- include_role: {name: other}", []),
        ("meta/main.yml", "dependencies:\n  - other", []),
    ],
)
def test_an_option_needs_a_role_that_may_read_its_variable(project, file, text, warned):
    write_system(client=http(), options={"size": OPTION})
    (project / "roles" / SYSTEM / file).parent.mkdir()
    (project / "roles" / SYSTEM / file).write_text(text)
    assert keys_of(read_system(SYSTEM).warnings) == warned


def load(**keys):
    return {"workload": {"rate": 10, **keys}}


def abort(measure, **bound):
    return {"abort_conditions": [{measure: {"for": "5s", **bound}}]}


@pytest.mark.parametrize(
    ("keys", "warned"),
    [
        (load(type="set", types=[{"type": "queue"}]), "workload.type"),
        (load(types=[{"type": "queue", "weight": 2}]), "workload.types[0].weight"),
        (load(clients=[{"to": "each", "weight": 2}]), "workload.clients[0].weight"),
        (load(mix={"read": 1}, clients=[{"to": "any", "mix": {"write": 1}}]), "workload.mix"),
        (load(type="ycsb", operations_per_key=10), "workload.operations_per_key"),
        (load(types=[{"type": "ycsb"}, {"type": "set"}], operations_per_key=10), None),
        (load(type="lock", final_read_timeout="5s"), "workload.final_read_timeout"),
        ({"workload": {"users": 5, "minimum_rate_share": 0.5}}, "workload.minimum_rate_share"),
        ({"workload": {"users": 5}, "cluster": {"max_rate": 10}}, "workload.users"),
        (abort("error_rate", above=1), "abort_conditions[0].error_rate.above"),
        (abort("unhealthy_nodes", above=2), "abort_conditions[0].unhealthy_nodes.above"),
        (abort("unhealthy_nodes", above=1), None),
        (abort("throughput", below=0), "abort_conditions[0].throughput.below"),
        (abort("throughput", below=1, **{"for": "21s"}), "abort_conditions[0].throughput.for"),
        (
            {
                "conditions": [{"type": "disk_fill", "target": 90, "at": "1s", "for": "1s", "max_down": 1}],
                "success_criteria": {"error_rate": 0},
            },
            "conditions[0].max_down",
        ),
        ({"recovery_window": "1s"}, "recovery_window"),
    ],
)
def test_a_scenario(project, keys, warned):
    assert keys_of(compile_scenario(system="etcd", **keys).warnings) == ([warned] if warned else [])


@pytest.mark.parametrize(
    ("name", "useless", "useful"),
    [
        ("system_availability", 0, 0.01),
        ("throughput", 0, 1),
        ("error_rate", 1, 0),
        ("memory_usage", 1, 0.99),
        ("data_consistency", 0.99, 1),
        ("linearizable-register", 1, 0),
        ("average_response_time", "1s", "999ms"),
    ],
)
def test_a_criterion(project, name, useless, useful):
    warnings = [
        keys_of(compile_scenario(system="etcd", success_criteria={name: bound}).warnings)
        for bound in (useless, useful)
    ]
    assert warnings == [[f"success_criteria.{name}"], []]


def test_a_misspelt_operation_among_the_options(project):
    write_system(client=http(version=READ))
    clients = [{"to": "any", "options": {"operations": {"raed": READ}}}]
    (warning,) = compile_scenario(**load(mix={"read": 1}, clients=clients)).warnings
    assert warning.endswith("options.operations.raed: has no effect, as no workload uses this operation")


def test_a_template_among_the_options(project):
    write_system(client=sql())
    clients = [{"to": "any", "options": {"password": "{{ vault_password }}"}}]
    warnings = compile_scenario(**load(mix={"read": 1}, clients=clients)).warnings
    assert keys_of(warnings) == ["workload.clients[0].options.password"]


def nodes(**keys):
    return {"nodes": [{"name": name, **keys} for name in ("a", "b")]}


LATENCY = {"min": 1, "max": 1, "unit": "millisecond"}
LINKS = {"topology": "custom", "links": [{"between": ["n1", "n2"], "latency": "1ms"}]}


@pytest.mark.parametrize(
    ("keys", "warned"),
    [
        (
            {"nodes": [{"name": "a", "config_overrides": {"etcd_pre_vote": 1, "etcd_prevote": 1}}]},
            "nodes[0].config_overrides.etcd_prevote",
        ),
        (nodes(applications=["foundation"]), "applications"),
        (
            {"resource_limits": {"cpus": 1, "pids": 64}, **nodes(resource_limits={"cpus": 2})},
            "resource_limits.cpus",
        ),
        ({"image": {"packages": ["a2ps"]}, **nodes(image={"packages": ["bc"]})}, "image.packages"),
        ({"network_latency": LATENCY, **LINKS}, "network_latency"),
        ({"network_latency": LATENCY | {"seed": 1}}, "network_latency.seed"),
    ],
)
def test_a_cluster(project, monkeypatch, keys, warned):
    warnings = []
    monkeypatch.setattr(Display(), "warning", warnings.append)
    read_inventory(applications=["etcd"], **keys)
    assert keys_of(warnings) == [warned]


def test_a_contract(tmp_path):
    effect = {"operation": "get", "outcome": "ok", "within": "1s", "inputs": {"nmae": "a"}}
    put = {"method": "PUT", "path": "/", "outcomes": {"ok": {"status": 200, "side_effects": {"e": effect}}}}
    only_awaited = {"ok": {"status": 200, "unchanged": ["get"]}}
    get = {"method": "GET", "path": "/", "volatile": ["/at"], "outcomes": only_awaited}
    case = {"name": "c", "variables": {"a": 1}, "steps": [{"operation": "put", "outcome": "ok"}]}
    contract = {"title": "t", "system": "s", "operations": {"put": put, "get": get}, "cases": [case]}
    (tmp_path / "c.yml").write_text(yaml.safe_dump(contract))
    assert keys_of(load_contract(tmp_path / "c.yml").warnings) == [
        "operations.get.volatile",
        "operations.get.outcomes.ok.unchanged",
        "cases[0].variables.a",
        "operations.put.outcomes.ok.side_effects.e.inputs.nmae",
    ]


@pytest.mark.parametrize(
    ("stages", "warned"),
    [
        ([{"variables": {"seed": 1}}], ["stages[0].variables"]),
        ([{"contexts": ["main"], "required": ["release"]}], ["stages[0].required"]),
        ([{"contexts": ["main"], "required": True}], []),
        ([{"parallel": True}, {}], ["stages[0].parallel"]),
        ([{"parallel": True}, {"contexts": ["main"]}, {"parallel": True}], []),
    ],
)
def test_a_pipeline(stages, warned):
    whole = [
        pipeline_file.Stage.model_validate(
            {"name": f"s{i}", "time_limit": "1s", "commands": ["true"], **keys}
        )
        for i, keys in enumerate(stages)
    ]
    assert [warning.key for warning in pipeline_file.unused_parts(whole)] == warned


def test_a_download_on_the_port_of_ssh_is_accepted_with_a_warning():
    twin = {"inventories": "hosts", "playbooks": "site.yml", "networks": [{"subnet": "10.1.0.0/24"}]}
    twin["downloads"] = ["a.example.com:2222", "git.example.com:22"]
    keys = {"testbed_id": "t", "subnet": "10.0.0.0/24", "applications": ["own"], "nodes": [{"name": "a"}]}
    (warning,) = cluster_warnings(parse_cluster(keys | {"twin": twin}, "cluster.yml", {"own"}), {})
    assert warning.key == "twin.downloads[1]" and "https" in str(warning)


def shipped(*patterns):
    files = [[*ROOT.glob(pattern)] for pattern in patterns]
    assert all(files)
    return [path for paths in files for path in paths]


def test_no_shipped_file_has_a_key_without_an_effect(project, monkeypatch):
    monkeypatch.chdir(ROOT / "examples")
    roles, view = all_systems(), with_every_system()
    warnings = [line for name in roles for line in read_system(name).warnings]
    for path in shipped("scenarios/*.yml", "examples/scenarios/*.yml"):
        warnings += unused_parts(load_scenario(path), view)
    for path in shipped("inventories/*/cluster.yml", "examples/inventories/*/cluster.yml"):
        warnings += cluster_warnings(parse_cluster(*read_source(path), set(roles), path.parent), roles)
    for path in shipped("roles/*/contracts/*.yml"):
        warnings += load_contract(path).warnings
    warnings += pipeline_file.unused_parts(pipeline_file.load_pipeline(ROOT / "pipeline.yml")[0].stages)
    assert warnings == []
