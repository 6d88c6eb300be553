# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tell which of a node's addresses may move to another node. Pure."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from ipaddress import IPv4Interface

HOLDS = "holds"
"""The ledger's event with the floating `addresses` that a node has from then on."""


def floating_among(
    addresses: Sequence[IPv4Interface], fixed: Collection[str], declared: Collection[str]
) -> list[str]:
    """Return the `declared` addresses, and any others that lie in the network of a `fixed` one."""
    networks = [address.network for address in addresses if str(address.ip) in fixed]
    floating = set()
    for address in addresses:
        is_further = str(address.ip) not in fixed and any(address.ip in network for network in networks)
        if is_further or str(address.ip) in declared:
            floating.add(str(address.ip))
    return sorted(floating)
