# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Agents: groups of agents work on tasks and share processors. Clients also send what the agents would send.

Each generator registers its own agents first. Their heartbeats return assignments, which it then carries out.
"""

from __future__ import annotations

from collections import deque
from itertools import islice
from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.workload import Workload
from ansible_collections.foundation.testbed.roles.mabeam.workloads._rules import AGENT_READS

AGENTS = 12
POOLS = 10
"""Maximum number of pools in use; then one is released before the next allocation."""
STRATEGIES = ("fair_share", "priority")


class Agents(Workload):
    """Groups of two to four agents, each with one step to do, and pools of processors that agents share.

    - `register`: takes null; returns the agent's lease
    - `coordinate`: takes the agents of a new group
    - `step`: takes `[slot, token]` and reports that the agent in this slot has done its step; can `fail` with
      `closed` or `superseded`
    - `beat`: takes the lease; returns the agent's assignments as a list of `[group, slot, token]`
    - `monitor`: takes null; returns a group as `{state, done}`, with the steps done in each slot
    - `detect`: takes null; returns the agent's lease, or null if it has failed
    - `pool`: takes the number of processors
    - `allocate`: takes `[pool, strategy, {agent: demand}]`; `release`: takes null
    - `shares`: takes null; returns `{state, capacity, shares}`

    A `step` without an assignment becomes a `beat`. To complete all groups, send four times as many steps as
    `coordinate`; otherwise they expire after a minute.
    """

    mix = {
        "coordinate": 0.15, "step": 0.6, "monitor": 0.1, "detect": 0.05, "allocate": 0.05, "release": 0.05
    }  # fmt: skip
    read_only = AGENT_READS
    returns_value = AGENT_READS | {"register", "beat"}
    refusals = frozenset({"closed", "superseded"})
    ignores = frozenset({"keys", "operations_per_key"})
    can_be_chained = True
    criteria = {
        "agents-coordinated": "Groups that lost a step, were completed too early or opened again, "
        "allocations that exceed their pool or leave an agent without a share, and agents that disappeared. "
        "Unknown if nothing was read."
    }

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._leases: dict[str, str] = {}
        self._beats = 0
        self._left: dict[str, int] = {}
        """The steps left in each group."""
        self._assigned: set[tuple[Any, ...]] = set()
        self._todo: deque[tuple[Any, ...]] = deque()
        self._free: deque[str] = deque()
        self._pools: dict[str, str] = {}
        """The pool of each allocation."""
        self._held: deque[str] = deque()
        self._unfinished: set[str] = set()

    def choose(self, number: int, f: str, key: str, client: str) -> tuple[str, str, Any]:
        """Return the next sensible operation; names come from its number."""
        turn = self.unique(number)
        if len(self._leases) < AGENTS:
            return "register", f"agent{turn}", None
        if f in ("allocate", "release"):
            return self._share(turn, f)
        if f == "detect":
            return f, self._some(turn)[0], None
        if f == "step":
            return self._work()
        if f == "monitor" and self._left:
            late = list(islice(reversed(self._left), 20))
            return f, late[turn % len(late)], None
        return "coordinate", f"group{turn}", self._some(turn)

    def _some(self, turn: int) -> list[str]:
        """Return two to four agents."""
        agents = list(self._leases)
        return [agents[(turn * 7 + place) % len(agents)] for place in range(2 + turn % 3)]

    def _work(self) -> tuple[str, str, Any]:
        """Carry out an assignment, or let the next agent ask for some."""
        if self._todo:
            group, *assignment = self._todo.popleft()
            return "step", group, assignment
        self._beats += 1
        agent = list(self._leases)[self._beats % len(self._leases)]
        return "beat", agent, self._leases[agent]

    def _share(self, turn: int, f: str) -> tuple[str, str, Any]:
        if self._held and (f == "release" or len(self._held) >= POOLS):
            return "release", self._held.popleft(), None
        if not self._free:
            return "pool", f"pool{turn}", 16 << turn % 3
        demands = {agent: 1 + (turn + place * 5) % 32 for place, agent in enumerate(self._some(turn))}
        return "allocate", f"allocation{turn}", [self._free.popleft(), STRATEGIES[turn % 2], demands]

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Learn leases, assignments and free pools; a failed step is repeated if it is assigned again."""
        if f == "step":
            self._left[key] -= outcome == "ok"
            if outcome != "ok":
                self._assigned.discard((key, *value))
        elif outcome != "ok":
            return
        elif f == "register":
            self._leases[key] = value
        elif f == "coordinate":
            self._left[key] = len(value)
        elif f == "beat":
            new = [each for each in map(tuple, value) if each not in self._assigned and each[0] in self._left]
            self._assigned.update(new)
            self._todo.extend(new)
        elif f == "pool":
            self._free.append(key)
        elif f == "allocate":
            self._pools[key] = value[0]
            self._held.append(key)
        elif f == "release":
            self._free.append(self._pools[key])
        elif f in ("monitor", "shares") and value:
            self._observe_state(key, value["state"])

    def _observe_state(self, key: str, state: str) -> None:
        if state == "requested" or (state in ("initiated", "active") and self._left[key] == 0):
            self._unfinished.add(key)
        else:
            self._unfinished.discard(key)

    def final_reads(self) -> list[tuple[str, ...]]:
        """Return the final reads as (f, key)."""
        read = [("monitor", [*self._left]), ("shares", [*self._pools]), ("detect", [*self._leases])]
        return [(f, key) for f, keys in read for key in keys]

    def is_read(self, f: str, key: str, client: str) -> bool:
        """Whether the coordinator has done its part: it completes groups and computes shares."""
        return key not in self._unfinished

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        from ansible_collections.foundation.testbed.roles.mabeam.workloads._agents import check_agents

        return {"agents-coordinated": check_agents}


WORKLOAD = Agents
