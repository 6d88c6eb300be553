# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The networks of a twin's site, in a network namespace that has no link to this machine.

The namespace has a bridge for each network, and is the site's router. It takes every address outside the site
for one of its own, so a connection to the outside is refused at once, unless a playbook's proxy listens.
The nodes' other link, to the lab's bridge, only lets this machine call them.
"""

from __future__ import annotations

import contextlib
import hashlib
import ipaddress
import shlex
import shutil
from collections.abc import Sequence
from pathlib import Path

from . import bridge, fresh_network
from .command import LabError, run
from .paths import LabPaths
from .site_node import SiteNode

TWIN_TOOLS = {"nft": "nftables", "setpriv": "util-linux", "sysctl": "procps"}
"""The programs that a twin needs besides those of any lab, with their packages."""


def site_bridge(network: int) -> str:
    """Return the name of a network's bridge in the site's namespace."""
    return f"site{network}"


def router_commands(gateways: Sequence[str]) -> list[str]:
    """Return the commands for `ip -batch` that make a namespace the site's router. Pure."""
    commands = ["link set lo up", "route add local default dev lo table main"]
    for number, gateway in enumerate(gateways):
        name = site_bridge(number)
        commands += [
            f"link add {name} address 52:54:02:00:00:{number:02x} up type bridge mcast_snooping 0",
            f"address add {gateway} dev {name}",
        ]
    return commands


def router_rules(gateways: Sequence[str], nameserver: str) -> str:
    """Return the router's rules: every outside name server is the site's own, and no ping is answered."""
    networks = ", ".join(str(ipaddress.ip_interface(gateway).network) for gateway in gateways)
    return f"""table ip site {{
  chain names {{
    type nat hook prerouting priority dstnat
    fib daddr type local meta l4proto {{ tcp, udp }} th dport 53 dnat to {nameserver}
  }}
  chain answers_of_names {{
    type nat hook postrouting priority srcnat
    ct status dnat masquerade
  }}
  chain outside {{
    type filter hook input priority filter
    ip daddr != {{ 127.0.0.0/8, {networks} }} icmp type echo-request reject with icmp type net-unreachable
  }}
}}
"""


def guard_rules(table: str, lab_bridge: str, link_prefix: str) -> str:
    """Return the rules that close this machine to a twin. Pure.

    From the lab's bridge, it takes only answers and a VM's request for the time. From the links that carry
    the site's networks to VMs, whose names have `link_prefix`, it takes nothing.
    """
    return f"""table inet {table}
delete table inet {table}
table inet {table} {{
  chain input {{
    type filter hook input priority filter - 10
    iifname "{link_prefix}*" drop
    iifname != "{lab_bridge}" accept
    tcp flags & (syn | ack) != syn accept
    icmp type {{ echo-reply, timestamp-request, destination-unreachable }} accept
    reject with icmpx type admin-prohibited
  }}
  chain forward {{
    type filter hook forward priority filter - 10
    iifname "{link_prefix}*" oifname != "{link_prefix}*" drop
    iifname "{lab_bridge}" oifname != "{lab_bridge}" drop
  }}
}}
"""


