# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Before a run: replace the agents whose clients or workloads have changed, and name the roles to deploy."""

from __future__ import annotations

import base64
from collections.abc import Mapping, Sequence

from .answers import Answer, problem_of
from .hosts import Hosts
from .preflight import preflight
from .run import Run


def can_update(run: Run, answers: Mapping[str, Answer]) -> bool:
    """Whether hosts are outdated in a way that this run may change: none is down, locked or busy."""
    outdated = [answer["outdated"] for answer in answers.values() if answer.get("outdated")]
    free = not any(problem_of(answer) or answer.get("blockers") for answer in answers.values())
    simple = all(isinstance(each, dict) and isinstance(each.get("roles"), list) for each in outdated)
    return bool(outdated) and free and simple and not run.state.to_deploy


def update(run: Run, hosts: Hosts, answers: Mapping[str, Answer]) -> dict[str, Answer]:
    """Update the agents, and return new answers of `preflight`; none if roles must be deployed first."""
    outdated = {name: answer["outdated"] for name, answer in answers.items() if answer.get("outdated")}
    old_agents = [name for name in outdated if outdated[name].get("agent")]
    if failed := _replace_agents(run, hosts, old_agents):
        return {name: answer | {"outdated": {}} for name, answer in answers.items()} | failed
    roles = {
        name: [system for system in hosts.by_name[name].settings.systems if system in each["roles"]]
        for name, each in outdated.items()
    }
    if not any(roles.values()):
        return hosts.each(preflight, run)
    with run.editing() as state:
        state.to_deploy = {name: systems for name, systems in roles.items() if systems}
    return {}


def update_copy(run: Run, hosts: Hosts, answers: Mapping[str, Answer]) -> bool:
    """Replace the agents that a twin's copy has from an earlier release; returns whether there were any.

    Elsewhere that takes `testbed up`, as the monitoring runs the agent's code. A copy has no monitoring.
    """
    old_agents = [name for name, answer in answers.items() if answer.get("outdated") == {"everything": True}]
    _replace_agents(run, hosts, old_agents)  # a host on which this fails stays outdated
    return bool(old_agents)


def _replace_agents(run: Run, hosts: Hosts, names: Sequence[str]) -> dict[str, Answer]:
    """Give some hosts the present agent; returns the answers of those that have failed."""
    if not names:
        return {}
    with run.editing() as state:  # the new agent has to survive a power cut
        state.synced_at_reset = [name for name in state.synced_at_reset if name not in names]
    request = {"run": run.name, "archive": base64.b64encode(hosts.agent()).decode()}
    answers = hosts.each(lambda _run, host: host.ask("update", request), run, names)
    return {name: answer for name, answer in answers.items() if problem_of(answer)}
