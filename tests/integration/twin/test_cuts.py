# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Partitions and link faults cover all traffic between two hosts of a twin, as seen by the receivers.

The balancers are in both networks, `near` only in the second and `far` only in the first, as the observer is.
keepalived keeps the floating address in the second network on lb1 while that can be heard.
"""

from __future__ import annotations

import base64
import json
import statistics
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import NamedTuple

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.lab.site_node import SiteLink
from ansible_collections.foundation.testbed.plugins.module_utils.packets.neighbours import link_local_address
from own_project import call, cluster
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]
NAME = "cuts"
FLOATING = "10.77.152.10"
INTERFACES = {
    "lb1": {"eth0": "10.77.151.11", "eth1": "10.77.152.11"},
    "lb2": {"eth0": "10.77.151.12", "eth1": "10.77.152.12"},
    "near": {"eth1": "10.77.152.21"},
    "far": {"eth0": "10.77.151.22"},
}
HOSTS = [*INTERFACES, "observer1"]
TO_ALL = {"multicast": "239.1.1.1", "broadcast": "10.77.152.255", "multicast6": "ff02::1%eth1"}
WAYS = {"eth0", "eth1", "ipv6", "link-local", *TO_ALL}
TWIN = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": NAME,
    "subnet": "10.77.153.0/24",
    "applications": [NAME],
    "partition_tolerance": 1,
    "twin": {
        "inventories": "hosts",
        "playbooks": "site.yml",
        "networks": [{"subnet": "10.77.151.0/24"}, {"subnet": "10.77.152.0/24"}],
        "floating_addresses": [FLOATING],
    },
    "nodes": [
        {"name": name, "interfaces": interfaces, "groups": ["lb" if "lb" in name else "app"]}
        for name, interfaces in INTERFACES.items()
    ],
}
PLAYBOOK = f"""
- hosts: all
  gather_facts: false
  tasks:
    - copy:
        dest: /etc/systemd/system/pages.service
        content: |
          [Service]
          ExecStart=python3 -m http.server --directory /srv 80
    - service: {{name: pages, state: started}}
- hosts: lb
  gather_facts: false
  tasks:
    - apt: {{name: keepalived, update_cache: true, install_recommends: false}}
    - copy:
        dest: /etc/keepalived/keepalived.conf
        content: |
          global_defs {{
            vrrp_version 3
            vrrp_garp_master_refresh {{{{ 1 if inventory_hostname == 'lb1' else 0 }}}}
          }}
          vrrp_instance site {{
            interface eth1
            virtual_router_id 51
            priority {{{{ 110 if inventory_hostname == 'lb1' else 100 }}}}
            advert_int 0.3
            virtual_ipaddress {{
              {FLOATING}/24
            }}
          }}
    - service: {{name: keepalived, state: restarted}}
