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
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from .answers import Answer
from .hosts import ANSWER_S, Host
from .session import FETCH_S


class ContainedHost(Host):
    """Wraps a host whose calls may hang, or read without end."""

    def __init__(self, host: Host):
        super().__init__(host.name, host.settings)
        self._host = host

    def ask(self, task: str, arguments: Mapping[str, Any], timeout_s: float = ANSWER_S) -> Answer:
        """Let the agent run a task."""
        try:
            return dict(call_in_child(lambda: self._host.ask(task, arguments), timeout_s))
        except OSError as error:
            return {"failed": True, "msg": str(error)}

    def read_clock(self) -> dict[str, float]:
        """Compare the host's clock with this machine's."""
        try:
            return dict(call_in_child(self._host.read_clock, ANSWER_S))
        except OSError as error:
            raise ValueError(str(error)) from None

    def fetch(self, run: str, target: Path) -> None:
        """Copy the packed records of a run to a file."""
        call_in_child(lambda: self._host.fetch(run, target), FETCH_S)

    def forget(self, run: str) -> None:
        """Remove the packed records of a run."""
        with contextlib.suppress(OSError):
            call_in_child(lambda: self._host.forget(run), ANSWER_S)


def call_in_child(function: Callable[[], Any], timeout_s: float) -> Any:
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
        waiting = select.poll()
        waiting.register(done, select.POLLIN)
        if not (in_time := waiting.poll(timeout_s * 1000)):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(child, signal.SIGKILL)
            os.kill(child, signal.SIGKILL)
        os.close(done)
        os.waitpid(child, 0)
        if not in_time:
            raise TimeoutError(f"it gave no answer within {timeout_s:g} s")
        outcome.seek(0)
        error, result = json.loads(outcome.read() or '["it gave no answer", null]')
    if error:
        raise OSError(error)
    return result


def _outcome_of(function: Callable[[], Any]) -> str:
    try:
        return json.dumps([None, function()])
    except Exception as error:
        return json.dumps([str(error) or type(error).__name__, None])
