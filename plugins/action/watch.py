# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.watch`."""

from __future__ import annotations

import time

from ansible.errors import AnsibleConnectionFailure
from ansible.utils.display import Display

from ..plugin_utils.inputs.printable import printable
from ..plugin_utils.records import run_folder
from ..plugin_utils.run import main_process
from ..plugin_utils.run.hypervisor_cpu import HypervisorCpu
from ..plugin_utils.run.step import Step
from ..plugin_utils.run.watching import Progress, Watch, give_up_s, pause_s, read_progress

HEED_EVERY_S = 0.1
LINE_EVERY_S = 2.0


class ActionModule(Step):
    """Show the run's progress until it ends, or until the user or an abort condition stops it.

    Each observer, and each node with a load generator, has its own worker; the first one shows the progress
    of all.
    """

    def take(self):
        try:
            return self._watch()
        except Exception as error:  # abort conditions and Ctrl-C would no longer work
            reason = f"The run could not be watched: {printable(error)}."
            run_folder.update(self.folder, stopped={"by": "error", "at_s": None, "reason": reason})
            raise

    def _watch(self):
        folder, plan, own, hosts = (
            self.folder,
            self.plan,
            self.host,
            list(self.task_vars["ansible_play_hosts"]),
        )
        every_s = max(LINE_EVERY_S, plan.duration_s / 5) if main_process.is_quiet() else LINE_EVERY_S
        progress, watch = Progress(folder), Watch(plan, every_s, Display())
        finished = stopped = False
        local_vms = self.variables["testbed_provider"] == "vm" and not self.task_vars["groups"].get(
            "testbed_hypervisors"
        )
        cpu = HypervisorCpu(folder, plan.testbed_id) if local_vms and own == hosts[0] else None
        while not (finished or stopped):
            now_s = time.time() - self.start_wall_ns / 1e9
            if cpu and 0 <= now_s <= plan.duration_s:
                cpu.record(now_s)
            began_s = time.monotonic()
            progress.post(own, *self._look(folder.name))
            took_s = time.monotonic() - began_s
            finished, generators = progress.read(hosts if own == hosts[0] else [own])
            if own == hosts[0]:
                stopped = watch.look(now_s, generators, main_process.interrupted())
                if stopped:
                    run_folder.update(folder, stopped=stopped)
            stopped = stopped or run_folder.read(folder).get("stopped")
            if now_s > give_up_s(plan):
                break
            if not (finished or stopped):
                heed_for(pause_s(plan.duration_s - now_s, took_s))
        if own == hosts[0]:
            run_folder.mark_step(folder, "collect")
        return {"finished": finished, "stopped": bool(stopped)}

    def _look(self, run: str) -> tuple[bool, list]:
        """Read the host's progress; a failed connection is ignored, as the run does not need one."""
        script = f"cd /var/lib/foundation-testbed/runs/{run} && grep -h ^ progress.*.json; ls done.json"
        try:
            output = self._low_level_execute_command(script, executable="/bin/sh")["stdout"]
        except AnsibleConnectionFailure:
            return False, []
        return "done.json" in output.splitlines(), read_progress(output)


def heed_for(seconds: float) -> None:
    """Wait for `seconds`, or until the user interrupts."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline and not main_process.interrupted():
        time.sleep(HEED_EVERY_S)