"""
SYSTEM = {
    "title": NAME,
    "units": {"lb": ["keepalived"], "app": ["pages"]},
    "load": f"curl -fsS -m 1 http://{FLOATING}/",
}
START_S, END_S = 2, 10


class Arrival(NamedTuple):
    sender: str
    receiver: str
    way: str
    sent_s: float
    delay_s: float


@dataclass
class Run:
    """What a run left open, by host, and the datagrams that arrived; times are in seconds of the run."""

    stays_open: dict[str, str]
    arrivals: list[Arrival]

    def between(self, sender, receiver, from_s=START_S + 0.2, to_s=END_S - 0.2):
        """Return what arrived in a span; what waits for its neighbour may arrive after the heal."""
        own = (one for one in self.arrivals if (one.sender, one.receiver) == (sender, receiver))
        return [one for one in own if from_s <= one.sent_s + one.delay_s <= to_s]

    def ways(self, sender, receiver, *span_s):
        """Return the ways on which something arrived, by default during the fault."""
        return {one.way for one in self.between(sender, receiver, *span_s)}

    def ways_without_fault(self, sender, receiver):
        """Return the ways that worked both before the fault and after it."""
        return self.ways(sender, receiver, 0, START_S) & self.ways(sender, receiver, END_S, END_S + 4)

    def holds_floating(self, host, *span_s):
        return "floating" in self.ways(host, host, *span_s)


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def on(folder, host, command):
    return call(folder, "ssh", "-i", NAME, host, command)


def ipv6_address(host):
    return "fd00:77::" + INTERFACES[host]["eth1"].rpartition(".")[2]


def start_beacon(folder, host):
    """Let a host send to every address of the others, to the floating one, and to all at once."""
    own = INTERFACES.get(host, {})
    ways = [f"floating={FLOATING}"]
    others = {peer: interfaces for peer, interfaces in INTERFACES.items() if peer != host}
    for peer, interfaces in others.items():
        ways += [f"{name}={address}" for name, address in interfaces.items()]
        if "eth1" in own and "eth1" in interfaces:
            mac = SiteLink("eth1", f"{interfaces['eth1']}/24", 1).mac
            ways += [f"ipv6={ipv6_address(peer)}", f"link-local={link_local_address(mac)}%eth1"]
    commands = []
    if "eth1" in own:
        ways += [f"{way}={address}" for way, address in TO_ALL.items()]
        commands.append(f"ip address replace {ipv6_address(host)}/64 dev eth1 nodad")
    program = base64.b64encode((ROOT / "tests/support/beacon.py").read_bytes()).decode()
    commands.append(f"echo {program} | base64 -d > /run/beacon.py")
    commands.append(f"systemd-run --unit beacon python3 /run/beacon.py {host} /run/heard {' '.join(ways)}")
    on(folder, host, " && ".join(commands))


def write_site(folder):
    groups = {"lb": {"hosts": {}}, "app": {"hosts": {}}}
    for node in TWIN["nodes"]:
        groups[node["groups"][0]]["hosts"][node["name"]] = {"ansible_host": min(node["interfaces"].values())}
    write(folder / "hosts", yaml.safe_dump(groups))
    write(folder / "site.yml", PLAYBOOK)
    write(folder / f"inventories/{NAME}/cluster.yml", yaml.safe_dump(TWIN))
    write(folder / f"roles/{NAME}/system.yml", yaml.safe_dump(SYSTEM))


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp(NAME)
    write_site(folder)
    with cluster(folder, NAME):
        for host in HOSTS:
            start_beacon(folder, host)
        yield folder


def run(folder: Path, fault, *others) -> Run:
    """Run a fault, which must be proved and leave no table behind."""
    scenario = {
        "name": "cut",
        "system": NAME,
        "duration": f"{END_S + 4}s",
        "conditions": [{"id": "cut", "at": f"{START_S}s", "for": f"{END_S - START_S}s", **fault}, *others],
        "success_criteria": {"error_rate": 0.9},
    }
    write(folder / "scenarios/cut.yml", yaml.safe_dump(scenario))
    call(folder, "run", "-i", NAME, "cut")
    results = json.loads((folder / "runs/latest/results.json").read_text())
    cut = results["faults"][0]
    start_s = datetime.fromisoformat(cut["applied_at"]).timestamp() - cut["applied_s"]
    arrivals = []
    for host in HOSTS:
        heard = on(folder, host, "nft list tables; cat /run/heard; : > /run/heard")
        assert "foundation_testbed" not in heard
        for fields in map(str.split, heard.splitlines()):
            if len(fields) == 4 and fields[0] in HOSTS:
                sender, way, sent_s, arrived_s = fields
                arrivals.append(
                    Arrival(sender, host, way, float(sent_s) - start_s, float(arrived_s) - float(sent_s))
                )
    figures = {host: node["figures"] for host, node in cut["evidence"]["nodes"].items()}
    stays_open = {host: str(own["stays_open"]) for host, own in figures.items() if own.get("stays_open")}
    return Run(stays_open, arrivals)


@pytest.fixture(params=["netem", "nfqueue"])
def backend(request, site):
    tried = "unshare --net tc qdisc add dev lo root netem delay 1ms && echo works || true"
    if request.param == "netem" and "works" not in on(site, "lb1", tried).split():
        pytest.skip("this kernel has no netem")
    return request.param


def test_a_partition_cuts_every_way_between_its_sides_and_no_other(site):
    cut = run(site, {"type": "partition", "groups": {"a": ["lb1", "far"], "b": ["lb2", "near"]}})
    assert cut.ways_without_fault("lb1", "lb2") == WAYS
    assert cut.ways_without_fault("far", "lb2") == {"eth0", "eth1"}  # the second one is routed
    for one, other in (("lb1", "lb2"), ("lb1", "near"), ("far", "lb2"), ("far", "near")):
        assert (cut.ways(one, other), cut.ways(other, one)) == (set(), set()), (one, other)
    assert cut.ways("near", "lb2") >= WAYS - {"multicast"}
    assert cut.ways("far", "lb1") >= {"eth0", "eth1"}
    # Both balancers hold the address, and lb1 keeps announcing it, but not across the cut.
    assert cut.holds_floating("lb1", 6, 9) and cut.holds_floating("lb2", 6, 9)
    assert sum(one.way == "floating" for one in cut.between("near", "lb2", 6, 9)) > 40
    assert cut.stays_open == {}


def test_a_partition_that_one_host_applies_cuts_its_multicast_too(site):
    cut = run(site, {"type": "partition", "nodes": ["lb1"], "peers": ["lb2"]})
    assert (cut.ways("lb1", "lb2"), cut.ways("lb2", "lb1")) == (set(), set())
    assert cut.ways("lb1", "near") == {"eth1", "ipv6", "link-local"}
    assert cut.holds_floating("lb2", 6, 9)


def test_the_standby_takes_the_address_when_a_link_loses_everything(site, backend):
    cut = run(site, {"type": "link", "loss": 100, "nodes": ["lb1"], "peers": ["lb2"], "backend": backend})
    assert cut.ways_without_fault("lb1", "lb2") == WAYS
    assert cut.ways("lb1", "lb2") == set()
    assert cut.ways("lb2", "lb1") >= WAYS
    assert cut.ways("lb1", "near") == {"eth1", "ipv6", "link-local"}
    assert not cut.holds_floating("lb2", 0, START_S) and cut.holds_floating("lb2", 6, 9)


def test_a_link_delays_and_doubles_packets_on_every_way(site, backend):
    cut = run(site, {"type": "link", "delay": "100ms", "duplicate": 50, "nodes": ["lb1"], "backend": backend})
    for receiver, way in [*(("lb2", way) for way in WAYS), ("near", "eth1"), ("far", "eth0")]:
        arrivals = [one for one in cut.between("lb1", receiver) if one.way == way]
        assert statistics.median(one.delay_s for one in arrivals) >= 0.095, way
        assert 1.25 < len(arrivals) / len({one.sent_s for one in arrivals}) < 1.75, way


@pytest.mark.parametrize("fault", [{"type": "partition"}, {"type": "link", "loss": 100}], ids=str)
def test_a_floating_address_is_cut_only_while_the_peer_holds_it(site, fault):
    away = {
        "type": "process",
        "action": "terminate",
        "hold": True,
        "unit": "keepalived",
        "nodes": ["lb1"],
        "at": "4s",
        "for": "2s",
    }
    cut = run(site, {**fault, "nodes": ["near"], "peers": ["lb2"]}, away)
    assert cut.holds_floating("lb2", 5, 6)
    assert "floating" in cut.ways("near", "lb1", START_S + 0.2, 4) & cut.ways("near", "lb1", 6, END_S - 0.2)
    # A link follows a move some milliseconds late.
    assert len(cut.between("near", "lb2")) - sum(one.way in TO_ALL for one in cut.between("near", "lb2")) <= 2
    assert "multicast" in cut.stays_open["near"]


def test_a_balancer_that_loses_its_clients_no_longer_claims_the_address(site):
    """The clients reach it through the router, which would believe the announcements of lb1."""
    cut = run(site, {"type": "partition", "shape": "alone", "nodes": ["lb1"], "clients": "cut"})
    assert "floating" in cut.ways_without_fault("observer1", "lb1")
    assert cut.holds_floating("lb1", 6, 9)
    assert [host for host in HOSTS[1:] if cut.ways(host, "lb1") or cut.ways("lb1", host)] == []
    assert sum(one.way == "floating" for one in cut.between("observer1", "lb2", 6, 9)) > 40


def test_a_floating_address_behind_the_router_is_named_as_open(site):
    cut = run(site, {"type": "link", "loss": 100, "nodes": ["far"], "peers": ["lb1"]})
    assert cut.ways("far", "lb1") == {"floating"}
    assert FLOATING in cut.stays_open["far"]
