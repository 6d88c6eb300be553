# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Docker 20.10, Docker 26 and Podman run on a twin's hosts, and each fault reaches their containers.

app1 and db1 have Docker 20.10, app2 has Docker 26, and pod1 has Podman. db1 and pod1 lie behind the router.
"""

from __future__ import annotations

import json

import pytest
import yaml
from ansible_collections.foundation.testbed.tests.support.container_site import write_twin
from judging import last_results
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(2400)]
NAME = "engines"
IMAGE = "10.104.0.11:5000/base:1"
ENGINES = {"app1": "docker", "app2": "docker", "pod1": "podman"}


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = write_twin(tmp_path_factory.mktemp(NAME) / "site", NAME, "10.77.240.0/24", has_all_engines=True)
    with cluster(folder, NAME):
        yield folder


def on(site, host, command):
    return call(site, "ssh", host, command)


def write_scenario(site, *faults, each_s=8):
    """Write a scenario with some faults one after the other, and return its conditions."""
    conditions = [
        {"id": f"fault{place}", "at": f"{2 + place * each_s}s", "for": "4s", **fault}
        for place, fault in enumerate(faults)
    ]
    scenario = {"name": "faults", "system": NAME, "duration": f"{len(faults) * each_s + 8}s"}
    (site / "scenarios/faults.yml").write_text(yaml.safe_dump({**scenario, "conditions": conditions}))
    return conditions


def run(site, *faults, each_s=8):
    """Run some faults, and return the last record of each on its first node."""
    conditions = write_scenario(site, *faults, each_s=each_s)
    call(site, "run", "scenarios/faults.yml")
    records = {(entry["fault"], entry["node"]): entry for entry in ledger(site, "record")}
    return [records.get((condition["id"], condition["nodes"][0])) for condition in conditions]


def ledger(site, event):
    entries = map(json.loads, (site / "runs/latest/ledger.jsonl").read_text().splitlines())
    return [entry for entry in entries if entry.get("event") == event]


def process(action, unit, node, **keys):
    return {"type": "process", "action": action, "unit": unit, "nodes": [node], **keys}


def test_each_container_is_a_unit_unless_a_service_runs_it(site):
    system = yaml.safe_load((site / f"roles/{NAME}/system.yml").read_text())
    assert system["units"] == {
        "lb": ["docker-registry", "haproxy"],
        "app": ["docker", "shop-api.docker", "shop-queue.docker", "shop-worker.docker", "wrapped"],
        "db": ["docker", "orders.docker"],
        "pod": ["bare.podman", "quadlet"],
    }
    assert system["load"]["url"] == "http://10.104.0.11/"


def test_the_map_follows_a_request_through_ports_and_networks(site):
    flows = json.loads(call(site, "status", "--map", "--json"))["flows"]
    path = {(flow["caller"]["unit"], flow["callee"]["unit"]) for flow in flows if flow["grows"]}
    api, queue, orders = (f"{name}.docker.service" for name in ("shop-api", "shop-queue", "orders"))
    assert {("haproxy.service", api), (api, queue), (api, orders)} <= path


def test_a_signal_reaches_the_server_in_every_kind_of_container(site):
    records = run(
        site,
        process("pause", "wrapped", "app2"),
        process("kill", "wrapped", "app1"),
        process("pause", "orders.docker", "db1"),
        process("kill", "bare.podman", "pod1", **{"for": "12s"}),  # Podman is slow to start it again
    )
    assert all("redis-server" in [one["name"] for one in record["processes"]] for record in records)
    (of_podman,) = (entry["exits"] for entry in ledger(site, "exits") if entry["node"] == "pod1")
    assert [(ended["unit"], ended["status"], ended["asked"]) for ended in of_podman] == [
        ("bare.podman.service", 137, False)
    ]


def test_a_container_stays_down_while_it_is_held_and_then_runs_again(site):
    records = run(
        site,
        process("terminate", "shop-api.docker", "app2", hold=True),
        process("kill", "shop-worker.docker", "app1", hold=True),
        process("restart", "bare.podman", "pod1"),
    )
    assert [unit["main_pid"] for record in records[:2] for unit in record["units"].values()] == [0, 0]
    assert "Ready to accept" in (site / "runs/latest/logs/pod1/bare.podman.service.log").read_text()


def test_pressure_hits_the_server_and_not_its_monitor(site):
    out_of_memory, _descriptors = run(
        site,
        {"type": "pressure", "resource": "oom", "unit": "quadlet", "nodes": ["pod1"], "for": "30s"},
        {"type": "pressure", "resource": "descriptors", "unit": "orders.docker", "nodes": ["db1"]},
        each_s=34,
    )
    assert out_of_memory["victim"]["name"] == "redis-server"


def test_a_cut_behind_the_router_and_a_call_reach_a_container(site):
    _cut, reset = run(
        site,
        {"type": "partition", "peers": ["app1", "app2"], "ports": [6379], "nodes": ["db1"]},
        {"type": "call", "action": "reset", "call": "INCR", "peers": ["db1"], "nodes": ["app1"]},
        each_s=12,
    )
    assert any("fault0" in outage.during and outage.proved_s > 2 for outage in last_results(site).outages)
    assert reset["callee"] == "db1:6379"


def test_a_fault_on_names_is_refused_as_it_would_miss_the_containers(site):
    write_scenario(site, {"type": "name_service", "action": "nothing", "nodes": ["app1"]})
    assert "its own /etc/hosts" in call(site, "run", "scenarios/faults.yml", status=12)


@pytest.mark.parametrize("host", ENGINES)
def test_a_privileged_container_gets_the_kernel_s_files_only_for_reading(site, host):
    mounts = on(
        site, host, f"{ENGINES[host]} run --rm --privileged -v /sys:/host {IMAGE} /bin/cat /proc/mounts"
    )
    modes = {line.split()[1]: line.split()[3][:2] for line in mounts.splitlines() if " /" in line}
    assert {modes[path] for path in ("/sys", "/host", "/proc/sys/kernel", "/proc/sys/vm")} == {"ro"}


def test_after_a_reset_the_images_are_links_that_still_run_build_and_go(site):
    call(site, "reset")
    for host, engine in ENGINES.items():
        assert on(
            site, host, "find /var/lib/docker /var/lib/containers -maxdepth 4 -name diff -type l"
        ).strip()
        build = f'printf \'FROM {IMAGE}\\nRUN ["/bin/touch", "/built"]\\n\' | {engine} build -q -t built -'
        check = f"{engine} run --rm built /bin/ls /built && {engine} save built | wc -c && {engine} rmi built"
        assert "/built" in on(site, host, f"{build} && {check}")
