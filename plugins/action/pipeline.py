# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.pipeline`."""

from __future__ import annotations

import os
from datetime import UTC, datetime
from pathlib import Path

from ansible import constants, context
from ansible.inventory.manager import InventoryManager
from ansible.utils.display import Display
from ansible.vars.manager import VariableManager

from ..plugin_utils.ansible_adapter import main_process
from ..plugin_utils.ansible_adapter.conclude import write_summary
from ..plugin_utils.ansible_adapter.controller_action import ControllerAction
from ..plugin_utils.ansible_adapter.erasing import confirm_erasing
from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.ansible_adapter.provider_faults import lab_of
from ..plugin_utils.cluster.description import parse_cluster
from ..plugin_utils.inputs.exit_status import STATUS_OF_VERDICT, ExitStatus
from ..plugin_utils.inputs.source_file import read_source
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.pipeline import plan
from ..plugin_utils.pipeline.check import References
from ..plugin_utils.pipeline.clusters import record_of
from ..plugin_utils.pipeline.file import load_pipeline, unused_parts
from ..plugin_utils.pipeline.publish import summary
from ..plugin_utils.pipeline.results import PipelineResult, newest, planned, sentence
from ..plugin_utils.pipeline.run import PipelineRun
from ..plugin_utils.records import run_folder
from ..plugin_utils.system.systems import all_systems


class ActionModule(ControllerAction):
    """Run the stages of a pipeline for one context."""

    def act(self):
        title, jobs, first = self._plan(self.options, self.variables)
        earlier = newest(Path(self.options["runs_dir"]), title, self.options["context"]) if first else {}
        if self._task.check_mode:
            Display().display(plan.overview(jobs[first:]))
            return {}
        return _run(title, jobs, first, earlier, self.options)

    def _plan(self, options, task_vars):
        """Return the pipeline's title, its jobs, and the place of the first one to run; raises InputError."""
        path, name = Path(options["pipeline"]).resolve(), options["context"]
        pipeline, source = load_pipeline(path, options["limit_scale"])
        for warning in (*source.warnings, *map(source.located, unused_parts(pipeline.stages))):
            Display().warning(warning)
        stages = plan.selected(pipeline.stages, name)
        first = plan.place_of(stages, options["start"]) if options["start"] else 0
        self._hostvars = {}
        references = References(pipeline, source, path.parent, self._read_cluster)
        jobs = [
            plan.job(
                number,
                stage,
                name,
                path.parent,
                references.scenarios[stage.name],
                references.testbeds[stage.name],
            )
            for number, stage in enumerate(stages, 1)
        ]
        if problems := [_existing(job) for job in jobs[first:] if _exists(job, task_vars)]:
            raise InputError(problems)
        if not self._task.check_mode:
            for job in jobs[first:]:
                self._confirm_erasing(job)
        return pipeline.name, jobs, first

    def _confirm_erasing(self, job):
        """Ask now if a stage uses existing hosts: it ends by releasing them, and has no terminal."""
        if job.cluster:
            hostvars = {name: {**own, **job.variables} for name, own in self._hostvars[job.cluster].items()}
            confirm_erasing(hostvars, hostvars, Display(), by="release")

    def _read_cluster(self, inventory):
        """Return the compiler's view of an inventory's cluster; raises InputError."""
        # Mistakes in this file would end the process if the inventory plugin found them.
        parse_cluster(*read_source(inventory / "cluster.yml"), set(all_systems()), inventory)
        try:
            manager = InventoryManager(loader=self._loader, sources=[str(inventory)])
        except SystemExit:  # the plugin has shown a mistake in another file
            raise InputError([f"{inventory}: is not a valid inventory"]) from None
        variables = VariableManager(loader=self._loader, inventory=manager)
        hostvars = {host.name: variables.get_vars(host=host) for host in manager.get_hosts()}
        self._hostvars[str(inventory)] = hostvars
        return loaded_cluster().view({"groups": manager.get_groups_dict(), "hostvars": hostvars})


def _existing(job):
    return (
        f"{job.name}: given the existing cluster {job.testbed_id}, which the stage would remove; allowed: "
        f"one of its own. To remove it now: testbed down -i {job.cluster}"
    )


def _exists(job, task_vars):
    """Whether a cluster with the name of the job's exists, and is not one that a pipeline left over."""
    if not job.cluster or record_of(job.testbed_id).exists():
        return False
    return lab_of(job.testbed_id, task_vars).home.exists()


def _run(title, jobs, first, earlier, options):
    """Run the jobs and return the fields of the task's result."""
    runs_dir, now = Path(options["runs_dir"]).resolve(), datetime.now(UTC)
    folder = run_folder.free_folder(runs_dir, run_folder.run_name("pipeline", now))
    command = _command(options)
    record = PipelineResult(
        run=folder.name, title=title, context=options["context"], started_at=f"{now:%Y-%m-%d %H:%M:%S} UTC",
        command=command, stages=planned(jobs, first, earlier),
    )  # fmt: skip
    run = PipelineRun(record, folder, constants.CONFIG_FILE, main_process.interrupted, Display().display)
    run.run(plan.groups(jobs[first:]))
    write_summary(folder, summary(record))
    lines = [sentence(record), "", f"report  {os.path.relpath(folder / 'report.html')}"]
    if to_resume := record.to_resume:
        lines.append(f"resume  {command} -e from={to_resume}")
    Display().display("\n" + "\n".join(lines) + "\n")
    status = STATUS_OF_VERDICT[record.verdict]
    return {
        "changed": True,
        "failed": status != ExitStatus.PASS,
        "msg": sentence(record),
        "verdict": record.verdict,
        "report": str(folder / "report.html"),
        "left_over": record.left_over,
        "testbed_exit": int(status),
    }


def _command(options):
    """Return the command that runs the pipeline again from its first stage."""
    playbooks, file = context.CLIARGS.get("args"), os.path.relpath(options["pipeline"])
    given = "" if file == "pipeline.yml" else f" -e pipeline={file}"
    given += "" if options["limit_scale"] == 1 else f" -e limit_scale={options['limit_scale']:g}"
    runs = os.path.relpath(options["runs_dir"])
    given += "" if runs == "runs" else f" -e testbed_runs_dir={runs}"
    return f"ansible-playbook {' '.join(playbooks or ())} -e context={options['context']}{given}"
