# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.admit`."""

from __future__ import annotations

import time
from datetime import UTC, datetime

from ..module_utils.lab.command import LabError
from ..plugin_utils.inputs.exit_status import ExitStatus
from ..plugin_utils.judge import steady_state
from ..plugin_utils.records import run_folder
from ..plugin_utils.run import admission, main_process
from ..plugin_utils.run.power_client import power_client
from ..plugin_utils.run.step import Step


class ActionModule(Step):
    """Choose the start instant of a run, or refuse it with the verdict `unknown` and all reasons."""

    def take(self):
        answers = self.take_answers()
        verdict = admission.admit(answers, self.task_vars.get("testbed_provider", "baremetal"))
        refuse_busy_provider(verdict, self.plan, self.task_vars)
        admission.refuse_unsteady(verdict, self._steady_state(answers))
        if main_process.interrupted():
            verdict.refuse(admission.BEFORE_THE_START, ExitStatus.VERDICT_UNKNOWN)
        run_folder.mark_step(self.folder, "stage")
        if not verdict.reasons:
            return {"start_wall_ns": self._start(answers)}
        run_folder.update(self.folder, refused={"reasons": verdict.reasons, "status": int(verdict.status)})
        from ..plugin_utils.run.conclude import conclude  # slow import, only needed here

        return conclude(self.folder, preflight=verdict.reasons, status=verdict.status)

    def _steady_state(self, answers):
        """Judge and record the steady state before the run."""
        states = {host: answer.get("state", {}) for host, answer in answers.items()}
        steady = steady_state.judged(self.plan.steady_state, self.plan.members, states)
        before = [entry.model_dump(by_alias=True) for entry in steady]
        run_folder.update(self.folder, steady_state={"before": before} if before else {})
        return steady

    def _start(self, answers):
        """Choose the start instant, and record it with the hosts' clocks and versions."""
        now_ns, asked_ns = time.time_ns(), min(answer["asked_wall_ns"] for answer in answers.values())
        start_wall_ns = admission.start_instant(now_ns, (now_ns - asked_ns) / 1e9)
        versions = {host: answer["versions"] for host, answer in answers.items() if answer.get("versions")}
        run_folder.update(
            self.folder,
            start_wall_ns=start_wall_ns,
            clock_offset_ms={host: answer["clock"]["offset_ms"] for host, answer in answers.items()},
            clock_error_ms={host: answer["clock"]["error_ms"] for host, answer in answers.items()},
            started_at=datetime.fromtimestamp(start_wall_ns / 1e9, UTC).isoformat(),
            versions={**run_folder.read(self.folder)["versions"], "system": versions},
        )
        return start_wall_ns


def refuse_busy_provider(verdict, plan, task_vars):
    """Refuse the run if the provider is busy with another one, unreachable, or has a wrong clock."""
    try:
        client = power_client(plan.testbed_id, task_vars)
        answer = client.ask("living")
    except LabError as error:
        verdict.refuse(str(error), ExitStatus.UNREACHABLE)
        return
    admission.refuse_living(verdict, answer["runs"])
    problem = client.clock_problem(answer)
    if problem:
        verdict.refuse(problem, ExitStatus.TESTBED_FAILED)
