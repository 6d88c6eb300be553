# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The life cycle of a fault on one node: check, apply, prove it holds, revert, prove it is gone, record.

Fault types implement the interface in `fault.py`.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
from asyncio import to_thread
from typing import Any, Callable, Optional

from ..checks import system
from ..fault import Context, Fault, fault_class
from ..linux import service_units, socket_activation
from ..load.early_end import until_early_heal
from ..packets.probe import watch_edge
from ..run_clock import RunClock
from . import states
from .ledger import BEFORE_HEAL, LEFT_DOWN, Ledger
from .undo import UndoJournal

# Seconds to probe before and after an edge, which is the start or end of an effect.
EDGE_BEFORE_S, EDGE_AFTER_S = 0.1, 1.0
# Seconds before the start at which a node checks whether it can apply the fault, to save time at the start.
CHECK_AHEAD_S = 1.0
# Seconds before the start at which a node asks its system whether it is the leader, and the most by which a
# late answer postpones the end.
ASK_AHEAD_S, LONGEST_DELAY_S = 0.1, 1.0
# Seconds after the start at which a fault whose effect is counted is first observed.
FIRST_LOOK_S = 0.01
# A fault of fewer seconds is short: the usual tolerances for its start and end could leave nothing of it.
SHORT_S = 1.0
# Each evidence entry in the ledger sums up some observations. An entry is due at least every 2 s, even if the
# plan samples its nodes less often: a fault without evidence for 4 s counts as not held.
OBSERVATIONS_PER_ENTRY, LONGEST_ENTRY_S = 4, 2.0
# Seconds between two checks whether a node that has booted has its network.
NETWORK_LOOK_S = 0.05
# Attempts to revert a failed fault, and the seconds between them.
TRIES, TRY_AGAIN_S = 3, 1.0


def observe_every_s(sample_every_s: float) -> float:
    """Return the seconds between two observations, given how often the plan samples its nodes."""
    return min(sample_every_s, LONGEST_ENTRY_S) / OBSERVATIONS_PER_ENTRY


def observation_times(start_s: float, end_s: float, every_s: float) -> list[float]:
    """Return when to observe: not close to the start or the end, where the result is ambiguous."""
    count = int((end_s - EDGE_BEFORE_S - start_s) / every_s)
    times = [start_s + every_s * i for i in range(1, count + 1)]
    return [at_s for at_s in times if at_s < end_s - EDGE_BEFORE_S]


