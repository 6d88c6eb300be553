# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run one episode in one lab: reset the system or continue a chain, carry out the plan, judge the records."""

from __future__ import annotations

import contextlib
import json
import shutil
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any

import yaml

from ...module_utils.agent.ledger import STOPPED_EARLY
from ...module_utils.cluster_view import ClusterView
from ...module_utils.lab.command import LabError
from ...module_utils.linux.files import write_text
from ...module_utils.record_format import FORMAT
from ..diagnosis.diagnosis import Remedy
from ..diagnosis.remedies.tasks import playbook_of
from ..engine.acknowledged import EARLIER_IDS
from ..engine.admission import admit
from ..engine.answers import Answer
from ..engine.asking_again import ask_again
from ..engine.ending import end_faults
from ..engine.hosts import Host, Hosts
from ..engine.life import carry_out
from ..engine.preflight import preflight
from ..engine.resetting import ResetStep, Taken, reset
from ..engine.run import Run
from ..engine.updating import can_update, update_copy
from ..engine.user import User
from ..inputs.exit_status import ExitStatus
from ..inputs.hand_written import as_declared
from ..inputs.printable import printable
from ..inputs.validation import InputError, parse_model
from ..judge.verdict import judge
from ..plan.client_options import used_settings
from ..plan.compiler import compile_plan, plan_text
from ..plan.programs import faults_to_check
from ..plan.requests import used_requests
from ..records import earlier_keys, run_folder
from ..records.judgement import Doubt
from ..records.origins import Origin
from ..records.plan import Plan
from ..records.results import Results
from ..records.run_records import RunRecords
from ..records.run_state import RunState
from ..records.site_map import SiteMap
from ..scenario.scenario import Scenario
from ..strategy.hangs import after_second_wait, still_hung
from ..strategy.outcome import UNHEALTHY, Outcome
from ..strategy.outcome_verdict import outcome_of, unstarted
from ..twin.aiming import UnknownRole, aimed_cluster, needs_aiming
from ..users_ansible.outcome import Playbook
from .boot_check import explain_boot
from .chain import Chain, can_be_chained, extended
from .diagnosing import diagnoses_of
from .earlier_keys import sample
from .job import Job, ScenarioData
from .outcome_secrets import without_secrets
from .recovery_guard import RecoveryGuard
from .twin_reset import TwinReset

REMEDY_S = 300.0
NO_REMEDY = "fix not applied"
NO_BOOT = "boot not seen"


class LabUnusable(Exception):
    """A lab can run no more episodes."""

    def __init__(self, reason: str, status: ExitStatus = ExitStatus.VERDICT_UNKNOWN):
        super().__init__(reason, status)
        self.reason, self.status = reason, status


class DeploymentFailed(LabUnusable):
    """A playbook has failed in a lab. Other labs may go on."""


class CopyLeft(LabUnusable):
    """A copy of a lab could not be removed."""


def scenario_text(scenario: ScenarioData) -> str:
    """Return a scenario as YAML, with one line for each condition."""
    conditions = as_declared(scenario.get("conditions", []), list[Any])
    rest = _yaml({key: value for key, value in scenario.items() if key != "conditions"}, flow=None)
    lines = [f"  - {_yaml(each, flow=True)}" for each in conditions]
    return "".join(["---\n", rest, "conditions:\n" if lines else "", *lines])


def _yaml(data: Any, flow: bool | None) -> str:
    return yaml.dump(
        data,
        Dumper=yaml.CSafeDumper,
        default_flow_style=flow,
        sort_keys=False,
        width=10**6,
        allow_unicode=True,
    )


