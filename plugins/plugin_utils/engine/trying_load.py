# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a system's own load a few times between runs, to see whether the site as a whole works."""

from __future__ import annotations

import secrets
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ...module_utils.checks.command_load import PERIOD_S
from ...module_utils.cluster_view import ClusterView
from ..inputs.printable import printable
from ..plan.own_tests import load_hosts, tests_of
from .answers import problem_of
from .hosts import Hosts

# The load must succeed so many times in a row, as a balancer may not use all backends yet; or for so long.
LOAD_TRIES = 4
LOAD_TRIES_S = 3.0


@dataclass(frozen=True)
class LoadTry:
    """One run of a system's own load, as a sign that the site as a whole works."""

    host: str
    system: str
    command: Sequence[str]
    variables: Mapping[str, str]
    request: Mapping[str, Any] | None = None
    period_s: float = 0.0
    """The least time between two requests, as `system.yml` allows it."""

    @property
    def task(self) -> dict[str, Any]:
        """The load as a host sends it for the map."""
        own = {"command": list(self.command), "variables": dict(self.variables), "request": self.request}
        return {"name": self.system, "period_s": self.period_s, **own}


def loads_of(cluster: ClusterView) -> Iterator[LoadTry]:
    """Yield the load of each system that has one which ends, with the variables of a run's first user."""
    for system in cluster.workloads:
        load = tests_of(system, cluster).load
        if load is None or load.endless:
            continue
        try:
            host = load_hosts(system, cluster)[0]
        except ValueError:  # a run reports the wrong name
            continue
        variables = {
            "TESTBED_NODE": host,
            "TESTBED_ADDRESS": {**cluster.nodes, **cluster.observers}[host],
            "TESTBED_ADDRESSES": " ".join(cluster.nodes[name] for name in cluster.members(system)),
            "TESTBED_SEED": "0",
            "TESTBED_DURATION": "1",
            "TESTBED_USER": "0",
        }
        period_s = 1 / load.rate if load.url else PERIOD_S
        yield LoadTry(host, system, load.arguments, variables, load.request, period_s)


def try_loads(loads: Iterable[LoadTry], hosts: Hosts, agent: str) -> str:
    """Return how a load has failed; empty if none has. `agent` is the checksum of the current agent."""
    for load in loads:
        enough_s = time.monotonic() + LOAD_TRIES_S
        for _ in range(LOAD_TRIES):
            variables = {**load.variables, "TESTBED_ID": f"{secrets.token_hex(4)}-0"}
            task = {
                "name": load.system,
                "command": list(load.command),
                "variables": variables,
                "request": load.request,
                "agent": agent,
            }
            answer = hosts.by_name[load.host].ask("try_load", task)
            if problem := problem_of(answer) or answer.get("error"):
                return f"its load fails: {printable(problem, 200)}"
            if time.monotonic() >= enough_s:
                break
    return ""