class FaultRun:
    """One fault of the plan, on this node. `program` is its entry in `program.json`."""

    def __init__(
        self,
        run: str,
        program: dict[str, Any],
        clock: RunClock,
        ledger: Ledger,
        journal: UndoJournal,
        sample_every_s: float = 1.0,
    ):
        self.run_id, self.program, self.clock = run, program, clock
        self.journal = journal
        self._folder = ledger.path.parent
        self.observe_every_s = observe_every_s(sample_every_s)
        self.fault_id, self.kind = program["id"], program["type"]
        self.start_s, self.end_s = float(program["start_s"]), float(program["end_s"])
        self.write = functools.partial(ledger.write, fault=self.fault_id, kind=self.kind)

    async def live(self, after_boot: bool = False) -> None:
        """Go through all steps; on an error, write it to the ledger and revert the fault."""
        try:
            await (self._take_over() if after_boot and self.is_restored else self._live())
        except Exception as error:
            self.write("error", message=f"{type(error).__name__}: {error}")
            await self._revert()

    async def _revert(self) -> None:
        """Revert what is left of the fault. If that keeps failing, the agent's unit does it when it ends."""
        for _ in range(TRIES):
            try:
                await to_thread(self.journal.revert_one, self.run_id, self.fault_id)
                return
            except Exception as error:
                self.write("error", message=f"not reverted: {type(error).__name__}: {error}")
                await asyncio.sleep(TRY_AGAIN_S)

    def cut_short(self) -> None:
        """Record that a reboot of the node ended the fault, and what is left of it."""
        self.write("interrupted", traces=self._fault().traces())

    def restore(self) -> None:
        """At boot, hand the fault to the kernel if its type allows that and its end is still ahead."""
        fault = self._fault()
        if fault.restored_at_boot and fault.lapses and self.clock.now_s() < self.end_s:
            self._journal(fault)
            fault.apply()
            self.write("restored")

    @property
    def is_restored(self) -> bool:
        """Whether `restore` has applied the fault; ask before it lives."""
        return any(entry["fault"] == self.fault_id for entry in self.journal.entries(self.run_id))

    async def _take_over(self) -> None:
        """Observe the rest of a restored fault, and end it."""
        fault = self._fault()
        self._say_checked(fault, [])
        if self.clock.now_s() > self.start_s - EDGE_BEFORE_S:
            while fault.feels and not fault.felt() and self.clock.now_s() < self.end_s:
                await asyncio.sleep(NETWORK_LOOK_S)  # without a route, probes do not get to the rules
            self.start_s = min(self.clock.now_s(), self.end_s)
        self._say_loaded()
        await self._edge(fault, "apply", self.start_s, wanted=True)
        await self._end(fault, by_itself=not await self._hold(fault))

    async def _live(self) -> None:
        fault = self._fault()
        if "where" in self.program:
            await to_thread(system.warm_up, self.program["where"]["system"])
        await self.clock.until(self.start_s - max(fault.lead_s, fault.prepare_s, CHECK_AHEAD_S))
        reasons = await to_thread(fault.capable, self.program["node"])
        self._say_checked(fault, reasons)
        try:
            if not reasons:
                await to_thread(fault.prepare)
            await self._live_checked(fault, reasons)
        finally:
            fault.discard()

    async def _live_checked(self, fault: Fault, reasons: list[str]) -> None:
        # The node is checked first, so that the fault starts as soon as the state is reached.
        if "when" in self.program and not await self._begin_on_state():
            return
        if fault.asks_ahead and not reasons:
            await to_thread(fault.undo)
        if reasons or ("where" in self.program and not await self._concerned()):
            return
        if not (fault.context.scheduled or fault.asks_ahead):
            fault = fault.rescheduled(self._context())  # its times are known only now
        await to_thread(self._journal, fault)
        if fault.lead_s > 0:
            await to_thread(fault.apply)
            self._say_loaded()
            await self._edge(fault, "apply", self.start_s, wanted=True)
        else:
            await self.clock.until(self.start_s)
            await self._act("apply", fault.apply)
            self._say_loaded()
        ended_early = await self._hold(fault)
        await self._end(fault, by_itself=fault.lapses and not ended_early)

    def _fault(self) -> Fault:
        return fault_class(self.kind)(self._context())

    def _context(self) -> Context:
        return Context(
            self.run_id,
            self.fault_id,
            self.program["node"],
            self.clock.wall_ns(self.start_s),
            self.clock.wall_ns(self.end_s),
            scheduled=not {"when", "where"} & set(self.program),
            observe_every_s=self.observe_every_s,
            in_episode=self.program.get("episode", False),
        )

    async def _begin_on_state(self) -> bool:
        """Wait for the state that starts the fault, then set its times; returns whether it was reached."""
        condition = self.program["when"]
        await self.clock.until(self.start_s)
        deadline_s = self.start_s + condition["within_s"]
        answer = await states.reached(condition, self.clock, deadline_s)
        if answer is None:
            self.write(
                "idle", reason=f"its system did not reach the state within {condition['within_s']:g} s"
            )
            return False
        self.start_s = self.clock.now_s()
        self.end_s = self.start_s + self.program["for_s"]
        self.write("when", condition=condition, answer=answer)
        return True

    async def _concerned(self) -> bool:
        """Check just before the start whether the fault applies to this node; a late answer postpones it."""
        await self.clock.until(self.start_s - ASK_AHEAD_S)
        condition = self.program["where"]
        query = system.leader_status if condition["state"] == "leader" else system.status
        answer = await to_thread(query, condition["system"])
        if not states.holds(condition, answer, {}):
            self.write("idle", reason=f"its {condition['state']} was {answer.get(condition['state'])!r}")
            return False
        self.write("where", condition=condition, answer=answer)
        delay_s = min(max(self.clock.now_s() - self.start_s, 0.0), LONGEST_DELAY_S)
        self.start_s, self.end_s = self.start_s + delay_s, self.end_s + delay_s
        return True

    def _journal(self, fault: Fault) -> None:
        since_ns, until_ns = self.clock.wall_ns(self.start_s), self.clock.wall_ns(self.end_s)
        self.journal.add(self.run_id, self.fault_id, self.kind, fault.undo(), until_ns, since_ns)

    def _say_checked(self, fault: Fault, reasons: list[str]) -> None:
        kinds: dict[str, Any] = {
            "feels": fault.feels,
            "lapses": fault.lapses,
            "evidence_kind": fault.evidence_kind,
            "short": self.program["for_s"] < SHORT_S,
        }
        self.write("check", able=not reasons, reasons=reasons, **kinds)

    def _say_loaded(self) -> None:
        self.write(
            "load",
            start_wall_ns=self.clock.wall_ns(self.start_s),
            end_wall_ns=self.clock.wall_ns(self.end_s),
        )

    async def _act(self, event: str, act: Callable[..., object], *arguments: Any) -> None:
        """Call `act` and record when it took effect, by the run's clock: it may change the wall clock."""
        began_s = self.clock.now_s()
        left_down = await to_thread(act, *arguments)
        ended_s = self.clock.now_s()
        fields: dict[str, Any] = {LEFT_DOWN: left_down} if isinstance(left_down, list) and left_down else {}
        resolution_ms = round((ended_s - began_s) * 1e3, 3)
        self.write(event, felt_ns=self.clock.wall_ns(ended_s), resolution_ms=resolution_ms, **fields)

    async def _edge(self, fault: Fault, event: str, at_s: float, wanted: bool) -> bool:
        """Detect and record when an effect starts or ends by itself; returns False if that was missed."""
        await self.clock.until(at_s - EDGE_BEFORE_S if fault.feels else at_s)
        if not fault.feels:
            return True
        times_ns = self.clock.wall_ns(at_s), self.clock.wall_ns(at_s + EDGE_AFTER_S)
        edge = await to_thread(watch_edge, fault.felt, wanted, *times_ns)
        if wanted and edge and edge.resolution_ms is None and self.clock.now_s() < at_s:
            await self.clock.until(at_s)  # that was still the effect of an earlier fault
            edge = await to_thread(watch_edge, fault.felt, wanted, *times_ns)
        if edge is not None:
            self.write(event, felt_ns=edge.felt_ns, resolution_ms=edge.resolution_ms)
        return edge is not None

    async def _hold(self, fault: Fault) -> bool:
        """Observe the fault until its end; returns whether a state of the system or site ended it early."""
        ending: Optional[asyncio.Task[Any]] = None
        if "until" in self.program:
            condition = self.program["until"]
            ending = asyncio.ensure_future(states.reached(condition, self.clock, self.end_s))
        elif self.program.get("extended"):
            ending = asyncio.ensure_future(until_early_heal(self.clock, self._folder))
        times = observation_times(self.start_s, self.end_s, self.observe_every_s)
        entry_s = self.observe_every_s * OBSERVATIONS_PER_ENTRY
        try:
            if fault.evidence_kind == "count":
                await self.clock.until(self.start_s + FIRST_LOOK_S)
                await to_thread(fault.observe)
            written_s = seen_s = self.start_s
            for at_s in times:
                # A slow node skips late observations: catching up would starve its system of CPU time.
                if at_s < self.clock.now_s():
                    continue
                if await self._ends_before(at_s, ending):
                    break
                await to_thread(fault.observe)
                seen_s = at_s
                if seen_s - written_s >= entry_s:
                    self.write("evidence", **await to_thread(fault.evidence))
                    written_s = seen_s
            else:
                if seen_s > written_s and self.clock.now_s() < self.end_s - EDGE_BEFORE_S:
                    self.write("evidence", **await to_thread(fault.evidence))
            return await self._ends_before(self.end_s - EDGE_BEFORE_S, ending)
        finally:
            if ending is not None:
                ending.cancel()

    async def _ends_before(self, at_s: float, ending: Optional[asyncio.Task[Any]]) -> bool:
        if ending is None:
            await self.clock.until(at_s)
            return False
        if not ending.done():
            with contextlib.suppress(asyncio.TimeoutError):
                left_s = max(0.0, at_s - self.clock.now_s())
                await asyncio.wait_for(asyncio.shield(ending), timeout=left_s)
        answer = ending.result() if ending.done() else None
        if answer is None:
            return False
        if self.end_s > self.clock.now_s():
            self.end_s = self.clock.now_s()
            self.write("until", condition=self.program.get("until"), answer=answer)
        return True

    async def _end(self, fault: Fault, by_itself: bool) -> None:
        """End the effect, or detect when it ends by itself; then check for traces and for recovery."""
        masked = by_itself and not await self._edge(fault, "revert", self.end_s, wanted=False)
        last = await to_thread(fault.evidence) if fault.asks_ahead else {}
        if "own_units" in self.program:
            await to_thread(self._look_before_heal, self.program["own_units"])
        if not by_itself:
            await self.clock.until(self.end_s)
        if not (last.get("present") and last.get("effective")):
            last = await to_thread(fault.evidence)
        if by_itself:
            await to_thread(fault.revert, fault.undo())
        else:
            self.write("evidence", **last)
            await self._act("revert", fault.revert, fault.undo())
        if masked:  # the judge checks that another fault had the same effect
            self.write("masked", felt_ns=self.clock.wall_ns(self.clock.now_s()))
        self.journal.remove(self.run_id, self.fault_id)
        gone: dict[str, Any] = {"traces": await to_thread(fault.traces)}
        gone["probe_passed"] = await fault.recovered()
        if fault.restarts_unaided:
            gone["restarts_unaided"] = True
        self.write("gone", **gone)
        self.write("record", **last)

    def _look_before_heal(self, units: list[str]) -> None:
        """Record which units have not come back by themselves, as the heal is about to start them."""
        down = []
        starting = []
        for name, state in zip(units, service_units.show(units)):
            if socket_activation.is_waiting(state):
                continue  # the next request would have started it
            if (state.active in ("failed", "inactive") or service_units.is_emptied(state)) and not state.job:
                down.append(name)
            elif not state.up:
                starting.append(name)
        self.write(BEFORE_HEAL, down=down, starting=starting)
