# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Trace the processes of one unit from their first instruction on, and record them as `Step`s."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import struct
from dataclasses import dataclass, field
from pathlib import Path
from typing import Optional

from ..tracing import ptrace
from .job import MAX_SCRIPT_BYTES
from .steps import Step

WRITE, WRITEV, DUP2, EXECVE, SETSID, DUP3 = 1, 20, 33, 59, 112, 292
STDOUT, STDERR = 1, 2
FIRST_SAVED_DESCRIPTOR = 10
"""A shell keeps a descriptor here or above while a command has another in its place."""
SHELLS = ("sh", "dash", "bash", "ash", "ksh", "ksh93", "mksh", "zsh")
MAX_TEXT = 2**12
MAX_ARGUMENTS = 20
MAX_STOPS = 60_000
"""Each system call stops a process twice. After so many it runs freely, so that a long job stays fast."""
IGNORED_IN_BACKGROUND = 1 << signal.SIGINT - 1 | 1 << signal.SIGQUIT - 1
"""A shell without a terminal starts a command before `&` with these signals ignored."""


@dataclass
class _Process:
    """A process of the job. It has several `steps` once it has called `exec`."""

    pid: int
    steps: list[Step] = field(default_factory=list)
    stops: int = 0
    redirections: int = 0
    """How many redirections of its standard error are in force that its present shell has made."""
    is_command: bool = False
    """Whether it is a copy of a shell that has yet to show its pipes, at an `exec` or at its end."""
    parent_pid: int = 0
    is_daemon: bool = False
    """Whether it or an ancestor has begun a session of its own."""


