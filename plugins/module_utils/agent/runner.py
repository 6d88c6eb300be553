# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The agent: carries out one run on one node, by its own clock and without the controller."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import os
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Optional

from ..checks import system
from ..linux import service_units
from ..linux.files import Lines, sync, write_json
from ..load.early_end import until_or_early_end
from ..run_clock import TOO_LATE, RunClock
from ..slowness import scaled
from . import checking, container_watch, enrolment, exits
from .comeback import recover_from_outage
from .cpu_readings import record_cpu
from .helpers import Helpers, end
from .ledger import OVER, STOPPED_EARLY, Ledger
from .lifecycle import FaultRun
from .lock import read_lock
from .staging import PROGRAM, await_program, read_staged
from .undo import UndoJournal

# Most faults start and end at whole seconds. Samples are taken halfway between, out of their way.
SAMPLE_OFFSET_S = 0.5
# Seconds between syncs of the records to disk: a power cut loses at most this much of them.
SYNC_EVERY_S = 1.0
# Seconds between two readings of the CPU time; a power cut loses the time since the last one.
CPU_EVERY_S = 2.3
# Overlapping faults each block a thread of their own.
THREADS = 64
# Seconds to wait at the end for space on a full disk, to write the records that are still in memory.
FLUSH_S = 10.0
# Seconds after which a stopped agent exits even if something hangs; its unit reverts what is left.
STOP_S = 15.0
# Seconds for a load generator to end before it is killed; the unit cannot end while it runs.
STOP_LOAD_S = 3.0
# Seconds for the monitor to query Prometheus after everything else has ended.
STOP_MONITOR_S = 12.0
# Seconds between thread switches in Python; the default, 5 ms, would make the times of faults inaccurate.
SWITCH_INTERVAL_S = 0.0005


def end_within(seconds: float) -> None:
    """Exit after this many seconds, even if blocked threads would keep the process alive."""
    timer = threading.Timer(seconds, os._exit, (1,))
    timer.daemon = True
    timer.start()


