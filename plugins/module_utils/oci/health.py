# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the container's health check in the background, and report whether the container is healthy."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import tempfile
import time
from pathlib import Path

from ..linux.files import read_json, write_json
from ..linux.processes import Process, lives
from .installed import FINISHED, HEALTH, PASSED, RUNTIME, Spec, main_process
from .units import exec_command

POLL_S = 0.1
# Without a health check or a client, only its age tells a container from one in a crash loop.
STEADY_S = 2
CHECK_PID = RUNTIME / "check.pid"


def trouble(spec: Spec) -> str:
    """Return why the container is not healthy; empty if it is. A job is healthy once it has succeeded."""
    if spec["is_job"]:
        return "" if FINISHED.exists() else "the job has not succeeded"
    process = main_process()
    if not process:
        return "the container is not running" + " (if it runs only once, add it to jobs)" * (
            not spec["serves"]
        )
    if process.stopped:
        return "the container is paused"
    if not spec["health"]:
        is_steady = spec["serves"] or time.clock_gettime(time.CLOCK_BOOTTIME) - process.started_s >= STEADY_S
        return "" if is_steady else f"the container has not stayed up for {STEADY_S} s"
    last = read_json(HEALTH) or {}
    return str(last["error"]) if last.get("pid") == process.pid else "its health check has not run yet"


def _pause_s(spec: Spec, age_s: float, is_healthy: bool) -> float:
    """Return the time until the next check.

    While others wait for it, a container keeps Docker's pace: many pass too early, on a temporary server.
    """
    health = spec["health"]
    if is_healthy:
        return float(health["interval"])
    pace_s: float = health["start_interval" if age_s < health["start_period"] else "interval"]
    return pace_s if spec["is_awaited"] and not PASSED.exists() else min(pace_s, POLL_S + age_s / 10)


def watch(spec: Spec) -> None:
    """Check every start of the container, forever."""
    while spec["health"]:
        with contextlib.suppress(OSError):  # the container has stopped, or the node is short of something
            if process := main_process():
                _watch_process(spec, process)
        time.sleep(POLL_S)


def _watch_process(spec: Spec, process: Process) -> None:
    since_s, retries = time.monotonic(), spec["health"]["retries"]
    failures = retries
    while _survives(process, _pause_s(spec, time.monotonic() - since_s, failures < retries)):
        error = _check(spec["health"]["timeout"])
        failures = failures + 1 if error else 0
        write_json(HEALTH, {"pid": process.pid, "error": error if failures >= retries else ""})
        if not (error or PASSED.exists()):
            PASSED.touch()
        since_s = time.monotonic() if failures == retries else since_s


def _survives(process: Process, seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while lives(process) and time.monotonic() < deadline:
        time.sleep(POLL_S)
    return lives(process)


def _check(timeout_s: float) -> str:
    *command, name = exec_command("health")
    CHECK_PID.unlink(missing_ok=True)
    with tempfile.TemporaryFile(dir=RUNTIME) as output:
        words = [*command, f"--pid-file={CHECK_PID}", name]
        try:
            status = subprocess.call(words, stdout=output, stderr=output, timeout=timeout_s)
        except subprocess.TimeoutExpired:
            _kill_group(CHECK_PID)
            return f"its health check took more than {timeout_s:g} s"
        text = os.pread(output.fileno(), 200, 0).decode(errors="replace").strip()
    return f"its health check ended with status {status}. {text}".strip() if status else ""


def _kill_group(pid_file: Path) -> None:
    with contextlib.suppress(OSError, ValueError):
        os.killpg(int(pid_file.read_text(encoding="ascii")), signal.SIGKILL)