class Watcher:
    """Follows a service manager, to catch each process that it starts for one `unit`.

    The manager and its other children stop only when they fork or call `exec`, and those children are then
    let go. However this process ends, the kernel lets all others go on.
    """

    def __init__(self, manager: int, unit: str, shell: str = ""):
        self.roots: list[Step] = []
        """The commands of the unit; with a `shell`, those of the script that has this name."""
        self._shell = shell
        self._manager = manager
        self._unit = unit
        self._strangers = {manager}
        """The threads that are traced, but not known to be the job's."""
        self._by_thread: dict[int, _Process] = {}
        self._early_stops: dict[int, int] = {}
        """New threads may stop before their parent has reported them."""

    @property
    def has_missed_shell(self) -> bool:
        """Whether it was to watch the commands of a `shell`, and has seen none."""
        return bool(self._shell) and not self.roots

    def attach(self) -> bool:
        """Begin to follow the manager; returns whether the kernel has agreed."""
        return ptrace.follow(self._manager)

    def running(self) -> dict[int, Step]:
        """Return the present step of each process that has not ended."""
        return {process.pid: process.steps[-1] for process in self._by_thread.values()}

    def is_daemon(self, pid: int) -> bool:
        """Return whether a running process has left the session of the job."""
        return self._by_thread[pid].is_daemon

    def handle(self, thread: int, status: int) -> None:
        """Record what `ptrace.wait` has reported, and let the thread go on."""
        process = self._by_thread.get(thread)
        stop = status >> 8 & 0xFF
        event = status >> 16
        if not os.WIFSTOPPED(status):
            self._end(thread, os.waitstatus_to_exitcode(status))
        elif process is None and thread not in self._strangers:
            self._early_stops[thread] = status
        elif process and stop == ptrace.AT_CALL:
            _at_call(process, thread)
            self._resume(thread)
        elif event == ptrace.EVENT_STOP and stop != signal.SIGTRAP:
            ptrace.stay_paused(thread)
        elif event:
            self._at_event(thread, event, process)
        elif ptrace.is_fatal_fault(thread, status):
            ptrace.repeat_fault(thread, status)
            self._end(thread, -stop)
        else:
            if process and stop == signal.SIGPIPE:
                process.steps[-1].has_lost_reader = True
            self._resume(thread, stop)

    def _resume(self, thread: int, signal_number: int = 0) -> None:
        process = self._by_thread.get(thread)
        if process and not process.steps[-1].is_unheard:
            ptrace.resume(thread, signal_number)
        else:
            ptrace.resume_until_event(thread, signal_number)

    def _at_event(self, thread: int, event: int, process: Optional[_Process]) -> None:
        if event in ptrace.EVENTS_OF_BIRTH:
            self._at_birth(ptrace.new_thread(thread), process)
        elif event == ptrace.EVENT_EXIT and process:
            _note_command(process)
        elif event == ptrace.EVENT_EXEC and process:
            _note_command(process)
            _begin_program(process)
            if process.steps[-1].name == self._shell and not self.roots:
                self.roots = process.steps[-1].children
                process.is_daemon = False  # cron gives each job a session
        elif event == ptrace.EVENT_EXEC and not _program_of(thread).startswith("systemd"):
            self._strangers.discard(thread)
            if not re.search(rf"(?m)/{re.escape(self._unit)}(/|$)", _read(f"/proc/{thread}/cgroup")):
                ptrace.detach(thread)
                return
            root = Step(self._unit)
            if not self._shell:
                self.roots.append(root)
            self._by_thread[thread] = _Process(thread, [root])
            _begin_program(self._by_thread[thread])
        self._resume(thread)

    def _at_birth(self, thread: int, parent: Optional[_Process]) -> None:
        if parent is None:
            self._strangers.add(thread)
        elif ptrace.status_field(thread, "Tgid") == str(parent.pid):
            self._by_thread[thread] = parent
        else:
            caller = parent.steps[-1]
            step = caller.begin_child(caller.name, caller.source)
            self._by_thread[thread] = _Process(
                thread,
                [step],
                redirections=parent.redirections,
                is_command=step.is_shell,
                parent_pid=parent.pid,
                is_daemon=parent.is_daemon,
            )
        if thread in self._early_stops:
            self.handle(thread, self._early_stops.pop(thread))

    def _end(self, thread: int, status: int) -> None:
        self._strangers.discard(thread)
        process = self._by_thread.pop(thread, None)
        if process is None or process.pid != thread:
            return
        for step in process.steps:
            step.status = status
        for other in self._by_thread.values():
            if other.parent_pid == thread:  # nobody waits for it any more
                other.steps[0].is_in_background = True


def _begin_program(process: _Process) -> None:
    arguments = _read(f"/proc/{process.pid}/cmdline").rstrip("\0").split("\0")
    short_name = _read(f"/proc/{process.pid}/comm").strip()
    names = (argument.rpartition("/")[2] for argument in arguments[:3])
    is_cut = len(short_name) == 15
    name = next((name for name in names if is_cut and name.startswith(short_name)), short_name)
    source = _source_of(process.pid, arguments) if _program_of(process.pid) in SHELLS else None
    process.steps.append(process.steps[-1].begin_child(name, source))
    process.steps[-1].arguments = arguments[1 : MAX_ARGUMENTS + 1]
    process.redirections = 0
    process.stops = 0


def _source_of(pid: int, arguments: list[str]) -> str:
    """Return the arguments of a shell, followed by its command or its script."""
    operands = [word for word in arguments[1:] if not word.startswith(("-", "+")) and word != "pipefail"]
    script = operands[0] if operands else ""
    if not any(re.fullmatch(r"-[a-z]*c[a-z]*", word) for word in arguments[1:4]):
        path = f"/proc/{pid}/root{script}" if script.startswith("/") else f"/proc/{pid}/cwd/{script}"
        script = _read(path) if Path(path).is_file() else ""
    return "\n".join([*arguments, script])


