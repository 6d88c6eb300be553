# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A system with tiers: each node has only its own units, and groups stand for their nodes."""

from __future__ import annotations

import random
import re
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.checks import no_client
from ansible_collections.foundation.testbed.plugins.module_utils.checks import system as own_system
from ansible_collections.foundation.testbed.plugins.module_utils.checks import tiers as own_tiers
from ansible_collections.foundation.testbed.plugins.module_utils.services import Layout, Service
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.campaign_lab import (
    reset_steps,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.loaded_cluster import (
    loaded_cluster,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.programs import program_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.exits import read_exits
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.log_errors import search_logs
from ansible_collections.foundation.testbed.plugins.plugin_utils.scripting.planning import plan_fault
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.draw import draw_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.drawable import build_space
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.fitting import fits
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.opening import opening_plans
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.subject import read_subject
from ansible_collections.foundation.testbed.tests.support.applications import plan_for
from ansible_collections.foundation.testbed.tests.support.own_files import read_inventory

pytestmark = pytest.mark.usefixtures("project")
LB, WEB, BOTH, SPARE = "LB.example.com", "10.1.0.12", "both", "1spare"
NODES = [
    {"name": SPARE, "groups": ["DB"]},
    {"name": LB, "groups": ["lb"]},
    {"name": WEB, "groups": ["web-servers"]},
    {"name": BOTH, "groups": ["lb", "web-servers"]},
]
UNITS = {"lb": ["haproxy", "keepalived.service"], "web-servers": "php8.2-fpm"}
OF_LB, OF_WEB = ["haproxy.service", "keepalived.service"], ["php8.2-fpm.service"]
TWIN = {
    "inventories": "hosts",
    "playbooks": "site.yml",
    "networks": [{"subnet": "10.1.0.0/24"}, {"subnet": "10.2.0.0/24"}],
    "floating_addresses": ["10.1.0.100"],
}


def inventory(cluster=None, **keys):
    """Return the variables of a cluster whose system has these keys; None removes one."""
    system = {"title": "own", "units": UNITS, "load": "curl lb", **keys}
    Path("roles/own").mkdir(exist_ok=True)
    text = yaml.safe_dump({key: value for key, value in system.items() if value is not None}, sort_keys=False)
    Path("roles/own/system.yml").write_text(text)
    return read_inventory(**{"node_count": 4, "nodes": NODES, "partition_tolerance": 2, **(cluster or {})})


def view(cluster=None, **keys):
    variables = inventory(cluster, **keys)
    return loaded_cluster().view(variables)


def fault(cluster, seed=1, **keys):
    return plan_for(cluster, seed=seed, conditions=[{"at": "2s", "for": "4s", **keys}]).faults[0]


def error_of(capsys, cluster=None, **keys):
    with pytest.raises(SystemExit):
        inventory(cluster, **keys)
    return " ".join(capsys.readouterr().err.split())


def test_a_node_has_the_units_of_its_tiers_which_may_be_several_or_none():
    hostvars = inventory()["hostvars"]
    units = {LB: OF_LB, WEB: OF_WEB, BOTH: [*OF_LB, *OF_WEB], SPARE: []}
    assert {node: hostvars[node]["testbed_units"] for node in units} == units
    assert {node: hostvars[node]["testbed_system_units"]["own"] for node in units} == units
    assert {node: hostvars[node]["testbed_tiers"]["own"]["units"] for node in units} == units


def test_a_tier_may_be_all_nodes_or_one_and_there_may_be_no_tier():
    cluster = view(units={"all": ["cron"], SPARE: ["cron", "redis"]})
    assert cluster.units_on(SPARE) == ["cron.service", "redis.service"]
    assert cluster.units_on(LB) == ["cron.service"]
    assert plan_for(view(units={}), conditions=[]).logs.units_on(LB) == []


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        (
            {"units": {"lbb": ["a"]}},
            "units.lbb: given 'lbb'; allowed: 10.1.0.12, 1spare, DB, LB.example.com, all,",
        ),
        ({"units": {"lb": ["a.timer"]}}, "units.lb: given 'a.timer'; allowed: the name of a systemd service"),
        ({"units": {"lb": None}}, "units.lb: given None; allowed: a list"),
        ({"units": {1: ["a"]}}, "units.1: given 1; allowed: the name of a group"),
        ({"clients_use": ["DB"]}, "clients_use: given 'DB'; allowed: lb, web-servers"),
        ({"units": ["a"], "clients_use": ["lb"]}, "clients_use: given without tiers"),
        ({"reset": [{"command": "true", "in": "web"}]}, "reset[0].in: given 'web'; allowed:"),
        ({"load": None}, "load: is required but missing"),
    ],
)
def test_a_mistake_in_the_tiers_is_one_error_with_its_line(keys, message, capsys):
    assert re.search(rf"system\.yml:\d+: {re.escape(message)}", error_of(capsys, **keys))


