# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make each call to a host in a child process, so that it has a deadline and memory of its own."""

from __future__ import annotations

import contextlib
import json
import os
import select
import signal
import tempfile
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from . import patience
from .answers import Answer
from .hosts import ANSWER_S, FETCH_S, Host
from .logins import Logins


class ContainedHost(Host):
    """Wraps a host whose calls may hang, or read without end. Each call may have to log in."""

    def __init__(self, host: Host, logins: Logins, interrupted: Callable[[], bool]):
        super().__init__(host.name, host.settings)
        self._host, self._logins, self._interrupted = host, logins, interrupted
        self._is_alive = False
        """Whether the host has answered a call that began after the interrupt."""

    def _call(self, task: str, function: Callable[[], Any], timeout_s: float) -> Any:
        """Make a call. There is no heartbeat, so after an interrupt the host must first answer quickly."""

        def limit_s() -> float:
            is_hurried = self._interrupted() and not self._is_alive
            return min(timeout_s, patience.silence_s(task, False, True)) if is_hurried else timeout_s

        is_late = self._interrupted()
        with self._logins.turn():
            result = call_in_child(function, limit_s)
        self._is_alive = is_late and not (result or {}).get("unreachable")
        return result

    def ask(self, task: str, arguments: Mapping[str, Any], timeout_s: float = ANSWER_S) -> Answer:
        """Let the agent run a task."""
        try:
            return dict(self._call(task, lambda: self._host.ask(task, arguments), timeout_s))
        except OSError as error:
            return {"failed": True, "msg": str(error)}

    def read_clock(self) -> dict[str, float]:
        """Compare the host's clock with this machine's."""
        try:
            return dict(self._call("clock", self._host.read_clock, ANSWER_S))
        except OSError as error:
            raise ValueError(str(error)) from None

    def fetch(self, run: str, target: Path) -> None:
        """Copy the packed records of a run to a file."""
        self._call("fetch", lambda: self._host.fetch(run, target), FETCH_S)

    def forget(self, run: str) -> None:
        """Remove the packed records of a run."""
        with contextlib.suppress(OSError):
            self._call("collected", lambda: self._host.forget(run), ANSWER_S)


def call_in_child(function: Callable[[], Any], limit_s: Callable[[], float]) -> Any:
    """Return a function's result, which must be JSON; raises OSError if it fails or takes too long."""
    with tempfile.TemporaryFile("w+", encoding="utf-8") as outcome:
        done, signal_done = os.pipe()
        if (child := os.fork()) == 0:
            try:
                os.setpgid(0, 0)
                print(_outcome_of(function), file=outcome, flush=True)
            finally:
                os.write(signal_done, b"\n")
                os._exit(0)
        os.close(signal_done)
        if not (in_time := _becomes_readable(done, limit_s)):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(child, signal.SIGKILL)
            os.kill(child, signal.SIGKILL)
        os.close(done)
        os.waitpid(child, 0)
        if not in_time:
            raise TimeoutError(f"it gave no answer within {limit_s():g} s")
        outcome.seek(0)
        error, result = json.loads(outcome.read() or '["it gave no answer", null]')
    if error:
        raise OSError(error)
    return result


def _becomes_readable(descriptor: int, limit_s: Callable[[], float]) -> bool:
    waiting, began_s = select.poll(), time.monotonic()
    waiting.register(descriptor, select.POLLIN)
    while not waiting.poll(patience.HEED_S * 1000):
        if time.monotonic() - began_s >= limit_s():
            return False
    return True


def _outcome_of(function: Callable[[], Any]) -> str:
    try:
        return json.dumps([None, function()])
    except Exception as error:
        return json.dumps([str(error) or type(error).__name__, None])
