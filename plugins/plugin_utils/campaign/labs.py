# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep one or several labs busy with episodes, and survive the crash of any of them."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from multiprocessing.connection import wait
from pathlib import Path
from typing import Protocol

from ..inputs.exit_status import ExitStatus
from ..inputs.printable import printable
from ..strategy.outcome import CRASHED, REDEPLOYED, REFUSED, UNHEALTHY, Outcome
from .episode import CopyLeft, DeploymentFailed, LabUnusable
from .job import Job, ScenarioData
from .lab_process import LabCrashed, LabProcess, OpenLab
from .room import Room

BROKEN = {
    UNHEALTHY: ExitStatus.CLUSTER_NOT_HEALTHY, REFUSED: ExitStatus.TESTBED_FAILED,
    CRASHED: ExitStatus.TESTBED_FAILED,
}  # fmt: skip
# A lab is given up after so many episodes in a row that are inconclusive for such causes.
MOST_BROKEN = 3
MAX_REPLACED_COPIES = 3
CANNOT_CARRY = "This machine cannot carry even one lab"


class Work(Protocol):
    """A search, or the runs of regressions."""

    def left_s(self) -> float:
        """Return for how long the work may go on; 0 or less ends it."""

    def next_job(self, running: Sequence[Job], needs_reset: bool) -> Job | None:
        """Return a job beside those that are running. `needs_reset` says that its lab is reset anyway."""

    def record(self, job: Job, outcome: Outcome, records: Path | None) -> None:
        """Take the outcome of a job; its records are gone afterwards."""

    def show(self, labs: int) -> None:
        """Show the progress."""


@dataclass
class _Slot:
    process: LabProcess
    is_ready: bool = False
    job: Job | None = None
    broken: int = 0
    hung: tuple[Outcome, Path | None] | None = None
    """The result of its job, while the system waits to be asked again, and while it is asked."""
    is_quiet: bool = False
    """Whether its lab has answered the last call, so that nothing runs in it."""
    is_off: bool = False
    """Whether its lab was switched off since its last job."""
    has_company: bool = False
    """Whether another lab has been busy during its job."""
    needs_reset: bool = False
    """Whether its next job will probably follow a reset anyway. The lab itself decides that."""
    is_spent: bool = False
    """Whether it needs a reset, and has no fresh boot to begin that with."""

    def call(self, method: str, *arguments: object) -> None:
        self.is_quiet = False
        self.process.call(method, *arguments)

    def start(self, job: Job) -> None:
        self.job = job
        self.has_company = False
        self.is_off = False
        self.call("run", replace(job, about=None))

    def switch_off(self) -> None:
        self.is_off = True
        self.needs_reset = True
        self.call("switch_off")


