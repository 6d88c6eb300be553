# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The process that traces the units of a crash point, acts at the point, and exits.

Every system call of the server waits for the tracer. However the tracer ends, the kernel lets the server go
on, and a watchdog ends a tracer that is stopped or starved.
"""

from __future__ import annotations

import contextlib
import errno
import gc
import math
import os
import signal
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ..linux import processes, service_units
from ..linux.files import write_json
from . import ptrace
from .data_files import NEVER_PREVIOUS, SYSTEM_CALLS, DataFiles, has_no_effect
from .points import ArmedPoints, Points

# Seconds between two looks for new processes, and between two reports.
TICK_S, REPORT_EVERY_S = 0.004, 0.2
# The most seconds for which the tracer may hold up the server, and the same once the server is to be killed.
WATCHDOG_S, KILLING_S = 2.0, 20.0
# Seconds for all threads of a paused process to stop.
PAUSING_S = 0.1
# The most seconds to wait for a crashed thread to end; it may be writing a core dump.
DYING_S = 0.5
FINISH = signal.SIGUSR1
DIED = f"the tracer was killed, or got no CPU time for {WATCHDOG_S:g} s"


def start(program: dict[str, Any], report: Path, for_s: float, has_ended: threading.Event) -> int:
    """Fork a tracer, which writes to `report`, and set an event when it has ended; returns its pid."""
    return fork(lambda: Tracer(program, report, for_s).run(), report, has_ended)


def fork(trace: Callable[[], None], report: Path, has_ended: threading.Event) -> int:
    """Call a function in a new process without the agent's files; an error goes to `report`."""
    if pid := os.fork():
        threading.Thread(target=_reap, args=(pid, has_ended), daemon=True).start()
        return pid
    try:
        gc.freeze()  # or the agent's files would close descriptors that are in use again
        signal.set_wakeup_fd(-1)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        os.closerange(3, 1 + max(int(path.name) for path in Path("/proc/self/fd").iterdir()))
        trace()
    except Exception as error:
        write_json(report, {"error": str(error)})
    finally:
        os._exit(0)


def _reap(pid: int, has_ended: threading.Event) -> None:
    with contextlib.suppress(ChildProcessError):
        os.waitpid(pid, 0)
    has_ended.set()


