# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask the named checks before the load and after the recovery, when all hosts are at the same step."""

from __future__ import annotations

import time
from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence

from pydantic import BaseModel, ValidationError

from ...module_utils.agent.comeback import LONGEST_WAIT_S
from ...module_utils.checks import templates
from ...module_utils.checks.receipts import Acknowledged
from ...module_utils.checks.sighting import (
    ALWAYS,
    EVENT,
    EVENTUALLY,
    FOUND,
    SOMETIMES,
    UNABLE,
    UNDECIDED,
    UNREACHED,
)
from ...module_utils.linux.cpu_time import machine_cpu
from ...module_utils.linux.files import Lines
from ...module_utils.words import listed
from ..inputs.exit_status import ExitStatus
from ..inputs.known_secrets import known_secrets
from ..inputs.printable import printable
from ..judge.rules.named_checks import is_stuck
from ..plan.programs import checks_part
from ..plan.timeline import Placed, draw_timeline, having
from ..records.plan_checks import PlannedCheck
from ..records.rehearsal import left_out_of
from ..records.run_state import Refused
from ..records.sightings import AFTER, ASKED, BEFORE, CHECKS, Seen
from ..system import counting_query
from .acknowledged import UnknownIds, gather_acknowledged
from .admission import BEFORE_THE_START
from .answers import Answer, problem_of
from .hosts import Host, Hosts
from .run import Run
from .user import User
from .verifying import verify_health, verify_recovery
from .waiting import LOOK_S, interrupted_within, usable_time

# Seconds for which a check may be unable to ask before the load.
PATIENCE_S = 10.0
# An `eventually` check gets up to so many times as long while it finds less and less.
SETTLING_FACTOR = 10
ANSWERS, ENDS = "the host answers", "every test command ends"


class _Answer(BaseModel):
    sightings: list[dict[str, object]]
    test_commands: list[str]
    unfinished: str


def open_checks(run: Run, hosts: Hosts, user: User) -> bool:
    """Refuse the run unless the user's tests pass and the named checks hold; returns whether it goes on."""
    return _open_tests(run, hosts, user) and _open_named_checks(run, hosts, user)


def _open_tests(run: Run, hosts: Hosts, user: User) -> bool:
    if not run.plan.checks.verify.paths:
        return True
    refused = verify_health(run, hosts.verifier, user)
    if user.interrupted():
        refused = Refused(reasons=[BEFORE_THE_START], status=int(ExitStatus.VERDICT_UNKNOWN))
    if refused:
        with run.editing() as state:
            state.refused = refused
    return not refused


def _open_named_checks(run: Run, hosts: Hosts, user: User) -> bool:
    """Run the `first_` test command, and refuse the run unless every check holds; returns whether it goes on.

    In a chain, the checks have held after its reset: whatever they find now is a failure.
    """
    if not run.plan.has_checks or run.state.follows:
        return True
    asking = _Asking(run, hosts, user, BEFORE)
    if not (reasons := list(_prepare_test_commands(run, asking))):
        asking.until_decided(run.plan.checks.named, PATIENCE_S)
        reasons = list(objections(asking.latest.values(), run.plan.checks.named))
    if reasons := [BEFORE_THE_START] * user.interrupted() or reasons:
        with run.editing() as state:
            state.refused = Refused(reasons=reasons, status=int(ExitStatus.VERDICT_UNKNOWN))
    return not reasons


def _prepare_test_commands(run: Run, asking: _Asking) -> Iterator[str]:
    """Choose the run's test commands and run the first one; yields why that is impossible."""
    if not (nodes := [part.host for part in run.plan.load if part.runs_test_commands]):
        return
    asking.ask([])
    own = [each for each in sorted(asking.test_commands) if each[0] in nodes]
    names = {name for _node, name in own}
    if others := sorted({node for node, name in asking.test_commands if name not in names}):
        yield f"antithesis: given without {listed(others)}; allowed: each service with test commands."
    for node in sorted(set(nodes) - {node for node, _name in own}):
        yield f"antithesis: given {node}; allowed: a service with test commands in {templates.FOLDER}/*/."
    try:
        timeline = draw_timeline(own, run.plan.seed)
    except ValueError as error:
        yield f"antithesis: {error}."
        return
    with run.editing() as state:
        state.test_commands = timeline
    for node, name in own:
        asking.note(node, name=templates.check_name(name), rule=ALWAYS, result=UNREACHED)
    asking.ask([], having(timeline, templates.FIRST))


