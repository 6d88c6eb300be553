# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Topologies on real nodes: routes, dead nodes, partitions and reboots; nothing may be left afterwards."""

from __future__ import annotations

import json
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.containers.node import Node
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.topology.measure import close
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from support import HERE, ROOT, STATE_DIR, Lab, nothing_left_of, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]

RING = yaml.safe_load((HERE / "inventory_ring/cluster.yml").read_text(encoding="utf-8"))
NAMES = ("n1", "n2", "n3", "n4", "n5")
# Only lays out the topology: the rest of `provision` takes longer and is the same for all topologies.
LAY_OUT = "../tests/support/topology"


class Topology:
    """A lab whose description a test can change."""

    def __init__(self, folder, runs):
        self.file = folder / "cluster.yml"
        self.lab = Lab(folder, runs)

    def describe(self, **changes):
        """Write an inventory that describes the ring with some changes."""
        described = {key: value for key, value in {**RING, **changes}.items() if value is not None}
        self.file.write_text(yaml.safe_dump(described), encoding="utf-8")
        self.asked = parse_cluster(described, "cluster.yml", set()).laid_out

    def provision(self):
        """Provision the described lab, as a user does, and return the number of changes."""
        return self.playbook("provision")

    def lay_out(self, **changes):
        """Apply another topology to the running nodes, and return the number of changes."""
        self.describe(**changes)
        return self.playbook(LAY_OUT)

    def playbook(self, name, *arguments):
        """Run a playbook that must succeed, and return the number of changes."""
        outcome = self.lab.playbook(name, *arguments)
        assert outcome.status == 0, outcome.output[-4000:]
        self.output = outcome.output
        return outcome.changed()

    def on(self, node, command):
        return self.lab.on(node, command, check=False)

    def ping(self, node, peer, count=1):
        """Return the links crossed by the fastest reply and its milliseconds, or None without a reply."""
        answer = self.on(node, f"ping -n -i 0.1 -c {count} -W 0.5 {self.address(peer)}")
        answers = re.findall(r"ttl=(\d+) time=([\d.]+) ms", answer)
        return min(((65 - int(ttl), float(ms)) for ttl, ms in answers), key=lambda way: way[1], default=None)

    def address(self, node):
        return f"10.77.24.{10 + int(node[1:])}"

    def links(self, node, peer):
        """Return how many links a reply crosses, or None without a reply."""
        way = self.ping(node, peer)
        return way and way[0]

    def takes(self, node, peer, asked_ms):
        """Assert the round-trip time; it is measured repeatedly, because a busy machine distorts it."""

        def right():
            way = self.ping(node, peer, count=5)
            return way and close(asked_ms, way[1])

        wait_until(right, f"{node} to {peer} in {asked_ms:g} ms")

    def state(self):
        """Return rules, routes and settings of every node, without counters."""
        answer = (
            "nft -s list ruleset 2>/dev/null; ip route; tc qdisc show dev host0; "
            "sysctl -a 2>/dev/null | grep -E 'ipv4.conf.*(forwarding|redirects) '; "
            "systemctl list-units --plain --no-legend 'foundation*'"
        )
        with ThreadPoolExecutor() as pool:
            result = pool.map(lambda name: self.on(name, answer), NAMES)
        return {
            name: re.sub(r"packets \d+ bytes \d+", "", text) for name, text in zip(NAMES, result, strict=True)
        }

    def silence(self, node, seconds):
        """Drop everything that a node sends and receives for some seconds, starting in a moment."""
        table = "table inet silence { "
        for hook, priority in (("prerouting", -400), ("postrouting", 9000)):
            table += f"chain {hook} {{ type filter hook {hook} priority {priority}; drop; }}; "
        script = f'sleep 0.5; nft "{table}}}"; sleep {seconds}; nft delete table inet silence'
        self.on(node, f"systemd-run --quiet --collect sh -c '{script}'")

    def heard(self, sender, receiver):
        """Send datagrams and return the sender's address as the receiver sees it, empty if none arrive."""
        self.on(
            receiver,
            'rm -f /run/heard; systemd-run --quiet --collect timeout 4 python3 -c "import socket; '
            "s=socket.socket(2,2); s.bind(('',9999)); open('/run/heard','w').write(s.recvfrom(9)[1][0])\"",
        )
        send = f"import socket,time; s=socket.socket(2,2); d=('{self.address(receiver)}',9999)\n"
        send += "for i in range(8):\n try: s.sendto(b'x',d)\n except OSError: pass\n time.sleep(0.25)"
        self.lab.on(sender, "python3 -", stdin=send)
        return self.on(receiver, "cat /run/heard 2>/dev/null")

    def fault(self, hosts, module, **arguments):
        """Start or end a fault, and return each host's result."""
        done = subprocess.run(
            ["ansible", hosts, "-i", str(self.lab.inventory), "-m", f"foundation.testbed.{module}",
             "-a", json.dumps({"testbed_id": RING["testbed_id"], **arguments})],
            cwd=ROOT, text=True, capture_output=True, check=False, timeout=120,
            env={**os.environ, "ANSIBLE_CALLBACK_RESULT_FORMAT": "json"},
        )  # fmt: skip
        assert done.returncode == 0, done.stdout + done.stderr
        return {
            name: json.loads(text)
            for name, text in re.findall(r"^(\w+) \| \w+ => (\{.*?^\})", done.stdout, re.S | re.M)
        }


