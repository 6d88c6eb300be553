# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The processes that work beside a run's agent: its load generators and its monitor."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import sys
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable, Optional, Union

from ..paths import AGENT
from .staging import POLL_S, Program, ready_file


def fork(work: Callable[[], int]) -> int:
    """Return the pid of a new process that exits with the result of `work`."""
    if pid := os.fork():
        return pid
    status = 1
    try:
        status = work()
        sys.stdout.flush()
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(status)


class Forked:
    """A forked child, with the methods of asyncio's processes."""

    def __init__(self, pid: int):
        self._pid, self._ended = pid, ThreadPoolExecutor(1).submit(os.waitpid, pid, 0)

    @property
    def returncode(self) -> Optional[int]:
        """The exit status; None while the child runs."""
        return os.waitstatus_to_exitcode(self._ended.result()[1]) if self._ended.done() else None

    async def wait(self) -> Optional[int]:
        """Wait for the child's end, and return its exit status."""
        await asyncio.shield(asyncio.wrap_future(self._ended))
        return self.returncode

    def send_signal(self, number: int) -> None:
        """Signal the child unless it has ended."""
        if not self._ended.done():
            os.kill(self._pid, number)


Process = Union[asyncio.subprocess.Process, Forked]


class Helpers:
    """Starts each helper once: while the run is staged, or else when the agent needs it."""

    def __init__(self, folder: Path, started: Optional[dict[tuple[str, ...], Process]] = None):
        self.folder = folder
        self._started = started or {}

    async def process(self, verb: str, *arguments: str) -> Process:
        """Return the process that runs a verb of the agent."""
        if (verb, *arguments) not in self._started:
            self._started[(verb, *arguments)] = await asyncio.create_subprocess_exec(
                sys.executable, str(AGENT), verb, str(self.folder), *arguments
            )
        return self._started[(verb, *arguments)]

    async def prepare(self, program: Program) -> None:
        """Start the helpers of a program, and wait until each is ready or has ended."""
        for load in program["load"]:
            await self.process("load", load["generator"])
        if "monitor" in program:
            await self.process("monitor")
        for name, process in self._started.items():
            while process.returncode is None and not ready_file(self.folder, *name).exists():
                await asyncio.sleep(POLL_S)


async def end(process: Process, patience_s: float) -> None:
    """Terminate a process, and kill it if it does not end in time."""
    with contextlib.suppress(ProcessLookupError):
        process.send_signal(signal.SIGTERM)
    with contextlib.suppress(asyncio.TimeoutError):
        await asyncio.wait_for(process.wait(), patience_s)
    if process.returncode is None:
        process.send_signal(signal.SIGKILL)
        await process.wait()
