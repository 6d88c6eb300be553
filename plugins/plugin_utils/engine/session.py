# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A lasting session with a host's standing agent, through a child process such as ssh.

Every exchange has a deadline and a cap on its size, so a silent or hostile host holds up no other.
"""

from __future__ import annotations

import contextlib
import json
import os
import selectors
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from typing import IO, Any, cast

from ...module_utils.agent.heartbeat import BEAT
from .patience import HEED_S

MOST_ANSWER_BYTES = 8 * 2**20
# Seconds for a process to end after its output.
EXIT_S = 5.0
GREET = r"printf '\nfoundation-testbed-session %s\n' $$"
"""The first command of a session. What comes before its line is from login scripts and `become`."""
_GREETING = b"foundation-testbed-session "


class Closed(Exception):
    """A session has ended."""


class Silent(Exception):
    """A host has sent nothing for too long, not even a heartbeat."""


class Session:
    """One process that greets, and then answers each line of its input with a JSON object on one line."""

    def __init__(self, command: Sequence[str | bytes]):
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, bufsize=0)
        self._pipes = cast(list[IO[bytes]], [self.process.stdin, self.process.stdout, self.process.stderr])
        self._input, self._output, self._errors = (each.fileno() for each in self._pipes)
        os.set_blocking(self._input, False)
        self._received = bytearray(b"\n")
        self.agent_pid: int | None = None
        """The process on the host, once it has greeted."""
        self.has_answered = False
        self.last_words = b""
        """The end of what the process printed beside its answers."""

    def await_greeting(self, timeout_s: float, silence_s: Callable[[], float]) -> None:
        """Wait for the end of the login; raises as `exchange` does."""
        if self.agent_pid is None:
            self.agent_pid = int(self._await_line(_GREETING, b"", timeout_s, silence_s)[len(_GREETING) :])

    def exchange(self, request: bytes, timeout_s: float, silence_s: Callable[[], float]) -> Any:
        """Send a line and return the answer; raises Closed, Silent, TimeoutError or ValueError."""
        answer = json.loads(self._await_line(b"{", request, timeout_s, silence_s))
        self.has_answered = True
        return answer

    def _await_line(
        self, start: bytes, request: bytes, timeout_s: float, silence_s: Callable[[], float]
    ) -> bytes:
        """Send a request, and return the next line with this start."""
        left, line = MOST_ANSWER_BYTES, self._take_line(start)
        with selectors.DefaultSelector() as selector:
            selector.register(self._input, selectors.EVENT_WRITE)
            selector.register(self._output, selectors.EVENT_READ)
            selector.register(self._errors, selectors.EVENT_READ)
            ready = _ready_pipes(selector, timeout_s, silence_s)
            while not line and self._output in selector.get_map():
                if (pipe := next(ready)) == self._input:
                    data = request = self._send(request)
                else:
                    data = self._receive(pipe)
                    if (left := left - len(data)) < 0:
                        raise ValueError(f"its answer is longer than {MOST_ANSWER_BYTES // 2**20} MiB")
                    line = self._take_line(start) if b"\n" in data else b""
                if not data:
                    selector.unregister(pipe)
        if not line:
            self._note(bytes(self._received))
            raise Closed
        return line

    def _send(self, request: bytes) -> bytes:
        """Write what fits, and return the rest."""
        try:
            return request[os.write(self._input, request) :]
        except BrokenPipeError:  # the end of the output follows
            return b""

    def _receive(self, source: int) -> bytes:
        data = os.read(source, 2**16)
        if source == self._errors:
            self._note(data.replace(BEAT, b""))
        else:
            self._received += data
        return data

    def _take_line(self, start: bytes) -> bytes:
        """Return the next line with this start once it is whole, and drop the lines before it."""
        found = self._received.find(b"\n" + start)
        before = found if found >= 0 else self._received.rfind(b"\n")
        self._note(bytes(self._received[:before]).rstrip())
        del self._received[:before]
        end = max(self._received.find(b"\n", 1), 0)
        line = bytes(self._received[1:end])
        del self._received[:end]
        return line

    def _note(self, data: bytes) -> None:
        self.last_words = (self.last_words + data)[-1000:]

    def close(self, patience_s: float = 0.0) -> int | None:
        """End the process, unless it ends by itself within `patience_s`; returns its exit status."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(patience_s)
        with contextlib.suppress(PermissionError):  # a local sudo ends with its input
            self.process.kill()
        os.set_blocking(self._errors, False)
        with contextlib.suppress(BlockingIOError):
            self._receive(self._errors)
        for pipe in self._pipes:
            pipe.close()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(EXIT_S)
        return self.process.returncode


def _ready_pipes(
    selector: selectors.BaseSelector, timeout_s: float, silence_s: Callable[[], float]
) -> Iterator[int]:
    """Yield each pipe as it becomes ready; raises Silent or TimeoutError."""
    began_s = heard_s = time.monotonic()
    while time.monotonic() - began_s < timeout_s:
        if events := selector.select(HEED_S):
            heard_s = time.monotonic()
            yield from (key.fd for key, _event in events)
        elif (silent_s := time.monotonic() - heard_s) >= silence_s():
            raise Silent(f"it was silent for {silent_s:.0f} s")
    raise TimeoutError(f"it gave no answer within {timeout_s:g} s")
