# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask the hosts of a twin which of them has each floating address."""

from __future__ import annotations

import time
from collections.abc import Collection
from dataclasses import replace

from ...module_utils.fault import ClusterView
from ..engine.hosts import Hosts
from .running import ask_all

PATIENCE_S = 10.0
"""How long the site may take to agree on one holder, as it may have just failed over."""
POLL_S = 0.5


def with_present_holders(cluster: ClusterView, hosts: Hosts, addresses: Collection[str]) -> ClusterView:
    """Return the cluster with the holders of some addresses. One without any is left out."""
    deadline_s = time.monotonic() + PATIENCE_S
    while True:
        nodes = [hosts.by_name[name] for name in cluster.nodes]
        answers = ask_all(nodes, lambda host: host.ask("addresses", {}))
        holding: dict[str, list[str]] = {address: [] for address in addresses}
        for node, answer in answers.items():
            held = answer.get("addresses")
            for address in addresses:
                if isinstance(held, list) and address in held:
                    holding[address].append(node)
        if all(len(own) == 1 for own in holding.values()) or time.monotonic() >= deadline_s:
            return replace(cluster, holders={address: own[0] for address, own in holding.items() if own})
        time.sleep(POLL_S)
