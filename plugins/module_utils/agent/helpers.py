# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The processes that work beside a run's agent: its load generators and its monitor."""

from __future__ import annotations

import asyncio
import contextlib
import sys
from pathlib import Path

from ..paths import AGENT
from .staging import POLL_S, Program, ready_file


class Helpers:
    """Starts each helper once: while the run is staged, or else when the agent needs it."""

    def __init__(self, folder: Path):
        self.folder = folder
        self._started: dict[tuple[str, ...], asyncio.subprocess.Process] = {}

    async def process(self, verb: str, *arguments: str) -> asyncio.subprocess.Process:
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


async def end(process: asyncio.subprocess.Process, patience_s: float) -> None:
    """Terminate a process, and kill it if it does not end in time."""
    with contextlib.suppress(ProcessLookupError):
        process.terminate()
    with contextlib.suppress(asyncio.TimeoutError):
        await asyncio.wait_for(process.wait(), patience_s)
    if process.returncode is None:
        process.kill()
        await process.wait()
