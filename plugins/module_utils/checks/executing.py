# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a user's command within limits: in this node's container if it has one, or else on the host."""

from __future__ import annotations

import contextlib
import os
import selectors
import signal
import subprocess
import tempfile
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Callable, NamedTuple, Optional

from ..load.client_variables import variable, without_values
from ..oci.entering import exec_words
from ..oci.installed import main_process, spec_of
from ..paths import AGENT
from ..workload import COLLECTION
from .sighting import MOST_OUTPUT

MOST_COMMANDS = 64
"""The most users of a load on one host."""
POLL_S = 0.05
# Seconds from SIGTERM to SIGKILL.
GRACE_S = 2.0
STOPPED, NOT_STARTED = "it was stopped at the end", "it could not be started"
PASSWORD = "TESTBED_PASSWORD"
Stop = Callable[[], bool]


class Ended(NamedTuple):
    """How a command has ended. Without a `status`, `cause` says why it did not end by itself."""

    status: Optional[int]
    output: str = ""
    errors: str = ""
    lines: int = 0
    cause: str = ""
    is_cut: bool = False
    """Whether the middle of the output was left out."""

    @property
    def words(self) -> str:
        """The cause or the status, with the last line that the command wrote."""
        last = (self.errors.strip() or self.output.strip()).rpartition("\n")[2][-200:]
        return (self.cause or f"exit status {self.status}") + f": {last}" * bool(last)


class _Kept:
    """The start and the end of a stream, and the number of its lines."""

    def __init__(self, limit: int = MOST_OUTPUT) -> None:
        self._limit = limit
        self._data = bytearray()
        self.lines = 0
        self.is_cut = False

    def add(self, piece: bytes) -> None:
        self._data += piece
        self.lines += piece.count(b"\n")
        if len(self._data) > self._limit:
            half = self._limit // 2
            self._data[half - 5 : -half] = b"\n...\n"
            self.is_cut = True

    @property
    def text(self) -> str:
        return str(without_values(self._data.decode(errors="replace")))


def password_environment(part: Mapping[str, Any]) -> dict[str, str]:
    """Return the variable with the password of a load or a check, if that has one; raises LookupError."""
    return {PASSWORD: variable(part["password_variable"])} if part.get("password_variable") else {}


def execute(
    system: str,
    command: Sequence[str],
    variables: Mapping[str, str],
    timeout_s: float,
    stop: Stop = bool,
    max_output: int = MOST_OUTPUT,
) -> Ended:
    """Run a command until it ends, its time is up, or `stop` returns true. What it has started ends too."""
    is_inside, container = bool(spec_of(system)), main_process()
    if is_inside and not container:
        return Ended(None, cause="its container is not running")
    try:
        with tempfile.TemporaryDirectory(dir="/run", prefix="testbed-command-") as folder:
            pid_file = Path(folder, "pid")
            words = _inside(command, variables, pid_file) if is_inside else _on_host(system, command)
            # Every user can read the arguments of a process, but not its environment.
            own = {} if is_inside else variables
            running = Running(words, timeout_s, pid_file=pid_file, max_output=max_output, variables=own)
            ended = running.wait(stop)
            if is_inside and not pid_file.exists():
                ended = ended._replace(status=None, cause=ended.cause or NOT_STARTED)
    except OSError as error:
        return Ended(None, cause=NOT_STARTED, errors=str(error))
    if container and ended.status != 0 and _has_died(container.pid):
        return ended._replace(status=None, cause="its container has stopped")
    return ended


def _has_died(pid: int) -> bool:
    """Return whether a process has ended, or has given up its memory on the way there."""
    with contextlib.suppress(OSError):
        return Path(f"/proc/{pid}/statm").read_bytes().startswith(b"0 ")
    return True


def _inside(command: Sequence[str], variables: Mapping[str, str], pid_file: Path) -> list[str]:
    return exec_words(command, variables, pid_file.with_name("process.json"), f"--pid-file={pid_file}")


def _on_host(system: str, command: Sequence[str]) -> list[str]:
    folder = AGENT.joinpath(*COLLECTION.split("."), "roles", system, "files")
    return ["env", f"--chdir={folder}", "HOME=/root", *command]


