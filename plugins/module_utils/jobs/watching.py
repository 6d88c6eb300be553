# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Watch one job at a time from a process of its own, and add what that has seen to the job's state."""

from __future__ import annotations

import contextlib
import json
import os
import shutil
import signal
import threading
import time
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NamedTuple, Optional

from ..linux import processes
from ..linux.files import write_json
from ..tracing import ptrace, tracer
from . import failures, open_logs
from .job import RUNNING, JobState
from .steps import Step
from .watcher import Watcher

FOLDER = Path("/run/foundation-testbed-job")
PROCESS = FOLDER / "process"
"""The watcher writes its PID and its start here once it is ready."""
JOB_HAS_ENDED = FOLDER / "ended"
REPORT = FOLDER / "report"
SYSTEMD = 1
TICK_S = 0.05
WATCHDOG_S = 20.0
"""systemd waits for the watcher, so one that gets no processor for so long is killed."""
BACKGROUND_S = 30.0
"""How long a child in the background may outlast its job."""
DAEMON_S = 3.0
"""The same for one that has left the job's session, and so is meant to stay."""
REOPENING_S = 5.0
"""The time for a service to open its new log. The old one is then watched for as long again."""


class Seen(NamedTuple):
    """What the watcher has seen of a job. The texts are clauses, apart from the `message`."""

    hidden: str = ""
    """A failure that nothing has handled."""
    missing: str = ""
    message: str = ""
    """What the process that has failed has said."""
    was_told_no: bool = False
    has_found_nothing: bool = False
    flaw: str = ""
    doubt: str = ""
    """Why a status of 0 is not enough."""


def start(manager: int, unit: str, limit_s: float, shell: str = "") -> None:
    """Watch what a service manager starts for a unit from now on; with a `shell`, only what that one runs."""
    stop()
    FOLDER.mkdir(0o700)
    has_ended = threading.Event()
    tracer.fork(lambda: _Watch(Watcher(manager, unit, shell), limit_s).run(), REPORT, has_ended)
    while not (PROCESS.exists() or has_ended.wait(0.01)):
        continue


def stop() -> None:
    """End the watcher, if there is one."""
    if process := _process():
        processes.send(process, signal.SIGKILL)
    shutil.rmtree(FOLDER, ignore_errors=True)


def _process() -> Optional[processes.Process]:
    with contextlib.suppress(OSError, ValueError):
        pid, started = json.loads(PROCESS.read_bytes())
        process = processes.read_process(pid)
        return process if process and process.start == started else None
    return None


def completed(state: JobState, ignores_status: bool) -> JobState:
    """Return the state of a watched job. It ends only when the watcher has reported."""
    if state.status is None:
        return state
    seen = _result()
    return with_seen(state, seen, ignores_status) if seen else RUNNING


def _result() -> Optional[Seen]:
    """Tell the watcher that the job has ended, and return what it has seen; None if it needs more time."""
    with contextlib.suppress(OSError):
        JOB_HAS_ENDED.touch()
    is_running = _process() is not None
    try:
        report = json.loads(REPORT.read_bytes())
    except OSError:
        return None if is_running else Seen(doubt="the watcher of its processes was killed")
    return (
        Seen(doubt=f"its processes were not watched: {report['error']}")
        if "error" in report
        else Seen(**report)
    )


def with_seen(state: JobState, seen: Seen, ignores_status: bool) -> JobState:
    """Add what was seen to the state of a job that has ended. Pure.

    cron `ignores_status`, so its jobs may end with a test that says no, or with a `grep` that finds nothing.
    systemd marks such a unit as failed.
    """
    state = state._replace(flaw=seen.flaw, missing=seen.missing)
    if ignores_status and seen.has_found_nothing:
        state = state._replace(status=0)
    is_skipped = ignores_status and seen.was_told_no
    if seen.hidden and (is_skipped or not state.status):
        return state._replace(status=0, hidden=seen.hidden, output=seen.message)
    if is_skipped:
        obstacle = "a condition in its command has said no"
        return state._replace(status=0, obstacle=obstacle, is_skipped=True)
    if not state.status:
        return state._replace(obstacle=seen.doubt)
    if seen.message in state.output:
        return state
    return state._replace(output=f"{state.output}\n{seen.message}")


