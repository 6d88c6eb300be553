# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the user's tests against a cluster. The engine has this as `hosts.verifier`.

Tests reach the hosts as the user's playbooks do: the launcher decides on the inventory and the seal.
"""

from __future__ import annotations

import json
import os
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from ...module_utils.lab.command import LabError
from ...module_utils.values import quoted
from ..inputs.arguments import INVENTORY_OPTIONS, split_option
from ..inputs.validation import InputError, Source
from ..records.plan import Plan, PlannedVerify
from ..records.verifications import Suite
from ..system.own_tests import is_playbook
from ..system.system_model import System
from ..twin.playbooks import Deployment
from ..twin.sealed_pytest import sealed_pytest
from ..users_ansible.outcome import Playbook
from ..users_ansible.plain import PlainLauncher
from ..users_ansible.playbooks import UsersPlaybooks
from .results import TIMED_OUT, suite_of_playbook, suite_of_pytest

PLUGIN = "foundation_testbed_events"
# As in `pytest_events.py`, whose import would load pytest for every run.
EVENTS = "tests.jsonl"
NODES = "nodes.json"
# Testinfra has no command line of Ansible, so these options reach it as settings.
LAST_VALUES = {
    "ANSIBLE_REMOTE_USER": ("-u", "--user"),
    "ANSIBLE_PRIVATE_KEY_FILE": ("--private-key", "--key-file"),
    "ANSIBLE_SSH_COMMON_ARGS": ("--ssh-common-args",),
    "ANSIBLE_SSH_EXTRA_ARGS": ("--ssh-extra-args",),
}
ALL_VALUES = {
    "ANSIBLE_INVENTORY": INVENTORY_OPTIONS,
    "ANSIBLE_VAULT_IDENTITY_LIST": ("--vault-id", "--vault-password-file", "--vault-pass-file"),
}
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
            f"verify: given {quoted(path)}; allowed: a file or folder, from {folder}"
            for path in verify.paths
            if not os.path.exists(folder / path.partition("::")[0])  # noqa: PTH110  # never raises
        ]
        if verify.python and not os.access(folder / verify.python, os.X_OK):
            problems.append(
                f"verify.python: given {quoted(verify.python)}; allowed: a program, from {folder}"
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
        deadline_s = time.monotonic() + limit_s

        def must_stop() -> bool:
            return interrupted() or time.monotonic() >= deadline_s

        try:
            exit_status, events = self._run_pytest(plan, path, must_stop, show)
        except (InputError, LabError, OSError) as error:
            return Suite(path=path, problem=str(error))
        if exit_status and must_stop():
            return Suite(path=path, problem=TIMED_OUT)
        return suite_of_pytest(path, exit_status, events)

    def _run_pytest(
        self, plan: Plan, path: str, must_stop: Callable[[], bool], show: Callable[[str], None]
    ) -> tuple[int, str]:
        """Return pytest's exit status, and what its plugin has recorded."""
        launcher = self._launcher()
        ansible = launcher.ansible
        command = pytest_command(plan.checks.verify, path, ansible.folder)
        if isinstance(launcher, Deployment):
            settings = settings_of(launcher.lab.site.twin.arguments)
            kept = [f"{name}={settings[name]}" for name in KEPT_IN_A_SEAL if name in settings]
            with sealed_pytest(launcher, show) as pytest:
                _add_plugin(pytest.seal.shared, plan)
                return pytest.run(["env", *kept, *command], must_stop), pytest.seal.read_file(EVENTS)
        settings = settings_of(launcher.arguments)
        if key := settings.get("ANSIBLE_PRIVATE_KEY_FILE"):
            command.append(f"--ssh-identity-file={key}")
        with ansible.private_folder() as private:
            modules = [ansible.environment.get("PYTHONPATH"), str(_add_plugin(private, plan))]
            settings |= {
                "PATH": os.pathsep.join(
                    [str(ansible.program.parent), ansible.environment.get("PATH", os.defpath)]
                ),
                "PYTHONPATH": os.pathsep.join(filter(None, modules)),
                "MOLECULE_INVENTORY_FILE": settings.get("ANSIBLE_INVENTORY", "").partition(",")[0],
            }
            exit_status = launcher.run_guarded(
                command, settings, plan.checks.verify.timeout_s, must_stop, show
            )
            events = private / EVENTS
            return exit_status, events.read_text(
                encoding="utf-8", errors="replace"
            ) if events.exists() else ""


def pytest_command(verify: PlannedVerify, path: str, folder: Path) -> list[str]:
    """Return the command for one path. Without `--connection`, testinfra would test the controller. Pure."""
    if verify.python:
        start = [str(folder / verify.python), "-B", "-m", "pytest"]
    else:  # the other plugins beside the testbed are not the user's
        start = [sys.executable, "-B", "-m", "pytest", "--disable-plugin-autoload", "-p", "testinfra.plugin"]
    options = [
        "-q",
        "--tb=short",
        "--maxfail=0",
        "-p",
        "no:cacheprovider",
        "-p",
        PLUGIN,
        "--connection=ansible",
    ]
    return [*start, str(folder / path), *options, *verify.arguments]


def settings_of(arguments: Sequence[str]) -> dict[str, str]:
    """Return the environment variables that stand for arguments of ansible-playbook. Pure."""
    settings = {}
    for name, options in (LAST_VALUES | ALL_VALUES).items():
        values, _others = split_option(arguments, *options)
        if values:
            settings[name] = ",".join(values) if name in ALL_VALUES else values[-1]
    if "-b" in arguments or "--become" in arguments:
        settings["ANSIBLE_BECOME"] = "true"
    return settings


def _add_plugin(private: Path, plan: Plan) -> Path:
    """Write the plugin and its list of nodes below a private folder, and return the plugin's own folder."""
    modules = private / "python"
    modules.mkdir(exist_ok=True)
    modules.chmod(0o755)
    texts = {
        modules / f"{PLUGIN}.py": Path(__file__).with_name("pytest_events.py").read_text(encoding="utf-8"),
        private / NODES: json.dumps([node.name for node in plan.nodes]),
    }
    for file, text in texts.items():
        file.write_text(text, encoding="utf-8")
        file.chmod(0o644)
    return modules
