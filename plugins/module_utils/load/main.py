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
from typing import Any, Union

from ..linux.files import write_json
from ..workload import Workload, workload_class
from .clients import load_client, numbering
from .convergence import Convergence
from .earlier import EarlierRead
from .engine import Engine
from .filler import with_sized_clients
from .final import NOTHING, FinalRead
from .pacing import wall_to_mono_ns
from .recorder import Recorder, summary
from .recovery import Recovery
from .schedule import NS

Adapter = Union[str, Path, ModuleType]
FINISHED, STOPPED = 0, 1


def run_load(program: dict[str, Any], start_wall_ns: int, out_dir: str, adapter: Adapter) -> int:
    """Run a load program; return 0 when it came to its end, 1 when SIGTERM or SIGINT ended it.

    `adapter` is the system's client module or its path.
    """
    Path(out_dir).mkdir(parents=True, exist_ok=True)
    chosen = workload_class(program["workload"], program["system"]).promising(program.get("promise"))
    workload = chosen(*numbering(program))
    workload.start(program["keys"])
    recorder = Recorder(out_dir, program["generator"], start_wall_ns, sorted(workload.refusals))
    try:
        allow_all_open_files()
        run = _Run(with_sized_clients(program), workload, start_wall_ns, Path(out_dir), recorder, adapter)
        if hasattr(run.module, "event_loop_policy"):
            asyncio.set_event_loop_policy(run.module.event_loop_policy())
        return asyncio.run(run.go())
    finally:
        recorder.close()


def allow_all_open_files() -> None:
    """Raise the soft limit on open files: a connection beyond it would look like an unreachable node."""
    _soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


class _Run:
    """The phases of one run: waiting, main, final, done; or stopped."""

    def __init__(
        self,
        program: dict[str, Any],
        workload: Workload,
        start_wall_ns: int,
        out: Path,
        recorder: Recorder,
        adapter: Adapter,
    ) -> None:
        self.program, self.out, self.recorder = program, out, recorder
        self.module = load_client(adapter)
        self.workload = workload
        self.start_mono_ns = wall_to_mono_ns(start_wall_ns)
        self.phase, self.final = "waiting", dict(NOTHING)
        self.later: dict[str, Any] = {}
        """The reports of what follows the final read."""

    async def go(self) -> int:
        """Run all phases."""
        cpu_0 = time.process_time()
        self.engine = Engine(self.program, self.module, self.workload, self.recorder, self.start_mono_ns)
        work = asyncio.ensure_future(self._work())
        _on_signals(work.cancel)
        ticker = asyncio.ensure_future(self._tick_each_second())
        gc.freeze()  # long-lived objects are not scanned during the run
        gc.set_threshold(20_000)  # nor are the operations in flight, again and again
        finished = await self._ended(work)
        ticker.cancel()
        self.recorder.flush()
        generator, cpu_s = self.program["generator"], time.process_time() - cpu_0
        report = summary(
            generator,
            self.engine.drawn,
            self.engine.tally,
            cpu_s,
            self.final,
            finished,
            self.recorder.written,
        )
        write_json(self.out / f"load.{generator}.json", {**report, **self.later})
        self._progress()
        await self.engine.close()
        return FINISHED if finished else STOPPED

    async def _work(self) -> None:
        recovery = Recovery(self.engine) if "recovery" in self.program else None
        await self.engine.run()
        self.phase = "final"
        final_read = Convergence if self.workload.terms().converges else FinalRead
        self.final = await final_read(self.engine, self.engine.drawn).run()
        if recovery:
            self.later["recovery"] = await recovery.run()
        if "earlier" in self.program and not self.final["unread"]:
            self.later["earlier"] = await EarlierRead(self.engine).run()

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
            self._progress()
            self.engine.expire()
            now_s = self.engine.now_ns() / NS
            await asyncio.sleep(round(now_s) + 1.002 - now_s)  # a timer may ring a millisecond early

    def _progress(self) -> None:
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