@pytest.fixture(scope="module")
def ring(tmp_path_factory):
    """A ring, made once and removed at the end; other labs may run beside it."""
    topology = Topology(tmp_path_factory.mktemp("ring"), tmp_path_factory.mktemp("runs"))
    topology.describe()
    with nothing_left_of(topology.lab):
        topology.provision()
        yield topology


def test_packets_go_round_the_ring_link_by_link_and_as_late_as_asked(ring):
    for peer, asked in ring.asked.expected("n1").items():
        assert ring.links("n1", peer) == asked["hops"]
        ring.takes("n1", peer, asked["rtt_ms"])
    ring.takes("observer1", "n3", 0.0)


def test_laying_it_out_again_changes_nothing_and_repairs_what_is_broken(ring):
    before = ring.state()
    assert ring.provision() == 0
    ring.on("n4", "nft delete table inet foundation_topology; sysctl -q net.ipv4.conf.host0.forwarding=0")
    assert ring.lay_out() == 1
    assert ring.state() == before


def test_frames_from_a_node_without_a_link_are_refused(ring):
    ring.on(
        "n1",
        "systemctl stop foundation-testbed-router; "
        "ip route add {0}/32 dev host0 metric 1; ip route del {0} proto 197".format(ring.address("n4")),
    )
    assert ring.ping("n1", "n4") is None
    assert "packets 0 " not in ring.on("n4", "nft list counter inet foundation_topology refused")
    ring.on(
        "n1",
        "ip route del {}/32 metric 1; systemctl start foundation-testbed-router".format(ring.address("n4")),
    )
    wait_until(lambda: ring.links("n1", "n4") == 2, "the way through n5")


def test_a_dead_node_lengthens_the_way_and_its_return_shortens_it(ring):
    """The node stays up but drops all traffic for 12 seconds, which looks like a crash to its peers."""
    assert ring.links("n1", "n3") == 2
    ring.silence("n2", 12)
    wait_until(lambda: ring.links("n1", "n3") == 3, "the way round the other side")
    longer_ms = sum(ring.asked.latency_ms[link] for link in (("n1", "n5"), ("n5", "n4"), ("n4", "n3"))) * 2
    ring.takes("n1", "n3", longer_ms)
    wait_until(lambda: ring.links("n1", "n3") == 2, "the way through n2")


