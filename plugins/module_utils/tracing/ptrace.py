# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The kernel's interface for a tracer, on x86-64: ptrace(2), and a timer that kills the tracer."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import os
import re
import signal
import struct
import time
from pathlib import Path
from typing import Optional

POKEUSER, DETACH, SYSCALL, SEIZE, INTERRUPT, GET_SYSCALL_INFO = 6, 17, 24, 0x4206, 0x4207, 0x420E
CONT, GET_EVENT_MESSAGE, GET_SIGINFO, LISTEN = 7, 0x4201, 0x4202, 0x4208
EVENTS_OF_BIRTH, EVENT_EXEC, EVENT_EXIT = (1, 2, 3), 4, 6
# TRACESYSGOOD, TRACEFORK, TRACEVFORK, TRACECLONE and TRACEEXEC. Without EXITKILL, tracees outlive the tracer.
OPTIONS = 0x1F
AT_CALL, EVENT_STOP, ALL_THREADS = signal.SIGTRAP | 0x80, 128, 0x40000000
RAX, RDI, ORIG_RAX, ENTRY, X86_64 = 80, 112, 120, 1, 0xC000003E
RIP = 128
# The signals that the processor raises at a faulty instruction, and the code of a trap by `int3`.
FAULTS = (signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGFPE, signal.SIGTRAP)
SI_KERNEL = 0x80
CLOSE, TIMER_CREATE, TIMER_SETTIME, CAP_SYS_PTRACE = 3, 222, 223, 19
YAMA = Path("/proc/sys/kernel/yama/ptrace_scope")

_LIBC = ctypes.CDLL(None, use_errno=True)
_ptrace = _LIBC.ptrace
_ptrace.argtypes, _ptrace.restype = [ctypes.c_long] * 4, ctypes.c_long
_INFO = struct.Struct("B3xI16xQ6Q")
_info, _status = ctypes.create_string_buffer(_INFO.size), ctypes.c_int()
_INFO_ADDRESS, _STATUS_ADDRESS = ctypes.addressof(_info), ctypes.byref(_status)


def obstacle() -> str:
    """Return why this process cannot trace others; empty if it can."""
    kernel = os.uname()
    if kernel.machine != "x86_64":
        return f"the processor is {kernel.machine}, not x86_64"
    if [int(each) for each in re.findall(r"\d+", kernel.release)[:2]] < [5, 3]:
        return f"Linux {kernel.release} is older than 5.3"
    if YAMA.exists() and YAMA.read_text(encoding="ascii").strip() == "3":
        return "kernel.yama.ptrace_scope is 3"
    if not int(status_field(os.getpid(), "CapEff"), 16) >> CAP_SYS_PTRACE & 1:
        return "the agent lacks CAP_SYS_PTRACE"
    _ptrace(SEIZE, 0, 0, 0)  # there is no process 0
    return "" if ctypes.get_errno() == errno.ESRCH else "a system call filter forbids ptrace"


def tracer_of(thread: int) -> int:
    """Return the process that traces a thread, or 0."""
    return int(status_field(thread, "TracerPid"))


def status_field(thread: int, name: str) -> str:
    """Return a field of a thread's status in /proc; "0" if the thread has ended."""
    with contextlib.suppress(OSError):
        status = Path(f"/proc/{thread}/status").read_text(encoding="ascii", errors="replace")
        return status.partition(f"\n{name}:")[2].split()[0]
    return "0"


def attach(pid: int) -> bool:
    """Trace all threads of a process, and their future children; returns whether the kernel agreed."""
    tried = set[int]()
    with contextlib.suppress(OSError):  # the process has ended
        while threads := {int(path.name) for path in Path(f"/proc/{pid}/task").iterdir()} - tried:
            for thread in threads:
                if _ptrace(SEIZE, thread, 0, OPTIONS) == 0:
                    _ptrace(INTERRUPT, thread, 0, 0)
            tried |= threads
    return any(tracer_of(thread) == os.getpid() for thread in tried)  # the first one may have ended


def follow(pid: int) -> bool:
    """Trace the future children of a process, with their exits; returns whether the kernel agreed."""
    return bool(_ptrace(SEIZE, pid, 0, OPTIONS | 1 << EVENT_EXIT) == 0)


def new_thread(parent: int) -> int:
    """Return the thread or the process that a thread has just created."""
    message = ctypes.c_ulong()
    _ptrace(GET_EVENT_MESSAGE, parent, 0, ctypes.addressof(message))
    return message.value