def objections(sightings: Collection[Seen], checks: Sequence[PlannedCheck]) -> Iterator[str]:
    """Yield a reason to refuse the run for each check that does not hold before the load. Pure."""
    counting = {check.name for check in checks if counting_query.always_returns_a_row(check.sql)}
    for each in sightings:
        if each.result == UNABLE:
            yield f'The check "{each.name}" cannot ask on {each.node}, even before any load: {each.start}'
        elif each.result == UNDECIDED:
            yield f'The check "{each.name}" is undecided, even before any load: {each.start}'
        elif each.result == FOUND and each.rule != SOMETIMES:
            if each.name in counting:
                advice = f"It always is, as {counting_query.ADVICE}"
            else:
                advice = "If an earlier run has left that, `testbed reset` erases it"
            yield f'The check "{each.name}" is violated before any load. {advice}. It finds: {each.start}'


def close_checks(run: Run, hosts: Hosts, user: User) -> None:
    """Once the servers are healthy, ask what must hold `eventually`, the tests, and all other checks."""
    plan, asking = run.plan, _Asking(run, hosts, user, AFTER)
    if not (plan.has_checks or plan.checks.verify.paths):
        return
    wait_s = min(plan.recovery_wait_s, LONGEST_WAIT_S)
    if run.state.test_commands and run.now_s() > plan.duration_s + templates.LONGEST_S:
        asking.note(plan.load[0].host, name=ENDS, rule=ALWAYS, result=UNABLE, output="one had to be stopped")
        return
    has_recovered = await_health(run, hosts, user, wait_s)
    if has_recovered:
        eventually = [check for check in plan.checks.named if check.rule == EVENTUALLY]
        asking.until_decided([check for check in eventually if not check.lists_ids], 0.0)
        if plan.checks.listing_ids:  # only now, as a backlog may still store an id a second time
            asking.look_for_ids(plan.checks.listing_ids)
        if plan.checks.verify.paths and hosts.verifier:
            verify_recovery(run, hosts.verifier, user)
    asking.until_decided([each for each in plan.checks.named if each.rule == ALWAYS], wait_s * has_recovered)
    last = having(run.state.test_commands, templates.EVENTUALLY, templates.FINALLY) * has_recovered
    asking.ask([each for each in plan.checks.named if each.rule == SOMETIMES and not each.log])
    asking.finish(last, has_recovered)


def await_health(run: Run, hosts: Hosts, user: User, wait_s: float) -> bool:
    """Wait until the system is healthy on all its nodes; returns whether it is."""
    waiting = [name for name in run.plan.checks.nodes if name not in left_out_of(run.folder)]
    deadline_s = time.monotonic() + wait_s
    question = {"system": run.plan.scenario.system, "timeout_s": 1.0, "run": run.name}
    while True:
        answers = hosts.each(lambda _run, host: host.ask("healthy", question), run, waiting)
        waiting = [name for name in waiting if problem_of(answers[name])]
        if not waiting or time.monotonic() >= deadline_s or user.interrupted():
            return not waiting
        time.sleep(LOOK_S)


