# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The nftables table that sends the calls of a node, and their replies, through a queue."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ..packets import netlink, nfqueue, nft
from ..packets.queue_rules import FAMILY, knows_queue_statement, queue_statement

_CHAINS_OF_RULES = ["hold", "replies", "requests"]


class Rules(NamedTuple):
    """The table for the calls to some `addresses` and `ports`; no call comes from a `listening` port.

    It also has the calls that the node passes on from the networks of its `containers`.
    """

    table: str
    queue: int
    addresses: Sequence[str]
    ports: Sequence[int]
    listening: Sequence[int]
    containers: Sequence[str] = ()

    def load(self, timeout_ms: int) -> None:
        """Load the table, which matches nothing after a timeout; raises RuntimeError or OSError."""
        statement = queue_statement(self.queue) if knows_queue_statement() else ""
        requests = self._rule("d", "s", "oif")
        replies = self._rule("s", "d", "iif")
        of_containers = ""
        if self.containers:
            own = f"{{ {', '.join(self.containers)} }}"
            forwarded = [
                f"ct direction original ip saddr {own} {self._rule('d')}",
                f"ct direction reply ip daddr {own} {self._rule('s')}",
            ]
            of_containers = "\n".join(
                ["chain forwarded {", "type filter hook forward priority -110;", *forwarded, "}\n"]
            )
        # All priorities lie between the sockets and any address translation.
        nft.load(
            f"table {FAMILY} {self.table} {{\n"
            f"{nft.timed_set('peers', 'ipv4_addr', self.addresses, timeout_ms)}\n"
            f"chain hold {{\n{statement}\n}}\n"
            f"chain requests {{\ntype filter hook output priority -110;\n{requests}\n}}\n"
            f"chain replies {{\ntype filter hook input priority 110;\n{replies}\n}}\n{of_containers}}}\n"
        )
        if not statement:
            netlink.add_queue_rule(self.table, "hold", self.queue)

    def _rule(self, callee: str, caller: str = "", interface: str = "oif") -> str:
        """Return the rule of one direction; each end is `s` for the source or `d` for the destination."""
        parts = [f"ip {callee}addr @peers ip protocol tcp {interface} != lo"]
        if self.ports:
            parts.append(f"tcp {callee}port {{ {', '.join(map(str, self.ports))} }}")
        if self.listening and caller:
            parts.append(f"tcp {caller}port != {{ {', '.join(map(str, self.listening))} }}")
        return " ".join([*parts, "jump hold"])


def are_in_place(table: str) -> bool:
    """Return whether a table has all its rules."""
    chains = [part["rule"]["chain"] for part in nft.listing(FAMILY, table) if "rule" in part]
    return sorted(chains) in (_CHAINS_OF_RULES, ["forwarded", "forwarded", *_CHAINS_OF_RULES])


def remove(table: str) -> None:
    """Remove a table, if it exists."""
    if table in nft.tables(FAMILY):
        nfqueue.release_all()
        nft.delete(FAMILY, table)
