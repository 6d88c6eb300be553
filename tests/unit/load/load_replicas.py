# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A replicated store in this process, whose nodes can be told to misbehave once the faults are over."""

from __future__ import annotations

import json
import time
from collections import defaultdict
from pathlib import Path
from types import ModuleType
from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.load.main import run_load
from ansible_collections.foundation.testbed.plugins.module_utils.workload import Refusal, workload_class
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.checks import checkers_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import read_with_parts
from load_fake_client import Client, Completion
from load_support import ENDPOINTS, Records, make_program

GENERATOR = "observer1-0"
ANY = {"name": "failover", "pinned": False, "endpoints": ENDPOINTS, "weight": 1, "options": {}}
LEADER = {**ANY, "name": "leader", "follows_leader": True}


def pinned(node: str, **changes: Any) -> dict[str, Any]:
    return {**ANY, "name": node, "pinned": True, "endpoints": {node: ENDPOINTS[node]}, **changes}


class Store:
    """Three nodes with one state. `trouble(node, is_write, key)` returns an outcome to give instead."""

    def __init__(self, folder: Path, name: str = "set", promise: str | None = None) -> None:
        self.folder = folder
        self.name = name
        self.workload = workload_class(name, "etcd").promising(promise)
        self.states: defaultdict[str, Any] = defaultdict(lambda: self.workload.initial)
        self.own: dict[tuple[str, str], Any] = {}
        """What a node holds for a key, where that is not the common state."""
        self.leaders: set[str] | None = {"n1"}
        self.only_leaders_write = False
        self.trouble = lambda _node, _is_write, _key: None
        self.module = ModuleType("fake")
        self.program: dict[str, Any] = {}
        store = self

        class Node(Client):
            def apply(self, f: str, key: str, value: Any) -> Completion:
                return Completion(*store.apply(self.node, f, key, value), self.node)

        self.module.Client = Node
        self.module.leader_status = None

    @property
    def old_keys(self) -> list[str]:
        return [
            key for key in self.states if "probe" not in key and self.states[key] != self.workload.initial
        ]

    def apply(self, node: str, f: str, key: str, value: Any) -> tuple[str, Any, str | None]:
        if f == "leader":
            return ("fail", None, "unknown") if self.leaders is None else ("ok", node in self.leaders, None)
        before = self.own.get((node, key), self.states[key])
        state, answer = self.workload.serve(before, f, value)
        is_write = state != before
        if outcome := self.trouble(node, is_write, key):
            return outcome[0], value, outcome[1]
        if is_write and self.only_leaders_write and node not in self.leaders:
            return "fail", value, "read-only"
        if isinstance(answer, Refusal):
            return "fail", value, str(answer)
        if is_write:
            self.states[key] = state
        return "ok", json.loads(json.dumps(answer)), None

    def load(self, clients: list[dict[str, Any]], wait_s: float = 0.0, **changes: Any) -> Records:
        """Run an episode's load with the checks of the recovery."""
        promise = {"promise": self.workload.promise, "replicas": ENDPOINTS} if self.workload.promise else {}
        recovery = {"nodes": ENDPOINTS, "first_fault_s": 60, "from_s": 0, "wait_s": wait_s, "overtime_s": 0}
        self.program = make_program(
            **{
                "workload": self.name, "mix": self.workload.mix, "clients": clients, "rate_per_s": 200.0,
                "namespace": "run/", "recovery": recovery, **promise, **changes,
            }
        )  # fmt: skip
        start_ns = time.time_ns() + 50_000_000
        assert run_load(self.program, start_ns, str(self.folder), self.module, resumable=True) == 0
        return Records(self.folder)

    def verdict(self) -> str:
        """Return what the workload's check says about the history, whose checksum must be right."""
        operations, parts = read_with_parts(self.folder / f"history.{GENERATOR}.jsonl")
        assert parts[GENERATOR] == Records(self.folder).summary["history"]
        (checker,) = checkers_of(self.workload).values()
        return checker(operations, 0, False).verdict
