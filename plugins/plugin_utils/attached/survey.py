# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Propose addresses, tiers and a load from what running hosts report. The hosts are not trusted. Pure."""

from __future__ import annotations

import contextlib
import re
import shlex
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from ipaddress import IPv4Interface
from pathlib import Path
from typing import NamedTuple

from ...module_utils.checks.floating import floating_among
from ...module_utils.linux import engine_containers
from ...module_utils.remote_shell import framed, unframed
from ..cluster.inventory_names import usable_groups
from ..inputs.validation import InputError
from ..twin.running import Unit, short_unit
from ..twin.tier_proposal import propose_managed, propose_tiers, with_managed
from .site_names import read_names, search_command

WEB_PORTS = (443, 80)  # beside 443, port 80 often only redirects
_LISTS_CONTAINERS = Path(engine_containers.__file__).read_text(encoding="utf-8")
LOOK = (
    f"PATH=$PATH:/usr/sbin:/sbin; {search_command()}; grep -h ' 0A ' /proc/net/tcp /proc/net/tcp6; "
    f"python3 -ISc {shlex.quote(_LISTS_CONTAINERS)} 2> /dev/null; "
    "ip -o -4 address show scope global | cat && "
    "systemctl list-units --type=service --state=running --full --plain --no-legend | cat && "
    "systemctl list-unit-files --type=service --state=disabled --full --no-legend | cat"
)
COMMANDS = ((framed('echo "$SSH_CONNECTION"'), False), (framed(LOOK), True))
"""What each host is asked, and whether as root. Neither command changes anything."""
# What looks after a host, or carries the way to it. On a twin, only the playbooks' own services are proposed.
HOUSEKEEPING = (
    "chronyd", "ntpd", "crond", "tuned", "sssd*", "gssproxy", "rpcbind", "rngd", "multipathd", "udisks2",
    "snapd", "ModemManager", "accounts-daemon", "networkd-dispatcher", "fwupd", "upower", "smartmontools",
    "smartd", "mdmonitor", "iscsid", "lvm2-*", "open-vm-tools", "vmtoolsd", "vgauth*", "*ssm-agent",
    "google-*", "wa*agent", "fail2ban", "tailscaled", "openvpn*", "zerotier-one", "wpa_supplicant", "dhcpcd",
    "*node?exporter", "zabbix-agent*", "telegraf", "puppet", "salt-minion", "run-*",
)  # fmt: skip


@dataclass(frozen=True)
class RunningHost:
    """One host. `fixed` has the first address of each interface, starting with the one that ssh reached."""

    groups: Sequence[str]
    fixed: Sequence[str]
    floating: Sequence[str]
    services: Sequence[str]
    ports: frozenset[int]
    disabled: frozenset[str] = frozenset()
    """The installed services that do not start at boot."""
    site_names: Sequence[str] = ()
    """The names that its web servers answer to."""
    lacks_containers: bool = False
    """Whether it runs Docker, but could not list its containers."""


class SenderRank(NamedTuple):
    """How much the grid loses if a host sends the load and gets no faults. The lowest rank is chosen.

    A host's tier is all hosts that run the same services.
    """

    runs_services: bool
    tier_has_floating_address: bool
    has_replicas: bool
    minus_tier_size: int


def read_host(groups: Sequence[str], outputs: Sequence[str]) -> RunningHost:
    """Return a host from the outputs of `COMMANDS`; any other line is ignored."""
    connection, text = map(unframed, outputs)
    first: dict[str, str] = {}
    addresses = []
    for interface, given in re.findall(r"^\d+: (\S+) +inet ([\d./]+)", text, re.MULTILINE):
        with contextlib.suppress(ValueError):
            addresses.append(IPv4Interface(given))
            if not _shares_a_network(addresses[-1], addresses, first.values(), connection):
                first.setdefault(interface, str(addresses[-1].ip))
    units = re.findall(r"^ *([A-Za-z0-9][A-Za-z0-9:_.@\\-]{0,200}\.service) +loaded ", text, re.MULTILINE)
    services = [short_unit(unit) for unit in units if not Unit(name=unit).is_base]
    ports = re.findall(r"^ *\d+: [0-9A-F]+:([0-9A-F]{4}) \S+ 0A ", text, re.MULTILINE)
    reached = connection.split()[2:3]  # the server's address in $SSH_CONNECTION
    return RunningHost(
        groups=[group for group in usable_groups(groups) if group != "ungrouped"],
        fixed=sorted(first.values(), key=lambda address: address not in reached),
        floating=floating_among(addresses, first.values(), ()),
        services=[name for name in services if not _is_housekeeping(name)],
        ports=frozenset(int(port, 16) for port in ports),
        disabled=frozenset(
            map(short_unit, re.findall(r"^(\S{1,200}\.service) +disabled\b", text, re.MULTILINE))
        ),
        site_names=read_names(text, services),
        lacks_containers="docker" in services and engine_containers.LISTED not in text,
    )


