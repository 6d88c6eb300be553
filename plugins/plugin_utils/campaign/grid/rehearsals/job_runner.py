# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run jobs and commands on the hosts of a twin, while a run goes on."""

from __future__ import annotations

import math
import time
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from pydantic import BaseModel, ValidationError

from .....module_utils.words import duration
from ....engine.answers import problem_of
from ....engine.hosts import Rehearsing
from ....records.origins import Origin
from ....twin.outside_calls import OutsideCalls
from .site_jobs import Job, JobRun, Jobs, JobState, batches, wanted_jobs

JOB_S = 120.0
SPARE_S = 60.0
"""A rehearsal starts nothing so shortly before its limit."""
ANSWER_S = 150.0
POLL_S = 0.3
LONGEST_POLL_S = 2.0
AFTER_JOB_S = 0.5
"""A pause, which keeps the last calls and the outage of a job apart from those of the next."""
IDLE_WATCH_S = 16.0
"""After a job's first call to some outside host, this pause shows whether an agent makes that call anyway."""


class Stopped(Exception):
    """A rehearsal cannot go on."""


class JobRunner:
    """Runs one job at a time, unless several hosts start it at the same instant.

    It remembers when jobs were running, to tell their outside calls from those that a host makes anyway.
    """

    def __init__(self, rehearsing: Rehearsing, outside: OutsideCalls, origins: Sequence[Origin]):
        self.rehearsing = rehearsing
        self.origins = origins
        self.scheduled_runs: list[JobRun] = []
        """The runs of the site's own jobs so far, without the user's commands."""
        self._outside = outside
        self._busy: list[tuple[float, float]] = []
        self._watched_calls: set[tuple[str, str]] = set()

    def now_s(self) -> float:
        """Return the time of the run."""
        return round(self.rehearsing.run.now_s(), 3)

    @property
    def left_s(self) -> float:
        """The seconds until the rehearsal must end."""
        return self.rehearsing.fault.end_s - SPARE_S - self.now_s()

    def pause(self, seconds: float) -> None:
        """Wait; raises Stopped if the run has ended."""
        time.sleep(seconds)
        if self.rehearsing.must_stop():
            raise Stopped("it was interrupted")

    def ask[Model: BaseModel](
        self, host: str, task: str, arguments: Mapping[str, Any], model: type[Model]
    ) -> Model:
        """Return a host's answer; raises Stopped without one."""
        answer = self.rehearsing.hosts.by_name[host].ask_in_turn(task, arguments, ANSWER_S)
        if problem := problem_of(answer):
            raise Stopped(f"{host}: {problem}")
        try:
            return model.model_validate(answer)
        except ValidationError:
            raise Stopped(f"the answer of {host} has an unexpected form") from None

    def list_jobs(self) -> list[Job]:
        """Return the jobs of all hosts; raises Stopped."""
        jobs = []
        for host in self.rehearsing.run.plan.members:
            own = self.ask(host, "list_jobs", {}, Jobs).jobs
            jobs += [job.model_copy(update={"host": host}) for job in own]
        return wanted_jobs(jobs, self.origins)

    def run_all(self, jobs: Sequence[Job], limit_s: float = JOB_S) -> list[JobRun]:
        """Run each job once; raises Stopped."""
        runs = []
        for batch in batches(jobs):
            began_s = time.monotonic()
            with ThreadPoolExecutor(len(batch)) as pool:
                own = list(pool.map(lambda job: self._run(job, limit_s), batch))
            self.pause(AFTER_JOB_S)
            self._busy.append((began_s, time.monotonic()))
            if self._attribute_calls(own) - self._watched_calls:
                self.pause(min(IDLE_WATCH_S, max(self.left_s, 0.0)))
                self._watched_calls |= self._attribute_calls(own)
            runs += own
            self.scheduled_runs += [run for run in own if run.job.files and not run.blocker]
        return runs

    def _attribute_calls(self, runs: Sequence[JobRun]) -> set[tuple[str, str]]:
        """Give the latest runs their outside calls, and return these with their hosts."""
        for run in runs:
            run.refused = self._outside.during(run.job.host, *self._busy[-1], self._busy)
        return {(run.job.host, target) for run in runs for target in run.refused}

    def refused_since(self, host: str, from_s: float) -> list[str]:
        """Return the outside hosts that a host has called only since a time of the monotonic clock."""
        return self._outside.during(host, from_s, math.inf, [(from_s, math.inf)])

    def run_command(self, command: Sequence[str], hosts: Sequence[str], limit_s: float) -> list[JobRun]:
        """Run a command as root on some hosts at once; raises Stopped."""
        handle = {"command": list(command)}
        return self.run_all(
            [Job(host=host, name="a command", handle=handle, schedule="now") for host in hosts], limit_s
        )

    def _run(self, job: Job, limit_s: float) -> JobRun:
        from_s = self.now_s()
        if job.blocker or "obstacle" in job.handle:
            state = JobState(
                has_ended=True, blocker=job.blocker, obstacle=str(job.handle.get("obstacle", ""))
            )
        elif self.left_s <= 0:
            state = JobState(has_ended=True, obstacle="the other jobs have used up the time")
        else:
            state = self._start_and_await(job, min(limit_s, self.left_s))
        return JobRun(**state.model_dump(), job=job, from_s=from_s, to_s=self.now_s())

    def _start_and_await(self, job: Job, limit_s: float) -> JobState:
        host = self.rehearsing.hosts.by_name[job.host]
        started = host.ask_in_turn(
            "start_job", {"handle": job.handle, "limit_s": limit_s + SPARE_S}, ANSWER_S
        )
        if problem := problem_of(started):
            return JobState(has_ended=True, obstacle=f"it was not started ({problem})")
        question = {"handle": started.get("handle")}
        began_s = time.monotonic()
        state = JobState(has_ended=False)
        try:
            while not state.has_ended and (waited_s := time.monotonic() - began_s) < limit_s:
                self.pause(min(POLL_S + waited_s / 10, LONGEST_POLL_S))
                try:
                    state = self.ask(job.host, "job_state", question, JobState)
                except Stopped:  # the job may have rebooted its host
                    continue
        finally:
            host.ask_in_turn("stop_job", question | {"has_ended": state.has_ended}, ANSWER_S)
        if not state.has_ended:
            return JobState(has_ended=True, obstacle=f"it has not ended within {duration(round(limit_s))}")
        return state
