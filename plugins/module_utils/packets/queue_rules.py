# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The nftables tables of one link fault, which count the packets to its peers and hand them to a backend.

There is one table for IPv4, and one of the same name for IPv6 if the node has such addresses.
Each fault has its own base chains. A packet that returns from a queue continues with the next chain. So it
passes all link faults of the node in turn, whichever run they belong to, and their delays add up.
"""

from __future__ import annotations

import functools
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from typing import Any, Optional

from . import netlink as _netlink
from . import nft as _nft
from .nfqueue import COPY_MARK, FIRST_QUEUE

FAMILY, FAMILY_6 = "ip", "ip6"
FAMILIES = (FAMILY, FAMILY_6)
# After the user's address translation, before the connection is confirmed.
_PRIORITY = 300
# Multicast passes postrouting twice if this node listens to it, so it is taken earlier.
_HOOKS = {"impaired": "postrouting", "to_all": "output"}
_ADDRESS_TYPES = {FAMILY: "ipv4_addr", FAMILY_6: "ipv6_addr"}


@dataclass(frozen=True)
class Rules:
    """The rules of one fault.

    - `peers`: their IPv4 addresses that never move. `match`: the conditions on protocol and port, by rule.
    - `queue`: where packets go. Without one, they get `netem_class`, or are only counted.
    - `window_s`: the start and end of the period in which the rules apply, in epoch seconds.
    - `devices`: those on which the peers answer. With any, the rules also match the addresses that `follow`
      reports. They match multicast and `broadcasts` there if `multicast` is set, and otherwise count them.
    - `controller`: the address whose packets always pass.
    """

    table: str
    peers: Sequence[str]
    match: Sequence[str] = ("",)
    queue: Optional[int] = None
    window_s: Optional[tuple[int, int]] = None
    netem_class: str = ""
    devices: Sequence[str] = ()
    multicast: bool = False
    broadcasts: Sequence[str] = ()
    controller: str = ""

    def script(self, timeout_ms: int, family: str = FAMILY, statement: str = "") -> str:
        """Return the nft script of a table; without a `statement`, its chain `hold` is left empty."""
        parts = ["  counter seen { }"]
        if family == FAMILY:
            parts.append(_nft.timed_set("peers", "ipv4_addr", self.peers, timeout_ms))
        if self.devices:
            parts.append("  counter multicast { }")
            parts.append(_nft.timed_set("neighbours", _ADDRESS_TYPES[family], [], timeout_ms))
            parts.append(_nft.timed_set("cables", "ifname", [f'"{one}"' for one in self.devices], timeout_ms))
        later = 0
        if self.queue is not None:
            later = self.queue - FIRST_QUEUE
            parts.append(f"  chain hold {{\n    {statement}\n  }}")
        for chain, rules in self.chains(family).items():
            lines = [f"type filter hook {_HOOKS[chain]} priority {_PRIORITY + later}; policy accept;", *rules]
            parts.append(f"  chain {chain} {{\n" + "".join(f"    {line}\n" for line in lines) + "  }")
        return f"table {family} {self.table} {{\n" + "\n".join(parts) + "\n}\n"

    def chains(self, family: str) -> dict[str, list[str]]:
        """Return the rules of a table's base chains."""
        impair = "counter name seen"
        if self.queue is not None:
            impair += " jump hold"
        elif self.netem_class:
            impair += f" meta priority set {self.netem_class} return"
        endings = {"impaired": [f"ip daddr @peers {impair}"] if family == FAMILY else []}
        if self.devices:
            endings["impaired"].append(f"rt {family} nexthop @neighbours {impair}")
            to_all = (
                ["224.0.0.0/4", "255.255.255.255", *self.broadcasts] if family == FAMILY else ["ff00::/8"]
            )
            action = impair if self.multicast else "counter name multicast"
            endings["to_all"] = [f"{family} daddr {{ {', '.join(to_all)} }} oifname @cables {action}"]
        window = f"meta time >= {self.window_s[0]} meta time < {self.window_s[1]} " if self.window_s else ""
        return {
            chain: self._exceptions(family) + [f"{window}{part}{end}" for end in own for part in self.match]
            for chain, own in endings.items()
        }

    def _exceptions(self, family: str) -> list[str]:
        """Return the rules for the packets that always pass."""
        passing = []
        if self.queue is not None:
            passing.append(f"meta mark {COPY_MARK | self.queue:#x}-{COPY_MARK | 0xFFFF:#x}")
        if self.devices:
            passing.append(_nft.LINK_CONTROL[family])
        if self.controller and _family_of(self.controller) == family:
            passing.append(f"{family} daddr {self.controller}")
        return [f"{packets} return" for packets in passing]


