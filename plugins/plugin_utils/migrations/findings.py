# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The migrations of a finding's file, which is a scenario with its format under the key `finding`. Pure."""

from __future__ import annotations

from collections.abc import Sized
from typing import Any, Protocol

from ...module_utils.record_format import CAMPAIGN_FORMAT
from .chain import Chain, Record, without


class Hosts(Protocol):
    """The cluster on which a scenario runs, or the plan of its run."""

    @property
    def nodes(self) -> Sized:
        """The hosts with a system."""

    @property
    def observers(self) -> Sized:
        """The hosts with the load."""


def _to_17(stored: Record) -> Record:
    """Replace `max_in_flight`, the limit of each generator, with `users`, that of all.

    The limit was raised so that each client group had a connection.
    """
    workload = stored["scenario"].get("workload") or {}
    if "max_in_flight" not in workload:
        return stored
    sizes, stated = stored["sizes"], workload.get("generators", "observers")
    generators = sizes.get(stated, stated)
    clients = workload.get("clients", [{"to": "each"}, {"to": "any"}])
    groups = sum(sizes["nodes"] if client["to"] == "each" else 1 for client in clients)
    each = max(workload["max_in_flight"], groups * max(len(workload.get("types", ())), 1))
    workload = without(workload, ["max_in_flight"]) | {"users": min(each * generators, 10000)}
    return stored | {"scenario": stored["scenario"] | {"workload": workload}}


_FINDING = Chain(CAMPAIGN_FORMAT, {17: _to_17}, unstated=2)


def migrate_finding(scenario: Any, hosts: Hosts | None) -> Any:
    """Return a finding with the present keys, and any other scenario as it is; raises as a chain does."""
    if not (isinstance(scenario, dict) and isinstance(scenario.get("finding"), dict)):
        return scenario
    return _FINDING.migrate(scenario["finding"] | _with_sizes(scenario, hosts), "finding")["scenario"]


def migrate_episode_scenario(scenario: Record, hosts: Hosts | None) -> Record:
    """Return the scenario of a stored episode, which states no format, with the present keys."""
    return dict(_FINDING.migrate(_with_sizes(scenario, hosts), "scenario.yml")["scenario"])


def _with_sizes(scenario: Record, hosts: Hosts | None) -> Record:
    """Add the size of the cluster, which the file does not state. Without one, it is only being checked."""
    nodes, observers = (len(hosts.nodes), len(hosts.observers)) if hosts else (1, 1)
    return {"scenario": scenario, "sizes": {"nodes": nodes, "observers": observers}}
