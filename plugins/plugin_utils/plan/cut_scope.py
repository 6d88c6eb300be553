# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Add to a node's part of a network fault what follows from the rest of the cluster. Pure.

This is done when the part is sent, so plans need not store it. `faults/_reach.py` reads the keys.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class CutScope:
    """The hosts around a fault: the units of each node, and the observers."""

    units: Mapping[str, Collection[str]]
    observers: Collection[str]

    def complete(self, program: dict[str, Any], host: str, acts_alone: bool) -> dict[str, Any]:
        """Return a host's program with its scope. It `acts_alone` if its peers apply no rules against it."""
        if "affected" in program:
            return {**program, "multicast": self._has_all_listeners(host, program["affected"])}
        if "blocked" not in program:
            return program
        peers = program["blocked"]
        added = {}
        if acts_alone:
            added["multicast"] = self._has_all_listeners(host, peers)
        is_total = program.get("direction") == "both" and "protocol" not in program
        if is_total and {*self.units, *self.observers} <= {host, *peers}:
            added["unplugged"] = True
        return {**program, **added}

    def _has_all_listeners(self, host: str, peers: Collection[str]) -> bool:
        """Return whether the peers include all nodes that are likely to listen to a host's multicast.

        Such a packet leaves once, so its sender can impair it only for all receivers or for none. The likely
        listeners are the nodes that run one of the host's units, or else all other nodes. A unit that every
        node runs, such as an agent for logs, does not tell who listens.
        """
        others = [node for node in self.units if node != host]
        everywhere = set(self.units.get(host, ())).intersection(*self.units.values())
        own_units = set(self.units.get(host, ())) - everywhere
        listeners = [node for node in others if own_units.intersection(self.units[node])] or others
        return bool(listeners) and set(listeners) <= set(peers)
