# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the playbooks and the rehearsal of a plan beside its load. Only these faults run on the controller."""

from __future__ import annotations

import contextlib
import os
import resource
import threading
from collections import deque
from collections.abc import Iterator

from ..inputs.environment import playbook_variables
from ..inputs.exit_status import ExitStatus
from ..inputs.printable import printable
from ..records import playbook_runs
from ..records.early_ends import EarlyEnds
from ..records.plan_faults import PlannedFault, PlannedPlaybook, PlannedStep
from ..records.playbook_runs import PlaybookRun, RunTask
from ..records.run_records import write_json
from ..records.run_state import Refused
from ..users_ansible.outcome import Playbook, PlaybookOutcome, PlaybookRunner
from .beside import beside
from .hosts import Hosts, Rehearsing
from .run import Run
from .shortening import end_load
from .user import User

SHOWN_LINES = 40
MAX_LINE_CHARACTERS = 2000
MIN_LIMIT_S = 0.1


def admit_playbooks(run: Run, hosts: Hosts) -> bool:
    """Refuse a run with a playbook that cannot start; returns whether it goes on."""
    problems = []
    for fault, planned in run.plan.playbooks:
        problem = hosts.playbooks.problem(_playbook(planned)) if hosts.playbooks else "no Ansible can run it"
        if problem:
            problems.append(f"system.yml: actions.{fault.params.get('name')}: {problem}")
    for rehearsal in (fault.rehearsal for fault in run.plan.faults if fault.rehearsal):
        for name, step in rehearsal:
            if isinstance(step, PlannedStep) and step.playbook and hosts.playbooks:
                problem = hosts.playbooks.problem(_playbook(step.playbook))
                problems += [f"system.yml: rehearse: {name}: {problem}"] if problem else []
    if problems:
        with run.editing() as state:
            state.refused = Refused(reasons=problems, status=int(ExitStatus.BAD_INPUT))
    return not problems


@contextlib.contextmanager
def playing(run: Run, hosts: Hosts, user: User) -> Iterator[None]:
    """Run the plan's playbooks at their times while the caller follows the run. None outlasts this block."""
    if not (run.plan.controller_faults and hosts.playbooks):
        yield
        return
    player = _Player(run, hosts, hosts.playbooks, user)
    with beside(player.play_all, is_wanted=True):
        yield
    if stood_in := hosts.stood_in():  # these playbooks may have added to the list
        with run.editing() as state:
            state.stood_in = [entry.model_dump() for entry in stood_in]
    if player.failed_output and not run.state.episode:  # it may have secrets, so no log gets it
        user.output.display(
            "\n".join(["The playbook's last output:", *player.failed_output]), screen_only=True
        )


class _Player:
    """Runs a plan's playbooks one after the other, and then ends the load.

    The plan has each playbook's time limit. The load keeps the tail that the plan has after its last fault.
    After a playbook that has not succeeded, no further one starts.
    """

    def __init__(self, run: Run, hosts: Hosts, runner: PlaybookRunner, user: User):
        self._run = run
        self._hosts = hosts
        self._runner = runner
        self._user = user
        self._records: dict[str, PlaybookRun] = {}
        self._parent = os.getppid()
        self._is_over = threading.Event()
        self.failed_output: list[str] = []

    def play_all(self, is_over: threading.Event) -> None:
        self._is_over = is_over
        run = self._run
        tail_s = run.plan.duration_s - max(fault.end_s for fault in run.plan.faults)
        has_failed = False
        for fault in run.plan.controller_faults:
            if has_failed:
                self._record_end(fault, run.now_s())
                continue
            if self._is_over.wait(max(fault.start_s - run.now_s(), 0.0)) or self._user.interrupted():
                return
            if fault.playbook:
                limit_s = fault.end_s - run.now_s()
                record = self._play(fault.id, fault.playbook, limit_s, bool(fault.params.get("twice")))
                has_failed = record.status != "succeeded"
            elif self._hosts.rehearse:
                self._hosts.rehearse(Rehearsing(run, self._hosts, fault, self._must_kill, self._play))
            self._record_end(fault, round(run.now_s(), 3))
        if not self._must_stop():
            end_s = max(fault.end_s for fault in run.plan.faults) + tail_s
            end_load(run, self._hosts, self._user, end_s, self._is_stopped)

    def _must_stop(self) -> bool:
        return self._is_over.is_set() or self._user.interrupted()

    def _must_kill(self) -> bool:
        """Return whether a playbook must end. If the command is killed, Ansible's worker lives on."""
        return self._must_stop() or os.getppid() != self._parent

    def _is_stopped(self) -> bool:
        return self._user.interrupted() or self._run.state.ends_early

    def _play(self, name: str, planned: PlannedPlaybook, limit_s: float, twice: bool = False) -> PlaybookRun:
        """Run one playbook, and record it under a name."""
        run = self._run
        record = PlaybookRun(fault=name, status="running", from_s=round(run.now_s(), 3))
        end_s = record.from_s + limit_s
        self._write(record)
        self._play_once(planned, end_s, record)
        if twice and record.status == "succeeded":
            record.again_s = round(run.now_s(), 3)
            if record.having("changed"):
                self._play_once(planned, end_s, record)
        record.to_s = round(run.now_s(), 3)
        self._write(record)
        return record

    def _play_once(self, planned: PlannedPlaybook, end_s: float, record: PlaybookRun) -> None:
        run = self._run
        output = deque[str](maxlen=SHOWN_LINES)
        limit_s = max(end_s - run.now_s(), MIN_LIMIT_S)
        earlier_cpu_s = _children_cpu_s()
        outcome = self._runner.run(_playbook(planned), limit_s, self._must_kill, output.append)
        record.cpu_s = round(record.cpu_s + _children_cpu_s() - earlier_cpu_s, 3)
        record.status = outcome.status
        record.exit_status = outcome.exit_status
        record.problem = outcome.problem
        record.tasks += _tasks_of(outcome, run.start_wall_ns / 1e9, round(run.now_s(), 3))
        if outcome.status == "failed":
            self.failed_output = [f"  {printable(line, MAX_LINE_CHARACTERS)}" for line in output if line]

    def _record_end(self, fault: PlannedFault, at_s: float) -> None:
        ends = EarlyEnds.read(self._run.folder)
        ends.faults_s[fault.id] = max(at_s, MIN_LIMIT_S)
        self._run.record_ends(ends)

    def _write(self, record: PlaybookRun) -> None:
        self._records[record.fault] = record
        write_json(
            self._run.folder / playbook_runs.NAME, [one.model_dump() for one in self._records.values()]
        )


def _children_cpu_s() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def _playbook(planned: PlannedPlaybook) -> Playbook:
    return Playbook(planned.files, [*planned.arguments, *playbook_variables()])


def _tasks_of(outcome: PlaybookOutcome, start_wall_s: float, end_s: float) -> list[RunTask]:
    return [
        RunTask(
            host=task.host,
            name=task.name,
            place=task.place,
            status=task.status,
            from_s=round(task.began_wall_s - start_wall_s, 3),
            to_s=end_s if task.status == "unfinished" else round(task.ended_wall_s - start_wall_s, 3),
        )
        for task in outcome.tasks
        if task.status != "skipped"
    ]
