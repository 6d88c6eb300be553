# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send operations when they are due, and record what came back."""

from __future__ import annotations

import asyncio
import time
import traceback
from dataclasses import dataclass, field
from types import ModuleType
from typing import Any, Optional

from ..workload import Workload
from .arrivals import arrivals_of
from .client_variables import without_values
from .clients import Group, Numbers, Outcome, Slot
from .leader import LeaderGroup
from .pacing import Slack, make_alarm
from .recorder import Recorder, Tally
from .schedule import NS, Op, Operations

GRACE_S = 1.0
"""How long after its own timeout a client may still answer before its operation is given up."""
MAX_TRACEBACK = 4000
"""Characters kept of a client's exception."""
FIRST_WRITES = 10
TYPES = frozenset({"ok", "fail", "info"})


class Flight:
    """One operation between invocation and completion."""

    def __init__(self, op: Op, slot: Slot, f: str, value: Any, phase: str, sent_ns: int) -> None:
        self.op, self.slot, self.f, self.value, self.phase, self.sent_ns = op, slot, f, value, phase, sent_ns
        self.task: Optional[asyncio.Task[Outcome]] = None
        self.expired = False
        self.head = (op.number, op.intended_ns, op.client, op.key)


@dataclass
class Facts:
    """What the load has shown, and the numbers that the generator has used. It can be pickled."""

    process_numbers: Numbers
    succeeded: set[tuple[str, str]] = field(default_factory=set)
    """The client groups and the operations that succeeded for them."""
    first_written_keys: list[str] = field(default_factory=list)
    """The keys of the first successful operations that may have changed something."""
    wrote_through: dict[str, str] = field(default_factory=dict)
    """The nodes that answered such an operation, each with the first client group that sent one."""
    unanswered_keys: set[str] = field(default_factory=set)
    """The keys of such operations that got no answer."""
    next_number: int = 0
    probe_writes: int = 0


