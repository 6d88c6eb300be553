# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The process in which a suite's runs use the engine. If it crashes or hangs, the next run gets a new one."""

from __future__ import annotations

import contextlib
import multiprocessing
import os
import signal
import time
import traceback
from collections.abc import Callable
from contextlib import AbstractContextManager
from multiprocessing.connection import Connection
from typing import Any

from ..engine.user import Output

Runner = Callable[[Any], int]
"""Carries out one job, and returns its exit status."""
CRASHED = 250
"""Ansible's own status for an unexpected error."""


class PipeOutput:
    """Sends output to the parent process; a run goes on if the parent is gone."""

    def __init__(self, pipe: Connection):
        self._pipe, self.verbosity = pipe, 0
        # The default context would start a process that keeps track of the lock's name.
        self._lock = multiprocessing.get_context("fork").Lock()

    def send(self, kind: str, value: object) -> None:
        """Send one message; any thread may do so."""
        with self._lock, contextlib.suppress(OSError):
            self._pipe.send((kind, value))

    def display(self, msg: str, *, screen_only: bool = False, newline: bool = True) -> None:
        """Show a text."""
        self.send("display", msg)

    def warning(self, msg: str) -> None:
        """Show a warning."""
        self.send("warning", msg)


class EngineProcess:
    """A forked process that enters `opened` once, and then carries out one job after the other."""

    def __init__(self, opened: Callable[[Output], AbstractContextManager[Runner]], output: Output):
        self._opened, self._output = opened, output
        self._running: tuple[int, Connection] | None = None

    def run(self, job: Any, limit_s: float) -> int:
        """Carry out a job and show its output; returns its status, or that of the process if it ends."""
        _pid, pipe = self._running = self._running or self._fork()
        deadline_s = time.monotonic() + limit_s
        with contextlib.suppress(EOFError, OSError):
            pipe.send(job)
            while pipe.poll(max(deadline_s - time.monotonic(), 0)):
                kind, value = pipe.recv()
                if kind == "status":
                    return int(value)
                getattr(self._output, kind)(value)
        return self.end()

    def end(self) -> int:
        """Kill the process with all that it has started; returns its exit status."""
        if self._running is None:
            return 0
        (pid, pipe), self._running = self._running, None
        with contextlib.suppress(ProcessLookupError):
            os.killpg(pid, signal.SIGKILL)
        os.kill(pid, signal.SIGKILL)
        pipe.close()
        return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])

    def _fork(self) -> tuple[int, Connection]:
        near, far = multiprocessing.Pipe()
        if pid := os.fork():
            far.close()
            return pid, near
        try:
            near.close()
            os.setsid()
            self._serve(far, PipeOutput(far))
        finally:
            os._exit(CRASHED)

    def _serve(self, pipe: Connection, output: PipeOutput) -> None:
        try:
            with contextlib.suppress(EOFError), self._opened(output) as runner:
                while True:
                    output.send("status", runner(pipe.recv()))
        except Exception:
            output.warning(f"The run failed: {traceback.format_exc()}")