def test_groups_become_those_of_the_inventory():
    assert inventory()["groups"]["web-servers"] == [WEB, BOTH]


@pytest.mark.parametrize("group", ["all", "nodes", "own", "n1", "observer1", "provider_vm", "a b", "-a"])
def test_a_group_may_not_have_a_name_that_is_taken_or_unsafe(group, capsys):
    error = error_of(capsys, {"nodes": [{"name": "a", "groups": [group]}]}, units=[])
    assert re.search(rf"cluster\.yml:\d+: nodes\[0\]\.groups(\[0\])?: given '{group}'", error)


def test_the_groups_of_a_twin_may_have_any_name_as_they_stay_out_of_the_inventory():
    nodes = [{"name": "a", "groups": ["nodes", "a"]}, {"name": "b", "groups": ["own", "a"]}, {"name": "c"}]
    variables = inventory({"twin": TWIN, "nodes": nodes, "node_count": 3}, units={"a": ["x"]})
    assert variables["groups"]["nodes"] == variables["groups"]["own"] == ["a", "b", "c"]
    assert "a" not in variables["groups"]
    cluster = loaded_cluster().view(variables)
    assert cluster.units_on("b") == ["x.service"]
    assert fault(cluster, type="link", delay="1ms", nodes={"group": "nodes"}).targets == ["a"]
    assert fault(cluster, type="link", delay="1ms", nodes={"group": "a"}).targets == ["a", "b"]
    assert fault(cluster, type="link", delay="1ms", nodes=["a"]).targets == ["a"]


@pytest.mark.parametrize("file", ["tasks/main.yml", "meta/main.yml"])
def test_the_role_of_a_twin_has_nothing_that_would_run_outside_the_seal(file, capsys):
    path = Path("roles/own", file)
    path.parent.mkdir(parents=True)
    path.write_text("dependencies: [nginx]" if "meta" in file else "[]")
    with pytest.raises((SystemExit, InputError)) as error:
        inventory({"twin": TWIN})
    assert "given in a twin" in f"{error.value}{capsys.readouterr().err}"


def test_a_twin_of_one_host_can_be_run_and_searched():
    one_host = {"twin": TWIN, "nodes": [{"name": "web"}], "node_count": 2, "partition_tolerance": 1}
    cluster = view(one_host, units={"all": ["nginx"]})
    plan = plan_for(cluster, conditions=[])
    assert plan.logs.units_by_node == {"web": ["nginx.service"]}
    assert build_space(read_subject("own", cluster, 1), cluster).members == ["web"]


def test_a_twin_needs_a_load_only_for_a_run_or_a_search():
    cluster = view({"twin": TWIN}, load=None)
    message = r"system\.yml:1: load: is required but missing; add a URL"
    with pytest.raises(InputError, match=message):
        plan_for(cluster, conditions=[])
    for subject in ("own", "scenario.yml"):
        with pytest.raises(InputError, match=message):
            read_subject(subject, cluster, 1)


@pytest.mark.parametrize("load", [None, "http://10.1.0.100/"])
def test_a_run_before_the_first_up_says_what_that_fills_in(load):
    with pytest.raises(InputError, match="the first `testbed up` fills in the units"):
        fault(view({"twin": TWIN}, units={}, load=load), type="process", action="kill", nodes=[LB])


def test_a_host_without_units_is_not_blamed_on_the_first_up_once_others_have_some():
    with pytest.raises(InputError, match=r"allowed: unit or pattern$"):
        fault(view({"twin": TWIN}), type="process", action="kill", nodes=[SPARE])


def test_load_may_go_to_a_floating_address_or_to_the_second_address_of_a_node():
    nodes = [{"name": "a", "interfaces": {"eth0": "10.1.0.5", "eth1": "10.2.0.5"}}, {"name": "b"}]
    plan = plan_for(view({"twin": TWIN, "nodes": nodes, "node_count": 2}, units=[]), conditions=[])
    checks = program_of(plan, "observer1", "r", 0, [])["checks"]
    assert checks["nodes"]["10.1.0.5"] == checks["nodes"]["10.2.0.5"] == "a"
    assert checks["floating"] == ["10.1.0.100"]
    assert "10.2.0.5" not in checks["variables"]["TESTBED_ADDRESSES"]