class Engine:
    """Sends operations through client groups when they are due.

    If a group has all its connections in use, its operations wait; one that has waited longer than the
    operation timeout is not sent, and recorded as a `drop`.
    """

    def __init__(
        self,
        program: dict[str, Any],
        module: ModuleType,
        workload: Workload,
        recorder: Recorder,
        start_mono_ns: int,
        facts: Optional[Facts] = None,
    ) -> None:
        self.program, self.workload, self.recorder = program, workload, recorder
        self.timeout_ns = int(program["operation_timeout_s"] * NS)
        self.tally, self.flights = Tally(), {}  # type: Tally, dict[int, Flight]
        self.groups: dict[str, Group] = {}
        self.facts = facts or Facts(Numbers(program))
        self.namespace = program.get("namespace", "")
        self.module = module
        self._start_mono_ns = start_mono_ns
        self._loop = asyncio.get_running_loop()
        self._arrivals, self._operations = arrivals_of(program), Operations(program)
        self._alarm_ns: Optional[int] = None
        self._slack = Slack()
        self._flush_due = False
        self._is_loading = False
        self._idle = asyncio.Event()
        for spec in program["clients"]:
            self.add_group(spec)

    def add_group(self, spec: dict[str, Any]) -> Group:
        """Make the clients of one group."""
        kind = LeaderGroup if spec.get("follows_leader") else Group
        group = kind(self.module, spec, self.program["operation_timeout_s"], self.facts.process_numbers)
        self.groups[group.name] = group
        return group

    def now_ns(self) -> int:
        """Return the time since the start instant."""
        return time.monotonic_ns() - self._start_mono_ns

    async def run(self) -> None:
        """Send everything that becomes due; return when all of it has ended."""
        self._is_loading = True
        self._alarm = make_alarm(self._loop, self._ring)
        try:
            self._tick()
            await self._idle.wait()
        finally:
            self._is_loading = False
            self.facts.next_number = self.drawn
            self._alarm.close()

    def end_at(self, end_ns: int) -> None:
        """End the load before its planned end."""
        self._arrivals.end_at(end_ns)
        self._flush_soon()

    @property
    def drawn(self) -> int:
        """How many operations were due so far."""
        return self._operations.drawn

    def next_number(self) -> int:
        """Return the number for an operation that follows the load."""
        self.facts.next_number += 1
        return self.facts.next_number - 1

    def next_probe_number(self) -> int:
        """Return the number for a write outside the history; the first is 1."""
        self.facts.probe_writes += 1
        return self.facts.probe_writes

    def _ring(self) -> None:
        self._alarm_ns = None
        self._tick()

    def _tick(self) -> None:
        """Queue the operations that are due, and send those that get a connection."""
        now_ns, arrivals = self.now_ns(), self._arrivals
        while arrivals.due_ns is not None and arrivals.due_ns <= now_ns:
            op = self._operations.draw(*arrivals.take())
            self.tally.lateness_ns.append(now_ns - op.intended_ns)
            self.groups[op.client].waiting.append(op)
        self._send()
        if arrivals.due_ns not in (None, self._alarm_ns):
            self._alarm_ns = arrivals.due_ns
            self._alarm.set(self._start_mono_ns + max(arrivals.due_ns, now_ns + self._slack.ns))

    def _send(self) -> None:
        ready, overdue_ns = [], self.now_ns() - self.timeout_ns
        for group in self.groups.values():
            while group.waiting:
                if group.waiting[0].intended_ns < overdue_ns:
                    self._drop(group.waiting.popleft())
                elif group.full:
                    break
                else:
                    ready.append(self._begin_main(group.waiting.popleft()))
        self.recorder.flush()  # in the kernel before the tasks below run
        for flight in ready:
            flight.task = self._loop.create_task(self.execute(flight))
        if self._arrivals.due_ns is None and not self.flights:
            self._idle.set()

    def _drop(self, op: Op) -> None:
        now_ns = self.now_ns()
        self.tally.dropped += 1
        head = (op.number, op.intended_ns, op.client, op.key)
        self.recorder.line("drop", head, None, op.f, None, now_ns, None, "late", "main")
        self._arrivals.ended(op.user, now_ns)

    def _begin_main(self, op: Op) -> Flight:
        f, key, value = self.workload.choose(op.number, op.f, op.key, op.client)
        self.workload.keys[key] = None
        if key != op.key:
            op = op._replace(key=key)
        flight = self.begin(op, self.groups[op.client].take(), f, value, "main")
        self.tally.ask(getattr(flight.slot.client, "node", None))
        return flight

    def begin(self, op: Op, slot: Slot, f: str, value: Any, phase: str) -> Flight:
        """Record an invocation; it must be flushed before `execute`."""
        flight = Flight(op, slot, f, value, phase, self.now_ns())
        self.flights[op.number] = flight
        node = getattr(slot.client, "node", None)
        self.recorder.line("invoke", flight.head, slot.process, f, value, flight.sent_ns, node, None, phase)
        return flight

    async def execute(self, flight: Flight) -> Outcome:
        """Send an operation and record its answer. If cancelled, it stays open, unless it has expired."""
        try:
            outcome: Outcome = await flight.slot.client.invoke(
                flight.f, self.namespace + flight.op.key, flight.value
            )
            if getattr(outcome, "_fields", None) != Outcome._fields:
                outcome = Outcome(outcome.type, outcome.value, outcome.error, outcome.node)
            if outcome.type not in TYPES:
                outcome = self._unanswered(flight, f"bad-completion-{outcome.type}")
        except asyncio.CancelledError:
            if not flight.expired:
                raise
            outcome = self._unanswered(flight, "timeout")
        except (asyncio.TimeoutError, TimeoutError):
            outcome = self._unanswered(flight, "timeout")
        except Exception as error:
            self.tally.traceback = (
                self.tally.traceback or without_values(traceback.format_exc(limit=-3))[-MAX_TRACEBACK:]
            )
            outcome = self._unanswered(flight, type(error).__name__)
        if self.flights.get(flight.op.number) is flight:
            self._complete(flight, outcome)
        return outcome

    def _unanswered(self, flight: Flight, error: str) -> Outcome:
        """Without an answer only an operation that changes nothing has certainly failed."""
        kind = "fail" if flight.f in self.workload.read_only else "info"
        return Outcome(kind, flight.value, error, getattr(flight.slot.client, "node", None))

    def _complete(self, flight: Flight, outcome: Outcome) -> None:
        kind, slot = outcome.type, flight.slot
        now_ns, error = self.now_ns(), outcome.error
        answered = self.workload.answers(kind, error)
        if not answered and isinstance(error, str):
            error = without_values(error)
        value = outcome.value if answered and flight.f in self.workload.returns_value else flight.value
        self.recorder.line(
            kind, flight.head, slot.process, flight.f, value, now_ns, outcome.node, error, flight.phase
        )
        self.workload.observe(flight.f, flight.op.key, value, kind)
        if flight.phase == "main":
            self.tally.complete(kind, answered, outcome.node, (now_ns - flight.op.intended_ns) / NS)
            self._arrivals.ended(flight.op.user, now_ns)
            self._slack.observe(now_ns - flight.sent_ns)
            if kind == "ok":
                self._note_success(flight, outcome.node)
            elif not answered and flight.f not in self.workload.read_only:
                self.facts.unanswered_keys.add(flight.op.key)
        if not flight.expired:  # else the client hangs: its slot is not used again
            slot.group.give(slot, retired=kind == "info")
        del self.flights[flight.op.number]
        self._flush_soon()

    def _note_success(self, flight: Flight, node: Optional[str]) -> None:
        facts = self.facts
        facts.succeeded.add((flight.op.client, flight.f))
        if flight.f in self.workload.read_only:
            return
        if len(facts.first_written_keys) < FIRST_WRITES:
            facts.first_written_keys.append(flight.op.key)
        if node := node or getattr(flight.slot.client, "node", None):
            facts.wrote_through.setdefault(node, flight.op.client)

    def _flush_soon(self) -> None:
        if not self._flush_due:
            self._flush_due = True
            self._loop.call_soon(self._flush)

    def _flush(self) -> None:
        self._flush_due = False
        if self._is_loading:
            self._tick()
        else:
            self.recorder.flush()

    def expire(self) -> None:
        """Give up the operations whose client has overrun its own timeout; call it about once a second."""
        limit_ns = self.now_ns() - self.timeout_ns - int(GRACE_S * NS)
        for flight in [f for f in self.flights.values() if f.sent_ns < limit_ns and f.task is not None]:
            if flight.expired:  # the client ignored the cancellation
                self._complete(flight, self._unanswered(flight, "timeout"))
            flight.expired = True
            flight.task.cancel()  # type: ignore[union-attr]

    def abandon(self) -> None:
        """Stop here: what is in flight stays open in the history, and nothing more is recorded."""
        for group in self.groups.values():
            group.waiting.clear()
        for flight in self.flights.values():
            if flight.task is not None:
                flight.task.cancel()
        self.flights.clear()

    async def close(self, timeout_s: float = 2.0) -> None:
        """Close every client, but wait no longer than `timeout_s`."""
        clients = [slot.client for group in self.groups.values() for slot in group.slots]
        closing = [asyncio.ensure_future(client.close()) for client in clients]
        if closing:
            done, late = await asyncio.wait(closing, timeout=timeout_s)
            for task in late:
                task.cancel()
            for task in done:
                task.exception()
