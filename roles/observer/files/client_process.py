# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One process of a user's client program: a JSON line for each request, and one for each answer.

Threads do the waiting, because a process outlives the event loop of a health check.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
import threading
import time
from concurrent.futures import Future
from queue import SimpleQueue
from typing import IO, Any, Optional

from ....plugins.module_utils.load.client_settings import PROGRAM
from ....plugins.module_utils.load.client_variables import without_values

LONGEST_LINE = 2**24
KEPT_ERROR_BYTES = 4096
EXIT_S = 0.3
"""Time for a program to exit after its output has ended."""
# The line of a stack trace that names the error.
CAUSE = re.compile(r"(?i)^(?!\s).*(error|exception|panic|fatal)")
# Ends the program's process group when its own input closes, so also when the testbed's process is killed.
GUARD = 'read -r _; kill -s KILL -- "-$0"'

Answer = dict[str, Any]


def parse_answer(line: bytes) -> Optional[Answer]:
    """Return the answer in a line; None if the line is garbage."""
    try:
        answer = json.loads(line, parse_constant=int)
        has_keys = type(answer["id"]) is int and answer["type"] in ("ok", "fail", "info")
    except (ValueError, TypeError, KeyError, RecursionError):
        return None
    return answer if has_keys else None


class Process:
    """A running program; raises OSError if it cannot be started. After its end, `problem` is the reason."""

    def __init__(self, command: list[str], folder: str, environment: dict[str, str]) -> None:
        pipe = subprocess.PIPE
        self._child = subprocess.Popen(
            command, stdin=pipe, stdout=pipe, stderr=pipe, start_new_session=True,
            cwd=folder if os.access(folder, os.X_OK) else None, env={**os.environ, **environment},
        )  # fmt: skip
        self._guard = subprocess.Popen(
            ["/bin/sh", "-c", GUARD, str(self._child.pid)],
            stdin=pipe, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True,
        )  # fmt: skip
        self.problem, self.started_s, self._last_answered, self._errors = "", time.monotonic(), 0, b""
        self._lock, self._ids = threading.Lock(), itertools.count(1)
        self._open: dict[int, tuple[float, Future[Answer]]] = {}
        self._requests: SimpleQueue[bytes] = SimpleQueue()
        self._error_reader = threading.Thread(
            target=self._read_errors, args=[self._child.stderr], daemon=True
        )
        self._error_reader.start()
        threading.Thread(target=self._read, args=[self._child.stdout], daemon=True).start()
        threading.Thread(target=self._write, args=[self._child.stdin], daemon=True).start()

    @property
    def behind_s(self) -> float:
        """The age of the oldest request that the program may not have read: it has answered no later one."""
        unread = self._open.get(self._last_answered + 1)
        return time.monotonic() - unread[0] if unread else 0.0

    def ask(self, request: dict[str, Any]) -> Future[Answer]:
        """Send a request. If the program ends without an answer, the outcome is unknown."""
        answer: Future[Answer] = Future()
        answer.set_running_or_notify_cancel()  # a request cannot be taken back
        with self._lock:
            if self.problem:
                answer.set_result({"type": "info", "error": self.problem})
                return answer
            number = next(self._ids)
            self._open[number] = time.monotonic(), answer
        self._requests.put(json.dumps({"id": number, **request}).encode() + b"\n")
        return answer

    def end(self, problem: str) -> None:
        """Kill the program with its children."""
        with self._lock:
            if self.problem:
                return
            self.problem, unanswered, self._open = f"{PROGRAM} {problem}", self._open, {}
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._child.pid, signal.SIGKILL)
        self._requests.put(b"")
        for _sent_s, answer in unanswered.values():
            answer.set_result({"type": "info", "error": self.problem})

    def _write(self, stream: IO[bytes]) -> None:
        with contextlib.suppress(OSError), stream:  # the reader reports the end
            while line := self._requests.get():
                stream.write(line)
                stream.flush()

    def _read_errors(self, stream: IO[bytes]) -> None:
        with stream:
            while piece := os.read(stream.fileno(), KEPT_ERROR_BYTES):
                self._errors = (self._errors + piece)[-KEPT_ERROR_BYTES:]

    def _read(self, stream: IO[bytes]) -> None:
        with stream:
            while (line := stream.readline(LONGEST_LINE)) and (line.isspace() or self._deliver(line)):
                pass
        self.end(f"printed no answer to an open request: {_text(line)[:80]}" if line else self._last_words())
        self._guard.kill()
        self._guard.communicate()
        self._child.wait()

    def _deliver(self, line: bytes) -> bool:
        answer = parse_answer(line)
        with self._lock:
            if answer is None or answer["id"] not in self._open:
                return False
            self._last_answered = max(self._last_answered, answer["id"])
            self._open.pop(answer["id"])[1].set_result(answer)
        return True

    def _last_words(self) -> str:
        try:
            status = self._child.wait(EXIT_S)
        except subprocess.TimeoutExpired:
            return "closed its output"
        self._error_reader.join(EXIT_S)
        lines = _text(self._errors).splitlines()
        causes = [line for line in lines if CAUSE.search(line)] or lines
        return ": ".join([f"ended with status {status}", *causes[-1:]])


def _text(output: bytes) -> str:
    return without_values(output.decode(errors="replace")).strip()
