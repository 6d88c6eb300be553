# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Chaos Toolkit experiments: known activities become faults, all others are reported with their place."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.chaos_toolkit.experiment import (
    is_experiment,
    translate,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import Importing, compiled
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import SCENARIOS_DIR
from ansible_collections.foundation.testbed.tests.support.own_files import read_view
from ansible_collections.foundation.testbed.tests.support.simulated_site import FLOATING, TWIN, site
from experiment_support import AWS, CLUSTER, K8S, KILL, NODES, TOXIC, around, command, of, python
from hypothesis import given
from hypothesis import strategies as st

HERE = Path(__file__).parent


def test_stopped_instances_and_toxics_have_their_begin_and_end():
    """Pauses become offsets, and an activity that ends a fault sets the end of that fault."""
    read = compiled(HERE / "node_outage.json", CLUSTER, Importing())
    plan = read.data
    stop, slow = plan["faults"]
    assert (stop["id"], stop["type"], stop["targets"]) == ("stop-the-instance", "power", ["n2"])
    assert (stop["start_s"], stop["end_s"]) == (8, 26)
    assert (slow["type"], slow["targets"]) == ("link", ["n1"])
    assert (slow["start_s"], slow["end_s"]) == (16, 30)
    assert slow["params"]["delay"] == 0.12 and slow["params"]["peers"] == ["observer1"]
    assert plan["duration_s"] == 50 and read.unmapped == []
    assert plan["steady_state"] == [{"state": "healthy", "is": True, "nodes": "all"}]
    assert plan["scenario"]["description"] == "One instance is stopped while the proxy of another is slow."
    assert yaml.safe_load(read.imported)["name"] == plan["scenario"]["title"]


def test_commands_become_faults_of_the_nodes_they_are_run_on():
    read = compiled(HERE / "commands.yaml", CLUSTER, Importing(nodes=["n4"]))
    faults = {fault["id"]: fault for fault in read.data["faults"]}
    spans = {name: (fault["start_s"], fault["end_s"]) for name, fault in faults.items()}
    assert spans == {
        "a-1-slow-link": (5, 25.5), "cut": (11, 25.5), "stress": (11, 23), "pause": (23, 25.5),
        "pods": (25.5, 30.5),
    }  # fmt: skip
    link = faults["a-1-slow-link"]
    assert (link["targets"], link["params"]["loss"]) == (["n1"], 2.0)
    assert set(link["params"]["peers"]) == {"n2", "n3", "n4", "n5", "observer1"}
    cut = faults["cut"]
    assert cut["params"]["groups"] == {"from": ["n3"], "to": ["n2"]} and cut["params"]["ports"] == [2380]
    assert faults["pause"]["targets"] == faults["stress"]["targets"] == ["n4"]
    assert len(faults["pods"]["targets"]) == 1


UNMAPPED = [
    (python("chaosgcp.sql.actions.failover"), "no counterpart (in chaosgcp.sql.actions.failover)"),
    (python(f"{K8S}.terminate_pods", order="oldest"), "provider.arguments.order: 'oldest'"),
    (python(f"{K8S}.terminate_pods", name_pattern="web-.*"), "provider.arguments.name_pattern"),
    (python(f"{AWS}.stop_instance", instance_id="i-1"), "provider.arguments.instance_id: 'i-1' is"),
    (python(f"{AWS}.stop_instance", az="eu"), "provider.arguments.az: it has no counterpart"),
    (python(f"{TOXIC}.create_slicer_toxic", for_proxy="n1"), "provider.func"),
    (python(f"{TOXIC}.create_latency_toxic", for_proxy="web", latency=1), "arguments.for_proxy"),
    (python(f"{TOXIC}.create_toxic", for_proxy="n1", toxicity=0.5), "arguments.toxicity"),
    (command("rm", "-rf /tmp/x"), "provider.path: the command 'rm' has no counterpart"),
    (command("kill", "-STOP 1234"), "provider.path: the command 'kill'"),
    (command("pkill", "-HUP etcd"), "provider.arguments: '-HUP etcd' has no counterpart"),
    (command("tc", "qdisc add dev eth0 root tbf rate 1mbit"), "provider.arguments: 'qdisc add"),
    (command("iptables", "-A FORWARD -j DROP"), "provider.arguments: '-A FORWARD -j DROP'"),
    (command("stress-ng", "--cpu 1"), "provider.arguments: a --timeout"),
    (command("ssh", "web1 reboot"), "provider.arguments: 'web1' is not a node of the cluster"),
    (python(f"{AWS}.stop_instance", instance_id="${id}"), "provider: ${id} is not defined"),
    ({"type": "probe", "provider": {"type": "http", "url": "http://elsewhere/"}}, "provider.url"),
    ({"type": "probe", "provider": {"type": "python", "module": "m", "func": "f"}}, "provider.func"),
    ({**KILL, "pauses": {"after": "${unknown}"}}, "pauses.after: ${unknown}"),
    ({**KILL, "controls": [{"name": "c"}]}, "controls[0]: it has no counterpart"),
]  # fmt: skip


@pytest.mark.parametrize(("entry", "expected"), UNMAPPED)
def test_what_has_no_counterpart_is_named_with_its_place(entry, expected):
    (line,) = map(str, of(entry).unmapped)
    assert line.startswith("method[1].") and expected in line


def test_places_outside_the_method_are_named_as_well():
    probe = {
        "type": "probe",
        "name": "p",
        "tolerance": 404,
        "provider": {"type": "http", "url": "http://n1/"},
    }
    done = of(
        **{"steady-state-hypothesis": {"title": "s", "probes": [probe]}, "rollbacks": ["x"], "dry": "pause",
           "controls": [{}]}
    )  # fmt: skip
    assert list(map(str, done.unmapped)) == [
        "steady-state-hypothesis.probes[0].tolerance: 404 is not the status 200, or none",
        "rollbacks[0]: not an activity",
        "controls[0]: it has no counterpart",
        "dry: it has no counterpart",
    ]