def _family_of(address: str) -> str:
    return FAMILY_6 if ":" in address else FAMILY


def queue_statement(queue: int) -> str:
    """Return the nftables statement that sends packets to a queue."""
    return f"queue flags bypass to {queue}"


@functools.cache  # asking again would delay the start of a fault
def knows_queue_statement() -> bool:
    """Whether this kernel's nftables has the queue statement; changes nothing."""
    sample = Rules(_nft.SAMPLE, ["192.0.2.1"], queue=FIRST_QUEUE)
    return not _nft.refusals(sample.script(1000, statement=queue_statement(FIRST_QUEUE)))


def reasons(match: Sequence[str], queue: bool) -> list[str]:
    """Return why this kernel does not support such rules, or a queue if one is needed; changes nothing."""
    sample = Rules(_nft.SAMPLE, ["192.0.2.1"], match, FIRST_QUEUE if queue else None, (1, 2))
    reasons = _nft.refusals(sample.script(1000))
    if not reasons and queue and not knows_queue_statement() and not _netlink.knows_queue_target():
        return ["the kernel has neither the queue statement of nftables nor the NFQUEUE target"]
    return reasons


def load(rules: Rules, timeout_ms: int, family: str = FAMILY) -> None:
    """Load a table of a fault; raises RuntimeError or OSError if the kernel rejects it."""
    queue = rules.queue
    statement = queue_statement(queue) if queue is not None and knows_queue_statement() else ""
    _nft.load(rules.script(timeout_ms, family, statement))
    if queue is not None and not statement:
        _netlink.add_queue_rule(rules.table, "hold", queue, _nft.FAMILIES[family])


def follow(table: str, families: Sequence[str], addresses: Collection[str], timeout_ms: int) -> None:
    """Replace the addresses that the peers hold for now; raises RuntimeError, also if the tables are gone."""
    lines = []
    for family in families:
        lines.append(f"flush set {family} {table} neighbours\n")
        own = [f"{one} timeout {timeout_ms}ms" for one in sorted(addresses) if _family_of(one) == family]
        if own:
            lines.append(f"add element {family} {table} neighbours {{ {', '.join(own)} }}\n")
    _nft.load("".join(lines))


def look(rules: Rules, families: Sequence[str], is_running: bool) -> dict[str, Any]:
    """Return whether all rules are in place, and the counts of matched `packets` and of passed `multicast`.

    The peers must be in their set only while the fault `is_running`, as they time out.
    """
    present = True
    counted = {"seen": 0, "multicast": 0}
    for family in families:
        items = _nft.listing(family, rules.table)
        chains = [item["rule"]["chain"] for item in items if "rule" in item]
        wanted = {chain: len(lines) for chain, lines in rules.chains(family).items()}
        wanted["hold"] = int(rules.queue is not None)
        present = present and {chain: chains.count(chain) for chain in wanted} == wanted
        if family == FAMILY and is_running:
            sets = {item["set"]["name"]: item["set"].get("elem", []) for item in items if "set" in item}
            present = present and len(sets.get("peers", [])) == len(rules.peers)
        for counter in (item["counter"] for item in items if "counter" in item):
            counted[counter["name"]] += counter["packets"]
    return {"present": present, "packets": counted["seen"], "multicast": counted["multicast"]}


def queues(table: str) -> bool:
    """Whether a fault's table sends packets to a queue, instead of only counting them."""
    return _nft.nft("list", "chain", FAMILY, table, "hold").returncode == 0
