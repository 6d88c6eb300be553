# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask single nodes outside the history, and learn before the faults what each of them does."""

from __future__ import annotations

import asyncio
import contextlib
from dataclasses import dataclass, field
from itertools import count
from typing import Any

from .client_variables import without_values
from .clients import Outcome, make_client
from .convergence import replica_specs
from .duties import Habits, Role
from .engine import GRACE_S, Engine
from .leader import CLAIMS
from .schedule import NS

PAUSE_S = 0.1
LEARNING_S = 5.0
"""How long after its first answer a node may take to show what the load wrote."""
LEARNING_ATTEMPTS = 3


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
                return Outcome(*(getattr(call.result(), name) for name in Outcome._fields))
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


@dataclass
class Baseline:
    """What the nodes did before the first fault."""

    habits: dict[str, Habits]
    blank: dict[str, Any] = field(default_factory=dict)
    """What each node returns for a key that was never written."""
    writers: dict[str, Role] = field(default_factory=dict)
    """The nodes that took writes, each with the role in which it did."""


class Probes:
    """The connections to single nodes, and the baseline that they measure.

    Probes write only to keys of their own. Before the faults, they write only through nodes that have taken
    a write of the load: a replica that is not protected against writes could be damaged by one.
    """

    def __init__(self, engine: Engine, baseline: Baseline) -> None:
        self.baseline = baseline
        self.addresses: dict[str, str] = engine.program["recovery"]["nodes"]
        self._engine = engine
        self._first_fault_ns = engine.program["recovery"]["first_fault_s"] * NS
        clients = engine.program["clients"]
        self._has_roles = hasattr(engine.module, "leader_status") or any(
            spec.get("follows_leader") for spec in clients
        )
        self._read_options = {
            spec["name"]: spec["options"] for spec in replica_specs(clients, self.addresses)
        }
        self._idle: dict[str, list[Probe]] = {node: [] for node in self.addresses}

    async def learn(self) -> None:
        """Fill in the baseline."""
        workload = self._engine.workload
        if workload.can_be_probed() or workload.can_be_revisited:
            await asyncio.gather(*map(self._learn, self.addresses))

    async def role(self, node: str) -> Role:
        """Return whether a node claims to be the leader."""
        if not self._has_roles:
            return None
        answer = await self._ask(node, "leader", "testbed-health", None)
        return bool(answer.value) if answer.type == "ok" and answer.value in CLAIMS else None

    async def roles(self, nodes: list[str]) -> dict[str, Role]:
        """Return the present roles of some nodes."""
        return dict(zip(nodes, await asyncio.gather(*map(self.role, nodes))))

    async def read(self, node: str, key: str) -> Outcome:
        """Send the workload's final read to a node; the key includes its namespace."""
        workload = self._engine.workload
        f, value = workload.prepare_final(0, workload.final_read, key, node)
        return await self._ask(node, f, key, value)

    def key(self, number: int) -> str:
        """Return a key like those of the load, in a namespace that sorts before theirs; 0 stays unwritten."""
        return f"{self._engine.namespace.rstrip('/')}-probe/r0-{number}"

    def shows_a_write(self, node: str, read: Outcome) -> bool:
        """Return whether a read differs from that of a key that was never written."""
        blank = self.baseline.blank
        blanks = [blank[node]] if node in blank else blank.values()
        return read.type == "ok" and all(read.value != value for value in blanks)

    def write_options(self, node: str, f: str) -> Any:
        """Return the options of a group that succeeded with `f`, if possible through this node; else None."""
        engine = self._engine
        specs = [spec for spec in engine.program["clients"] if (spec["name"], f) in engine.facts.succeeded]
        specs.sort(key=lambda spec: spec["name"] != engine.facts.wrote_through.get(node))
        return (specs[0]["options"] or {}) if specs else None

    async def close(self) -> None:
        """Close the connections that are not in use."""
        await asyncio.gather(*map(self._close, self.addresses))

    async def _close(self, node: str) -> None:
        idle = self._idle[node]
        self._idle[node] = []
        await asyncio.gather(*(probe.close() for probe in idle))

    async def _ask(self, node: str, f: str, key: str, value: Any) -> Outcome:
        if self._idle[node]:
            probe = self._idle[node].pop()
        else:
            probe = Probe(self._engine, {node: self.addresses[node]}, self._read_options[node])
        try:
            outcome = await probe.ask(f, key, value)
        except asyncio.CancelledError:
            await probe.close()
            raise
        self._idle[node].append(probe)
        return outcome

    def _is_before_faults(self) -> bool:
        return bool(self._engine.now_ns() <= self._first_fault_ns)

    async def _learn(self, node: str) -> None:
        await asyncio.gather(self._learn_reads(node), self._learn_writes(node))
        await self._close(node)

    async def _learn_reads(self, node: str) -> None:
        engine = self._engine
        habits = self.baseline.habits
        for attempt in count(1):
            role = await self.role(node)
            if not self._is_before_faults():
                return
            habits[node] = Habits(role)
            if not engine.workload.can_be_probed():
                return
            blank = await self.read(node, self.key(0))
            if blank.type == "ok" and self._is_before_faults():
                break
            if attempt >= LEARNING_ATTEMPTS:
                return
            await asyncio.sleep(PAUSE_S)
        self.baseline.blank[node] = blank.value
        habits[node] = Habits(role, serves=True)
        until_ns = max(engine.now_ns(), 0) + LEARNING_S * NS
        for attempt in count():
            await asyncio.sleep(PAUSE_S)
            if habits[node].follows or engine.now_ns() > until_ns:
                break
            if keys := engine.facts.first_written_keys:
                read = await self.read(node, engine.namespace + keys[attempt % len(keys)])
                habits[node] = Habits(role, serves=True, follows=self.shows_a_write(node, read))

    async def _learn_writes(self, node: str) -> None:
        """Repeat a write of the load on this node alone: a client of several may have used another one."""
        engine = self._engine
        probe = engine.workload.probe_write(0)
        if not probe or not engine.workload.can_be_revisited:
            return
        while node not in engine.facts.wrote_through or self.write_options(node, probe[0]) is None:
            if not self._is_before_faults() or engine.now_ns() > engine.program["duration_s"] * NS:
                return
            await asyncio.sleep(PAUSE_S / 2)
        writer = Probe(engine, {node: self.addresses[node]}, self.write_options(node, probe[0]))
        try:
            for _attempt in range(LEARNING_ATTEMPTS):
                if node not in self.baseline.writers:
                    await self._confirm_writes(node, writer)
        finally:
            await writer.close()

    async def _confirm_writes(self, node: str, writer: Probe) -> None:
        role = await self.role(node)
        if not self._is_before_faults():
            return
        number = self._engine.next_probe_number()
        f, value = self._engine.workload.probe_write(number)
        outcome = await writer.ask(f, self.key(number), value)
        if outcome.type == "ok" and await self.role(node) == role and self._is_before_faults():
            self.baseline.writers[node] = role


def error_of(outcome: Outcome) -> str:
    """Return the error of an outcome as a short text without secrets."""
    return without_values(str(outcome.error))[:200]
