# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A lasting session with a host's standing agent, through a child process such as ssh.

Every exchange has a deadline and a cap on its size, so a silent or hostile host holds up no other.
"""

from __future__ import annotations

import base64
import contextlib
import json
import os
import selectors
import subprocess
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import IO, Any, cast

from ...module_utils.clock_reading import compare_clock
from ..inputs.printable import printable
from ..records.node_archive import MOST_BYTES
from .answers import RETURNED, Answer, agent_failed, allowed, problem_of
from .hosts import ANSWER_S, Host, Settings

MOST_ANSWER_BYTES = 8 * 2**20
SSH_FAILED = 255
# Seconds for one reading of the clock, for fetching all records, and for a process to end after its output.
CLOCK_S, FETCH_S, EXIT_S = 60.0, 1800.0, 5.0


class Closed(Exception):
    """A session has ended."""


class Session:
    """One process that answers each line of its input with a JSON object on one line."""

    def __init__(self, command: Sequence[str | bytes]):
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, bufsize=0)
        streams = (self.process.stdin, self.process.stdout, self.process.stderr)
        self._input, self._output, self._errors = (cast(IO[bytes], stream).fileno() for stream in streams)
        os.set_blocking(self._input, False)
        self.last_words = b""
        """The end of what the process printed beside its answers."""

    def exchange(self, request: bytes, timeout_s: float) -> Any:
        """Send a line and return the answer; raises Closed, TimeoutError or ValueError."""
        deadline_s, received, left = time.monotonic() + timeout_s, bytearray(), MOST_ANSWER_BYTES
        with selectors.DefaultSelector() as selector:
            selector.register(self._input, selectors.EVENT_WRITE)
            selector.register(self._output, selectors.EVENT_READ)
            selector.register(self._errors, selectors.EVENT_READ)
            while self._output in selector.get_map():
                if time.monotonic() >= deadline_s:
                    raise TimeoutError(f"it gave no answer within {timeout_s:g} s")
                for key, _event in selector.select(deadline_s - time.monotonic()):
                    if key.fd == self._input:
                        data = request = self._send(request)
                    else:
                        data = os.read(key.fd, 2**16)
                        left -= len(data)
                        if left < 0:
                            raise ValueError(f"its answer is longer than {MOST_ANSWER_BYTES // 2**20} MiB")
                        if key.fd == self._errors:
                            self._note(data)
                        elif line := self._answer_in(received, data):
                            return json.loads(line)
                    if not data:
                        selector.unregister(key.fd)
        self._note(bytes(received))
        raise Closed

    def _send(self, request: bytes) -> bytes:
        """Write what fits, and return the rest."""
        try:
            return request[os.write(self._input, request) :]
        except BrokenPipeError:  # the end of the output follows
            return b""

    def _answer_in(self, received: bytearray, data: bytes) -> bytes:
        """Add data, and return the answer once it is whole. Login scripts and `become` print other lines."""
        received += data
        if b"\n" not in data:
            return b""
        *lines, received[:] = received.split(b"\n")
        answer = next((line for line in lines if line.startswith(b"{")), b"")
        self._note(b"" if answer else bytes(lines[-1]) + b"\n")
        return bytes(answer)

    def _note(self, data: bytes) -> None:
        self.last_words = (self.last_words + data)[-1000:]

    def close(self, patience_s: float = 0.0) -> int:
        """End the process, unless it ends by itself within `patience_s`; returns its exit status."""
        with self.process:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(patience_s)
            with contextlib.suppress(PermissionError):  # a local sudo ends with its input
                self.process.kill()
            os.set_blocking(self._errors, False)
            with contextlib.suppress(BlockingIOError):
                self._note(os.read(self._errors, 2**16))
        return self.process.returncode


class SessionHost(Host):
    """A host whose standing agent `command` starts. A session that has dropped is opened again."""

    def __init__(self, name: str, settings: Settings, command: Sequence[str | bytes], retries: int = 0):
        super().__init__(name, settings)
        self._command, self._retries = command, retries
        self._session: Session | None = None
        self._has_answered = False

    def connect(self) -> Session:
        """Open the session if there is none, without waiting for the host."""
        if self._session is None:
            self._session, self._has_answered = Session(self._command), False
        return self._session

    def close(self, patience_s: float = 0.0) -> int:
        """End the session, and so the standing agent; returns the exit status of the command."""
        session, self._session = self._session, None
        return session.close(patience_s) if session else 0

    def ask(self, task: str, arguments: Mapping[str, Any], timeout_s: float = ANSWER_S) -> Answer:
        """Let the agent run a task."""
        given = {"testbed_id": self.settings.testbed_id, **arguments}
        request = json.dumps({"module": task, "check": False, "arguments": given}).encode() + b"\n"
        retries = self._retries
        while True:
            session = self.connect()
            try:
                answer = allowed(session.exchange(request, timeout_s), RETURNED[task])
            except (TimeoutError, ValueError, RecursionError) as error:
                self.close()
                return {"failed": True, "msg": printable(error)}
            except Closed:
                status = self.close(EXIT_S)
            else:
                self._has_answered = True
                return answer
            if self._has_answered:  # the host has rebooted, or its agent was idle or replaced
                continue
            output = session.last_words.decode(errors="replace")
            if status != SSH_FAILED:
                return agent_failed(output)
            if retries == 0:
                return {"unreachable": True, "msg": printable(" ".join(output.split())[-300:], 300)}
            retries -= 1
            time.sleep(1)

    def read_clock(self) -> dict[str, float]:
        """Compare the host's clock with this machine's, by round trips to the standing agent."""

        def read_ns() -> int:
            answer = self.ask("clock", {}, CLOCK_S)
            wall_ns = answer.get("wall_ns")
            if not isinstance(wall_ns, int) or not 0 <= wall_ns < 10**19:
                raise ValueError(problem_of(answer) or "its answer is not a time")
            return wall_ns

        return compare_clock(read_ns)

    def fetch(self, run: str, target: Path) -> None:
        """Copy the packed records of a run to a file, piece by piece."""
        deadline_s = time.monotonic() + FETCH_S
        with target.open("wb") as file:
            while file.tell() <= MOST_BYTES:
                left_s = max(round(deadline_s - time.monotonic()), 0)
                answer = self.ask("fetch", {"run": run, "offset": file.tell()}, left_s)
                try:
                    if not file.write(base64.b64decode(answer["piece"])):
                        return
                except (KeyError, TypeError, ValueError):
                    raise OSError(problem_of(answer) or "it sent no archive") from None
        raise OSError(f"they are larger than {MOST_BYTES // 2**30} GiB")

    def forget(self, run: str) -> None:
        """Remove the packed records of a run."""
        self.ask("collected", {"run": run})
