# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Count in the kernel who calls this host's ports, whom its users call, and which calls it forwards.

The table only counts, after the host's own firewall, and reads no payload.
If its process is killed, `heal` removes it.
"""

from __future__ import annotations

import contextlib
import json
import os
import socket
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ..linux.port_range import FIRST_RANDOM_PORT
from . import nfqueue, nft
from .table_name import TABLE_PREFIX

FAMILY = "inet"
MAX_FLOWS = 1000
"""The most counters of one set; further flows are not counted."""
_PROTOCOLS = {socket.IPPROTO_TCP: "tcp", socket.IPPROTO_UDP: "udp"}
_ADDRESS_TYPES = {"ip": "ipv4_addr", "ip6": "ipv6_addr"}
_OPENS_OR_SENDS = "tcp flags & (syn | psh) != 0"
_PRIORITIES = {"prerouting": -110}  # before a published port is translated
_OPENS = "tcp flags & (syn | ack) == syn"


class Count(NamedTuple):
    """The packets to one port that open a connection or carry data."""

    caller: str
    """The id of a user if the packets were sent, and else an address."""
    address: str
    protocol: str
    port: int
    packets: int


class Counts(NamedTuple):
    """What a host has received on the ports where it listens, sent to other ports, and passed on."""

    received: list[Count]
    sent: list[Count]
    forwarded: list[Count]


class OwnEnds(NamedTuple):
    """Where a host listens. Its `answering` UDP ports are those that no client of its own has drawn."""

    tcp_ports: Collection[int]
    udp_ports: Collection[int]
    answering: Collection[int]
    addresses: Collection[str]
    published: Collection[tuple[str, int]] = ()
    """The protocols and ports that the kernel passes on to containers."""


@contextlib.contextmanager
def counting(own: OwnEnds) -> Iterator[Callable[[], Counts]]:
    """Yield a function that returns the counts so far; raises RuntimeError or OSError."""
    table = f"{TABLE_PREFIX}map_{os.getpid()}"
    nft.load(ruleset(table, own))
    try:
        yield lambda: _read(table)
    finally:
        if table in nft.tables(FAMILY):  # the site may have reloaded its firewall
            nfqueue.release_all()  # or packets that a link fault holds would be dropped with the table
            nft.delete(FAMILY, table)


@contextlib.contextmanager
def counting_within(within: Sequence[str], own: OwnEnds) -> Iterator[Callable[[], Counts]]:
    """Count in the network namespace that a command enters. The table has one name, so none is left twice."""
    table = f"{TABLE_PREFIX}map"
    removal = f"table {FAMILY} {table}\ndelete table {FAMILY} {table}\n"
    nft.nft("-f", "-", stdin=removal + ruleset(table, own), within=within)  # reading reports a failure
    try:
        yield lambda: _read(table, within)
    finally:
        nft.nft("-f", "-", stdin=removal, within=within)


def _read(table: str, within: Sequence[str] = ()) -> Counts:
    done = nft.nft("--json", "--numeric", "list", "table", FAMILY, table, within=within)
    if done.returncode:
        raise RuntimeError(f"nft: {done.stderr.strip()}")
    return counts_in(json.loads(done.stdout)["nftables"])


def ruleset(table: str, own: OwnEnds) -> str:
    """Return the script of the table. Pure."""
    own_tcp = _as_set(own.tcp_ports)
    answering = _as_set(own.answering)
    # A balancer in the kernel may bypass the forward hook, but every packet that leaves passes postrouting.
    of_others = f'oifname != "lo" ip saddr != {_as_set(own.addresses)}'
    matches = {
        "input": [f"tcp dport {own_tcp} {_OPENS_OR_SENDS}", f"udp dport {_as_set(own.udp_ports)}"],
        "output": [
            f"tcp sport != {own_tcp} {_OPENS_OR_SENDS}",
            # Answers would fill the set, with a counter for each random port of a client.
            f"udp sport != {answering} udp dport < {FIRST_RANDOM_PORT}",
            f"udp sport {answering} udp dport {answering}",  # peers call each other from the same ports
        ],
        # Most packets to high ports are answers, which would fill the set.
        "postrouting": [
            f"{of_others} tcp dport < {FIRST_RANDOM_PORT} {_OPENS_OR_SENDS}",
            f"{of_others} tcp dport >= {FIRST_RANDOM_PORT} {_OPENS}",
            f"{of_others} udp dport < {FIRST_RANDOM_PORT}",
        ],
    }
    if own.published:
        tcp, udp = (
            _as_set([port for kind, port in own.published if kind == name]) for name in ("tcp", "udp")
        )
        to_host = f'iifname != "lo" ip daddr {_as_set(own.addresses)}'
        matches["prerouting"] = [f"{to_host} tcp dport {tcp} {_OPENS_OR_SENDS}", f"{to_host} udp dport {udp}"]
    lines = []
    for hook, hook_matches in matches.items():
        rules = []
        for version, address_type in _ADDRESS_TYPES.items():
            caller_type = "uid" if hook == "output" else address_type
            caller = "meta skuid" if hook == "output" else f"{version} saddr"
            if hook.endswith("routing") and version == "ip6":
                continue  # only the host's IPv4 addresses are known
            lines.append(
                f"set {hook}_{version} {{ type {caller_type} . {address_type} . inet_proto . inet_service; "
                f"flags dynamic; size {MAX_FLOWS}; }}"
            )
            key = f"{caller} . {version} daddr . meta l4proto . th dport"
            rules += [f"{match} add @{hook}_{version} {{ {key} counter }}" for match in hook_matches]
        place = f"type filter hook {hook} priority {_PRIORITIES.get(hook, 300)}; policy accept;"
        lines += [f"chain {hook} {{", place, *rules, "}"]
    return "\n".join([f"table {FAMILY} {table} {{", *lines, "}", ""])


def _as_set(members: Collection[object]) -> str:
    """Return some ports or addresses as a set, which must not be empty; nothing uses 0."""
    return f"{{ {', '.join(sorted(set(map(str, members))) or ['0'])} }}"


def counts_in(listing: Sequence[Mapping[str, Any]]) -> Counts:
    """Return the counts in the listing of the table. Pure."""
    counts = Counts([], [], [])
    by_hook = {
        "prerouting": counts.received,
        "input": counts.received,
        "output": counts.sent,
        "postrouting": counts.forwarded,
    }
    for counters in (part["set"] for part in listing if "set" in part):
        own = by_hook[counters["name"].partition("_")[0]]
        for element in counters.get("elem", ()):
            caller, address, protocol, port = element["elem"]["val"]["concat"]
            own.append(
                Count(str(caller), address, _PROTOCOLS[protocol], port, element["elem"]["counter"]["packets"])
            )
    return counts