def test_a_kill_hits_the_units_of_each_node_or_the_one_that_it_names():
    kill = fault(view(), type="process", action="kill", nodes=["web-servers"])
    assert {node: part["units"] for node, part in kill.nodes.items()} == {WEB: OF_WEB, BOTH: OF_LB + OF_WEB}
    one = fault(view(), type="process", action="kill", unit="haproxy", nodes=LB)
    assert one.nodes[LB]["units"] == ["haproxy.service"]


@pytest.mark.parametrize(
    "keys",
    [
        {"type": "process", "action": "kill"},
        {"type": "pressure", "resource": "oom"},
        {"type": "storage", "action": "read_only", "path": "/srv"},
        {"type": "crash_point", "action": "kill_after", "point": "write file", "path": "/srv"},
    ],
    ids=lambda keys: keys["type"],
)
def test_a_fault_may_not_name_a_unit_that_its_node_lacks(keys):
    message = (
        f"given 'haproxy.service', which {WEB} does not have; allowed: {OF_WEB[0]} there, or the nodes of lb"
    )
    with pytest.raises(InputError, match=re.escape(message)):
        fault(view(), unit="haproxy", nodes=[WEB], **keys)


def test_a_random_node_is_one_that_has_the_unit():
    cluster = view()
    kill = {"type": "process", "action": "kill", "unit": "haproxy", "nodes": {"random": 1}}
    assert {fault(cluster, seed, **kill).targets[0] for seed in range(20)} == {LB, BOTH}


def test_groups_are_peers_and_the_sides_of_a_partition():
    cluster = view()
    assert list(fault(cluster, type="link", delay="5ms", nodes=LB, peers="lb").nodes[LB]["affected"]) == [
        BOTH
    ]
    cut = fault(cluster, type="partition", nodes=["DB"], peers=["web-servers", "10.9.9.9"])
    assert cut.nodes[SPARE]["blocked"] == {
        WEB: cluster.nodes[WEB],
        BOTH: cluster.nodes[BOTH],
        "10.9.9.9": "10.9.9.9",
    }
    sides = fault(cluster, type="partition", groups={"a": ["lb"], "b": ["DB", WEB]})
    assert sides.params["groups"] == {"a": [LB, BOTH], "b": [SPARE, WEB]}
    with pytest.raises(InputError, match=r"groups\.b: given 'web-servers', but both is in a too"):
        fault(cluster, type="partition", groups={"a": ["lb"], "b": ["web-servers"]})


def test_a_python_test_names_groups_too():
    planned = plan_fault("partition", ["DB"], "5s", {"peers": "lb"}, view())
    assert list(planned.programs[SPARE]["blocked"]) == [LB, BOTH]
    assert list(plan_fault("kill", ["lb"], "5s", {"unit": "haproxy"}, view()).programs) == [LB, BOTH]


def test_the_load_the_checks_and_the_actions_run_in_groups():
    cluster = view(
        load={"command": "true", "in": "DB"},
        always={"a": {"command": "true", "in": "lb"}},
        actions={"bounce": {"command": "true", "in": "web-servers", "stops_node": True, "rolling": True}},
    )
    plan = plan_for(
        cluster,
        conditions=[{"type": "action", "name": "bounce", "nodes": "web-servers", "at": "1s", "for": "8s"}],
    )
    assert ([part.host for part in plan.load], plan.checks.named[0].nodes) == ([SPARE], [LB, BOTH])
    assert [turn.nodes[turn.targets[0]]["units"] for turn in plan.faults] == [OF_WEB, OF_LB + OF_WEB]


def test_a_reset_kills_only_the_units_that_a_node_has():
    variables = inventory(reset=["kill", {"command": "true", "in": "lb"}])
    kill, command = (step.commands for step in reset_steps(variables, loaded_cluster().view(variables)))
    assert {node: words[4:] for node, words in kill.items()} == {LB: OF_LB, WEB: OF_WEB, BOTH: OF_LB + OF_WEB}
    assert list(command) == [LB, BOTH]


