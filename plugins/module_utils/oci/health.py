# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the container's health check in the background, and report whether the container is healthy."""

from __future__ import annotations

import contextlib
import time

from ..linux.files import read_json, write_json
from ..linux.processes import Process, lives
from ..waiting import wait_until
from . import commands
from .installed import FINISHED, HEALTH, PASSED, Spec, main_process

POLL_S = 0.1
# Without a health check or a client, only its age tells a container from one in a crash loop.
STEADY_S = 2
# A program may load for seconds before it crashes. Unlike a reset, a deployment has the time to see that.
STARTED_S = 10
# Docker's default interval.
LATEST_FIRST_CHECK_S = 30


def trouble(spec: Spec, steady_s: int = STEADY_S) -> str:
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
    if error := commands.hook_error():
        return error
    if not spec["health"]:
        is_steady = spec["serves"] or time.clock_gettime(time.CLOCK_BOOTTIME) - process.started_s >= steady_s
        return "" if is_steady else f"the container has not stayed up for {steady_s} s"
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


def _undisturbed_s(spec: Spec) -> float:
    """Return how long a new container gets no check: one may create files before the server does, as root."""
    health = spec["health"]
    pace_s: float = health["start_interval" if health["start_period"] else "interval"]
    return 0 if PASSED.exists() else min(pace_s, LATEST_FIRST_CHECK_S)


def watch(spec: Spec) -> None:
    """Check every start of the container, forever."""
    while spec["health"]:
        with contextlib.suppress(OSError):  # the container has stopped, or the node is short of something
            if process := main_process():
                _watch_process(spec, process)
        time.sleep(POLL_S)


def _watch_process(spec: Spec, process: Process) -> None:
    since_s, retries = time.monotonic(), spec["health"]["retries"]
    failures, pause_s = retries, max(_pause_s(spec, 0, False), _undisturbed_s(spec))
    while _survives(process, pause_s):
        error = commands.run("health", "its health check", spec["health"]["timeout"])
        failures = failures + 1 if error else 0
        write_json(HEALTH, {"pid": process.pid, "error": error if failures >= retries else ""})
        if not (error or PASSED.exists()):
            PASSED.touch()
        since_s = time.monotonic() if failures == retries else since_s
        pause_s = _pause_s(spec, time.monotonic() - since_s, failures < retries)


def _survives(process: Process, seconds: float) -> bool:
    return not wait_until(lambda: not lives(process), seconds, POLL_S)