def _shares_a_network(
    address: IPv4Interface, addresses: Sequence[IPv4Interface], fixed: Collection[str], connection: str
) -> bool:
    """Return whether an address lies in the network of an earlier interface, and ssh did not reach it.

    A virtual router may put its floating address alone on an interface of its own.
    """
    networks = [other.network for other in addresses if str(other.ip) in fixed]
    return str(address.ip) not in connection.split() and any(address.ip in network for network in networks)


def _is_housekeeping(service: str) -> bool:
    return any(fnmatchcase(service, pattern) for pattern in HOUSEKEEPING)


def own_addresses(hosts: Mapping[str, RunningHost]) -> dict[str, str]:
    """Return for each host an address that no other has, unlike Vagrant's or Docker's; raises InputError."""
    holders: Counter[str] = Counter()
    for host in hosts.values():
        holders.update(set(host.fixed))
    addresses = {}
    for name, host in hosts.items():
        own = [address for address in host.fixed if holders[address] == 1]
        if not own:
            raise InputError([f"{name}: `ip` shows no IPv4 address of its own; leave it out with -- --limit"])
        addresses[name] = own[0]
    return addresses


def tiers_of(hosts: Mapping[str, RunningHost]) -> dict[str, list[str]]:
    """Return the services by group: those that run, and those that a cluster manager may start."""
    services = {name: host.services for name, host in hosts.items()}
    return propose_tiers(with_managed(services, managed_of(hosts)), _groups_of(hosts))


def managed_of(hosts: Mapping[str, RunningHost]) -> dict[str, list[str]]:
    """Return the units that a cluster manager seems to move, each with its hosts."""
    services = {name: host.services for name, host in hosts.items()}
    return propose_managed(services, _groups_of(hosts), {name: host.disabled for name, host in hosts.items()})


def _groups_of(hosts: Mapping[str, RunningHost]) -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    for name, host in hosts.items():
        for group in host.groups:
            groups.setdefault(group, []).append(name)
    return groups


def choose_sender(hosts: Mapping[str, RunningHost]) -> str:
    """Return the host whose faults are missed least: an idle one, a single one, or one of a large tier."""
    replicas = Counter(frozenset(host.services) for host in hosts.values())
    with_floating = {frozenset(host.services) for host in hosts.values() if host.floating}

    def rank(name: str) -> SenderRank:
        services = frozenset(hosts[name].services)
        return SenderRank(
            runs_services=bool(services),
            tier_has_floating_address=services in with_floating,
            has_replicas=replicas[services] > 1,
            minus_tier_size=-replicas[services],
        )

    return min(reversed(list(hosts)), key=rank)


def guess_url(hosts: Mapping[str, RunningHost]) -> str:
    """Return a request to a floating address that has a web server; empty if there is none."""
    for host in hosts.values():
        for port in WEB_PORTS:
            if host.floating and port in host.ports:
                return f"{'https' if port == 443 else 'http'}://{host.floating[0]}/"
    return ""


def guess_site_names(hosts: Mapping[str, RunningHost]) -> list[str]:
    """Return the names that a request may need as its `Host`, the likeliest first.

    A server chooses its site by that header, and the bare address often gets only a default page. The names
    at the floating address come first. A balancer may have none, and pass the header on to a tier behind it.
    """
    at_entrance = [name for host in hosts.values() if host.floating for name in host.site_names]
    hosts_with_name = Counter(name for host in hosts.values() for name in host.site_names)
    return sorted(hosts_with_name, key=lambda name: (name not in at_entrance, -hosts_with_name[name]))