def wait() -> list[tuple[int, int]]:
    """Return all threads that have stopped or ended, with their status; none after a signal to this process.

    The kernel reports threads in a fixed order, so taking one at a time would let busy ones starve others.
    """
    thread = _LIBC.waitpid(-1, _STATUS_ADDRESS, ALL_THREADS)  # os.waitpid would go on after a signal
    if thread < 0 and ctypes.get_errno() == errno.ECHILD:
        signal.pause()
    events = []
    while thread > 0:
        events.append((thread, _status.value))
        thread = _LIBC.waitpid(-1, _STATUS_ADDRESS, ALL_THREADS | os.WNOHANG)
    return events


def entered_call(thread: int) -> Optional[tuple[int, ...]]:
    """Return the number and the arguments of the call that a thread is about to make, if any."""
    size = _ptrace(GET_SYSCALL_INFO, thread, _INFO.size, _INFO_ADDRESS)
    info = _INFO.unpack_from(_info)
    return info[2:] if size > 0 and info[:2] == (ENTRY, X86_64) else None


def resume(thread: int, signal_number: int = 0) -> None:
    """Let a thread run until it enters or leaves a call."""
    _ptrace(SYSCALL, thread, 0, signal_number)


def resume_until_event(thread: int, signal_number: int = 0) -> None:
    """Let a thread run until it forks, calls `exec`, exits or gets a signal."""
    _ptrace(CONT, thread, 0, signal_number)


def stay_paused(thread: int) -> None:
    """Leave a thread that a signal has paused as it is, until another resumes it."""
    _ptrace(LISTEN, thread, 0, 0)


def detach(thread: int) -> None:
    """Stop tracing a thread."""
    _ptrace(DETACH, thread, 0, 0)


def is_fatal_fault(thread: int, status: int) -> bool:
    """Whether a thread has stopped at a faulty instruction, and has no handler for its signal."""
    number = os.WSTOPSIG(status)
    if not os.WIFSTOPPED(status) or status >> 16 or number not in FAULTS:
        return False
    info = ctypes.create_string_buffer(128)
    _ptrace(GET_SIGINFO, thread, 0, ctypes.addressof(info))
    (code,) = struct.unpack_from("8xi", info)  # positive if the kernel has raised it
    is_fault = code == SI_KERNEL if number == signal.SIGTRAP else code > 0
    return is_fault and not int(status_field(thread, "SigCgt"), 16) & 1 << (number - 1)


def repeat_fault(thread: int, status: int) -> None:
    """Let a thread run its faulty instruction again, untraced, so that its process dies.

    Passing the signal on is not enough: the kernel drops it if the process is traced and the first of a
    container, and the thread then faults for ever.
    """
    number = os.WSTOPSIG(status)
    if number == signal.SIGTRAP and _ptrace(GET_SYSCALL_INFO, thread, _INFO.size, _INFO_ADDRESS) > 0:
        (address,) = struct.unpack_from("8xQ", _info)
        _ptrace(POKEUSER, thread, RIP, address - 1)  # it has stopped after the one byte of `int3`
    _ptrace(DETACH, thread, 0, number)


def replace_call(thread: int) -> None:
    """Make a thread call `close(-1)` instead, which fails without an effect, and passes seccomp filters."""
    _ptrace(POKEUSER, thread, RDI, -1)
    _ptrace(POKEUSER, thread, ORIG_RAX, CLOSE)


def return_error(thread: int, error: int, first_argument: int) -> bool:
    """Set the result of a replaced call, and restore its argument; returns whether that worked."""
    return not (_ptrace(POKEUSER, thread, RDI, first_argument) or _ptrace(POKEUSER, thread, RAX, -error))


class Watchdog:
    """A kernel timer that kills this process, even while it is stopped; raises OSError."""

    def __init__(self) -> None:
        self._timer, event = ctypes.c_int(), struct.pack("Qii48x", 0, signal.SIGKILL, 0)
        if _LIBC.syscall(TIMER_CREATE, time.CLOCK_MONOTONIC, event, ctypes.byref(self._timer)):
            raise OSError(ctypes.get_errno(), "the kernel refuses a timer")

    def set(self, seconds: float) -> None:
        """Kill this process after so many seconds from now."""
        times = struct.pack("4q", 0, 0, *divmod(max(round(seconds * 1e9), 1), 10**9))
        _LIBC.syscall(TIMER_SETTIME, self._timer, 0, times, None)
