# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.confirm_attaching`."""

from __future__ import annotations

from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils.values import quoted
from ..plugin_utils.ansible_adapter.erasing import ask_person
from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.inputs.exit_status import ExitStatus

HEADLINE = "This installs the testbed's agent. Until `testbed down`, runs and searches may then do this:"


class ActionModule(ActionBase):  # type: ignore[misc]
    """Show the terms, and fail unless the user agrees."""

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        self.validate_argument_spec({})
        terms = loaded_cluster().terms
        if terms is None:
            message = "inventory: given none with attached hosts; allowed: a cluster.yml with `attach`"
            return {**result, "failed": True, "msg": message, "testbed_exit": int(ExitStatus.BAD_INPUT)}
        Display().display("\n".join([HEADLINE, *terms.lines]))
        if self._task.check_mode or boolean(task_vars.get("testbed_consent", False), strict=False):
            return {**result, "changed": False}
        answer = ask_person("Type yes to go on:", Display())
        if answer and answer.lower() in ("y", "yes"):
            return {**result, "changed": False}
        given = quoted(answer) if answer else "no answer"
        message = f"Nothing was changed: given {given}; allowed: yes at a terminal, or `testbed up --yes`"
        return {**result, "failed": True, "msg": message, "testbed_exit": int(ExitStatus.BAD_INPUT)}
