# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Count in the kernel who calls this host's ports, and whom its users call. No payload is read.

The table only counts, after the host's own firewall. If its process is killed, `heal` removes it.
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


class Count(NamedTuple):
    """The packets to one port that open a connection or carry data."""

    caller: str
    """An address if the packets were received, and the id of a user if they were sent."""
    address: str
    protocol: str
    port: int
    packets: int


class Counts(NamedTuple):
    """What a host has received on the ports where it listens, and what it has sent to other ports."""

    received: list[Count]
    sent: list[Count]


class OwnEnds(NamedTuple):
    """Where a host listens. Its `answering` UDP ports are those that no client of its own has drawn."""

    tcp_ports: Collection[int]
    udp_ports: Collection[int]
    answering: Collection[int]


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


def _read(table: str) -> Counts:
    done = nft.nft("--json", "--numeric", "list", "table", FAMILY, table)
    if done.returncode:
        raise RuntimeError(f"nft: {done.stderr.strip()}")
    return counts_in(json.loads(done.stdout)["nftables"])


def ruleset(table: str, own: OwnEnds) -> str:
    """Return the script of the table. Pure."""
    own_tcp = _as_set(own.tcp_ports)
    answering = _as_set(own.answering)
    matches = {
        "input": [f"tcp dport {own_tcp} {_OPENS_OR_SENDS}", f"udp dport {_as_set(own.udp_ports)}"],
        "output": [
            f"tcp sport != {own_tcp} {_OPENS_OR_SENDS}",
            # Answers would fill the set, with a counter for each random port of a client.
            f"udp sport != {answering} udp dport < {FIRST_RANDOM_PORT}",
            f"udp sport {answering} udp dport {answering}",  # peers call each other from the same ports
        ],
    }
    lines = []
    for hook, hook_matches in matches.items():
        rules = []
        for version, address_type in _ADDRESS_TYPES.items():
            caller_type = address_type if hook == "input" else "uid"
            caller = f"{version} saddr" if hook == "input" else "meta skuid"
            lines.append(
                f"set {hook}_{version} {{ type {caller_type} . {address_type} . inet_proto . inet_service; "
                f"flags dynamic; size {MAX_FLOWS}; }}"
            )
            key = f"{caller} . {version} daddr . meta l4proto . th dport"
            rules += [f"{match} add @{hook}_{version} {{ {key} counter }}" for match in hook_matches]
        lines += [f"chain {hook} {{", f"type filter hook {hook} priority 300; policy accept;", *rules, "}"]
    return "\n".join([f"table {FAMILY} {table} {{", *lines, "}", ""])


def _as_set(ports: Collection[int]) -> str:
    """Return some ports as a set, which must not be empty; nothing uses port 0."""
    return f"{{ {', '.join(map(str, sorted(ports) or [0]))} }}"


def counts_in(listing: Sequence[Mapping[str, Any]]) -> Counts:
    """Return the counts in the listing of the table. Pure."""
    counts = Counts([], [])
    for counters in (part["set"] for part in listing if "set" in part):
        own = counts.received if counters["name"].startswith("input") else counts.sent
        for element in counters.get("elem", ()):
            caller, address, protocol, port = element["elem"]["val"]["concat"]
            own.append(
                Count(str(caller), address, _PROTOCOLS[protocol], port, element["elem"]["counter"]["packets"])
            )
    return counts