class _Watch:
    """The life of the watcher: follow the job, await its children and reopened logs, and report."""

    def __init__(self, watcher: Watcher, limit_s: float):
        self._watcher = watcher
        self._end_s = time.monotonic() + limit_s
        self._watchdog = ptrace.Watchdog()
        self._watchdog.set(WATCHDOG_S)

    def run(self) -> None:
        """Watch, and write the `REPORT`; raises RuntimeError."""
        if obstacle := ptrace.obstacle():
            raise RuntimeError(obstacle)
        signal.signal(signal.SIGALRM, lambda *_: None)
        signal.setitimer(signal.ITIMER_REAL, TICK_S, TICK_S)
        logs = open_logs.open_logs()
        if not self._follow_until(self._watcher.attach, DAEMON_S):  # the last watcher may still be dying
            raise RuntimeError("systemd cannot be traced")
        own = processes.read_process(os.getpid())
        write_json(PROCESS, own and own.key)
        if not self._follow_until(JOB_HAS_ENDED.exists, self._end_s - time.monotonic()):
            return
        self._follow_until(lambda: not self._left_behind(), DAEMON_S)
        self._follow_until(lambda: not self._left_behind(counts_daemons=False), BACKGROUND_S - DAEMON_S)
        if self._watcher.has_missed_shell:
            raise RuntimeError("they have not come from its unit")
        seen = judge(self._watcher.roots, self._left_behind(counts_daemons=False))
        self._follow_until(lambda: not open_logs.stray_sizes(logs), REOPENING_S)
        sizes = open_logs.stray_sizes(logs)
        self._follow_until(lambda: not open_logs.stray_sizes(list(sizes)), REOPENING_S)
        write_json(REPORT, with_stray_logs(seen, open_logs.stray_logs(sizes))._asdict())

    def _follow_until(self, condition: Callable[[], bool], most_s: float) -> bool:
        """Record what happens until a condition holds; returns whether it did in time."""
        end_s = time.monotonic() + most_s
        while not condition():
            if time.monotonic() > end_s:
                return False
            self._watchdog.set(WATCHDOG_S)
            tick_s = time.monotonic() + TICK_S
            while time.monotonic() < tick_s:
                for thread, status in ptrace.wait():
                    self._watcher.handle(thread, status)
        return True

    def _left_behind(self, counts_daemons: bool = True) -> list[Step]:
        own = {step for root in self._watcher.roots for step in root.walk()}
        return [
            step
            for pid, step in self._watcher.running().items()
            if step in own and (counts_daemons or not self._watcher.is_daemon(pid))
        ]


def judge(roots: Sequence[Step], left_behind: Sequence[Step]) -> Seen:
    """Return what the steps of a job show. Pure."""
    found = [failure for root in roots for failure in failures.hidden_failures(root)]
    found.sort(key=lambda failure: not failure.missing)  # that is the cause of the others
    certain = next((failure for failure in found if failure.message), None)
    failed = next((root for root in reversed(roots) if root.status), None)
    seen = Seen()
    if failed:
        seen = Seen(
            message=failures.message_of(failed),
            was_told_no=failures.was_told_no(failed),
            has_found_nothing=failures.has_found_nothing(failed),
        )
    if certain:
        message = f"{certain.message}\n{seen.message}".strip()
        return seen._replace(hidden=certain.clause, missing=certain.missing, message=message)
    doubts = [f"{failure.clause}, but it ran too long for its message to be heard" for failure in found]
    doubts += [f"{step.program} still runs in the background" for step in left_behind]
    return seen._replace(doubt=doubts[0] if doubts else "")


def with_stray_logs(seen: Seen, strays: Sequence[open_logs.StrayLog]) -> Seen:
    """Add the logs that were not reopened. A service may do that at its next line, or before a deletion."""
    for log, is_deleted, has_grown in strays:
        if is_deleted and has_grown:
            rotation = open_logs.rotation_of(log.path)
            advice = f"; {rotation} needs copytruncate, or a postrotate that makes it reopen the log"
            flaw = f"deletes {log.path}, but {log.writer} still writes to it, so those lines are lost"
            return seen._replace(flaw=flaw + advice if rotation else flaw)
        if has_grown or (is_deleted and not open_logs.is_left_open_by_design(log.path)):
            seen = seen._replace(doubt=seen.doubt or f"{log.writer} has not yet reopened {log.path}")
    return seen