class Agent:
    """One node's part of a run. `program` is what the controller staged in `program.json`.

    `resumed` means that the node rebooted during the run: it goes on with the faults that its boot has
    restored, and with those that have not started yet.
    """

    def __init__(
        self, folder: Path, program: dict[str, Any], resumed: bool = False, helpers: Optional[Helpers] = None
    ):
        self.folder = folder
        self.helpers = helpers or Helpers(folder)
        self.program = program
        self.resumed = resumed
        self.clock = RunClock(program["start_wall_ns"])
        self.ledger = Ledger(folder / "ledger.jsonl", program["node"], self.clock)
        self.samples = Lines(folder / "samples.jsonl")
        self.sample_every_s: float = program.get("sample_every_s", 1.0)
        self.durable: bool = program.get("durable", True)
        """Whether the records must survive a power cut; an episode that plans none is void after one."""

    async def run(self) -> int:
        """Arm, carry out the plan and record its end; returns the exit status."""
        enrolment.require(self.program["testbed_id"])
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(THREADS))
        faults = [
            FaultRun(self.program["run"], fault, self.clock, self.ledger, UndoJournal(), self.sample_every_s)
            for fault in self.program["faults"]
        ]
        if self.resumed:
            faults = self._after_a_boot(faults)
        elif not self._arm():
            return 1
        container_watch.follow(self.folder, self.program.get("containers", ()), self.clock)
        stopped = await self._live(faults)
        if stopped and service_units.stopping():  # the plan is resumed after the reboot
            self.ledger.write("stopped", reason="the node is shutting down")
            self._flush()
            return 0
        if stopped:
            self.ledger.write("error", message=STOPPED_EARLY, lock=read_lock())
        self.ledger.write("end")
        self._flush()
        write_json(self.folder / "done.json", {"t_s": self.clock.now_s()}, durable=self.durable)
        return 0

    def _arm(self) -> bool:
        """Record and return whether this node is ready before the start instant."""
        ahead_s = -self.clock.now_s()
        if ahead_s < 0:
            self.ledger.write("error", message=TOO_LATE)
            write_json(
                self.folder / "armed.json",
                {"armed": False, "late_s": round(-ahead_s, 3)},
                durable=self.durable,
            )
            return False
        self.ledger.write("armed")
        write_json(
            self.folder / "armed.json", {"armed": True, "ahead_s": round(ahead_s, 3)}, durable=self.durable
        )
        return True

    def _after_a_boot(self, faults: list[FaultRun]) -> list[FaultRun]:
        """Record which faults the reboot interrupted; returns those that go on."""
        now_s = self.clock.now_s()
        self.ledger.write("resumed")
        begun = [fault for fault in faults if fault.start_s <= now_s and not fault.is_restored]
        over = self.ledger.faults_with(OVER)
        for fault in begun:
            if fault.fault_id not in over:
                fault.cut_short()
        return [fault for fault in faults if fault not in begun]

    def _flush(self) -> None:
        """Write all records to disk, waiting for space if it is full; raises OSError after `FLUSH_S`."""
        deadline = time.monotonic() + FLUSH_S
        while not (self.ledger.whole and self.samples.whole):
            try:
                self.ledger.flush()
                self.samples.flush()
            except OSError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.25)

    async def _live(self, faults: list[FaultRun]) -> bool:
        """Carry out the plan; returns whether the agent was told to stop before its end."""
        work = [
            self._mark_start(),
            self._sample(),
            self._sample_cpu(),
            self._end_of_load,
            self._disturb(faults),
            *(self._generate(load) for load in self.program["load"] if not self.resumed),
        ]
        if "checks" in self.program:
            work.append(checking.watch(self.program["checks"], self.ledger, self._end_of_load))
        stop = asyncio.Event()
        for number in (signal.SIGTERM, signal.SIGINT):
            asyncio.get_running_loop().add_signal_handler(number, self._stop_soon, stop)
        stopping = asyncio.ensure_future(stop.wait())
        syncing = asyncio.ensure_future(self._sync_records())
        noting = asyncio.ensure_future(self._note_main_exits())
        everything = asyncio.ensure_future(self._monitored(asyncio.gather(*work)))
        either: list[asyncio.Future[Any]] = [everything, stopping]
        await asyncio.wait(either, return_when=asyncio.FIRST_COMPLETED)
        if stop.is_set():
            everything.cancel()
            with contextlib.suppress(asyncio.CancelledError):
                await everything
        else:
            stopping.cancel()
            await everything
        syncing.cancel()
        noting.cancel()
        return stop.is_set()

    @functools.cached_property
    def _end_of_load(self) -> asyncio.Future[float]:
        """Resolves at the end of the load, to its time. It is the only task that looks for an early end."""
        return asyncio.ensure_future(until_or_early_end(self.clock, self.program["duration_s"], self.folder))

    async def _until(self, at_s: float) -> float:
        """Sleep until a time of the run, or until its load ends early; returns that time."""
        end = self._end_of_load
        while not end.done() and (left_s := at_s - self.clock.now_s()) > 0:
            await asyncio.wait([end], timeout=left_s)
        if end.done() and end.result() < self.program["duration_s"]:
            return min(at_s, end.result())
        await self.clock.until(at_s)
        return at_s

    async def _disturb(self, faults: list[FaultRun]) -> None:
        """Carry out the faults, then help the server if they included an outage."""
        await asyncio.gather(*map(self._live_fault, faults))
        if "after_outage" in self.program:
            recovery = self.program["after_outage"]
            recovery["from_s"] = await self._until(recovery["from_s"])
            await recover_from_outage(self.ledger, **recovery)

    async def _live_fault(self, fault: FaultRun) -> None:
        """Carry out a fault; a power cut soon after it must not lose its proof."""
        await fault.live(self.resumed)
        if "power_back_s" in self.program:
            with contextlib.suppress(OSError):
                await asyncio.to_thread(sync, self.ledger.path)

    @staticmethod
    def _stop_soon(stop: asyncio.Event) -> None:
        end_within(STOP_S)
        stop.set()

    async def _mark_start(self) -> None:
        await self.clock.until(0)
        if not self.resumed:
            self.ledger.write("start")

    async def _sample(self) -> None:
        """Record the status of this node's system once per interval."""
        if not self.program["systems"]:
            return
        name = self.program["systems"][0]
        at_s = max(0, self.clock.now_s() // self.sample_every_s) * self.sample_every_s + SAMPLE_OFFSET_S
        while at_s < self.program["duration_s"]:
            if await self._until(at_s) < at_s:
                return
            answer = await asyncio.to_thread(system.status, name, "episode" in self.program)
            self.samples.append({"node": self.program["node"], "t_s": at_s, **answer})
            at_s = round(at_s + self.sample_every_s, 3)

    async def _sample_cpu(self) -> None:
        """Record the CPU time of this host and of its machine, and the marks for exits, during the load."""
        at_s = max(0.0, self.clock.now_s())
        marks, is_first = Lines(self.folder / exits.MARKS), True
        while True:
            has_ended_early = await self._until(at_s) < at_s
            with contextlib.suppress(OSError, ValueError):
                if self.program["systems"]:
                    marks.append(exits.mark(self.clock, is_first, self.program.get("containers", ())))
                is_first = False
            with contextlib.suppress(OSError, ValueError):
                record_cpu(self.folder, self.ledger)
            if has_ended_early or at_s >= self.program["duration_s"]:
                return
            at_s = min(at_s + CPU_EVERY_S, self.program["duration_s"])

    async def _note_main_exits(self) -> None:
        if self.program["systems"]:
            await exits.note_main_exits(self.folder)

    async def _sync_records(self) -> None:
        """Sync the records to disk at regular intervals; disk errors are ignored."""
        while self.durable:
            await asyncio.sleep(SYNC_EVERY_S)
            of_exits = [
                self.folder / name for name in (exits.MARKS, exits.MAIN_EXITS, container_watch.EVENTS)
            ]
            for path in (self.folder, self.ledger.path, self.samples.path, *of_exits):
                with contextlib.suppress(OSError):
                    await asyncio.to_thread(sync, path)

    async def _monitored(self, work: asyncio.Future[Any]) -> None:
        """Carry out the plan, and run the monitor beside it if the plan has one for this host."""
        if "monitor" not in self.program or self.resumed:
            await work
            return
        monitor = await self.helpers.process("monitor")
        try:
            await work
        finally:
            await end(monitor, scaled(STOP_MONITOR_S))
        if monitor.returncode != 0:
            self.ledger.write("monitor", message=f"the monitor ended with status {monitor.returncode}")

    async def _generate(self, load: dict[str, Any]) -> None:
        """Run one load generator in its own process."""
        process = await self.helpers.process("load", load["generator"])
        try:
            status = await process.wait()
        except asyncio.CancelledError:
            await end(process, STOP_LOAD_S)
            raise
        if status != 0:
            self.ledger.write(
                "error", message=f"load generator {load['generator']} ended with status {status}"
            )


async def _carry_out(folder: Path, resumed: bool, helpers: Helpers) -> int:
    if not (folder / PROGRAM).exists():
        await helpers.prepare(read_staged(folder))
    return await Agent(folder, await_program(folder, "run"), resumed, helpers).run()


def main(folder: str, resumed: bool = False, helpers: Optional[Helpers] = None) -> int:
    """Run the agent of the run staged in `folder`."""
    sys.setswitchinterval(SWITCH_INTERVAL_S)
    return asyncio.run(_carry_out(Path(folder), resumed, helpers or Helpers(Path(folder))))
