# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.suite`."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
import threading
import time
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

from ansible import context
from ansible.utils.color import ANSIBLE_COLOR
from ansible.utils.display import Display

from ..module_utils.linux.files import write_text
from ..plugin_utils.ansible_adapter import main_process
from ..plugin_utils.ansible_adapter.compiling import importing
from ..plugin_utils.ansible_adapter.controller_action import ControllerAction
from ..plugin_utils.ansible_adapter.erasing import ALLOWED, confirm_erasing
from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.ansible_adapter.suite_engine import WAITS_FOR_ROLES, engine_runner
from ..plugin_utils.inputs.exit_status import STATUS_OF_VERDICT, ExitStatus
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.records import run_folder
from ..plugin_utils.records.run_records import write_json
from ..plugin_utils.suites import outcome, suite
from ..plugin_utils.suites.engine_process import EngineProcess

RUN_SCENARIO = Path(__file__).resolve().parents[2] / "playbooks/run_scenario.yml"


class ActionModule(ControllerAction):
    """Run scenarios one after the other, in another process, so that a crash ends only one."""

    def act(self):
        folder = self.options["scenarios_dir"] and Path(self.options["scenarios_dir"])
        cluster, how = loaded_cluster().view(self.variables), importing(self.options)
        chosen = suite.choose(self.options["scenarios"], cluster, folder, how, self.options["repeat"])
        for name, reason in chosen.left_out.items():
            Display().display(f"left out: {name}, {reason}")
        runs_dir, playbook = Path(self.options["runs_dir"]), Path(self.options["playbook"])
        has_steps = any(self.variables["hostvars"][node].get("testbed_reset") for node in cluster.nodes)
        confirm = partial(confirm_erasing, cluster.nodes, self.variables["hostvars"], Display())
        confirm_reset = confirm if has_steps or cluster.restores else None
        hosts, target = [*cluster.nodes, *cluster.observers], None if self._task.check_mode else runs_dir
        with Child(partial(engine_runner, self, self.variables, hosts, how, target)) as child:
            runs = _run_all(child, chosen, runs_dir, playbook, confirm_reset)
        if self._task.check_mode:
            statuses = [run.exit_status for run in runs if run.exit_status]
            return {"failed": bool(statuses), "testbed_exit": next(iter(statuses), 0)}
        return _finish(runs_dir, chosen, runs, child)


def _run_all(child, chosen, runs_dir, playbook, confirm_reset):
    """Run each scenario, even if others fail; without `confirm_reset`, no system can be reset."""
    runs = []
    for number, (title, path, variables) in enumerate(chosen.runs, 1):
        if child.stopped:
            break
        Display().display(f"\nRun {number} of {len(chosen.runs)}: {title}")
        before = run_folder.all_runs(runs_dir)
        if path in chosen.with_roles or playbook.resolve() != RUN_SCENARIO:
            status = child.run(_arguments(playbook, scenario=str(path), **variables), chosen.limit_s(path))
        else:
            status = child.engine.run((str(path), variables), chosen.limit_s(path))
        made = run_folder.all_runs(runs_dir) - before
        if status == WAITS_FOR_ROLES:
            rest = _arguments(playbook.with_name("carry_out.yml"), testbed_folder=str(max(made).resolve()))
            status = child.run(rest, chosen.limit_s(path))
        runs.append(outcome.outcome_of(made, title, status))
        if made and not (outcome.ended_by_itself(status) or child.stopped):
            Display().display(f"Healing: {outcome.how_it_ended(status)}")
            child.run(_arguments(playbook.with_name("heal.yml"), run=max(made).name), suite.OVERHEAD_S)
            # The system may still have the scenario's options.
            child.run(_arguments(playbook.with_name("deploy.yml")), suite.OVERHEAD_S)
        if confirm_reset and made and number < len(chosen.runs) and outcome.may_have_broken(max(made)):
            _reset_if_broken(child, playbook, title, confirm_reset)
    return runs


def _reset_if_broken(child, playbook, title, confirm_reset):
    """Reset the systems if they do not become healthy; the next run would be refused."""
    broken = not child.stopped and child.run(_arguments(playbook.with_name("healthy.yml")), suite.OVERHEAD_S)
    if broken == ExitStatus.TESTBED_FAILED and not child.stopped:
        Display().display(f"Resetting, which erases all data: {title} left a system unhealthy")
        try:
            confirm_reset()  # here, as the playbook has no terminal
        except InputError as error:
            Display().display(str(error))
            return
        child.run(_arguments(playbook.with_name("reset.yml"), **{ALLOWED: True}), suite.OVERHEAD_S)


def _arguments(playbook, **variables):
    return suite.child_arguments(sys.argv, context.CLIARGS["args"], playbook, variables)


class Child:
    """The engine's process, or the running `ansible-playbook`. Ctrl-C is passed on, for a clean end."""

    def __init__(self, opened=None):
        self.engine, self._is_read = EngineProcess(opened, self), True

    @property
    def stopped(self):
        return main_process.interrupted()

    def display(self, text):
        if self._is_read:
            Display().display(text)

    def warning(self, text):
        if self._is_read:
            Display().warning(text)

    def __enter__(self):
        # When Ansible's main process stops at once, it sends this one SIGINT, and a little later SIGTERM.
        self._handlers = {
            number: signal.signal(number, self._stop) for number in (signal.SIGINT, signal.SIGTERM)
        }
        return self

    def __exit__(self, *_error):
        self.engine.end()
        for number, handler in self._handlers.items():
            signal.signal(number, handler)

    def _stop(self, _number, _frame):
        main_process.interrupt()
        self._is_read = False

    def run(self, arguments, limit_s):
        """Run a command, show its output, and kill it after `limit_s`; returns its exit status."""
        colour = {"ANSIBLE_FORCE_COLOR": "1"} if ANSIBLE_COLOR else {}
        with subprocess.Popen(
            [sys.executable, *arguments],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            errors="replace",
            env={**os.environ, **colour},
            start_new_session=True,
        ) as process:
            threading.Thread(target=_end, args=(process, limit_s), daemon=True).start()
            for line in process.stdout:
                self.display(line.rstrip("\n"))
        return process.returncode


def _end(process, limit_s):
    """Wait for a process, then kill the rest of its group, which could keep the output open forever."""
    deadline_s, is_told = time.monotonic() + limit_s, False
    while process.returncode is None and time.monotonic() < deadline_s:
        if main_process.interrupted() and not is_told:
            process.send_signal(signal.SIGINT)
            is_told = True
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(0.1)
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


def _finish(runs_dir, chosen, runs, child):
    """Write the suite's record and summary; returns the fields of the task's result."""
    folder = run_folder.free_folder(runs_dir, run_folder.run_name("suite", datetime.now(UTC)))
    record = suite.as_record(folder.name, chosen, runs, child.stopped)
    write_json(folder / "suite.json", record)
    write_text(folder / "suite.md", suite.markdown(record))
    child.display(f"\n{suite.table(record)}\n\nsuite  {os.path.relpath(folder / 'suite.md')}")
    status = STATUS_OF_VERDICT[record["verdict"]]
    return {
        "changed": True,
        "failed": status != ExitStatus.PASS,
        "msg": f"verdict {record['verdict']} of {len(record['runs'])} scenarios",
        "verdict": record["verdict"],
        "runs": record["runs"],
        "left_out": record["left_out"],
        "suite": str(folder),
        "testbed_exit": int(status),
    }
