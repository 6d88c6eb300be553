# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The peers of a network fault, given by address, or by the name of a host, a group or a service."""

from __future__ import annotations

import functools
import ipaddress
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ..cluster_view import ClusterView
from ..mistake import Mistake
from ..services import spelled_out
from ..values import not_among

LOOPBACK = "a loopback address"


def with_peer_nodes(params: dict[str, Any], cluster: ClusterView) -> dict[str, Any]:
    """Return a fault's parameters with the nodes of each group and service among its `peers`.

    Raises ValueError for a peer that is neither a known name nor an address.
    """
    if "peers" not in params:
        return params
    by_name = cluster.nodes_by_name()
    known = {*by_name, *cluster.observers}
    for peer in params["peers"]:
        if peer not in known:
            _ipv4(peer, known)
    return {**params, "peers": spelled_out(params["peers"], by_name)}


def peer_address(peer: str, addresses: Mapping[str, str], management: Sequence[str], own: str = "") -> str:
    """Return the address of a peer given by name or by address; raises ValueError.

    `own` is the address of the node that applies the fault.
    """
    address = addresses.get(peer) or _ipv4(peer, addresses)
    reason = _beyond_reach(address)
    if address in management:
        reason = "the management address: the controller would lose its nodes"
    elif address == own:
        reason = "the node's own address"
    if peer in addresses and _beyond_reach(address) == LOOPBACK:  # as with Vagrant's forwarded ports
        reason = f"a host that Ansible reaches at {address}: set its variable testbed_address"
    if reason:
        raise Mistake("peers", given=f"{peer!r}, {reason}", allowed="any other")
    return address


def _ipv4(peer: str, names: Iterable[str]) -> str:
    try:
        return str(ipaddress.IPv4Address(peer))
    except ValueError:
        raise not_among("peers", peer, names, advice="or an IPv4 address") from None


@functools.lru_cache(maxsize=1024)
def _beyond_reach(address: str) -> str:
    """Return why an address is not the IPv4 address of a single peer, empty if it is."""
    try:
        parsed = ipaddress.IPv4Address(address)
    except ValueError:
        return "a host with an unknown address: set its variable testbed_address"
    kinds = {
        LOOPBACK: parsed.is_loopback,
        "the unspecified address": parsed.is_unspecified,
        "a multicast address": parsed.is_multicast,
    }
    return next((kind for kind, given in kinds.items() if given), "")
