# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The base of the action plugins that are steps of a run. They share the run's folder and nothing else."""

from __future__ import annotations

import json
import shutil
from collections.abc import Collection, Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail, AnsibleConnectionFailure
from ansible.plugins.action import ActionBase

from ..plan.programs import as_written
from ..records import run_folder
from ..records.plan import Plan
from ..records.run_records import write_text
from .node_task import ask_agent

Answer = dict[str, Any]
ANSWERS = "answers"


def refuse_other_arguments(given: Collection[str], allowed: Sequence[str]) -> None:
    """Raise AnsibleActionFail for arguments that a step does not have, such as those before 0.3.0."""
    if others := sorted(set(given) - set(allowed)):
        raise AnsibleActionFail(
            f"given {', '.join(others)}; allowed: {', '.join(allowed)}. A step of a run reads the rest from "
            "the folder that foundation.testbed.compile returns: write `folder: FOLDER`, as "
            "playbooks/carry_out.yml does, or import the playbook foundation.testbed.run"
        )


class Step(ActionBase):  # type: ignore[misc]
    """One task of a run."""

    def run(self, tmp: None = None, task_vars: Any = None) -> Answer:
        """Find the run's folder, then take the step."""
        result = super().run(tmp, task_vars)
        refuse_other_arguments(self._task.args, ["folder"])
        _validation, options = self.validate_argument_spec({"folder": {"type": "path", "required": True}})
        self.folder, self.task_vars = Path(options["folder"]), task_vars
        self.host = str(task_vars["inventory_hostname"])
        return {**result, "changed": False, **self.take()}

    def take(self) -> Answer:
        """Do the work of this step; returns the task's result."""
        raise NotImplementedError

    @cached_property
    def plan(self) -> Plan:
        """The plan of the run."""
        return Plan.read(self.folder)

    @cached_property
    def start_wall_ns(self) -> int:
        """The start instant, once the run is admitted."""
        return int(run_folder.read(self.folder)["start_wall_ns"])

    @cached_property
    def variables(self) -> Mapping[str, Any]:
        """The inventory variables of this task's host."""
        variables: Mapping[str, Any] = self.task_vars["hostvars"][self.host]
        return variables

    def ask(self, module: str, **arguments: Any) -> Answer:
        """Let this host's agent do its part of a module."""
        return ask_agent(self, module, {"testbed_id": self.variables["testbed_id"], **arguments})

    def take_answers(self) -> dict[str, Answer]:
        """Return and remove each host's answer to the last `Question`; empty if a host gave none."""
        paths = {host: self.folder / ANSWERS / host for host in self.plan.hosts}
        answers = {
            host: json.loads(path.read_bytes()) if path.exists() else {} for host, path in paths.items()
        }
        shutil.rmtree(self.folder / ANSWERS, ignore_errors=True)
        return answers


class Question(Step):
    """A step on every host. It does not fail: the next step judges all answers together."""

    def take(self) -> Answer:
        """Leave this host's answer in the run's folder."""
        try:
            answer = self.answer()
        except AnsibleConnectionFailure as error:
            answer = {"unreachable": True, "msg": str(error)}
        (self.folder / ANSWERS).mkdir(exist_ok=True)
        write_text(self.folder / ANSWERS / self.host, json.dumps(answer))
        return {key: value for key, value in answer.items() if key not in ("failed", "unreachable")}

    def answer(self) -> Answer:
        """Ask the host."""
        raise NotImplementedError

    def ask_state(self, wait_s: float) -> Answer:
        """Read this host's values of the steady state; a member may take `wait_s` to reach them."""
        return self.ask(
            "ask_state",
            conditions=[as_written(condition) for condition in self.plan.steady_state],
            system=self.plan.scenario.system if self.host in self.plan.members else None,
            prometheus_url=self.plan.monitor.prometheus if self.host == self.plan.observers[0].name else None,
            wait_s=wait_s,
        )
