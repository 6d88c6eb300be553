# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After a run's plan: end its faults, and wait for the steady state."""

from __future__ import annotations

import time
from collections.abc import Mapping

from ..judge import steady_state
from .answers import Answer, problem_of
from .hosts import Host, Hosts
from .preflight import ask_state
from .run import Run
from .user import User

HEAL = "`testbed heal` reverts what may be left"
# Seconds between two readings of the steady state.
AGAIN_S = 0.5


def end_faults(run: Run, hosts: Hosts, user: User, early: bool) -> None:
    """Wait for the provider's faults to end; if the run ends early, revert every fault now."""
    try:
        switches = any(fault.power for fault in run.plan.faults)  # first: a node that is off cannot be healed
        if switches and (problem := problem_of(hosts.provider.finish(run, early))):
            user.output.warning(f"{problem}; {HEAL}")
    finally:
        for name, answer in hosts.each(heal, run).items() if early else ():
            if problem := problem_of(answer):
                user.output.warning(f"{name} was not healed: {problem}; {HEAL}")


def heal(run: Run, host: Host) -> Answer:
    """End a run on a host, and revert its faults."""
    return host.ask("heal", {"run": run.name})


def await_steady_state(run: Run, hosts: Hosts, user: User) -> None:
    """Read and judge the steady state until it is back, or the time for that is up."""
    while run.plan.steady_state and judge_steady_state(run, hosts.each(ask_state, run), user):
        time.sleep(AGAIN_S)


def judge_steady_state(run: Run, answers: Mapping[str, Answer], user: User) -> bool:
    """Record whether the steady state is back; returns whether to read it again."""
    plan = run.plan
    after_s = run.now_s() - plan.duration_s
    after = steady_state.judged(plan.steady_state, plan.served_by, answers)
    if user.interrupted():
        after = [steady_state.not_awaited(entry) for entry in after]
    with run.editing() as state:
        entries = [entry.model_dump(by_alias=True) for entry in after]
        state.steady_state = {**state.steady_state, "after_s": round(after_s, 3), "after": entries}
    held = all(entry.held for entry in after)
    return not held and after_s < plan.recovery_wait_s and not user.interrupted()