def test_only_the_logs_and_the_exits_of_a_nodes_own_units_can_be_missing(tmp_path):
    plan = plan_for(view(units={WEB: ["nginx"]}, log_errors=["panic"]), conditions=[])
    assert [unread.node for unread in search_logs(tmp_path, plan.logs).unread] == [WEB]
    problems = []
    read_exits(tmp_path, plan, [], problems)
    assert problems == [f"{WEB} has no record of its servers' exits."]


@pytest.mark.parametrize(("state", "error"), [("active", ""), ("activating", "a.service is not running")])
def test_a_unit_whose_only_process_prepares_its_start_is_not_running(state, error, monkeypatch):
    shown = no_client.service_units.parse_show(f"Id=a.service\nActiveState={state}\nMainPID=0")
    monkeypatch.setattr(no_client.service_units, "show", lambda _names: shown)
    monkeypatch.setattr(
        no_client.processes, "of_units", lambda _names: [SimpleNamespace(key=state, stopped=False)]
    )
    assert no_client.stopped_unit(["a.service"]) == error


def test_a_client_talks_to_the_nodes_with_units_or_to_the_tiers_that_it_uses():
    Path("roles/own/files").mkdir(parents=True)
    Path("roles/own/files/client.py").touch()
    assert list(view().endpoints("own")) == [LB, WEB, BOTH]
    assert list(view(clients_use="lb").endpoints("own")) == [LB, BOTH]


@pytest.mark.parametrize(
    ("part", "error"),
    [
        ({"units": [], "serves": False}, None),
        ({"units": ["up.service"], "serves": False}, None),
        ({"units": ["up.service", "down.service"], "serves": False}, "down.service is not running"),
        ({"units": ["up.service"], "serves": True}, "refused"),
    ],
)
def test_a_node_is_healthy_while_its_own_units_run_and_its_client_agrees(part, error, tmp_path, monkeypatch):
    monkeypatch.setattr(own_tiers, "TIERS", tmp_path / "tiers.json")
    monkeypatch.setattr(no_client, "_runs", lambda unit: unit == "up.service")
    monkeypatch.setattr(own_system, "_ask", lambda *_: {"healthy": False, "error": "refused"})
    own_tiers.store({"own": part})
    assert own_system.status("own") == {"healthy": not error, "error": error}
    own_tiers.store({})
    assert own_system.status("own")["error"] == "refused"


def test_a_search_hits_each_tier_but_kills_nothing_where_no_unit_runs():
    cluster = view({"partition_tolerance": 1})
    space = build_space(read_subject("own", cluster, 1), cluster)
    assert space.services.names == {LB: "lb", BOTH: "lb+web-servers", WEB: "web-servers", SPARE: SPARE}
    first = [plan.faults[0] for plan in opening_plans(space)]
    assert {drawn.nodes[0] for drawn in first if drawn.variant == "kill"} == {LB, WEB, BOTH}
    assert {drawn.nodes[0] for drawn in first if drawn.variant == "isolate"} == {LB, WEB, BOTH, SPARE}
    assert all(fits(draw_plan(space, seed), space) for seed in range(20))


def test_a_search_aims_a_fault_with_a_unit_at_the_nodes_that_have_it_and_are_not_spared():
    cluster = view(no_faults_on=["web-servers"])
    search = {"faults": [{"type": "process", "action": "kill", "unit": "haproxy"}]}
    Path("s.yml").write_text(yaml.safe_dump({"name": "s", "system": "own", "search": search}))
    space = build_space(read_subject("s.yml", cluster, 1), cluster)
    assert [space.nodes_for(name) for name in space.variants] == [[LB]]


def test_a_search_of_a_system_without_units_leaves_out_the_faults_of_processes():
    cluster = view(units={})
    space = build_space(read_subject("own", cluster, 1), cluster)
    assert "isolate" in space.variants
    assert "kill" in space.left_out


@pytest.mark.parametrize("seed", range(30))
def test_the_services_of_any_layout_cover_each_member_and_its_units(seed):
    rng = random.Random(seed)
    members = [f"n{number}" for number in range(rng.randint(2, 6))]
    tiers = [
        Service(f"t{number}", rng.sample(members, rng.randint(1, 2)), rng.sample("abcd", rng.randint(0, 2)))
        for number in range(rng.randint(0, 4))
    ]
    layout = Layout(members, tiers=tiers)
    assert sorted(layout.service_names()) == members
    for node in members:
        units = {unit for service in layout.services if node in service.nodes for unit in service.units}
        assert sorted(layout.units_on(node)) == sorted(units)