class _Asking:
    """Asks hosts in one phase of a run, and records what they answer."""

    def __init__(self, run: Run, hosts: Hosts, user: User, phase: str):
        self._run, self._hosts, self._user, self._phase = run, hosts, user, phase
        self._lines = Lines(run.folder / CHECKS)
        self.latest: dict[tuple[str, ...], Seen] = {}
        self._of_check = defaultdict[str, list[Seen]](list)
        self.test_commands: set[Placed] = set()
        self._acknowledged: dict[str, Acknowledged] = {}

    def look_for_ids(self, checks: Sequence[PlannedCheck]) -> None:
        """Ask checks that list ids until they have each acknowledged one once, or their time is up."""
        try:
            self._acknowledged = gather_acknowledged(self._run, self._hosts)
        except UnknownIds as error:
            for check in checks:
                for node in check.nodes:
                    self.note(node, name=check.name, rule=check.rule, result=UNDECIDED, output=str(error))
        else:
            self.until_decided(checks, 0.0)

    def until_decided(self, checks: Sequence[PlannedCheck], patience_s: float) -> None:
        """Ask each check until it has an answer; one for `eventually`, until it holds or its time is up."""
        self.ask(waiting := [each for each in checks if not each.log])
        began_s, spent_s, before = time.monotonic(), 0.0, machine_cpu()
        while waiting := [each for each in waiting if self._is_open(each, spent_s, patience_s)]:
            if interrupted_within(min(each.every_s for each in waiting), self._user.interrupted):
                return
            spent_s = usable_time(time.monotonic() - began_s, before)
            self.ask(waiting)

    def _is_open(self, check: PlannedCheck, spent_s: float, patience_s: float) -> bool:
        results = {each.result for each in self.latest.values() if each.name == check.name}
        if check.rule == EVENTUALLY and (FOUND in results or (UNABLE in results and not patience_s)):
            own = self._of_check[check.name]
            found = (each for each in self.latest.values() if (each.name, each.result) == (check.name, FOUND))
            is_settling = self._phase == AFTER and not all(is_stuck(own, each, check) for each in found)
            return spent_s < check.within_s * (SETTLING_FACTOR if is_settling else 1)
        return UNABLE in results and spent_s < patience_s

    def finish(self, last: Sequence[Placed], has_recovered: bool) -> None:
        """Run the last test command, which may destroy anything, and mark the record as whole."""
        if last:
            self.ask([], last)
            self.ask([])  # for the assertions that it has caused in other services
        if has_recovered and not self._user.interrupted():
            self._lines.append(ASKED)

    def ask(self, checks: Sequence[PlannedCheck], commands: Sequence[Placed] = ()) -> None:
        """Ask these checks once, run these test commands, and read the assertions."""
        if self._user.interrupted():
            return
        plan = self._run.plan
        nodes = {node for each in checks for node in each.nodes} | {
            *plan.checks.nodes * plan.checks.assertions
        }

        def ask_host(run: Run, host: Host) -> Answer:
            own = [name for node, name in commands if node == host.name]
            part = checks_part(plan, host.name, run.name, checks)
            for check in part["asked"]:
                if check.get("lists_ids") and self._phase == AFTER:
                    check["acknowledged"] = self._acknowledged
            return host.ask("ask_checks", {"part": part, "test_commands": own})

        for node, given in self._hosts.each(ask_host, self._run, sorted(nodes)).items():
            asked = [(each.name, str(each.rule)) for each in checks if node in each.nodes]
            asked += [(templates.check_name(name), ALWAYS) for host, name in commands if host == node]
            if problem := problem_of(given) or self._take(node, given):
                for name, rule in asked or [(ANSWERS, ALWAYS)]:
                    self.note(node, name=name, rule=rule, result=UNABLE, output=problem)

    def _take(self, node: str, given: Answer) -> str:
        """Record a host's answer; returns what is wrong with it."""
        try:
            answer = _Answer.model_validate(given)
            for each in answer.sightings:
                self.note(node, **each)
        except ValidationError:
            return "its answer has an unexpected structure"
        self.test_commands |= {(node, printable(name, 600)) for name in answer.test_commands}
        return answer.unfinished

    def note(self, node: str, /, **sighting: object) -> None:
        """Record a sighting; raises ValidationError."""
        t_s = round(self._run.now_s(), 3) if self._phase == AFTER else 0.0
        seen = Seen.model_validate({**sighting, "node": node, "phase": self._phase, "t_s": t_s})
        is_named = any(
            (each.name, each.rule) == (seen.name, seen.rule) for each in self._run.plan.checks.named
        )
        key = (seen.name, node) if is_named else (seen.name, node, seen.rule, seen.result)
        if is_named or key not in self.latest:
            self.latest[key] = seen
            self._of_check[seen.name].append(seen)
            self._lines.append(known_secrets().hide_in_data({"event": EVENT, **seen.model_dump()}))
