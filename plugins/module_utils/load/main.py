# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run one generator's load program from the start instant to the summary."""

from __future__ import annotations

import asyncio
import contextlib
import gc
import json
import resource
import signal
import sys
import time
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple, Optional, Union

from ..linux.files import write_json
from ..workload import Workload, workload_class
from .aftermath import Aftermath, Outstanding
from .clients import load_client, numbering
from .early_end import EarlyEnd
from .engine import Engine, Facts
from .filler import with_sized_clients
from .pacing import wall_to_mono_ns
from .recorder import Recorder, summary
from .saved_state import discard_state, save_state
from .schedule import NS

Adapter = Union[str, Path, ModuleType]
FINISHED, STOPPED = 0, 1


class SavedRun(NamedTuple):
    """What a generator needs to go on in another process."""

    start_mono_ns: int
    workload_attributes: dict[str, Any]
    facts: Facts
    outstanding: Outstanding
    summary: dict[str, Any]


def run_load(
    program: dict[str, Any], start_wall_ns: int, out_dir: str, adapter: Adapter, resumable: bool = False
) -> int:
    """Run a load program; return 0 when it came to its end, 1 when SIGTERM or SIGINT ended it.

    `adapter` is the system's client module or its path. A `resumable` run saves its state for `resume_run`.
    """
    Path(out_dir).mkdir(parents=True, exist_ok=True)
    workload = _new_workload(program)
    recorder = Recorder(out_dir, program["generator"], start_wall_ns, sorted(workload.refusals))
    with contextlib.closing(recorder):
        run = _Run(program, workload, wall_to_mono_ns(start_wall_ns), Path(out_dir), recorder, adapter)
        return run.carry_out(resumable)


def resume_run(program: dict[str, Any], saved: SavedRun, out_dir: str, adapter: Adapter) -> int:
    """Repeat what a run had left open after its load, with fresh deadlines; returns as `run_load` does."""
    workload = _new_workload(program)
    vars(workload).update(saved.workload_attributes)
    discard_state(Path(out_dir), program["generator"])
    recorder = Recorder(out_dir, program["generator"], 0, (), written=saved.summary["history"])
    with contextlib.closing(recorder):
        run = _Run(program, workload, saved.start_mono_ns, Path(out_dir), recorder, adapter, saved)
        return run.carry_out(resumable=True)


def _new_workload(program: dict[str, Any]) -> Workload:
    chosen = workload_class(program["workload"], program["system"]).promising(program.get("promise"))
    workload = chosen(*numbering(program))
    workload.start(program["keys"])
    return workload


def allow_all_open_files() -> None:
    """Raise the soft limit on open files: a connection beyond it would look like an unreachable node."""
    _soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


class _Run:
    """The phases of one run: waiting, main, final, done; or stopped. A `saved` run starts at final."""

    def __init__(
        self,
        program: dict[str, Any],
        workload: Workload,
        start_mono_ns: int,
        out: Path,
        recorder: Recorder,
        adapter: Adapter,
        saved: Optional[SavedRun] = None,
    ) -> None:
        self.program = with_sized_clients(program)
        self.out = out
        self.recorder = recorder
        self.module = load_client(adapter)
        self.workload = workload
        self.start_mono_ns = start_mono_ns
        self.saved = saved
        self.phase = "final" if saved else "waiting"

    def carry_out(self, resumable: bool) -> int:
        """Run all phases in a new event loop, and return the exit status."""
        allow_all_open_files()
        if hasattr(self.module, "event_loop_policy"):
            asyncio.set_event_loop_policy(self.module.event_loop_policy())
        return asyncio.run(self._go(resumable))

    async def _go(self, resumable: bool) -> int:
        cpu_0 = time.process_time()
        facts = self.saved.facts if self.saved else None
        self.engine = Engine(
            self.program, self.module, self.workload, self.recorder, self.start_mono_ns, facts
        )
        self.aftermath = Aftermath(self.engine, self.saved.outstanding if self.saved else None)
        work = asyncio.ensure_future(self._work())
        _on_signals(work.cancel)
        ticker = asyncio.ensure_future(self._tick_each_second())
        gc.freeze()  # long-lived objects are not scanned during the run
        gc.set_threshold(20_000)  # nor are the operations in flight, again and again
        finished = await self._ended(work)
        ticker.cancel()
        self.recorder.flush()
        report = self._summary(finished, time.process_time() - cpu_0)
        write_json(self.out / f"load.{self.program['generator']}.json", report)
        if resumable and finished:
            self._save(report)
        self._progress()
        await self.engine.close()
        return FINISHED if finished else STOPPED

    async def _work(self) -> None:
        if self.saved:
            await self.aftermath.run_again()
            return
        self.aftermath.start_learning()
        await self.engine.run()
        self.phase = "final"
        await self.aftermath.run()

    def _summary(self, finished: bool, cpu_s: float) -> dict[str, Any]:
        engine = self.engine
        written = self.recorder.written
        reports = self.aftermath.state.reports
        if self.saved:
            return {
                **self.saved.summary,
                **reports,
                "finished": finished,
                "history": written,
                "asked_again": True,
            }
        generator = self.program["generator"]
        load = summary(generator, engine.drawn, engine.tally, cpu_s, reports["final_read"], finished, written)
        return {**load, **reports}

    def _save(self, report: dict[str, Any]) -> None:
        outstanding = self.aftermath.state
        saved = SavedRun(self.start_mono_ns, vars(self.workload), self.engine.facts, outstanding, report)
        save_state(self.out, self.program["generator"], saved if outstanding.is_open else None)

    async def _ended(self, work: asyncio.Task[None]) -> bool:
        try:
            await work
            self.phase = "done"
            return True
        except asyncio.CancelledError:
            self.phase = "stopped"
            self.engine.abandon()
            return False

    async def _tick_each_second(self) -> None:
        while True:
            if self.phase == "waiting" and self.engine.now_ns() >= 0:
                self.phase = "main"
            if self.phase == "main":
                self.engine.tally.end_second(round(self.engine.now_ns() / NS) - 1)
                self._heed_early_end()
            self._progress()
            self.engine.expire()
            now_s = self.engine.now_ns() / NS
            await asyncio.sleep(round(now_s) + 1.002 - now_s)  # a timer may ring a millisecond early

    def _heed_early_end(self) -> None:
        end = EarlyEnd.read(self.out)
        if end.at_s < self.program["duration_s"]:
            end.shorten_load(self.program)
            self.engine.end_at(round(end.at_s * NS))

    def _progress(self) -> None:
        if self.saved:  # the figures are those of the load
            return
        progress = self.engine.tally.progress(self.engine.now_ns() / NS, self.phase)
        write_json(self.out / f"progress.{self.program['generator']}.json", progress)


def _on_signals(stop: Any) -> None:
    """End cleanly on SIGTERM and SIGINT, where this thread may handle signals."""
    loop = asyncio.get_running_loop()
    for number in (signal.SIGTERM, signal.SIGINT):
        with contextlib.suppress(ValueError, RuntimeError, NotImplementedError):
            loop.add_signal_handler(number, stop)


def main(arguments: list[str]) -> int:
    """Run `program.json start_wall_ns out_dir adapter.py`."""
    program, start_wall_ns, out_dir, adapter = arguments
    return run_load(json.loads(Path(program).read_text("utf-8")), int(start_wall_ns), out_dir, adapter)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
