# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Before an episode: erase the data of every system, and start it again.

A power cut must not lose what the deployment and the reset have written. But a sync after the start would
also save what a server forgot to sync, and hide that bug. So a node is synced while its servers are stopped.
If they never are, or a later step writes files itself, the node is synced when the run is staged. So are all
nodes if a fault has `sync_first`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import partial

from ...module_utils.agent.resetting import Step
from ..inputs.printable import printable
from ..plan.programs import provider_faults
from .answers import Answer, problem_of
from .hosts import Host, Hosts
from .run import Run


class Taken(Exception):
    """A host is locked, or busy with another run."""


@dataclass(frozen=True)
class ResetStep:
    """One step of a system's `reset`: the command of each of its nodes."""

    commands: Mapping[str, Step]
    in_order: bool = False


def reset(run: Run, hosts: Hosts, steps: Sequence[ResetStep], previous: str | None) -> list[str]:
    """Take each step on all its nodes before the next one; returns the problems of the first that fails.

    Raises Taken, and erases nothing, if a host is locked or has any run but the `previous` one.
    """
    answers = hosts.each(lambda _run, host: host.ask("vacant", {"run": run.name, "previous": previous}), run)
    for name, answer in answers.items():
        if answer.get("taken"):
            raise Taken(f"{name}: {printable(answer['taken'])}")
    synced: set[str] = set()
    for place, step in enumerate(steps):
        for names in [[name] for name in step.commands] if step.in_order else [list(step.commands)]:
            if not any(map(problem_of, answers.values())):
                synced |= _sync_stopped_nodes(run, hosts, names)
                answers = hosts.each(partial(_take_first, steps[place:]), run, names)
                synced -= {name for name, answer in answers.items() if answer.get("wrote", True)}
    if steps and provider_faults(run.plan):
        with run.editing() as state:
            state.synced_at_reset = sorted(synced)
    what = "was not reset" if steps else "is not ready"
    return [f"{name} {what}: {problem_of(each)}" for name, each in answers.items() if problem_of(each)]


def _sync_stopped_nodes(run: Run, hosts: Hosts, names: Sequence[str]) -> set[str]:
    """Return the nodes that were synced; none unless a power or disk fault is to test the first start."""
    faults = provider_faults(run.plan)
    if not faults or any(fault.get("sync_first") for fault in faults):
        return set()
    answers = hosts.each(_sync_if_stopped, run, [name for name in names if name in run.plan.logs.nodes])
    return {name for name, answer in answers.items() if answer.get("synced")}


def _sync_if_stopped(run: Run, host: Host) -> Answer:
    return host.ask("sync_if_stopped", {"units": run.plan.logs.units_on(host.name)})


def _take_first(steps: Sequence[ResetStep], _run: Run, host: Host) -> Answer:
    command, *rest = (step.commands[host.name] for step in steps if host.name in step.commands)
    return host.ask("reset", {"command": command, "rest": rest})
