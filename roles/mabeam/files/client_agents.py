# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Coordination over HTTP: the requests of the workload `agents`, and their values in a history."""

from __future__ import annotations

from typing import Any

from ansible_collections.foundation.testbed.roles.mabeam.files.client_economics import chosen, name_of, within
from ansible_collections.foundation.testbed.roles.mabeam.workloads._rules import KEPT_S
from ansible_collections.foundation.testbed.roles.service.files.client import Request

BASE = "/v1/coordination"
READS = {"monitor": "groups", "detect": "agents", "shares": "allocations"}
"""What each read returns."""
OPERATIONS = frozenset(READS) | {"register", "coordinate", "beat", "step", "pool", "allocate", "release"}
TASKS = ("Allocate servers", "Process a data set", "Train a model", "Move an archive")
TIMEOUT_S = 60


def request_of(f: str, key: str, value: Any) -> Request:
    """Return the request for an operation."""
    name, run = name_of(key), within(key)
    if f == "register":
        return Request("PUT", f"{BASE}/agents/{name}", {"ttl_s": KEPT_S, "available": False})
    if f == "coordinate":
        asked = {"id": name, "agents": [run + each for each in value], "timeout_s": TIMEOUT_S}
        return Request("POST", f"{BASE}/groups", {**asked, "task": chosen(TASKS, key)})
    if f == "beat":
        return Request("POST", f"{BASE}/agents/{name}/heartbeat", {"lease": value})
    if f == "step":
        slot, token = value
        return Request("POST", f"{BASE}/groups/{name}/slots/{slot}/reports", {"token": token, "done": 1})
    if f == "pool":
        return Request("POST", f"{BASE}/pools", {"id": name, "capacity": {"cpu": value}})
    if f == "allocate":
        pool, strategy, demands = value
        agents = [
            {"agent": run + agent, "demand": {"cpu": demand}, "priority": priority}
            for priority, (agent, demand) in enumerate(demands.items())
        ]
        asked = {"id": name, "pool": run + pool, "strategy": strategy, "agents": agents}
        return Request("POST", f"{BASE}/allocations", asked)
    if f == "release":
        return Request("DELETE", f"{BASE}/allocations/{name}")
    return Request("GET", f"{BASE}/{READS[f]}/{name}")


def done_value(f: str, key: str, value: Any, body: Any) -> Any:
    """Return the value of a successful operation for a history."""
    run = within(key)
    if f in ("register", "detect"):
        return body["lease"]
    if f == "beat":
        return [
            [each["group"].removeprefix(run), each["slot"], each["token"]]
            for each in body["assignments"]
            if each["done"] < each["steps"]
        ]
    if f == "monitor":
        return {"state": body["state"], "done": [slot["done"] for slot in body["slots"]]}
    if f == "shares":
        shares = {agent.removeprefix(run): share["cpu"] for agent, share in body["shares"].items()}
        return {"state": body["state"], "capacity": body["capacity"]["cpu"], "shares": shares}
    return value