class SiteNetwork:
    """The site's namespace of one lab. A file in the lab's folder keeps the namespace alive."""

    def __init__(self, lab: LabPaths):
        self.lab = lab
        self.namespace = lab.site_namespace
        self.inside = ["nsenter", f"--net={self.namespace}"]
        self._guard = f"tb_twin_{lab.testbed_id.replace('-', '_')}"
        self._link_prefix = "tbs" + hashlib.sha256(lab.testbed_id.encode()).hexdigest()[:8]
        self._layout = lab.home / "site.txt"

    def exists(self) -> bool:
        """Return whether the namespace exists; after a reboot of this machine, only its file does."""
        try:
            return self.namespace.stat().st_dev == Path("/proc/self/ns/net").stat().st_dev
        except OSError:
            return False

    def ensure(self, site: SiteNode) -> None:
        """Close the lab's bridge to its nodes, and create the site's networks; raises LabError."""
        commands = "\n".join(router_commands(site.gateways)) + "\n"
        rules = router_rules(site.gateways, site.nameserver)
        is_current = self.exists() and self._layout.exists() and self._layout.read_text() == commands + rules
        if not is_current:  # all nodes are then created or started
            self._remove_namespace()
            self.namespace.touch()
            run(["unshare", f"--net={self.namespace}", "true"])
            run([*self.inside, *fresh_network.reset_command()])
            settings = [
                "net.ipv4.ip_forward=1",
                "net.ipv4.icmp_ratelimit=0",
                "net.bridge.bridge-nf-call-iptables=0",
            ]
            run([*self.inside, "sysctl", "--ignore", "--write", *settings])
            run([*self.inside, "ip", "-batch", "-"], stdin=commands)
            run([*self.inside, "nft", "-f", "-"], stdin=rules)
            self._layout.write_text(commands + rules)
        lab_bridge = bridge.bridge_name(self.lab.testbed_id)
        run(["nft", "-f", "-"], stdin=guard_rules(self._guard, lab_bridge, self._link_prefix))

    def bridge_for_machines(self, network: int) -> str:
        """Return the name of the bridge by which VMs join a network; libvirt cannot use the site's own."""
        return f"{self._link_prefix}-b{network}"

    def extend_to_machines(self, site: SiteNode) -> None:
        """Join each network to a bridge on this machine, which has no address there; raises LabError."""
        for network in range(len(site.gateways)):
            name = self.bridge_for_machines(network)
            cable = f"{self._link_prefix}-c{network}"
            if bridge.present(cable):
                continue
            if not bridge.present(name):
                bridge.refuse_dropping_firewall(name)
                run(["ip", "link", "add", name, "type", "bridge", "mcast_snooping", "0"])
            far_end = ["peer", "name", f"machines{network}", "netns", str(self.namespace)]
            run(["ip", "link", "add", cable, "master", name, "type", "veth", *far_end])
            for link in (name, cable):
                run(["sysctl", "--ignore", "--write", f"net.ipv6.conf.{link}.disable_ipv6=1"])
                run(["ip", "link", "set", link, "arp", "off", "up"])
            run(
                [
                    *self.inside,
                    "ip",
                    "link",
                    "set",
                    f"machines{network}",
                    "master",
                    site_bridge(network),
                    "up",
                ]
            )

    def remove(self) -> None:
        """Remove the namespace, the guard and what the lab has kept in memory, if it is a twin."""
        if self.namespace.exists():
            run(["nft", "-f", "-"], stdin=f"table inet {self._guard}\ndelete table inet {self._guard}\n")
            self._remove_namespace()
        shutil.rmtree(self.lab.secrets, ignore_errors=True)

    def _remove_namespace(self) -> None:
        for link in Path("/sys/class/net").glob(f"{self._link_prefix}-*"):
            run(["ip", "link", "delete", link.name])
        if self.exists():
            run(["umount", "--lazy", str(self.namespace)])
        self._layout.unlink(missing_ok=True)


class ContainerLinks:
    """The links of one container in a twin: one to the lab's bridge, and one for each interface of the site.

    They are made again for every boot, in a new namespace, so nothing of an earlier boot survives.
    """

    def __init__(self, lab: LabPaths, name: str, site: SiteNode):
        self._network = SiteNetwork(lab)
        self._lab = lab
        self._site = site
        self._prefix = "tb" + hashlib.sha256(f"{lab.testbed_id}/{name}".encode()).hexdigest()[:10]
        self._lab_port = f"{self._prefix}-0"
        self._site_ports = [f"{self._prefix}-{number}" for number in range(1, len(site.links) + 1)]

    def boot_script(self, nspawn: Sequence[str], last_lines: Sequence[str] = ()) -> str:
        """Return the script that plugs the node in, runs `last_lines`, and becomes the command `nspawn`."""
        on_host = "nsenter --net=/proc/self/fd/9"
        in_site = shlex.join(self._network.inside)
        ports = [(on_host, self._lab_port, bridge.bridge_name(self._lab.testbed_id), self._lab_mac())]
        for port, link in zip(self._site_ports, self._site.links):
            ports.append((in_site, port, site_bridge(link.network), link.mac))
        lines = [
            '[ "$1" = inside ] || exec unshare --net sh -e "$0" inside 9< /proc/self/ns/net',
            shlex.join(fresh_network.reset_command()),
            f"{shlex.join(fresh_network.CONGESTION_CONTROL)} 2> /dev/null || true",
        ]
        for number, (place, port, master, mac) in enumerate(ports):
            lines += [
                f"{place} ip link delete {port} 2> /dev/null || true",
                f"{place} ip link add {port} master {master} up type veth"
                f" peer name eth{number} address {mac} netns $$",
            ]
        lines += [*last_lines, f"exec {shlex.join(nspawn)} 9<&-"]
        return "\n".join(lines) + "\n"

    def _lab_mac(self) -> str:
        return "52:54:" + bytes.fromhex(self._prefix[2:10]).hex(":")

    def silence(self) -> None:
        """Set the node's links to the site down."""
        self._for_site_ports("link set {} down")

    def remove(self) -> None:
        """Remove all of the node's links that exist."""
        self._for_site_ports("link delete {}")
        with contextlib.suppress(LabError):
            run(["ip", "link", "delete", self._lab_port])

    def _for_site_ports(self, command: str) -> None:
        batch = "".join(command.format(port) + "\n" for port in self._site_ports)
        with contextlib.suppress(LabError):  # the links of a node that is off are gone
            run([*self._network.inside, "ip", "-force", "-batch", "-"], stdin=batch)