class Labs:
    """Runs the jobs of some work side by side, each in the process of a lab.

    Lab 1 is the user's own cluster, and the `room` decides how many copies work beside it. A copy that
    breaks is replaced, and the copies go on if a later deployment fails in lab 1. Two such failures in a row
    end the work.

    If a system hangs, no further job starts. Once all labs are quiet, that system is asked again, before any
    reset. A job that runs alone waits in the same way. The idle copies are switched off first, as a site may
    spin after its fault.
    """

    def __init__(
        self,
        open_lab: OpenLab,
        scenario: ScenarioData,
        room: Room,
        warn: Callable[[str], None],
        show: Callable[[Sequence[str]], None] = lambda _lines: None,
    ):
        self._open_lab, self._scenario, self._warn = open_lab, scenario, warn
        self._room = room
        self._show = show
        self._slots: dict[int, _Slot] = {}
        self._last_number = 1
        self._replaced = 0
        self._waiting: Job | None = None
        """The job that runs alone as soon as all labs are quiet."""
        self._warned: set[str] = set()
        self._idle_labs = 0
        """1 while the user's own cluster gets no jobs."""
        self._first_lab_error: DeploymentFailed | None = None
        self._has_results = False
        self._has_deployment_just_failed = False
        """Whether a deployment has failed in any lab since the last result."""

    def __enter__(self) -> Labs:
        return self

    def __exit__(self, *_error: object) -> None:
        """Interrupt all episodes, remove the copies, and restore the user's cluster."""
        for slot in self._slots.values():
            slot.process.call(None)
        for number, slot in self._slots.items():
            doing = "Restoring the cluster" if number == 1 else f"Removing lab {number}"
            for result in slot.process.wait(partial(self._show, [doing])):
                if isinstance(result, LabCrashed) or (number == 1 and isinstance(result, LabUnusable)):
                    self._warn(f"Lab {number} was not restored: {result.args[0]}")
                elif isinstance(result, CopyLeft):
                    self._warn(result.reason)

    def check(self, samples: Mapping[str, ScenarioData]) -> dict[str, str]:
        """Open lab 1, and return why it cannot apply the faults of a sample; raises LabUnusable."""
        slot = self._start(1, samples)
        slot.is_ready = True
        slot.is_quiet = True
        try:
            return dict(slot.process.result())
        except LabCrashed as error:
            raise LabUnusable(str(error), ExitStatus.TESTBED_FAILED) from None

    def carry_out(self, work: Work, interrupted: Callable[[], bool], in_copies: bool = False) -> None:
        """Run jobs until the work ends; raises LabUnusable if lab 1 is.

        Work that runs only `in_copies` also ends if no copy can be had.
        """
        self._idle_labs = 1 if in_copies or self._first_lab_error else 0
        try:
            has_labs = self._work(work, interrupted)
            if self._first_lab_error and not (has_labs or in_copies):
                raise self._first_lab_error
        finally:
            for slot in self._slots.values():
                self._record_open_hang(slot, work)

    def _work(self, work: Work, interrupted: Callable[[], bool]) -> bool:
        """Return whether a lab was left for the work until its end."""
        while (work.left_s() > 0 or self._is_resting()) and not interrupted():
            wanted = self._adapt(work)
            if wanted <= self._idle_labs:
                return False
            slots = [slot for number, slot in sorted(self._slots.items()) if number > self._idle_labs]
            working = [slot for slot in slots if slot.is_ready][: wanted - self._idle_labs]
            self._hand_out(work, working)
            work.show(1 if self._is_resting() else len(working))
            for number in self._await_results():
                try:
                    self._take_result(number, work)
                except LabUnusable as error:
                    if isinstance(error, DeploymentFailed):
                        if self._has_deployment_just_failed:  # so it is the site, and no lab would do better
                            raise
                        self._has_deployment_just_failed = True
                    if number > 1:
                        self._give_up(number, error, work)
                    elif isinstance(error, DeploymentFailed) and self._has_results and self._room.most > 1:
                        self._give_up_first_lab(error)
                    else:
                        raise
        return True

    def _give_up_first_lab(self, error: DeploymentFailed) -> None:
        """Go on in copies. The playbooks have worked before, so they may work there."""
        self._warn(f"Going on without lab 1: {error.reason}")
        self._first_lab_error = error
        self._idle_labs = 1
        self._slots[1].job = None
        self._slots[1].is_quiet = True

    def _give_up(self, number: int, error: LabUnusable, work: Work) -> None:
        """Close a copy. One that has worked is replaced; its job is left for the work to offer again."""
        slot = self._slots[number]
        if slot.is_ready and self._replaced < MAX_REPLACED_COPIES:
            self._replaced += 1
            self._warn(f"Replacing lab {number}: {error.reason}")
        else:
            self._room.most = len(self._slots) - 1
            self._warn(f"Going on without lab {number}: {error.reason}")
        self._record_open_hang(slot, work)
        self._close(number)
        self._waiting = None  # it may have waited for this lab

    def _running(self) -> list[Job]:
        jobs = [self._waiting, *(slot.job for slot in self._slots.values())]
        return [job for job in jobs if job]

    def _is_resting(self) -> bool:
        return any(slot.hung for slot in self._slots.values())

    def _is_alone(self) -> bool:
        return any(job.options.runs_alone for job in self._running())

    def _is_paused(self) -> bool:
        return self._is_resting() or self._is_alone()

    def _hand_out(self, work: Work, working: Sequence[_Slot]) -> None:
        """Give jobs to idle labs. As soon as all are quiet, ask a hung system again, or run a job alone."""
        for slot in sorted(working, key=lambda slot: slot.needs_reset):
            if (
                slot.job is None
                and slot.is_quiet
                and not self._is_paused()
                and (job := work.next_job(self._running(), slot.needs_reset))
            ):
                if job.options.runs_alone:
                    self._waiting = job
                elif not (job.remedies and slot is self._slots.get(1)):  # it is offered again, to a copy
                    slot.start(job)
        self._switch_off_idle_copies()
        busy = [slot for slot in self._slots.values() if not slot.is_quiet]
        for slot in busy:
            slot.has_company |= len(busy) > 1
        if busy:
            return
        if self._is_resting():
            next(slot for slot in self._slots.values() if slot.hung).call("ask_again")
        elif self._waiting:
            working[0].start(self._waiting)
            self._waiting = None

    def _switch_off_idle_copies(self) -> None:
        """Switch off the copies that will be reset anyway, or all if another lab needs the machine."""
        for number, slot in self._slots.items():
            is_idle = slot.is_quiet and slot.job is None and not slot.is_off
            if number > 1 and is_idle and (slot.is_spent or self._is_paused()):
                slot.switch_off()

    @staticmethod
    def _record_open_hang(slot: _Slot, work: Work) -> None:
        """Record a hang that cannot be asked about any more."""
        if slot.job and slot.hung:
            work.record(slot.job, *slot.hung)
            slot.job = slot.hung = None

    def _await_results(self) -> list[int]:
        """Wait a moment; returns the labs that have a result, or have hung."""
        processes = {number: slot.process for number, slot in self._slots.items()}
        answered = wait([each.pipe for each in processes.values()], 0.25)
        return [number for number, each in processes.items() if each.pipe in answered or each.has_hung()]

    def _adapt(self, work: Work) -> int:
        """Create the labs for which there is room; returns how many should work."""
        is_paused = self._is_paused()
        is_steady = not is_paused and all(slot.is_ready for slot in self._slots.values())
        wanted = self._room.wanted(len(self._slots), is_steady, work.left_s())
        if self._idle_labs:
            wanted = min(max(wanted, self._idle_labs + 1), self._room.most)
        # A new number each time, as a copy that was given up may not be gone.
        while len(self._slots) < wanted and not is_paused:
            self._last_number += 1
            self._start(self._last_number, {})
        return wanted

    def _take_result(self, number: int, work: Work) -> None:
        slot = self._slots[number]
        try:
            result = slot.process.result()
            slot.is_ready = True
            slot.is_quiet = True
        except LabCrashed as error:
            if not slot.is_ready:
                raise LabUnusable(str(error), ExitStatus.TESTBED_FAILED) from None
            result = slot.hung or (Outcome(inconclusive=CRASHED, reason=printable(error, 1000)), None)
            self._close(number)
            self._start(number, {}).broken = slot.broken
        if slot.job and not slot.hung and result[0].hung:
            slot.hung = result
            return
        job = slot.job
        slot.job = slot.hung = None
        if job:
            (outcome, records), slot = result, self._slots[number]
            work.record(job, outcome, records)
            self._room.note(outcome)
            self._has_results = True
            self._has_deployment_just_failed = False
            has_ended_chain = outcome.may_have_left_damage or bool(outcome.inconclusive)
            slot.needs_reset = job.chain == 1 or job.runs_playbooks or has_ended_chain
            slot.is_spent = slot.needs_reset and not job.only_boots
            if REDEPLOYED in outcome.remarks:
                self._warn_once(REDEPLOYED, f" in lab {number}, as {outcome.remarks[REDEPLOYED]}")
            if outcome.machine.starvation and not slot.has_company:  # else fewer labs may be enough
                self._warn_once(
                    CANNOT_CARRY, f", so some runs may be inconclusive. {outcome.machine.starvation}"
                )
            if outcome.inconclusive not in BROKEN:
                slot.broken = 0
            elif not outcome.follows:  # else a reset may still help
                slot.broken += 1
            if slot.broken >= MOST_BROKEN:
                raise LabUnusable(
                    f"{MOST_BROKEN} runs in a row were inconclusive: {outcome.reason}",
                    BROKEN[outcome.inconclusive],
                )

    def _warn_once(self, topic: str, rest: str) -> None:
        if topic not in self._warned:
            self._warned.add(topic)
            self._warn(topic + rest)

    def _start(self, number: int, samples: Mapping[str, ScenarioData]) -> _Slot:
        process = LabProcess(number, self._open_lab, [slot.process for slot in self._slots.values()])
        process.call("check", self._scenario, samples)
        self._slots[number] = _Slot(process, needs_reset=number > 1)
        return self._slots[number]

    def _close(self, number: int) -> None:
        process = self._slots.pop(number).process
        process.call(None)
        for result in process.wait():
            if isinstance(result, CopyLeft):
                self._warn(result.reason)