@dataclass
class Lab:
    """A cluster that stays up, and runs one episode at a time.

    `folder` holds the current episode, and `state` is what all runs share. Between two episodes, the lab
    remembers its last run, the chain that the next one may continue, and a hang that may be asked about.
    """

    hosts: Hosts
    cluster: ClusterView
    user: User
    folder: Path
    state: RunState
    reset_steps: Sequence[ResetStep]
    deploy: Callable[[str, Mapping[str, Any]], None]
    """Deploys all roles, with role variables for one system; raises LabUnusable."""
    twin: TwinReset | None = None
    """Takes the place of the reset steps, in a twin that has none."""
    guard: RecoveryGuard | None = None
    """Only attached hosts have one."""
    is_copy: bool = False
    origins: Callable[[], Sequence[Origin]] = tuple
    """Returns what the tasks of a twin's playbooks have done."""
    on_use: Callable[[], None] = lambda: None
    """Is called before each episode."""
    _site_map: SiteMap | None = None
    _last: Run | None = None
    _is_outdated: bool = False
    _chain: Chain | None = None
    _hung: tuple[Run, Outcome] | None = None

    def check(self, scenario: ScenarioData, samples: Mapping[str, ScenarioData]) -> dict[str, str]:
        """Return why hosts cannot apply the faults of a sample; raises LabUnusable if they refuse any run."""
        for folder in self.folder.glob("*"):  # of a process that was killed
            with contextlib.suppress(InputError):
                end_faults(Run(folder), self.hosts, self.user, early=True)
        plans = {name: self._create("check", each).plan for name, each in samples.items()}
        run = self._create("check", scenario)
        answers = self.hosts.each(partial(preflight, before_reset=True), run)
        if self.is_copy and self.twin and update_copy(run, self.hosts, answers):
            answers = self.hosts.each(partial(preflight, before_reset=True), run)
        self._is_outdated = can_update(run, answers)
        if self._is_outdated:  # the first episode updates the hosts
            answers = {name: answer | {"outdated": {}} for name, answer in answers.items()}
        admission = admit(answers, self.hosts.provider.kind)
        self.hosts.provider.check(run, admission)
        if admission.reasons:
            raise LabUnusable("\n".join(admission.reasons), admission.status)
        return {
            name: printable(f"{host}: {answer['objection']}")
            for name, plan in plans.items()
            for host, answer in self.hosts.each(partial(_ask_for_objection, plan), run).items()
            if answer.get("objection")
        }

    def run(self, job: Job) -> tuple[Outcome, Path]:
        """Return the outcome of an episode, and its records until the next one; raises LabUnusable."""
        if job.remedies and not self.is_copy:
            raise LabUnusable("A fix is tried only in a copy.", ExitStatus.TESTBED_FAILED)
        self.on_use()
        began_s = time.monotonic()
        self._site_map = job.site_map
        self.state = self.state.model_copy(update=job.options.model_dump())
        if self.guard and (objection := self.guard.objection()):
            reason = f"The attached site is not healthy, so it gets no further fault: {objection}"
            raise LabUnusable(printable(reason, 1000), ExitStatus.CLUSTER_NOT_HEALTHY)
        if self.twin and job.only_boots:
            outcome, folder = self._boot(self.twin, job)
            return without_secrets(outcome), folder
        outcome, folder = self._run(job)
        if self.twin:
            if self.twin.is_only_restored and self._was_not_ready():  # the playbooks may still repair it
                self.twin.distrust(outcome.reason)
                outcome, folder = self._run(job)
            self.twin.complete(outcome, time.monotonic() - began_s)
        return without_secrets(outcome), folder

    def _boot(self, twin: TwinReset, job: Job) -> tuple[Outcome, Path]:
        """Boot all hosts, with the job's fix if it has one, and explain what does not come back."""
        run = self._create(job.name, job.scenario)
        self._chain = None
        self._reset(run, erase=False)
        change = partial(self._apply, job.remedies, run) if job.remedies else None
        try:
            lacks = twin.boot_unaided(change)
        except (LabError, OSError) as error:
            lacks = self._not_restored(error)
        if isinstance(lacks, str):
            return Outcome(inconclusive=NO_BOOT, reason=printable(lacks, 300)), run.folder
        outcome = Outcome()
        outcome.site.boot = explain_boot(lacks, run, self.hosts, self.origins())
        if not job.remedies:
            twin.boots.ask_for_help(outcome.site.boot.units_to_help)
        if outcome.site.boot.may_need_playbooks:
            twin.boots.note_broken_unit()
        return outcome, run.folder

    def _was_not_ready(self) -> bool:
        """Return whether the last episode was refused for its system's health, or for a named check."""
        refused = self._last and self._last.state.refused
        statuses = (ExitStatus.CLUSTER_NOT_HEALTHY, ExitStatus.VERDICT_UNKNOWN)
        return bool(refused and refused.status in statuses and not self.user.interrupted())

    def _run(self, job: Job) -> tuple[Outcome, Path]:
        """Prepare the system, carry out the plan, and judge the records."""
        run = self._create(job.name, job.scenario)
        most = job.chain if can_be_chained(run.plan, self.cluster) else 1
        chain = self._take_chain(run.plan, most)
        problems = self._prepare(run, chain)
        if self.twin and self.twin.helped and not job.remedies:
            with run.editing() as state:
                state.fail_at_boot = self.twin.helped
        if job.remedies and not problems and (problem := self._apply(job.remedies, run)):
            return Outcome(inconclusive=NO_REMEDY, reason=printable(problem, 300)), run.folder
        while not problems:
            try:
                run = self._aim(run, job)
            except UnknownRole as error:
                follows = run.state.follows
                return Outcome(
                    inconclusive=Doubt.NO_ROLE.value, reason=printable(error), follows=follows
                ), run.folder
            if carry_out(run, self.hosts, self.user):
                break
            # A role has changed, and must be deployed first. That ends the chain.
            chain = None
            _follow(run, chain)
            problems = self._deploy_and_reset(run)
        outcome = _not_started(run, problems, chain)
        results = None
        if outcome is None:
            results, records = _judge(run, job.plant)
            outcome = self._outcome_of(run, results, records)
            self._chain = extended(chain, most, outcome, results, records)
        self._finish(run, outcome, results)
        return outcome, run.folder

    def _take_chain(self, plan: Plan, most: int) -> Chain | None:
        """Return the open chain if a plan may continue it. Only a judged episode opens it again."""
        chain = self._chain
        self._chain = None
        if chain is None or most <= 1 or not chain.admits(plan):
            return None
        if self.twin and not self.twin.serves():
            return None
        return chain

    def _prepare(self, run: Run, chain: Chain | None) -> list[str]:
        """Reset the system, unless the run continues a chain; returns the problems."""
        _follow(run, chain)
        problems = self._reset(run, erase=not chain)
        if problems and self._is_outdated and not chain:  # the reset may need the new role
            return self._deploy_and_reset(run)
        return problems

    def _finish(self, run: Run, outcome: Outcome, results: Results | None) -> None:
        if self.guard:
            self.guard.note(outcome, results)
        outcome.follows = run.state.follows
        if outcome.hung:  # a second wait needs the parts of its records
            self._hung = (run, outcome)
        else:
            self._hung = None
            run_folder.remove_parts(run.folder)

    def _outcome_of(self, run: Run, results: Results, records: RunRecords) -> Outcome:
        outcome = outcome_of(results, records)
        if outcome.failures and not self.user.interrupted():
            judged = (results, records)
            outcome.explanations.diagnoses = diagnoses_of(
                outcome, run, self.hosts, judged, self._site_map, self.origins()
            )
        return outcome

    def _apply(self, remedies: Sequence[Remedy], run: Run) -> str:
        """Run the tasks of a fix with the user's Ansible; returns why they have failed, if they have."""
        if self.hosts.playbooks is None:
            return "this cluster runs no playbooks"
        playbook = run.folder / "remedy.yml"
        write_text(playbook, _yaml(playbook_of(remedies), flow=False))
        outcome = self.hosts.playbooks.run(Playbook([str(playbook)]), REMEDY_S, self.user.interrupted)
        reached = outcome.by_host("ok", "changed")
        left_out = [host for remedy in remedies for host in remedy.hosts if host not in reached]
        if outcome.status != "succeeded":
            failed = next((task for task in outcome.tasks if task.status == "failed"), None)
            where = f" at '{failed.name}' on {failed.host}" if failed else ""
            return f"its tasks have {outcome.status}{where}. {outcome.problem}".strip()
        return f"its tasks did not reach {left_out[0]}" if left_out else ""

    def _aim(self, run: Run, job: Job) -> Run:
        """Return the run with a plan for the present holders and roles; raises UnknownRole."""
        if not needs_aiming(run.plan):
            return run
        cluster = aimed_cluster(self.cluster, self.hosts, run.plan)
        # If a node without the fault's unit has the address, the plan stays, and the judge reports that.
        with contextlib.suppress(InputError):
            plan = compile_plan(job.name, parse_model(Scenario, job.scenario, job.name), cluster)
            write_text(run.folder / "plan.json", plan_text(plan))
        self._last = Run(run.folder)
        return self._last

    def ask_again(self) -> tuple[Outcome, Path]:
        """Give the hung system of the last episode the full wait once more; raises LabUnusable."""
        if self._hung is None:
            raise LabUnusable("No episode has hung.", ExitStatus.TESTBED_FAILED)
        run, first = self._hung
        self._hung = None
        if problem := ask_again(run, self.hosts, self.user, first.reason):
            return without_secrets(still_hung(first, f"It could not be asked again: {problem}")), run.folder
        results, records = _judge(run, plant=False)
        second = self._outcome_of(run, results, records)
        if self.guard:
            self.guard.note(second, results)
        run_folder.remove_parts(run.folder)
        return without_secrets(after_second_wait(first, second)), run.folder

    def switch_off(self) -> None:
        """End the hosts of a twin's copy until its next episode; raises LabUnusable."""
        try:
            if self.twin and self.twin.switch_off():
                self._chain = None
        except (LabError, OSError) as error:
            raise LabUnusable(self._not_restored(error), ExitStatus.TESTBED_FAILED) from None

    def restore(self) -> None:
        """Leave the system as `testbed up` would: without the options and the damage of the last episode."""
        if self._last:
            problems = self._reset(self._last)
            if self._last.plan.role_variables:
                self.deploy(self._last.plan.scenario.system, {})
            if problems:
                raise LabUnusable(f"{problems[0]}; run `testbed heal`, then `testbed reset`")

    def restore_twin(self, twin: TwinReset, interrupted: Callable[[], bool]) -> bool:
        """Return the twin to its deployed state if that is quick; returns whether it is in that state."""
        if self._last is None or interrupted():
            return False
        has_options = bool(self._last.plan.role_variables)
        self._reset(self._last, erase=False)
        try:
            return twin.reset_at_end(interrupted) and not has_options
        except (LabError, OSError) as error:
            raise LabUnusable(self._not_restored(error)) from None

    def _deploy_and_reset(self, run: Run) -> list[str]:
        self._is_outdated = False
        self.deploy(run.plan.scenario.system, run.plan.role_variables)
        return self.twin.await_health() if self.twin else self._reset(run)

    def _reset(self, run: Run, erase: bool = True) -> list[str]:
        """Make sure that no host is taken, and `erase` the data; returns the problems."""
        previous, self._last = self._last.name if self._last else None, run
        is_off = self.twin is not None and self.twin.is_off
        try:
            problems = [] if is_off else reset(run, self.hosts, self.reset_steps if erase else (), previous)
        except Taken as error:
            self._last = None
            raise LabUnusable(str(error)) from None
        if not (self.twin and erase):
            return problems
        try:  # this also helps a host that has not answered
            return self.twin.reset(run.plan.scenario.system, run.plan.role_variables)
        except (LabError, OSError) as error:
            return [self._not_restored(error)]

    def _not_restored(self, error: Exception) -> str:
        """Return why a boot has failed. A copy raises LabUnusable, as a new one is just as quick."""
        problem = f"The deployed state was not restored: {printable(error)}"
        if self.is_copy:
            raise LabUnusable(problem, ExitStatus.TESTBED_FAILED) from None
        return problem

    def _create(self, name: str, scenario: ScenarioData) -> Run:
        """Replace the last episode's folder with that of a new one."""
        shutil.rmtree(self.folder, ignore_errors=True)
        run = Run(run_folder.free_folder(self.folder, run_folder.run_name(name, datetime.now(UTC))))
        plan = compile_plan(name, parse_model(Scenario, scenario, name), self.cluster)
        write_text(run.folder / "scenario.yml", scenario_text(scenario))
        write_text(run.folder / "plan.json", plan_text(plan))
        own = {"format": FORMAT, "run": run.name, "scenario": name, "seed": plan["seed"], "episode": True}
        state = self.state.model_copy(update={**own, "began_wall_ns": time.time_ns(), "steps": []})
        state.client_settings = used_settings(plan, self.cluster)
        state.requests = used_requests(plan, self.cluster)
        state.begin_step("preflight")
        state.write(run.folder)
        return run


