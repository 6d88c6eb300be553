# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The nftables table of one partition, which counts and drops packets from and to the peers.

The chain of each hook has one rule: during the partition, jump to the chain that drops the packets. These
rules are added last, so a table that is only half loaded drops nothing.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Optional

from ..packets import nft, time_window
from ..topology import part

FAMILY = "inet"
PRIORITY = -300
AFTER_TRANSLATION = 290
"""The priority at which a container's packets have the host's address and the published port."""


def matches(protocol: Optional[str], ports: Sequence[int]) -> list[str]:
    """Return one nft match expression per rule; an empty expression matches every packet."""
    if ports:
        listed = ", ".join(map(str, ports))
        return [f"{protocol} {side} {{ {listed} }} " for side in ("dport", "sport")]
    return [f"meta l4proto {protocol} "] if protocol else [""]


def load(
    table: str,
    peers: Sequence[str],
    window: Optional[time_window.Window],
    timeout_ms: int,
    direction: str = "both",
    match: Sequence[str] = ("",),
    links: Optional[Sequence[str]] = None,
) -> None:
    """Cut off `peers` within the window, or at once without one, but not beyond the timeout.

    Raises RuntimeError or OSError if the kernel refuses the rules.
    """
    nft.load(ruleset(table, peers, timeout_ms, direction, match, links))
    time_window.add_jumps(table, {hook: _cut_chain(hook) for hook in drops(direction, links)}, window)


def refusals(match: Sequence[str], links: Optional[Sequence[str]]) -> list[str]:
    """Return why the kernel rejects such rules, or an empty list; changes nothing."""
    script = ruleset(nft.SAMPLE, ["192.0.2.1"], 1000, match=match, links=links)
    return nft.refusals(f"{script}add rule {FAMILY} {nft.SAMPLE} input meta time < 1\n")


def ruleset(
    table: str,
    peers: Sequence[str],
    timeout_ms: int,
    direction: str = "both",
    match: Sequence[str] = ("",),
    links: Optional[Sequence[str]] = None,
) -> str:
    """Return the nft script of a table that cuts off `peers` (IPv4), without its jumps.

    - `direction`: in, out or both, as seen from this node.
    - `links`: MAC addresses of the peers that share a link with this node. None in a full mesh, where no node
      forwards packets.
    """
    parts = [
        "  counter dropped_in { }",
        "  counter dropped_out { }",
        nft.timed_set("peers", "ipv4_addr", peers, timeout_ms),
    ]
    if links:
        parts.append(nft.timed_set("links", "ether_addr", links, timeout_ms))
    for hook, rules_here in drops(direction, links).items():
        rules = "".join(
            f"    {one}{what} counter name dropped_{way} drop\n" for way, what in rules_here for one in match
        )
        parts.append(f"  chain {_cut_chain(hook)} {{\n{rules}  }}")
        priority = AFTER_TRANSLATION if hook == "postrouting" else PRIORITY
        parts.append(
            f"  chain {hook} {{\n    type filter hook {hook} priority {priority}; policy accept;\n  }}"
        )
    return f"table {FAMILY} {table} {{\n" + "\n".join(parts) + "\n}\n"


def _cut_chain(hook: str) -> str:
    return f"cut_{hook}"


def drops(direction: str, links: Optional[Sequence[str]]) -> dict[str, list[tuple[str, str]]]:
    """Return the rules of each chain, as the direction they count for and an nft match expression.

    Where nodes forward packets, the links to the peers are cut too, for packets of all nodes. In a full mesh,
    the cut includes what a node passes on by itself, as to its containers.
    """
    out = [("out", "rt ip nexthop @peers")] if links is not None and direction != "in" else []
    into = [("in", "ether saddr @links")] if links and direction != "out" else []
    rules_by_hook = {
        "input": ([("in", "ip saddr @peers"), *into] if direction != "out" else []),
        "output": ([("out", "ip daddr @peers"), *out] if direction != "in" else []),
        "forward": [*into, *out],
    }
    if links is None:
        rules_by_hook.update(prerouting=rules_by_hook["input"], postrouting=rules_by_hook["output"])
    return {hook: rules for hook, rules in rules_by_hook.items() if rules}


def links_to(topology: Optional[part.Part], peers: Sequence[str]) -> Optional[list[str]]:
    """Return the MAC addresses of the peers that share a link with this node; None in a full mesh."""
    if topology is None or topology.complete:
        return None
    return [topology.macs[name] for name in topology.neighbours if topology.addresses[name] in peers]


def chains_of_rules(direction: str, match: Sequence[str], links: Optional[Sequence[str]]) -> list[str]:
    """Return the chain of every rule of a complete table, sorted."""
    by_hook = drops(direction, links)
    return sorted([*by_hook, *(_cut_chain(hook) for hook in by_hook for _ in by_hook[hook] for _ in match)])


def evidence_of(items: Sequence[Mapping[str, Any]], wanted: Sequence[str]) -> dict[str, Any]:
    """Summarize an nft listing of the table: `{"present": bool, "packets": {"in": n, "out": n}}`.

    `wanted` is the sorted list of the chains of all expected rules.
    """
    counters = {item["counter"]["name"]: item["counter"]["packets"] for item in items if "counter" in item}
    rules = [item["rule"]["chain"] for item in items if "rule" in item]
    return {
        "present": sorted(rules) == list(wanted),
        "packets": {"in": counters.get("dropped_in", 0), "out": counters.get("dropped_out", 0)},
    }