def test_a_partition_holds_on_the_ring_and_leaves_nothing(ring):
    before = ring.state()
    answer = ring.fault(
        "nodes", "partition", **{"for": "10m"}, groups={"a": ["n1", "n2", "n3"], "b": ["n4", "n5"]}
    )
    assert all(one["evidence"]["present"] and one["evidence"]["effective"] for one in answer.values())
    assert [ring.ping(a, b) for a, b in (("n1", "n5"), ("n5", "n1"), ("n2", "n4"), ("n3", "n4"))] == [
        None
    ] * 4
    assert [ring.links(*pair) for pair in (("n1", "n3"), ("n3", "n1"), ("n4", "n5"))] == [2, 2, 1]
    ring.fault("nodes", "partition", state="absent")
    wait_until(lambda: ring.links("n1", "n4") == 2, "the way through n5")
    wait_until(lambda: ring.state() == before, "everything as it was before")


def test_a_partition_cuts_ways_through_the_other_side_as_well(ring):
    """n1 and n3 are on the same side, but all their links lead to the other side."""
    before = ring.state()
    ring.fault("nodes", "partition", **{"for": "10m"}, groups={"a": ["n1", "n3"], "b": ["n2", "n4", "n5"]})
    assert ring.ping("n1", "n3") is None and ring.ping("n3", "n1") is None
    assert ring.links("n4", "n5") == 1
    ring.fault("nodes", "partition", state="absent")
    wait_until(lambda: ring.links("n1", "n3") == 2, "the way through n2")
    wait_until(lambda: ring.state() == before, "everything as it was before")


def test_one_way_is_one_way(ring):
    """Nothing from n1 reaches n2 by any route, while n1 still receives from n2."""
    before = ring.state()
    ring.fault("n1:n2", "partition", **{"for": "10m"}, shape="one_way", groups={"from": ["n1"], "to": ["n2"]})
    assert (ring.heard("n1", "n2"), ring.heard("n2", "n1")) == ("", ring.address("n2"))
    ring.fault("n1:n2", "partition", state="absent")
    wait_until(lambda: ring.links("n1", "n2") == 1, "the link")
    wait_until(lambda: ring.state() == before, "everything as it was before")


def test_a_link_fault_comes_on_top_and_leaves_the_latency(ring):
    before = ring.state()
    asked_ms = ring.asked.round_trip_ms("n1", "n2")
    ring.fault("n1", "link", **{"for": "10m"}, peers=["n2"], delay="30ms")
    ring.takes("n1", "n2", asked_ms + 30)
    ring.fault("n1", "link", state="absent")
    ring.takes("n1", "n2", asked_ms)
    assert ring.state() == before


def test_a_node_that_boots_again_is_where_it_was(ring):
    """The node's own units restore its topology, so the role changes nothing."""
    before = ring.state()
    Node(LabPaths(STATE_DIR, RING["testbed_id"]), "n3").kill()
    wait_until(lambda: ring.links("n2", "n4") == 3, "the way round the dead n3")
    ring.provision()
    assert ring.state() == before
    answer = ring.output.partition("Apply the node's part of the topology")[2].partition("TASK")[0]
    assert "ok: [n3]" in answer and "changed" not in answer


def test_another_topology_takes_the_place_of_the_former_and_a_mesh_leaves_nothing(ring):
    assert ring.lay_out(topology="star", hub="n3", network_latency=None) > 0
    assert [ring.links(a, b) for a, b in (("n1", "n2"), ("n1", "n3"), ("n5", "n4"))] == [2, 1, 2]
    assert "router" not in ring.state()["n1"] and "latency" not in ring.state()["n1"]
    ring.silence("n3", 6)
    wait_until(lambda: ring.links("n1", "n2") is None, "the silence of the hub")
    wait_until(lambda: ring.links("n1", "n2") == 2, "the hub")
    assert ring.lay_out(topology="mesh", network_latency=None) > 0
    assert ring.links("n1", "n2") == 1
    as_inherited = ring.on("observer1", "sysctl net.ipv4.conf.host0.forwarding").strip()
    assert "host0.forwarding = " in as_inherited
    for state in ring.state().values():
        assert "topology" not in state and "proto 197" not in state
        assert as_inherited in state and "conf.all.send_redirects = 1" in state
