# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The nftables table of one link fault, which counts the packets to its peers and sends them to a queue.

Each fault has its own base chain. A packet that returns from a queue continues with the next chain. So it
passes all link faults of the node in turn, whichever run they belong to, and their delays add up.
"""

from __future__ import annotations

import functools
from collections.abc import Sequence
from typing import Any, Optional

from . import netlink as _netlink
from . import nft as _nft
from .nfqueue import COPY_MARK, FIRST_QUEUE

FAMILY = "ip"
# After the user's address translation, before the connection is confirmed.
_PRIORITY = 300


def ruleset(
    table: str,
    peers: Sequence[str],
    match: Sequence[str],
    timeout_ms: int,
    queue: Optional[int] = None,
    window_s: Optional[tuple[int, int]] = None,
    statement: str = "",
) -> str:
    """Return the nft script of a fault; if `statement` is empty, the chain `hold` has to be filled later.

    `match` has the conditions of each rule. `window_s` is the start and end of the period in which the rules
    apply, in epoch seconds. Without a queue, packets are only counted.
    """
    elements = ", ".join(f"{peer} timeout {timeout_ms}ms" for peer in sorted(peers))
    window = f"meta time >= {window_s[0]} meta time < {window_s[1]} " if window_s else ""
    end = "" if queue is None else " jump hold"
    later = 0 if queue is None else queue - FIRST_QUEUE
    copies = "" if queue is None else f"    meta mark {COPY_MARK | queue:#x}-{COPY_MARK | 0xFFFF:#x} return\n"
    rules = "".join(f"    {window}{part}ip daddr @peers counter name seen{end}\n" for part in match)
    return (
        f"table {FAMILY} {table} {{\n"
        "  counter seen { }\n"
        f"  set peers {{\n    type ipv4_addr\n    flags timeout\n    elements = {{ {elements} }}\n  }}\n"
        + ("" if queue is None else f"  chain hold {{\n    {statement}\n  }}\n")
        + f"  chain impaired {{\n"
        f"    type filter hook postrouting priority {_PRIORITY + later}; policy accept;\n"
        f"{copies}{rules}  }}\n}}\n"
    )


def queue_statement(queue: int) -> str:
    """Return the nftables statement that sends packets to a queue."""
    return f"queue flags bypass to {queue}"


@functools.cache  # asking again would delay the start of a fault
def knows_queue_statement() -> bool:
    """Whether this kernel's nftables has the queue statement; changes nothing."""
    statement = queue_statement(FIRST_QUEUE)
    return not _nft.refusals(ruleset(_nft.SAMPLE, ["192.0.2.1"], [""], 1000, FIRST_QUEUE, None, statement))


def reasons(match: Sequence[str], queue: bool) -> list[str]:
    """Return why this kernel does not support such rules, or a queue if one is needed; changes nothing."""
    number = FIRST_QUEUE if queue else None
    reasons = _nft.refusals(ruleset(_nft.SAMPLE, ["192.0.2.1"], match, 1000, number, (1, 2)))
    if not reasons and queue and not knows_queue_statement() and not _netlink.knows_queue_target():
        return ["the kernel has neither the queue statement of nftables nor the NFQUEUE target"]
    return reasons


def load(
    table: str,
    peers: Sequence[str],
    match: Sequence[str],
    timeout_ms: int,
    queue: Optional[int] = None,
    window_s: Optional[tuple[int, int]] = None,
) -> None:
    """Load the table of a fault; raises RuntimeError or OSError if the kernel rejects it."""
    statement = queue_statement(queue) if queue is not None and knows_queue_statement() else ""
    _nft.load(ruleset(table, peers, match, timeout_ms, queue, window_s, statement))
    if queue is not None and not statement:
        _netlink.add_queue_rule(table, "hold", queue)


def look(table: str, rules: int, peers: int, queue: Optional[int]) -> dict[str, Any]:
    """Return whether all rules (and peers, unless 0) are in place, and how many packets were counted."""
    items = _nft.listing(FAMILY, table)
    chains = [item["rule"]["chain"] for item in items if "rule" in item]
    elements = [len(item["set"].get("elem", [])) for item in items if "set" in item]
    wanted = {"impaired": rules + (queue is not None), "hold": int(queue is not None)}
    return {
        "present": {chain: chains.count(chain) for chain in wanted} == wanted
        and (not peers or elements == [peers]),
        "packets": sum(item["counter"]["packets"] for item in items if "counter" in item),
    }


def queues(table: str) -> bool:
    """Whether a fault's table sends packets to a queue, instead of only counting them."""
    return _nft.nft("list", "chain", FAMILY, table, "hold").returncode == 0
