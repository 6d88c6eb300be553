# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Everything that follows the load: the final read, the checks of the recovery, and the earlier keys."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass, field
from typing import Any, Optional

from .convergence import Convergence, catch_up_s
from .duties import Habits
from .earlier import Answer, EarlierRead
from .engine import Engine
from .final import NOTHING, FinalRead, Read
from .probes import Baseline, Probes
from .recovery import Recovery, has_recovered
from .schedule import NS


@dataclass
class Outstanding:
    """What a generator has found after the load, and what is still open. It can be pickled."""

    reports: dict[str, Any] = field(default_factory=lambda: {"final_read": dict(NOTHING)})
    """The entries for the generator's summary."""
    baseline: Optional[Baseline] = None
    is_settled: bool = False
    """Whether the final read is complete, and the nodes agree if the promise demands that."""
    unread: Optional[list[Read]] = None
    """The final reads without an answer; None for all of them."""
    needs_recovery: bool = False
    needs_earlier: bool = False
    earlier_answers: list[Answer] = field(default_factory=list)

    @property
    def is_open(self) -> bool:
        """Whether more time could change the verdict."""
        return not self.is_settled or self.needs_recovery or self.needs_earlier


class Aftermath:
    """Carries out the stages that are open. With the state of an earlier wait, it waits a second time."""

    def __init__(self, engine: Engine, state: Optional[Outstanding] = None) -> None:
        program = engine.program
        self.state = state or Outstanding(
            needs_recovery="recovery" in program, needs_earlier="earlier" in program
        )
        self._engine = engine
        self._probes: Optional[Probes] = None
        self._learning: Optional[asyncio.Future[None]] = None
        if "recovery" in program:
            baseline = self.state.baseline or Baseline(dict.fromkeys(program["recovery"]["nodes"], Habits()))
            self.state.baseline = baseline
            self._probes = Probes(engine, baseline)

    def start_learning(self) -> None:
        """Start to learn what the nodes do before the faults."""
        if self._probes:
            self._learning = asyncio.ensure_future(self._probes.learn())

    async def run(self, not_before_s: float = 0.0) -> None:
        """Run the open stages; the wait for the recovery starts at the plan's end, or at `not_before_s`."""
        state = self.state
        if not state.is_settled:
            await self._read_all_keys()
        if self._probes and state.needs_recovery:
            await self._await_recovery(self._probes, not_before_s)
        if state.needs_earlier and not state.reports["final_read"]["unread"]:
            earlier = EarlierRead(self._engine, state.earlier_answers)
            state.reports["earlier"] = await earlier.run()
            state.earlier_answers = earlier.answers
            state.needs_earlier = earlier.is_open

    async def _read_all_keys(self) -> None:
        engine = self._engine
        state = self.state
        if engine.workload.terms().converges:
            convergence = Convergence(engine, engine.workload.keys)
            state.reports["final_read"] = await convergence.run()
            state.is_settled = convergence.is_settled
            return
        if state.unread is None:
            state.unread = engine.workload.final_reads()
            keys = len(state.unread)
        else:
            keys = state.reports["final_read"]["keys"]
        await self._read(state.unread, keys, engine.program["final_read_timeout_s"])

    async def _read(self, reads: list[Read], keys: int, timeout_s: float) -> None:
        """Send some final reads; the other `keys` have been read."""
        unread = await FinalRead(self._engine, reads, timeout_s).run()
        names = sorted(f"{key} ({client[0]})" if client else key for _f, key, *client in unread)
        self.state.reports["final_read"] = {"keys": keys, "read": keys - len(names), "unread": names}
        self.state.unread = unread
        self.state.is_settled = not unread

    async def _await_recovery(self, probes: Probes, not_before_s: float) -> None:
        if self._learning:
            self._learning.cancel()
            await asyncio.wait([self._learning])
        await probes.close()
        from_s = max(self._engine.program["recovery"]["from_s"], not_before_s)
        recovery = Recovery(self._engine, probes, from_s)
        report = await recovery.run(self.state.is_settled)
        self.state.reports["recovery"] = report
        self.state.needs_recovery = not has_recovered(report)
        if recovery.rewritten:
            await self._read_back(recovery.rewritten)

    async def _read_back(self, rewritten: list[str]) -> None:
        """Repeat the final read for the rewritten keys, so that the checkers see those writes."""
        engine = self._engine
        state = self.state
        keys = state.reports["final_read"]["keys"]
        if engine.workload.terms().converges:
            convergence = Convergence(engine, rewritten)
            report = await convergence.run_again()
            state.reports["final_read"] = {**report, "keys": keys, "read": keys - len(report["unread"])}
            state.is_settled = convergence.is_settled
        else:
            reads = [read for read in engine.workload.final_reads() if read[1] in rewritten]
            await self._read(reads, keys, catch_up_s(engine.program))

    async def run_again(self) -> None:
        """Run the open stages with fresh deadlines."""
        await self.run(not_before_s=self._engine.now_ns() / NS)
