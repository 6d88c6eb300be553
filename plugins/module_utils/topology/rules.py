# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Generate the nftables rules, routes and tc commands of a topology; pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from ..packets.netem import TOPOLOGY_HANDLE

# Not the prefix of faults, so that healing does not remove the topology.
TABLE, LATENCY_TABLE = "foundation_topology", "foundation_topology_latency"
# The protocol number that marks routes of the topology.
PROTOCOL = 197
# Before all other rules; but after the queues of link faults, so that duplicates are also delayed only once.
_ARRIVING, _THROUGH, _LEAVING = -310, -310, 8000
# The queue of the first neighbour, below those of link faults; the handle of the netem tree.
FIRST_QUEUE, HANDLE = 0x7000, TOPOLOGY_HANDLE
_FIRST_CLASS = 2


def frames(
    device: str, nodes: Iterable[str], linked: Iterable[str], others: Iterable[str], alone: bool
) -> str:
    """Return the nft script that drops frames from nodes without a link, and forwards only between nodes.

    `nodes` are IP addresses, `linked` and `others` the MAC addresses of nodes with and without a link to this
    one. `alone`: this host did not forward from the device before, so drop what is not between nodes.
    """
    rest = f'    iifname "{device}" drop\n' if alone else ""
    return (
        f"table inet {TABLE} {{\n"
        "  counter refused { }\n"
        "  counter forwarded { }\n"
        f"{_set('nodes', 'ipv4_addr', nodes)}{_set('linked', 'ether_addr', linked)}"
        f"{_set('unlinked', 'ether_addr', others)}"
        "  chain arriving {\n"
        f"    type filter hook prerouting priority {_ARRIVING}; policy accept;\n"
        f'    iifname "{device}" ip saddr @nodes ether saddr != @linked counter name refused drop\n'
        f'    iifname "{device}" ether saddr @unlinked counter name refused drop\n'
        "  }\n"
        "  chain through {\n"
        f"    type filter hook forward priority {_THROUGH}; policy accept;\n"
        f'    iifname "{device}" oifname "{device}" ip saddr @nodes ip daddr @nodes '
        "counter name forwarded accept\n"
        f"{rest}  }}\n}}\n"
    )


def frame_rules(alone: bool) -> int:
    """Return how many rules the script of `frames` has."""
    return 4 if alone else 3


def _set(name: str, kind: str, members: Iterable[str]) -> str:
    listed = ", ".join(sorted(members))
    elements = f"    elements = {{ {listed} }}\n" if listed else ""
    return f"  set {name} {{\n    type {kind}\n{elements}  }}\n"


def delays(device: str, hops: Sequence[str], statements: Mapping[str, str]) -> str:
    """Return the nft script that sends the packets to each next hop through their own chain.

    `statements` has the content of each chain; a chain without one has to be filled later.
    """
    chains = "".join(
        f"  chain via_{at} {{\n    {statements.get(hop, '')}\n  }}\n" for at, hop in enumerate(hops)
    )
    ways = ", ".join(f"{hop} : jump via_{at}" for at, hop in enumerate(hops))
    return (
        f"table ip {LATENCY_TABLE} {{\n{chains}"
        "  chain leaving {\n"
        f"    type filter hook postrouting priority {_LEAVING}; policy accept;\n"
        f'    oifname "{device}" rt ip nexthop vmap {{ {ways} }}\n'
        "  }\n}\n"
    )


def classes(hops: Sequence[str]) -> dict[str, str]:
    """Return the class in the netem tree for each next hop."""
    return {hop: f"{HANDLE}{at + _FIRST_CLASS:x}" for at, hop in enumerate(hops)}


def tree(device: str, delays_ms: Mapping[str, float], limit: int) -> list[list[str]]:
    """Return the tc commands of the tree: a netem qdisc for each next hop; other packets are not delayed."""
    commands = [["qdisc", "add", "dev", device, "root", "handle", HANDLE, "htb"]]
    for hop, name in classes(list(delays_ms)).items():
        on = ["dev", device, "parent"]
        held = ["netem", "limit", str(limit), "delay", f"{delays_ms[hop] * 1000:.0f}us"]
        commands += [
            ["class", "add", *on, HANDLE, "classid", name, "htb", "rate", "100gbit", "quantum", "60000"],
            ["qdisc", "add", *on, name, *held],
        ]
    return commands


def routes(device: str, own: str, ways: Mapping[str, str], before: Mapping[str, str]) -> list[str]:
    """Return the lines for `ip -batch` that change the routes from `before` to `ways`.

    Both are next hops by destination; a destination that is its own next hop needs no route.
    """
    wanted = {to: via for to, via in ways.items() if to != via}
    gone = [f"route del {to}/32 dev {device} proto {PROTOCOL}" for to in sorted(before) if to not in wanted]
    new = [
        f"route replace {to}/32 via {via} dev {device} src {own} proto {PROTOCOL}"
        for to, via in sorted(wanted.items())
        if before.get(to) != via
    ]
    return gone + new
