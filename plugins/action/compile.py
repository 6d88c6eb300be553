# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.compile`."""

from __future__ import annotations

import os
import sys
import time
from hashlib import sha256
from pathlib import Path

import ansible
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..plugin_utils.cluster.power_switches import unreadable_settings
from ..plugin_utils.cluster.view import cluster_view
from ..plugin_utils.inputs.exit_status import ExitStatus
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.plan.importing import Importing, compiled
from ..plugin_utils.records import run_folder
from ..plugin_utils.records.plan import Plan
from ..plugin_utils.records.run_records import write_json, write_text
from ..plugin_utils.report.timeline import overview, timeline
from ..plugin_utils.run.agent_archive import agent_archive
from ..plugin_utils.scenario.scenario import find_scenario
from ..plugin_utils.version import VERSION


class ActionModule(ActionBase):
    """Compile a scenario and create the run's folder."""

    def run(self, tmp=None, task_vars=None):
        began_wall_ns = time.time_ns()
        result = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec(
            {
                "scenario": {"type": "str", "required": True},
                "runs_dir": {"type": "path", "required": True},
                "allow_unmapped": {"type": "bool", "default": False},
                "experiment_nodes": {"type": "list", "elements": "str", "default": []},
                "seed": {"type": "int"},
                "time_scale": {"type": "float"},
            }
        )
        try:
            cluster = cluster_view(task_vars)
            path = find_scenario(options["scenario"])
            overrides = {key: options[key] for key in ("seed", "time_scale") if options[key] is not None}
            how = Importing(options["allow_unmapped"], options["experiment_nodes"], overrides)
            read = compiled(path, cluster, how)
            plan = Plan.model_validate_json(read.text)
            switched = dict.fromkeys(node for fault in plan.faults for node in fault.power)
            if problems := unreadable_settings(switched, task_vars["hostvars"]):
                raise InputError(problems)
        except InputError as error:
            return {**result, "failed": True, "msg": str(error), "testbed_exit": int(ExitStatus.BAD_INPUT)}
        if read.imported:
            Display().display(f"# {path.name}, as a scenario\n{read.imported}")
        for line in read.unmapped:
            Display().warning(f"{path.name}: left out: {line}")
        for line in read.warnings:
            Display().warning(line)
        Display().display(timeline(plan) if self._task.check_mode else overview(plan))
        if self._task.check_mode:
            return {**result, "changed": True}
        folder = run_folder.create(
            Path(options["runs_dir"]).resolve(),
            path.with_name("scenario.yml") if path.suffix == ".json" else path,
            read.text,
            {
                "scenario": plan.scenario.name,
                "seed": plan.seed,
                "began_wall_ns": began_wall_ns,
                "agent_sha256": sha256(agent_archive()).hexdigest(),
                "command": command_to_repeat({"scenario": options["scenario"], **overrides}, task_vars),
                "provider": task_vars["hostvars"][next(iter(cluster.nodes))]["testbed_provider"],
                "warnings": list(read.warnings),
                "versions": {
                    "testbed": VERSION,
                    "ansible": ansible.release.__version__,
                    "python": sys.version.split()[0],
                },
            },
            plan.scenario.name,
        )
        if read.imported:
            write_text(folder / "scenario.yml", read.imported)
        write_json(folder / "role_variables.json", plan.role_variables)
        run_folder.mark_step(folder, "preflight")
        return {**result, "changed": True, "folder": str(folder)}


def command_to_repeat(variables: dict, task_vars) -> str:
    """Return the command that repeats the run: the same variables, on the same inventory."""
    sources = " ".join(
        f"-i {os.path.relpath(source)}" for source in task_vars.get("ansible_inventory_sources") or []
    )
    given = " ".join(f"-e {name}={value}" for name, value in variables.items())
    return f"ansible-playbook {sources} foundation.testbed.run {given}".replace("  ", " ")
