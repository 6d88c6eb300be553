# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The scenario that `testbed run` makes of a playbook, or of the name of an action that is one."""

from __future__ import annotations

import math
from dataclasses import replace
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake
from ..inputs.text import YamlLoader, read_text
from ..inputs.validation import InputError
from ..scenario.scenario import find_scenario
from ..system.actions import PlaybookAction
from .promises import promises_of

BEFORE_S = 3
TAIL_S = 10
RATE = 100
UNDECLARED = "playbook"
"""The name of the action for a file that no action of `system.yml` has."""
PLAY_KEYS = {"hosts", "import_playbook", "ansible.builtin.import_playbook"}


class NamedPlaybook(NamedTuple):
    """An action of a system, with a cluster that has it."""

    system: str
    action: str
    cluster: ClusterView


def find_runnable(name: str, cluster: ClusterView, folder: Path | None = None) -> Path:
    """Return the file of a scenario or a playbook, or else the bare name of an action; raises InputError."""
    try:
        return find_scenario(name, folder)
    except InputError as error:
        names = [named.action for named in _playbook_actions(cluster)]
        if name in names:
            return Path(name)
        if names:
            advice = f"or a playbook's file or action: {', '.join(names)}"
            raise InputError(error.mistakes[0].with_advice(advice)) from None
        raise


def named_playbook(path: Path, cluster: ClusterView) -> NamedPlaybook | None:
    """Return the action for a result of `find_runnable`; None for a scenario. Raises InputError."""
    actions = _playbook_actions(cluster)
    for named in actions:
        if path == Path(named.action):
            return named
    if not _is_playbook(path):
        return None
    folder = Path(cluster.ansible_folder or Path.cwd())
    for named in actions:
        declared = cluster.actions[named.system][named.action]
        if [(folder / name).resolve() for name in declared["playbook"]] == [path] and not declared[
            "arguments"
        ]:
            return named
    if len(cluster.workloads) != 1:
        given = f"the playbook {path.name} for {len(cluster.workloads)} systems"
        raise InputError(Mistake("scenario", given=given, allowed="the name of an action in one system.yml"))
    (system,) = cluster.workloads
    added = {UNDECLARED: PlaybookAction(playbook=[str(path)]).model_dump()}
    return NamedPlaybook(system, UNDECLARED, replace(cluster, actions={system: added}))


def scenario_of(named: NamedPlaybook) -> dict[str, Any]:
    """Return a scenario in which the playbook runs under load, and no request may fail. Pure."""
    system, action, cluster = named
    declared = cluster.actions[system][action]
    limit_s = math.ceil(declared["timeout"])
    tests = promises_of(system, cluster)
    criteria: dict[str, Any] = {"error_rate": 0}
    tail_s = TAIL_S
    if tests.longest_outage is not None:
        criteria["longest_outage"] = f"{tests.longest_outage:g}s"
        tail_s += math.ceil(tests.longest_outage)
    scenario = {
        "name": f"{Path(declared['playbook'][0]).name[:80]} under load",
        "system": str(system),
        "duration": f"{BEFORE_S + limit_s + tail_s}s",
        "conditions": [
            {"id": "playbook", "type": "action", "name": action, "at": f"{BEFORE_S}s", "for": f"{limit_s}s"}
        ],
        "success_criteria": criteria,
    }
    promises = cluster.promises.get(system, {})
    workloads = [name for name in cluster.workloads[system] if promises.get(name, "") is not None]
    if workloads and not tests.has_load:
        workload = {"type": workloads[0], "rate": RATE, "clients": [{"to": "any"}]}
        if promise := promises.get(workloads[0]):
            workload["promise"] = promise
        criteria["data_consistency"] = 1.0
        return {**scenario, "workload": workload}
    return scenario


def _playbook_actions(cluster: ClusterView) -> list[NamedPlaybook]:
    return [
        NamedPlaybook(system, name, cluster)
        for system, actions in cluster.actions.items()
        for name, declared in actions.items()
        if "playbook" in declared
    ]


def _is_playbook(path: Path) -> bool:
    """Return whether a file is a list of plays. Only its structure is read, as it may have Ansible's tags."""
    try:
        top = yaml.compose(read_text(path, path.name), YamlLoader)
    except InputError, yaml.YAMLError, RecursionError:  # reading it as a scenario reports that
        return False
    plays = top.value if isinstance(top, yaml.SequenceNode) else []
    keys = (key for play in plays if isinstance(play, yaml.MappingNode) for key, _value in play.value)
    return any(isinstance(key, yaml.ScalarNode) and key.value in PLAY_KEYS for key in keys)
