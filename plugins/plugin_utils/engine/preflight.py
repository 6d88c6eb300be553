# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Before a run: ask every host whether it is ready, and admit the run or refuse it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..inputs.exit_status import ExitStatus
from ..judge import steady_state
from ..plan.programs import as_written, faults_to_check, queries_of
from ..records.run_state import Refused
from ..records.stood_in import StoodIn
from ..records.without_effect import checked_settings
from . import admission
from .answers import Answer, problem_of
from .clock_wait import await_clock
from .hosts import Host, Provider
from .run import Run
from .user import User

# A system may take this long to become healthy, or this many timeouts of an operation on a slow cluster.
PATIENCE_S, TIMEOUTS, LONGEST_PATIENCE_S = 5.0, 6, 60.0


def preflight(run: Run, host: Host, before_reset: bool = False) -> Answer:
    """Run the preflight checks on a host, read its steady state, and measure its clock offset."""
    questions = _questions(run, host)
    if before_reset:
        questions["systems"] = []
    elif (
        run.state.episode
    ):  # the system has just been started, and the slow checks came before the first reset
        patience_s = max(questions["patience_s"], run.plan.recovery_wait_s)
        questions |= {"patience_s": patience_s, "faults": [], "load_packages": [], "with_traces": False}
    values = host.settings.client_values
    kept = host.ask("keep_variables", {"values": values}) if values else {}
    answer = host.ask("preflight", questions)
    if problem_of(answer):
        return answer
    if values and problem_of(kept) and not answer.get("outdated"):
        return kept
    answer["state"] = ask_state(run, host, wait_s=0.0) if run.plan.steady_state else {}
    if host.settings.provider == "container":  # containers share this machine's clock
        return {**answer, "clock": {"offset_ms": 0.0, "error_ms": 0.0}}
    try:
        return {**answer, "clock": await_clock(host.read_clock)}
    except ValueError as error:
        return {"failed": True, "msg": f"its clock cannot be read: {error}"}


def _questions(run: Run, host: Host) -> dict[str, Any]:
    plan, settings = run.plan, host.settings
    locustfiles = (part.locustfile for part in plan.load if part.host == host.name and part.locustfile)
    generates = any(part.host == host.name and not part.locustfile for part in plan.active_load)
    timeout_s = max((part.operation_timeout_s for part in plan.load if part.command is None), default=0.0)
    return {
        "wanted": _deployment(run, host),
        "systems": settings.systems,
        "patience_s": min(max(PATIENCE_S, TIMEOUTS * timeout_s), LONGEST_PATIENCE_S),
        "faults": faults_to_check(plan, host.name),
        "prometheus": plan.monitor.prometheus,
        "queries": queries_of(plan) if host.name == plan.observers[0].name else {},
        "locustfile": next(map(as_written, locustfiles), None),
        # A created node needs these only if it generates load.
        "load_packages": settings.load_packages if generates and settings.provider != "baremetal" else [],
    }


def _deployment(run: Run, host: Host) -> dict[str, Any]:
    plan, state = run.plan, run.state
    return {
        "agent": state.agent_sha256,
        "core": state.core_sha256,
        "node": host.settings.checksums.get("node"),
        "roles": host.settings.roles(state.roles_sha256),
        "system": plan.scenario.system,
        "options": plan.role_variables if host.name in plan.members else {},
        **({"tiers": host.settings.tiers} if host.settings.tiers else {}),
        **({"consent": host.settings.consent, "roles": {}} if host.settings.consent else {}),
    }


def ask_state(run: Run, host: Host, wait_s: float = 2.0) -> Answer:
    """Read a host's values of the steady state; a member may take `wait_s` to reach them."""
    plan = run.plan
    questions = {
        "conditions": [as_written(condition) for condition in plan.steady_state],
        "system": plan.scenario.system if host.name in plan.served_by else None,
        "prometheus_url": plan.monitor.prometheus if host.name == plan.observers[0].name else None,
        "wait_s": wait_s,
    }
    return host.ask("ask_state", questions)


def admit(
    run: Run, answers: Mapping[str, Answer], provider: Provider, user: User, stood_in: Sequence[StoodIn] = ()
) -> bool:
    """Judge and record the answers of `preflight`; returns whether the run may start."""
    verdict = admission.admit(answers, provider.kind)
    provider.check(run, verdict)
    states = {host: answer.get("state", {}) for host, answer in answers.items()}
    steady = steady_state.judged(run.plan.steady_state, run.plan.served_by, states)
    admission.refuse_unsteady(verdict, steady)
    if user.interrupted():
        verdict.refuse(admission.BEFORE_THE_START, ExitStatus.VERDICT_UNKNOWN)
    warnings = admission.other_settings(answers)
    for warning in warnings:
        user.output.warning(warning)
    with run.editing() as state:
        state.warnings = [*state.warnings, *warnings]
        if settings := checked_settings({host: answers[host].get("without_effect") for host in answers}):
            state.without_effect = settings
        if stood_in:
            state.stood_in = [entry.model_dump() for entry in stood_in]
        state.steady_state = {"before": [each.model_dump(by_alias=True) for each in steady]} if steady else {}
        state.begin_step("stage")
        if verdict.reasons:
            state.refused = Refused(reasons=verdict.reasons, status=int(verdict.status))
        else:
            state.clock_offset_ms = {host: answer["clock"]["offset_ms"] for host, answer in answers.items()}
            state.clock_error_ms = {host: answer["clock"]["error_ms"] for host, answer in answers.items()}
            versions = {host: each["versions"] for host, each in answers.items() if each.get("versions")}
            state.versions = {**state.versions, "system": versions}
    return not verdict.reasons