class Tracer:
    """Carries out the `program` of a crash point, which has one `point` or several that are `armed`.

    It acts at most once. The signal `FINISH` makes it end early, unless it is already at a point.
    """

    def __init__(self, program: dict[str, Any], report: Path, for_s: float):
        self._program, self._report_path, self._watchdog = program, report, ptrace.Watchdog()
        self._points = Points(program.get("point", ""), program.get("occurrence", 1))
        if "armed" in program:
            self._points = ArmedPoints(program["armed"])
        self._must_finish = False
        self._files, self._groups = DataFiles(**program["files"]), processes.UnitGroups(program["units"])
        self._traced = set[int]()
        self._began_s = self._ticked_s = time.monotonic()
        self._end_s, self._act_s = self._began_s + for_s, math.inf
        self._attach_s = self._report_s = self._longest_gap_s = 0.0
        self._caller, self._call = 0, dict[str, Any]()
        """The thread that has reached the point, and the evidence of its call."""
        self._first_argument, self._has_acted = 0, False

    def run(self) -> None:
        """Trace until the action is done, or the time is up."""
        signal.signal(signal.SIGALRM, lambda *_: None)
        signal.signal(FINISH, self._finish)
        signal.setitimer(signal.ITIMER_REAL, TICK_S, TICK_S)
        self._tick()
        while not self._is_done():
            events = ptrace.wait()
            crashes = [event for event in events if ptrace.is_fatal_fault(*event)]
            if crashes:  # first, or a kill at the point would hide them
                self._let_crash(crashes)
            for thread, status in events:  # even after the action, or a thread would lose its signal
                if (thread, status) not in crashes:
                    self._handle(thread, status)
            if not events or time.monotonic() > self._ticked_s + TICK_S:
                self._tick()
        self._report(ended=True)

    def _finish(self, *_signal: object) -> None:
        self._must_finish = True

    def _is_done(self) -> bool:
        return self._has_acted or self._ticked_s >= self._end_s or (self._must_finish and not self._caller)

    def _tick(self) -> None:
        if self._has_acted:
            return
        self._watchdog.set(WATCHDOG_S)
        now_s = time.monotonic()
        self._longest_gap_s, self._ticked_s = max(self._longest_gap_s, now_s - self._ticked_s), now_s
        if now_s >= self._act_s:
            self._act()
        elif now_s >= self._attach_s:
            self._attach()
        if now_s >= self._report_s:
            self._report_s = now_s + REPORT_EVERY_S
            self._groups.refresh()
            self._report(ended=False)

    def _attach(self) -> None:
        """Trace the processes that have started or were resumed; raises RuntimeError."""
        for pid in self._groups.pids() - self._traced:
            process = processes.read_process(pid)
            if process is None or process.stopped or process.unit not in self._program["units"]:
                continue
            if ptrace.attach(pid):
                self._traced.add(pid)
            elif processes.lives(process):
                cause = "has another tracer" if ptrace.tracer_of(pid) else "is protected from tracing"
                raise RuntimeError(f"{process.name} ({pid}) {cause}")

    def _let_crash(self, crashes: list[tuple[int, int]]) -> None:
        """Let threads die of their faults, and wait until one has."""
        self._watchdog.set(WATCHDOG_S)
        for thread, status in crashes:
            ptrace.repeat_fault(thread, status)
        deadline = time.monotonic() + DYING_S
        while all(processes.read_process(thread) for thread, _status in crashes):
            if time.monotonic() > deadline:
                return
            time.sleep(0.001)

    def _handle(self, thread: int, status: int) -> None:
        stop, event = status >> 8 & 0xFF, status >> 16
        if not os.WIFSTOPPED(status):
            self._traced.discard(thread)
            if thread == self._caller:  # something else has killed it
                self._end_s, self._act_s = 0.0, math.inf
        elif stop == ptrace.AT_CALL:
            self._at_call(thread)
        elif event == ptrace.EVENT_STOP and stop != signal.SIGTRAP:
            ptrace.detach(thread)  # a paused process must look paused, not traced
            self._traced.clear()
            self._attach_s = time.monotonic() + PAUSING_S
        else:
            ptrace.resume(thread, 0 if event else stop)

    def _at_call(self, thread: int) -> None:
        if thread == self._caller:  # its call has returned
            self._act()
            return
        call = ptrace.entered_call(thread)
        files = call and call[0] in SYSTEM_CALLS and self._files.changed_by(thread, *call)
        if files and self._caller and self._program["action"].startswith("kill"):
            return  # the data stays as it is at the point, while other threads may still answer
        if call and files and self._count(thread, call, files):
            self._first_argument = call[1]
            self._at_point(thread, files)
        else:
            ptrace.resume(thread)

    def _count(self, thread: int, call: tuple[int, ...], files: list[str]) -> bool:
        """Count a call, and return whether it is at the point."""
        number = call[0]
        has_effect = not has_no_effect(thread, *call)
        return self._points.count(SYSTEM_CALLS[number][0], files, has_effect, number not in NEVER_PREVIOUS)

    def _at_point(self, thread: int, files: list[str]) -> None:
        now_s = time.monotonic()
        self._caller = thread
        self._call = {"file": ascii(files[-1])[1:-1], "after_s": round(now_s - self._began_s, 4)}
        if self._points.chosen:
            self._call["chosen"] = self._points.chosen
        if self._program["action"] == "fail":
            ptrace.replace_call(thread)
            self._end_s += WATCHDOG_S  # the thread's argument has to be restored
        if self._program["action"] in ("kill_after", "fail"):
            ptrace.resume(thread)
        elif "delay" in self._program:
            self._act_s = min(now_s + self._program["delay"], self._end_s)
        else:
            self._act()

    def _act(self) -> None:
        """Fail the call or kill the server; a stalled call goes on when the tracer exits."""
        action = self._program["action"]
        self._call["held_ms"] = round(1000 * (time.monotonic() - self._began_s - self._call["after_s"]), 1)
        if action == "fail":
            if not ptrace.return_error(
                self._caller, getattr(errno, self._program["error"]), self._first_argument
            ):
                raise RuntimeError("the call could not be made to fail")
        elif action != "stall":
            self._call["killed"] = self._kill()
        self._has_acted = True

    def _kill(self) -> int:
        """Kill the units, none of whose threads can begin a call meanwhile; returns how many processes."""
        self._watchdog.set(KILLING_S)
        if self._program["hold"]:
            service_units.systemctl("stop", "--no-block", "--", *self._program["units"])
        doomed = processes.of_units(self._program["units"])
        with contextlib.suppress(ProcessLookupError):
            os.kill(self._caller, signal.SIGKILL)
        for process in doomed:
            processes.send(process, signal.SIGKILL)
        return len(doomed)

    def _report(self, ended: bool) -> None:
        report = {
            "ended": ended,
            "occurred": self._points.occurred,
            "points": self._points.counts,
            "longest_gap_ms": round(1000 * self._longest_gap_s),
        }
        write_json(self._report_path, report | ({"call": self._call} if self._has_acted else {}))
