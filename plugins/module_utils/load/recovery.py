# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Probe whether the system has recovered: it accepts a write, and its nodes serve reads and catch up.

Probes are not part of the history. They write only after the final read, and only to keys of their own.
"""

from __future__ import annotations

import asyncio
import contextlib
from itertools import count
from typing import Any, Optional

from .client_variables import without_values
from .clients import Outcome, make_client
from .convergence import replica_specs
from .duties import Habits, Role, duties
from .engine import GRACE_S, Engine
from .leader import CLAIMS
from .schedule import NS

PAUSE_S = 0.1
LONGEST_PAUSE_S = 0.5
LEARNING_S = 5.0
"""How long after its first answer a node may take to show what the load wrote."""
LEAST_ROUNDS = 3
"""The rounds of probes that are sent even if the final read has used up the time."""
RECOVERED, SILENT, BEHIND, UNREAD, NOT_COMPARED = "recovered", "silent", "behind", "unread", "not compared"


def overtime_s(operation_timeout_s: float) -> float:
    """Return for how long probes may go on after both the final read and `recovery_wait` have ended."""
    return 4 * LEAST_ROUNDS * (operation_timeout_s + GRACE_S) + LEARNING_S


class Probe:
    """A client of one node. Whatever it raises or however long it hangs, `ask` returns an outcome."""

    def __init__(self, engine: Engine, endpoints: dict[str, str], options: Any) -> None:
        self._engine, self._endpoints, self._options = engine, endpoints, options or {}
        self._client: Any = None

    async def ask(self, f: str, key: str, value: Any) -> Outcome:
        """Send one operation, once."""
        timeout_s = self._engine.timeout_ns / NS
        try:
            if self._client is None:
                self._client = make_client(self._engine.module, self._endpoints, timeout_s, self._options)
            call = asyncio.ensure_future(self._client.invoke(f, key, value))
            try:
                await asyncio.wait([call], timeout=timeout_s + GRACE_S)
            finally:
                hangs = call.cancel()
            if not hangs:
                return Outcome(*(getattr(call.result(), field) for field in Outcome._fields))
            error = "timeout"
        except Exception as raised:  # the user's code
            error = type(raised).__name__
        await self.close()
        return Outcome("info", None, error, None)

    async def close(self) -> None:
        """Close the connection; the next operation opens a new one."""
        client, self._client = self._client, None
        if client is not None:
            with contextlib.suppress(Exception):
                await asyncio.wait_for(client.close(), GRACE_S)


class Recovery:
    """Learns before the faults what each node does, and waits afterwards until all do their duties again."""

    def __init__(self, engine: Engine) -> None:
        self._engine, self._wanted, workload = engine, engine.program["recovery"], engine.workload
        clients, nodes = engine.program["clients"], self._wanted["nodes"]
        self._has_roles = hasattr(engine.module, "leader_status") or any(
            spec.get("follows_leader") for spec in clients
        )
        specs = replica_specs(clients, nodes) if workload.can_be_probed() else []
        self._readers = {spec["name"]: Probe(engine, spec["endpoints"], spec["options"]) for spec in specs}
        self._habits = dict.fromkeys(nodes, Habits())
        self._blank: dict[str, Any] = {}
        """What each node returns for a key that was never written."""
        self._numbers, self._written = count(1), ""
        self._learning = [asyncio.ensure_future(self._learn(node)) for node in self._readers]

    async def run(self) -> dict[str, Any]:
        """Return the state of each node, and whether a write was accepted, if one is due."""
        await self.close()
        engine, end_s = self._engine, self._wanted["from_s"]
        await asyncio.sleep(end_s - engine.now_ns() / NS)
        writers = self._writers()
        write: Optional[dict[str, Any]] = {"accepted": False, "error": ""} if writers else None
        nodes = {node: {"state": SILENT if self._readers else UNREAD} for node in self._habits}
        deadline_s = end_s + self._wanted["wait_s"]
        for number in count(1):
            began_s = engine.now_ns() / NS
            if write is not None:
                error = await self._write(writers)
                if self._written and not write["accepted"]:  # however late it is, replicas need some time
                    deadline_s = max(
                        deadline_s, engine.now_ns() / NS + min(self._wanted["wait_s"], LEARNING_S)
                    )
                write = {"accepted": bool(self._written), "error": "" if self._written else error}
            waiting = [node for node, each in nodes.items() if each["state"] in (SILENT, BEHIND)]
            looks = await asyncio.gather(*(self._look(node, bool(writers)) for node in waiting))
            nodes.update(zip(waiting, looks))
            is_done = all(each["state"] not in (SILENT, BEHIND) for each in looks)
            is_late = began_s >= deadline_s and number >= LEAST_ROUNDS
            if is_late or (is_done and (self._written or not writers)):
                break
            await asyncio.sleep(min(number * PAUSE_S, LONGEST_PAUSE_S))
        await asyncio.gather(self.close(), *(each.close() for each in writers))
        return {"waited_s": self._wanted["wait_s"], "write": write, "nodes": nodes}

    async def close(self) -> None:
        """Stop learning, and close the connections of the readers."""
        for task in self._learning:
            task.cancel()
        await asyncio.gather(*(each.close() for each in self._readers.values()))

    async def _learn(self, node: str) -> None:
        engine, first_fault_ns = self._engine, self._wanted["first_fault_s"] * NS
        for attempt in count(1):
            role = await self._role(node)
            if engine.now_ns() > first_fault_ns:
                return
            self._habits[node] = Habits(role)
            blank = await self._read(node, self._key(0))
            if blank.type == "ok" and engine.now_ns() <= first_fault_ns:
                break
            if attempt >= LEAST_ROUNDS:
                return
            await asyncio.sleep(PAUSE_S)
        self._blank[node], self._habits[node] = blank.value, Habits(role, serves=True)
        until_ns = max(engine.now_ns(), 0) + LEARNING_S * NS
        for attempt in count():
            await asyncio.sleep(PAUSE_S)
            if self._habits[node].follows or engine.now_ns() > until_ns:
                break
            if keys := engine.written_keys:
                read = await self._read(node, engine.namespace + keys[attempt % len(keys)])
                self._habits[node] = Habits(role, serves=True, follows=self._shows_a_write(node, read))
        await self._readers[node].close()

    def _key(self, number: int) -> str:
        """Return a key like those of the load, in a namespace that sorts before theirs."""
        return f"{self._engine.namespace.rstrip('/')}-probe/r0-{number}"

    async def _role(self, node: str) -> Role:
        if not self._has_roles:
            return None
        answer = await self._readers[node].ask("leader", "testbed-health", None)
        return bool(answer.value) if answer.type == "ok" and answer.value in CLAIMS else None

    async def _read(self, node: str, key: str) -> Outcome:
        workload = self._engine.workload
        f, value = workload.prepare_final(0, workload.final_read, key, node)
        return await self._readers[node].ask(f, key, value)

    def _shows_a_write(self, node: str, read: Outcome) -> bool:
        blanks = [self._blank[node]] if node in self._blank else self._blank.values()
        return read.type == "ok" and all(read.value != blank for blank in blanks)

    def _writers(self) -> list[Probe]:
        """Return a client for each node, with the options of a group that wrote; none if no group did."""
        engine, probe = self._engine, self._engine.workload.probe_write(0)
        for spec in engine.program["clients"]:
            if probe and (spec["name"], probe[0]) in engine.succeeded:
                nodes = sorted(self._habits, key=lambda node: not self._habits[node].role)
                return [Probe(engine, {node: self._wanted["nodes"][node]}, spec["options"]) for node in nodes]
        return []

    async def _write(self, writers: list[Probe]) -> str:
        """Write on the first node, or else on all others; return the errors if no node accepts it.

        Every round writes, as a leader that is about to be deposed may acknowledge a write and lose it.
        """
        errors = set()
        for batch in (writers[:1], writers[1:]):
            for writer, (key, outcome) in zip(batch, await asyncio.gather(*map(self._write_on, batch))):
                if outcome.type == "ok":
                    self._written = key
                    writers.insert(0, writers.pop(writers.index(writer)))
                    return ""
                errors.add(_error(outcome))
        return "; ".join(sorted(errors))

    async def _write_on(self, writer: Probe) -> tuple[str, Outcome]:
        number = next(self._numbers)
        key, (f, value) = self._written or self._key(number), self._engine.workload.probe_write(number)
        return key, await writer.ask(f, key, value)

    async def _look(self, node: str, writes: bool) -> dict[str, str]:
        owed = duties(self._habits, node, await self._role(node))
        if not owed.serves:
            return {"state": UNREAD}
        read = await self._read(node, self._written or self._key(0))
        if read.type != "ok":
            return {"state": SILENT, "error": _error(read)}
        if not writes or not self._engine.workload.must_catch_up():
            return {"state": RECOVERED}
        if self._written and self._shows_a_write(node, read):
            return {"state": RECOVERED}
        return {"state": BEHIND if owed.follows else NOT_COMPARED}


def _error(outcome: Outcome) -> str:
    return without_values(str(outcome.error))[:200]