def test_an_import_is_refused_until_told_to_leave_things_out(tmp_path):
    path = tmp_path / "mine.json"
    path.write_text(json.dumps({"title": "t", "method": [KILL, command("rm", "x")]}))
    with pytest.raises(InputError, match=r"mine.json:1: method\[1\].provider.path") as caught:
        compiled(path, CLUSTER, Importing())
    assert "allow_unmapped" in caught.value.problems[-1]
    read = compiled(path, CLUSTER, Importing(allow_unmapped=True))
    assert len(read.unmapped) == 1 and len(read.data["faults"]) == 1


def test_names_from_an_inventory_are_texts_of_another_kind(tmp_path):
    """Ansible passes strings of its own subclasses, which YAML cannot write."""

    class Tagged(str):
        pass

    nodes = {Tagged(name): Tagged(address) for name, address in NODES.items()}
    cluster = replace(CLUSTER, nodes=nodes, workloads={Tagged("etcd"): ["register"]})
    path = tmp_path / "mine.json"
    path.write_text(json.dumps({"title": "t", "method": [KILL]}))
    assert yaml.safe_load(compiled(path, cluster, Importing()).imported)["conditions"][0]["nodes"] == ["n1"]


def test_an_experiment_that_breaks_nothing_is_refused_whatever_is_allowed(tmp_path):
    path = tmp_path / "mine.json"
    path.write_text(json.dumps({"title": "t", "method": [command("rm", "x")]}))
    with pytest.raises(InputError, match="method: given no action that causes a fault"):
        compiled(path, CLUSTER, Importing(allow_unmapped=True))


def test_a_command_without_ssh_needs_to_be_told_its_nodes():
    """It acts on the machine that runs it, which is not a node of the cluster."""
    done = translate({"title": "t", "method": [KILL, command("systemctl", "stop etcd")]}, "etcd", around())
    assert "experiment_nodes" in str(done.unmapped[0])


def test_scenarios_are_no_experiments():
    for path in SCENARIOS_DIR.glob("*.yml"):
        assert not is_experiment(yaml.safe_load(path.read_text(encoding="utf-8")))


WORDS = st.one_of(st.none(), st.booleans(), st.integers(-5, 10**12), st.floats(), st.text(max_size=6))
KEYS = "type provider module func arguments path pauses ref after name qty rand controls tolerance url"
ANY = st.recursive(
    WORDS,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.sampled_from(KEYS.split()), inner),
    max_leaves=12,
)


@given(st.lists(ANY, max_size=3), ANY, ANY)
def test_whatever_stands_in_an_experiment_gives_a_scenario_or_lines(method, rollbacks, configuration):
    """Whatever a file contains, the translator raises nothing but InputError."""
    experiment = {
        "title": "t",
        "method": [KILL, *method],
        "rollbacks": rollbacks,
        "configuration": configuration,
    }
    try:
        done = translate(experiment, "etcd", around("n1"))
    except InputError:
        return
    assert done.scenario["conditions"] and all(str(mistake).isprintable() for mistake in done.unmapped)


def write_site_experiment(host=FLOATING):
    probe = {"type": "probe", "tolerance": 200, "provider": {"type": "http", "url": f"http://{host}/"}}
    experiment = {
        "title": "t",
        "steady-state-hypothesis": {"probes": [probe]},
        "method": [command("ssh", "web2 sudo systemctl stop nginx")],
    }
    Path("experiment.json").write_text(json.dumps(experiment))
    return Path("experiment.json")


@pytest.mark.usefixtures("project")
@pytest.mark.parametrize("load", [f"http://{FLOATING}/", "curl -f web1"])
def test_an_experiment_on_a_site_has_the_load_and_the_longest_outage_of_its_system(load):
    read = compiled(write_site_experiment(), site(load=load), Importing())
    scenario = yaml.safe_load(read.imported)
    assert "workload" not in scenario
    assert scenario["success_criteria"] == {"recovery_time": "15s", "longest_outage": "5s"}
    assert read.data["load"] and read.data["faults"][0]["targets"] == ["web2"]


@pytest.mark.usefixtures("project")
def test_a_probe_may_ask_any_address_of_the_site_but_no_other():
    cluster = replace(site(), further_addresses={"web1": ["10.2.0.5"]})
    assert compiled(write_site_experiment("10.2.0.5"), cluster, Importing()).plan.steady_state
    with pytest.raises(InputError, match="is not a node"):
        compiled(write_site_experiment("10.2.0.6"), cluster, Importing())


def test_an_experiment_uses_another_workload_if_the_system_has_no_register():
    read = compiled(HERE / "node_outage.json", replace(CLUSTER, workloads={"etcd": ["set"]}), Importing())
    assert yaml.safe_load(read.imported)["workload"] == {"rate": 100, "type": "set"}


@pytest.mark.usefixtures("project")
def test_a_missing_load_is_an_error_in_the_system_and_not_in_the_experiment():
    Path("roles/own").mkdir(exist_ok=True)
    Path("roles/own/system.yml").write_text("title: own\nunits: {}\n")
    cluster = read_view(
        node_count=2, nodes=[{"name": "web1"}, {"name": "web2"}], partition_tolerance=1, twin=TWIN
    )
    with pytest.raises(InputError, match=r"system\.yml:\d+: load: is required"):
        compiled(write_site_experiment("web2"), cluster, Importing())
