# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask the hosts of a site which of them has each floating address."""

from __future__ import annotations

import time
from collections.abc import Collection, Sequence
from dataclasses import replace

from ...module_utils.cluster_view import ClusterView
from ..engine.hosts import Host, Hosts
from .running import ask_all

PATIENCE_S = 10.0
"""How long the site may take to agree on one holder, as it may have just failed over."""
SETTLED_S = 4.0
"""By default, VRRP takes up to this long to let a preferred host take an address over."""
POLL_S = 0.5


def with_present_holders(cluster: ClusterView, hosts: Hosts, addresses: Collection[str]) -> ClusterView:
    """Return the cluster with the holders of some addresses. One without any is left out."""
    nodes = [hosts.by_name[name] for name in cluster.nodes]
    deadline_s = time.monotonic() + PATIENCE_S
    while True:
        holders = ask_holders(nodes, addresses)
        if all(len(own) == 1 for own in holders.values()) or time.monotonic() >= deadline_s:
            return replace(cluster, holders={address: own[0] for address, own in holders.items() if own})
        time.sleep(POLL_S)


def await_settled_holders(nodes: Sequence[Host], addresses: Collection[str]) -> None:
    """Wait until no address has moved for a while. After a boot, the first holder is often not the last."""
    began_s = time.monotonic()
    changed_s = began_s
    known = ask_holders(nodes, addresses)
    while (now_s := time.monotonic()) < min(changed_s + SETTLED_S, began_s + PATIENCE_S):
        time.sleep(POLL_S)
        if (holders := ask_holders(nodes, addresses)) != known:
            known = holders
            changed_s = now_s


def ask_holders(nodes: Sequence[Host], addresses: Collection[str]) -> dict[str, list[str]]:
    """Return the nodes that have each address now."""
    holders: dict[str, list[str]] = {address: [] for address in addresses}
    for node, answer in ask_all(nodes, lambda host: host.ask("addresses", {})).items():
        held = answer.get("addresses")
        for address in addresses:
            if isinstance(held, list) and address in held:
                holders[address].append(node)
    return holders
