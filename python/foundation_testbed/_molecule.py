# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The driver `molecule-testbed` (docs/guides/molecule.md).

Molecule starts `ansible-playbook` and `pytest` on the controller, from where the site's addresses lead to the
original hosts. It has no hook around these commands, so the driver replaces the object that starts them, and
hands each one to `plugin_utils/molecule_lab/step.py`. If another version of Molecule bypasses that object,
`create` fails, and the inventory refuses every login.

Molecule imports all drivers for every command, so this file imports nothing of the collection.
"""

from __future__ import annotations

import json
import signal
import sys
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

from molecule.api import Driver

NAME = "molecule-testbed"
STEP = "ansible_collections.foundation.testbed.plugins.plugin_utils.molecule_lab.step"
STEPS_WITHOUT_HOSTS = (None, "dependency", "syntax")
INTERRUPTED = 130
REFUSING_OPTIONS = "-oControlPath=none -oProxyCommand=false"
NO_LOGIN = {"ansible_ssh_args": REFUSING_OPTIONS, "ansible_ssh_common_args": REFUSING_OPTIONS}


class _StepRunner:
    """Stands in for the `App` of one scenario, and gives its commands to the testbed."""

    def __init__(self, config: Any):
        self._config = config
        self._app = config.app

    def run_command(self, cmd: Any, **options: Any) -> Any:
        """Run the command of the present step, and return its `CompletedProcess`."""
        config = self._config
        if config.action in STEPS_WITHOUT_HOSTS:
            return self._app.run_command(cmd, **options)
        if config.is_parallel:
            sys.exit(f"--parallel: given with {NAME}; allowed: --workers, or one command for each scenario")
        done = self._take_step(config.action, cmd, options)
        is_destroy_due = (
            "destroy" in config.scenario.sequence and config.command_args.get("destroy") != "never"
        )
        if config.action == "cleanup" and done.returncode and is_destroy_due:
            print("Molecule skips destroy after a failed cleanup, so the hosts are removed now.")
            if self._take_step("destroy", cmd, options).returncode == 0:
                config.state.reset()
        return done

    def _take_step(self, action: str, command: list[str], options: dict[str, Any]) -> CompletedProcess[str]:
        """Give a command to the testbed. Ctrl-C fails it, so that `molecule test` goes on to `destroy`."""
        step = [sys.executable, "-P", "-m", STEP, action, *command]
        interrupts = []
        usual = signal.signal(signal.SIGINT, lambda number, _frame: interrupts.append(number))
        try:
            done: CompletedProcess[str] = self._app.run_command(step, **options)
        finally:
            signal.signal(signal.SIGINT, usual)
        done.args = command
        if interrupts:
            done.returncode = INTERRUPTED
        return done

    def __getattr__(self, name: str) -> Any:
        return getattr(self._app, name)


class LabDriver(Driver):
    """Makes a sealed lab of a scenario's `platforms`."""

    title = "A sealed lab of the Foundation Testbed, with faults under load as side effects."
    _config: Any

    @property
    def name(self) -> str:
        """The name in `molecule.yml`. Molecule sets it on the driver that a scenario has chosen."""
        return NAME

    @name.setter
    def name(self, _value: str) -> None:
        if not isinstance(self._config.app, _StepRunner):
            self._config.app = _StepRunner(self._config)

    @property
    def login_cmd_template(self) -> str:
        """The command of `molecule login`."""
        return "{command}"

    @property
    def default_ssh_connection_options(self) -> list[str]:
        """None: the lab has its own."""
        return []

    @property
    def default_safe_files(self) -> list[str]:
        """None: no file outlives the lab."""
        return []

    def login_options(self, instance_name: str) -> dict[str, str]:
        """Return the values for `login_cmd_template`."""
        instance = self._instances().get(instance_name)
        return {"command": instance["login"]} if instance else {}

    def ansible_connection_options(self, instance_name: str) -> dict[str, Any]:
        """Return a host's variables for the inventory."""
        instance = self._instances().get(instance_name)
        return dict(instance["variables"] if instance else NO_LOGIN)

    def sanity_checks(self) -> None:
        """Check nothing: each step checks its own input."""

    def schema_file(self) -> str:
        """Return a schema that allows everything, as the steps give errors with lines and allowed values."""
        return str(Path(__file__).with_name("_molecule_schema.json"))

    def get_playbook(self, step: str) -> str | None:
        """Return a placeholder for the driver's own steps: Molecule skips a step without a playbook."""
        if step in ("create", "destroy") or (step == "side_effect" and self._names_a_side_effect()):
            return str(Path(__file__).with_name("_molecule_step.yml"))
        return None

    def _names_a_side_effect(self) -> bool:
        is_in_sequence = any(step.startswith("side_effect ") for step in self._config.scenario.sequence)
        return is_in_sequence or "side_effect" in self._config.config_data["driver"]

    def _instances(self) -> dict[str, Any]:
        """Return what `create` has recorded of each host."""
        try:
            instances = json.loads(Path(self.instance_config).read_bytes())
        except (OSError, ValueError):
            return {}
        return {instance["instance"]: instance for instance in instances}