class Running:
    """A command in a session of its own: the one runner of all commands in `system.yml`.

    `wait` collects its output, and ends it when its time is up. `timeout` does that if this process dies.
    A load or a check runs without the agent's priority, and whatever it has started ends with it.
    An operator's command (`is_operators`) may start a server, so its children stay if it ends by itself.
    """

    def __init__(
        self,
        words: Sequence[str],
        timeout_s: float,
        is_operators: bool = False,
        folder: Optional[str] = None,
        pid_file: Optional[Path] = None,
        max_output: int = MOST_OUTPUT,
        variables: Optional[Mapping[str, str]] = None,
    ):
        """Start the command; raises OSError. `pid_file` will name its process in a container."""
        self._timeout_s = timeout_s
        self._deadline_s = time.monotonic() + timeout_s
        self._is_operators = is_operators
        self._pid_file = pid_file
        self._output = _Kept(max_output)
        self._errors = _Kept()
        self._cause = ""
        priority = [] if is_operators else ["nice", f"--adjustment={max(-os.nice(0), 0)}"]
        self._process = subprocess.Popen(
            [*priority, "timeout", "-k1", f"{timeout_s + 2 * GRACE_S:.3f}", *words],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            cwd=folder, env={**os.environ, **(variables or {})}, start_new_session=True,
        )  # fmt: skip
        self.pid = self._process.pid

    def so_far(self) -> Ended:
        """Return the output until now; the status is None while the command runs."""
        status = None if self._cause else self._process.poll()
        output = self._output
        return Ended(status, output.text, self._errors.text, output.lines, self._cause, output.is_cut)

    def wait(self, stop: Stop = bool) -> Ended:
        """Wait until the command ends, its time is up, or `stop` returns true."""
        with self._process as process, selectors.DefaultSelector() as streams:
            for stream, kept in ((process.stdout, self._output), (process.stderr, self._errors)):
                streams.register(stream or 0, selectors.EVENT_READ, kept)
            while process.poll() is None and not (self._cause and self._is_overdue()):
                if not self._cause and (stop() or self._is_overdue()):
                    self._cause = STOPPED if stop() else f"it took more than {self._timeout_s:g} s"
                    self._deadline_s = time.monotonic() + GRACE_S
                    _signal(self.pid, self._pid_file, signal.SIGTERM)
                _read(streams, POLL_S if streams.get_map() else POLL_S / 10)
            if self._is_operators and not self._cause:
                while streams.get_map() and not self._is_overdue():  # its children may still be at work
                    _read(streams, POLL_S)
            else:
                _signal(self.pid, self._pid_file, signal.SIGKILL)
                _read(streams, 0)
        return self.so_far()

    def _is_overdue(self) -> bool:
        return time.monotonic() > self._deadline_s


def run_step(words: Sequence[str], timeout_s: float) -> Ended:
    """Run an operator's command on this node, and return how it has ended; never raises."""
    try:
        return Running(words, timeout_s, is_operators=True).wait()
    except (OSError, ValueError) as error:
        return Ended(None, cause=NOT_STARTED, errors=str(error))


def _read(streams: selectors.BaseSelector, wait_s: float) -> None:
    for key, _events in streams.select(wait_s):
        if piece := os.read(key.fd, 2**16):
            key.data.add(piece)
        else:
            streams.unregister(key.fileobj)


def _signal(own: int, pid_file: Optional[Path], number: int) -> None:
    """Signal every process in a command's session. In a container, that is not the session of crun."""
    sessions = {own}
    with contextlib.suppress(OSError, ValueError):
        if pid_file:
            sessions = {int(pid_file.read_text(encoding="ascii")), *[own] * (number == signal.SIGKILL)}
    for pid in map(int, filter(str.isdecimal, os.listdir("/proc"))):  # noqa: PTH208
        with contextlib.suppress(OSError):
            if os.getsid(pid) in sessions and (pid != own or number == signal.SIGKILL):
                os.kill(pid, number)
