# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the action plugins of a twin share: its description, its inputs, and the form of its errors."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any, ClassVar

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ...module_utils.lab.command import LabError
from ...module_utils.lab.paths import LabPaths
from ...module_utils.linux.parent_death import die_with_parent
from ..cluster.twin_hosts import TwinLab
from ..inputs.exit_status import ExitStatus
from ..inputs.validation import InputError
from ..twin.inputs import Inputs, read_inputs, store
from ..users_ansible.installation import UsersAnsible
from .loaded_cluster import loaded_cluster
from .vault_prompt import ask_password


class TwinAction(ActionBase):  # type: ignore[misc]
    """A task on the controller that works on the inventory's twin."""

    ARGUMENTS: ClassVar[Mapping[str, Any]] = {}

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, Any]:
        """Carry out the task, and turn its errors into a result."""
        result = super().run(tmp, task_vars)
        _validation, self.options = self.validate_argument_spec(dict(self.ARGUMENTS))
        self.variables = task_vars
        # If Ansible is killed, this worker must not keep a playbook running and the proxy open.
        die_with_parent()
        try:
            self.lab: TwinLab = loaded_cluster().require_twin(task_vars)
            state_dir = Path(task_vars["testbed_state_dir"])
            self.paths = LabPaths(state_dir, str(task_vars["testbed_id"]))
            self.original = LabPaths(state_dir, self.lab.original_id)
            return {**result, **self.carry_out()}
        except InputError as error:
            return {**result, "failed": True, "msg": str(error), "testbed_exit": int(ExitStatus.BAD_INPUT)}
        except (LabError, OSError) as error:
            return {
                **result,
                "failed": True,
                "msg": str(error),
                "testbed_exit": int(ExitStatus.TESTBED_FAILED),
            }

    def carry_out(self) -> dict[str, Any]:
        """Do the work; returns the task's result."""
        raise NotImplementedError

    def read_inputs(self, ansible: UsersAnsible) -> Inputs:
        """Unlock the vault and read the inventory, and keep both for the lab; raises InputError."""
        inputs = read_inputs(self.lab, ansible, ask_password, Display().warning)
        if not self._task.check_mode:
            store(inputs, self.original.secrets)
        return inputs
