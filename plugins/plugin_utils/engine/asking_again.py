# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Give a system that has hung in an episode the full wait once more, before anything resets it."""

from __future__ import annotations

import time
from collections.abc import Mapping

from ...module_utils.agent.comeback import LONGEST_WAIT_S
from ...module_utils.agent.ledger import ASKED_AGAIN
from ...module_utils.checks import templates
from ...module_utils.linux.files import Lines
from ..plan.timeline import having
from ..records import run_folder
from ..records.run_state import AskedAgain
from ..records.sightings import ASKED, CHECKS
from .answers import Answer, problem_of
from .checking import close_checks
from .collecting import collect_all
from .ending import await_steady_state
from .hosts import Host, Hosts
from .hypervisor_cpu import HypervisorCpu
from .run import Run
from .user import User

# Seconds for a host's generators to repeat their waits; the host itself ends them earlier.
RESUME_S = 3600.0
INTERRUPTED = "the search was interrupted"


def ask_again(run: Run, hosts: Hosts, user: User, reason: str) -> str:
    """Repeat all that follows the load, and collect the records again; returns why that failed, if it did.

    Afterwards the records hold both waits, and the CPU time of the second.
    """
    if _has_run_last_command(run):
        return "its last test command has run, and may have destroyed anything"
    hypervisor = HypervisorCpu(run.folder, run.plan.testbed_id) if hosts.provider.runs_machines_here else None

    def mark(is_start: bool) -> str:
        if hypervisor:
            hypervisor.record(round(run.now_s(), 3), **{ASKED_AGAIN: True})
        question = {"run": run.name, "is_start": is_start}
        return _first_problem(hosts.each(lambda _run, host: host.ask("mark_second_wait", question), run))

    again = AskedAgain(at_s=round(run.now_s(), 3), reason=reason)
    if problem := mark(is_start=True) or _first_problem(hosts.each(_wait, run)):
        return problem
    await_steady_state(run, hosts, user)
    close_checks(run, hosts, user)
    if problem := INTERRUPTED if user.interrupted() else mark(is_start=False):
        return problem
    with run.editing() as state:
        state.asked_again = again
        state.wall_s = None
    run_folder.forget_collected(run.folder)
    collect_all(run, hosts, user)
    missing = run_folder.missing_hosts(run.folder)
    return f"the records of {missing[0]} were not collected" if missing else ""


def _wait(run: Run, host: Host) -> Answer:
    """Let a host's generators repeat what they left open, and wait for its servers."""
    deadline_s = time.monotonic() + min(run.plan.recovery_wait_s, LONGEST_WAIT_S)
    generates = any(part.host == host.name for part in run.plan.active_load)
    answer = host.ask("resume_load", {"run": run.name}, RESUME_S) if generates else {}
    for system in host.settings.systems:  # collecting records a server that stays unhealthy
        timeout_s = max(deadline_s - time.monotonic(), 0.0)
        question = {"system": system, "timeout_s": timeout_s, "run": run.name}
        host.ask("healthy", question, timeout_s + LONGEST_WAIT_S)
    return answer


def _has_run_last_command(run: Run) -> bool:
    has_last = having(run.state.test_commands, templates.EVENTUALLY, templates.FINALLY)
    return bool(has_last) and ASKED in Lines(run.folder / CHECKS).records()


def _first_problem(answers: Mapping[str, Answer]) -> str:
    problems = (f"{name}: {problem_of(answer)}" for name, answer in answers.items() if problem_of(answer))
    return next(problems, "")
