# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the user's tests against a cluster. The engine has this as `hosts.verifier`.

Tests reach the hosts as the user's playbooks do: the launcher decides on the inventory and the seal.
"""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Mapping
from dataclasses import replace
from pathlib import Path

from ...module_utils.lab.command import LabError
from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted
from ..inputs.validation import InputError, Source
from ..records.plan import Plan
from ..records.verifications import Suite
from ..system.promises import is_playbook
from ..system.system_model import System
from ..twin.playbooks import Deployment
from ..users_ansible.outcome import Playbook
from ..users_ansible.plain import PlainLauncher
from ..users_ansible.playbooks import UsersPlaybooks
from .places import guarded_as_user, sealed_as_user, settings_of
from .results import TIMED_OUT, suite_of_playbook, suite_of_pytest
from .runner import PytestCall, pytest_program, run_pytest

EVENTS_PLUGIN = {"foundation_testbed_events": Path(__file__).with_name("pytest_events.py")}
# As in `pytest_events.py`, whose import would load pytest for every run.
EVENTS = "tests.jsonl"
NODES = "nodes.json"
KEPT_IN_A_SEAL = ("ANSIBLE_REMOTE_USER", "ANSIBLE_BECOME")


class UsersTests:
    """Runs tests against one cluster. `launcher` is called only if one is needed, as that is slow."""

    def __init__(self, launcher: Callable[[], Deployment | PlainLauncher], systems: Mapping[str, System]):
        self._launcher = launcher
        self._systems = systems

    def mistakes(self, plan: Plan) -> list[str]:
        """Return an error for each file under `verify` that does not exist. Changes nothing."""
        try:
            folder = self._launcher().ansible.folder
        except (InputError, LabError, OSError) as error:
            return [str(error)]
        verify = plan.checks.verify
        problems = [
            Mistake("verify", given=quoted(path), allowed=f"a file or folder, from {folder}")
            for path in verify.paths
            if not os.path.exists(folder / path.partition("::")[0])  # noqa: PTH110  # never raises
        ]
        if verify.python and not os.access(folder / verify.python, os.X_OK):
            problems.append(
                Mistake("verify.python", given=quoted(verify.python), allowed=f"a program, from {folder}")
            )
        system = self._systems.get(plan.scenario.system)
        return list(map((system.source if system else Source("system.yml")).located, problems))

    def run(
        self, plan: Plan, path: str, interrupted: Callable[[], bool], show: Callable[[str], None]
    ) -> Suite:
        """Run one path under `verify`, and `show` each line of its output, which may have secrets."""
        limit_s = plan.checks.verify.timeout_s
        if is_playbook(path):
            outcome = UsersPlaybooks(self._launcher).run(Playbook([path]), limit_s, interrupted, show)
            return suite_of_playbook(path, outcome)
        try:
            launcher = self._launcher()
            call = _pytest_call(plan, path, launcher.ansible.folder)
            if isinstance(launcher, Deployment):
                call = replace(call, settings=_settings_in_seal(launcher))
                place = sealed_as_user(launcher, show)
            else:
                place = guarded_as_user(launcher)
            ended = run_pytest(call, place, show, interrupted)
        except (InputError, LabError, OSError) as error:
            return Suite(path=path, problem=str(error))
        if ended.was_stopped:
            return Suite(path=path, problem=TIMED_OUT)
        return suite_of_pytest(path, ended.exit_status, ended.result)


def _pytest_call(plan: Plan, path: str, folder: Path) -> PytestCall:
    """Return the call for one path. Without `--connection`, testinfra would test the controller. Pure."""
    verify = plan.checks.verify
    return PytestCall(
        program=pytest_program(folder / verify.python if verify.python else None),
        arguments=[
            str(folder / path),
            "--tb=short",
            "--maxfail=0",
            "--connection=ansible",
            *verify.arguments,
        ],
        result_file=EVENTS,
        limit_s=verify.timeout_s,
        plugins=EVENTS_PLUGIN,
        files={NODES: json.dumps([node.name for node in plan.nodes])},
    )


def _settings_in_seal(twin: Deployment) -> dict[str, str]:
    """Return the settings for those arguments of the twin's playbooks that the seal does not replace."""
    settings = settings_of(twin.lab.site.twin.arguments)
    return {name: settings[name] for name in KEPT_IN_A_SEAL if name in settings}
