# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""AgentCoordinator: groups of agents that share a task, and their progress."""

from __future__ import annotations

import contextlib
import json
from typing import Any

from mabeam_service.coordination.board import Board, document
from mabeam_service.coordination.keys import GROUPS, OUTCOME, Parts, key_of, place_of, read
from mabeam_service.coordination.refusals import (
    Registered,
    conflict,
    exists,
    has_ended,
    kv_of,
    name_for,
    not_found,
    unknown_agents,
)
from testbed_service.assembly import Base
from testbed_service.batch import absent, get, put, unchanged, when
from testbed_service.problems import Problem
from testbed_service.web import Answer, Arguments

LOCAL = "local"


class Groups:
    """The operations on groups."""

    def __init__(self, base: Base, board: Board) -> None:
        self._base, self._store, self._board = base, base.store, board

    async def coordinate(self, arguments: Arguments) -> Answer:
        """Create a group of registered agents; the coordinator assigns the slots."""
        asked, name = arguments.body, name_for(arguments.body)
        key, agents = key_of(GROUPS, name, "plan"), Registered(asked["agents"])
        plan = {
            "agents": asked["agents"],
            "task": asked.get("task", ""),
            "steps": asked.get("steps", 1),
            "timeout_s": asked.get("timeout_s", 300),
        }
        event = self._base.publisher.event(
            "coordination.group.initiated", {"group": name, "agents": asked["agents"]}
        )
        step = await self._store.do(
            when(
                [absent(key), *agents.compare],
                [put(key, json.dumps(plan)), event],
                [get(key).step, *agents.requests],
            )
        )
        if step.succeeded:
            return Answer(201, {"id": name, **plan})
        raise (exists("group", name) if kv_of(step.kvs, key) else unknown_agents(agents.missing(step.kvs)))

    async def status(self, arguments: Arguments) -> Answer:
        """Return the state and progress of a group."""
        name = arguments.parameters["group"]
        if arguments.parameters["consistency"] == LOCAL:
            parts = self._local(name)
        else:
            parts = await read(self._store, GROUPS, name)
        if "plan" not in parts:
            raise not_found("group", name)
        return Answer(200, {"mode": self._store.mode, **group_record(name, parts)})

    def _local(self, name: str) -> Parts:
        places = ((place_of(key), held) for key, held in self._base.feed.view.items())
        return Parts({place.part: held for place, held in places if place and place[:2] == (GROUPS, name)})

    async def report(self, arguments: Arguments) -> Answer:
        """Record how many steps the holder of a slot has done."""
        name = arguments.parameters["group"]
        with contextlib.suppress(Problem):  # the board may be outdated, so its refusals do not count
            return await self._report(arguments, self._board.open.get((GROUPS, name), Parts()))
        return await self._report(arguments, await read(self._store, GROUPS, name))

    async def _report(self, arguments: Arguments, parts: Parts) -> Answer:
        name, slot = arguments.parameters["group"], arguments.parameters["slot"]
        done, token = arguments.body["done"], arguments.body["token"]
        if "plan" not in parts or slot >= len(document(parts["plan"])["agents"]):
            raise not_found("slot", f"{slot} of a group {name}")
        if OUTCOME in parts:
            raise has_ended("group", name)
        steps, before = document(parts["plan"])["steps"], parts.get(f"progress/{slot}")
        if done > steps:
            raise Problem("invalid-request", f"the group has {steps} steps")
        if before and done < document(before)["done"]:
            raise conflict(
                "superseded",
                "More progress was already reported.",
                f"{document(before)['done']} steps are done",
            )
        slot_key, key = key_of(GROUPS, name, "slots", slot), key_of(GROUPS, name, "progress", slot)
        compare = [
            unchanged(key_of(GROUPS, name, "plan"), parts["plan"].revision),
            unchanged(slot_key, token),  # fails if the agent has lost the slot
            unchanged(key, before.revision) if before else absent(key),
            absent(key_of(GROUPS, name, OUTCOME)),
        ]
        step = await self._store.do(when(compare, [put(key, json.dumps({"done": done}))], []))
        if not step.succeeded:
            raise conflict(
                "superseded",
                "The slot now belongs to another agent.",
                f"slot {slot} is not held under {token}",
            )
        return Answer(200, {"group": name, "slot": slot, "done": done, "steps": steps})


def group_record(name: str, parts: Parts) -> dict[str, Any]:
    """Return a group as the API shows it."""
    plan = document(parts["plan"])
    nothing: dict[str, Any] = {"failed": [], "replacements": [], "recoveries": 0}
    state = document(parts["state"]) if "state" in parts else nothing
    holders = {slot: document(held)["agent"] for slot, held in parts.below("slots").items()}
    progress = {slot: document(held)["done"] for slot, held in parts.below("progress").items()}
    outcome = document(parts[OUTCOME]) if OUTCOME in parts else None
    return {
        "id": name,
        "state": outcome["state"] if outcome else "active" if "state" in parts else "initiated",
        "task": plan["task"],
        "steps": plan["steps"],
        "agents": plan["agents"],
        "active_agents": sorted(set(holders.values())),
        "failed_agents": state["failed"],
        "replacement_agents": state["replacements"],
        "recovery": {"initiated": state["recoveries"] > 0, "number": state["recoveries"]},
        "slots": [
            {"slot": slot, "agent": holders.get(str(slot)), "done": progress.get(str(slot), 0)}
            for slot in range(len(plan["agents"]))
        ],
        "coordinator": outcome["coordinator"] if outcome else None,
    }