def _note_command(process: _Process) -> None:
    """Record how a shell has set up one of its commands."""
    if not process.is_command:
        return
    process.is_command = False
    step = process.steps[0]
    ends = [_target(process.pid, descriptor) for descriptor in (0, STDOUT)]
    step.input_pipe, step.output_pipe = (end if end.startswith("pipe:") else "" for end in ends)
    step.is_silenced = _is_silenced(process)
    if _ignores_keyboard(process.pid) and not _ignores_keyboard(process.parent_pid):
        step.is_in_background = True


def _ignores_keyboard(pid: int) -> bool:
    return int(ptrace.status_field(pid, "SigIgn"), 16) & IGNORED_IN_BACKGROUND == IGNORED_IN_BACKGROUND


def _is_silenced(process: _Process) -> bool:
    return process.redirections > 0 and _target(process.pid, STDERR) == os.devnull


def _at_call(process: _Process, thread: int) -> None:
    process.stops += 1
    process.steps[-1].is_unheard = process.stops > MAX_STOPS
    call = ptrace.entered_call(thread)
    if call is None:
        return
    number, descriptor, second, third = call[:4]
    if number in (DUP2, DUP3) and second == STDERR and process.steps[-1].is_shell:
        process.redirections += 1 if descriptor < FIRST_SAVED_DESCRIPTOR else -1
    elif number == EXECVE:
        process.steps[-1].wanted_program = _path_at(thread, address=descriptor).rpartition("/")[2]
    elif number == SETSID:
        process.is_daemon = True
    elif number in (WRITE, WRITEV) and third:
        _at_write(process, thread, call)


def _at_write(process: _Process, thread: int, call: tuple[int, ...]) -> None:
    step = process.steps[-1]
    descriptor = call[1]
    step.has_last_word |= descriptor in (STDOUT, STDERR)
    if descriptor == STDERR:
        text = _written(thread, call)
        if _is_silenced(process):
            step.silenced = (step.silenced + text)[-MAX_TEXT:]
        else:
            step.errors = (step.errors + text)[-MAX_TEXT:]
        return
    target = _target(thread, descriptor)
    is_with_errors = target == _target(thread, STDERR)
    if descriptor == STDOUT and (step.is_shell or len(step.printed) < MAX_TEXT):
        earlier = step.printed if is_with_errors == step.prints_to_errors else ""
        step.printed = (earlier + _written(thread, call))[-MAX_TEXT:]
        step.prints_to_errors = is_with_errors
    if not is_with_errors and re.match(r"socket:|/(?!dev/|proc/)", target):
        step.has_stored = True


def _written(thread: int, call: tuple[int, ...]) -> str:
    """Return the start of what a thread is about to write."""
    number, _descriptor, address, count = call[:4]
    with (
        contextlib.suppress(OSError, OverflowError, struct.error),
        Path(f"/proc/{thread}/mem").open("rb", 0) as file,
    ):
        pieces = [(address, count)]
        if number == WRITEV:
            pieces = list(struct.iter_unpack("QQ", os.pread(file.fileno(), 16 * min(count, 16), address)))
        data = b"".join(os.pread(file.fileno(), min(size, MAX_TEXT), start) for start, size in pieces if size)
        return data.decode(errors="replace")
    return ""


def _path_at(thread: int, address: int) -> str:
    with contextlib.suppress(OSError, OverflowError), Path(f"/proc/{thread}/mem").open("rb", 0) as file:
        return os.pread(file.fileno(), MAX_TEXT, address).partition(b"\0")[0].decode(errors="replace")
    return ""


def _program_of(pid: int) -> str:
    return _link(f"/proc/{pid}/exe").rpartition("/")[2]


def _target(thread: int, descriptor: int) -> str:
    return _link(f"/proc/{thread}/fd/{descriptor}")


def _link(path: str) -> str:
    try:
        return os.readlink(path)  # noqa: PTH115  # `pipe:[7]` is no path
    except OSError:
        return ""


def _read(path: str) -> str:
    try:
        with Path(path).open("rb") as file:
            return file.read(MAX_SCRIPT_BYTES).decode(errors="replace")
    except OSError:
        return ""