def _follow(run: Run, chain: Chain | None) -> None:
    """Record what an episode takes over from its chain; without one, that it follows a reset."""
    if chain:
        chosen = sample(chain.earlier, run.plan.seed)
        write_text(
            run.folder / earlier_keys.NAME,
            earlier_keys.EARLIER.dump_json(chosen, exclude_unset=True).decode(),
        )
        if run.plan.checks.listing_ids:
            write_text(run.folder / EARLIER_IDS, json.dumps(chain.acknowledged))
    with run.editing() as state:
        state.follows = chain.last.scenario.name if chain else ""
        state.since_wall_ns = chain.judged_until_ns if chain else {}


def _not_started(run: Run, problems: Sequence[str], chain: Chain | None) -> Outcome | None:
    """Return the outcome of an episode whose reset had problems, or that was refused; None if it started."""
    outcome = (
        Outcome(inconclusive=UNHEALTHY, reason=printable(problems[0])) if problems else unstarted(run.state)
    )
    if outcome and chain:
        outcome.reason = f"After {chain.last.scenario.name}, without a reset: {outcome.reason}"
    return outcome


def _ask_for_objection(plan: Plan, _run: Run, host: Host) -> Answer:
    return host.ask("objection", {"faults": faults_to_check(plan, host.name)})


def _judge(run: Run, plant: bool) -> tuple[Results, RunRecords]:
    run_folder.merge(run.folder, monitored=False, keep_parts=True)
    with run.editing() as state:
        state.begin_step(None)
        state.wall_s = round((time.time_ns() - state.began_wall_ns) / 1e9, 3)
    results, records = judge(run.folder, plant=plant)
    if not state.stopped and any(entry.get("message") == STOPPED_EARLY for entry in records.ledger):
        raise LabUnusable(results.aborted or "An episode was ended on its nodes, as by `testbed heal`.")
    return results, records
