# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One line for each step."""

from __future__ import annotations

DOCUMENTATION = r"""
name: quiet
type: stdout
short_description: Prints one line for each play, and errors
version_added: 0.2.0
author: Foundation Testbed contributors (@foundation)
description:
  - Prints each play that did something with its duration; on a terminal, also the current task, in place.
  - Without a terminal, prints the current task whenever the output has been silent for 20 seconds.
  - Prints warnings, errors and debug messages. The results of all tasks go to a log file.
requirements:
  - set in the configuration, as C(stdout_callback = foundation.testbed.quiet)
options:
  log:
    description: File to which the results are appended, with the permissions of its owner only.
    type: str
    default: runs/ansible.log
    env:
      - name: TESTBED_LOG
"""

import contextlib
import os
import shutil
import termios
import threading
import time
from collections import defaultdict
from pathlib import Path

from ansible import constants
from ansible.plugins.callback import CallbackBase

from ..plugin_utils.ansible_adapter.main_process import inner_task, phase, redraws
from ..plugin_utils.inputs.known_secrets import known_secrets
from ..plugin_utils.inputs.printable import Terminal, printable
from ..plugin_utils.inputs.private_folder import make_private

PROGRESS_EVERY_S = 20.0
POLL_S = 1.0
# In the other phases, a run or a search shows its own progress.
SILENT_PHASES = ("outside", "before")


class CallbackModule(CallbackBase):
    """Print little, and log the rest."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "stdout"
    CALLBACK_NAME = "foundation.testbed.quiet"

    def __init__(self):
        super().__init__()
        self.terminal = Terminal.install()
        self.has_ended = threading.Event()
        self.begin("")

    def begin(self, name):
        """Start a step."""
        self.step, self.began_s, self.writes, self.worked = (
            name,
            time.monotonic(),
            self.terminal.writes,
            False,
        )
        self.hosts_by_error = defaultdict(list)
        self.task = ""

    def end(self):
        """Print the errors of a step; or its duration, unless it has done nothing or has its own output."""
        self.task = ""
        self.terminal.status("")
        for (task, message), hosts in self.hosts_by_error.items():
            where = f"{', '.join(hosts)}: {task}: " if task else ""
            self._display.display(f"{where}{message}", color=constants.COLOR_ERROR, stderr=True)
        if any(task for task, _message in self.hosts_by_error):
            self._display.display(f"details: {self.get_option('log')}", stderr=True)
        if self.worked and not self.hosts_by_error and self.writes == self.terminal.writes:
            self._display.display(self.line())

    def line(self):
        """Return the step with its duration so far."""
        return f"{time.monotonic() - self.began_s:6.1f} s  {self.step}"

    def record(self, status, result):
        """Log a result, and print its warnings."""
        self.worked, path = True, Path(self.get_option("log"))
        self._handle_warnings(result.result)
        values = printable(known_secrets().hide_in_quote(self._dump_results(result.result)), 100_000)
        with contextlib.suppress(OSError):  # a run is worth more than its log
            make_private(path.parent)
            path.touch(mode=0o600)
            with path.open("a", encoding="utf-8") as log:
                print(
                    time.strftime("%F %T"),
                    status,
                    f"[{result.host.name}] {result.task_name}:",
                    values,
                    file=log,
                )

    def show_progress(self, has_ended):
        """Name the current task after each long silence. This needs a thread: one task may take minutes."""
        writes = self.terminal.writes
        silent_since_s = time.monotonic()
        while not has_ended.wait(POLL_S):
            if writes != self.terminal.writes:
                writes = self.terminal.writes
                silent_since_s = time.monotonic()
            is_due = time.monotonic() - silent_since_s >= PROGRESS_EVERY_S
            if is_due and self.task and phase() in SILENT_PHASES and not is_asking():
                self.writes += 1  # this line is not the step's own output
                self._display.display(f"{self.line()}: {inner_task() or self.task} ...")

    def redraw_progress(self, has_ended):
        """Show the task of the user's playbook in place. Ansible reports only the task around it."""
        while not has_ended.wait(POLL_S):
            if (task := inner_task()) and not is_asking():
                self.draw(task)

    def draw(self, task):
        """Show the step and a task, until any other output replaces them."""
        self.terminal.status(f"{self.line()}: {task}"[: shutil.get_terminal_size().columns - 1])

    def v2_playbook_on_start(self, playbook):
        progress = self.redraw_progress if redraws(os.environ, self.terminal.isatty()) else self.show_progress
        self.has_ended = threading.Event()
        threading.Thread(target=progress, args=[self.has_ended], daemon=True).start()

    def v2_playbook_on_play_start(self, play):
        self.end()
        self.begin(play.get_name())

    def v2_playbook_on_task_start(self, task, is_conditional):
        if redraws(os.environ, self.terminal.isatty()):
            self.draw(task.name)
        self.task = task.name or task.action

    def v2_playbook_on_handler_task_start(self, task):
        self.v2_playbook_on_task_start(task, is_conditional=False)

    def v2_runner_on_ok(self, result):
        self.record("changed" if result.is_changed() else "ok", result)
        if result.task.action.rpartition(".")[2] == "debug":
            message = result.result.get(result.task.args.get("var", "msg"), "")
            self._display.display("\n".join(map(str, message)) if isinstance(message, list) else str(message))

    def v2_runner_on_failed(self, result, ignore_errors=False):
        self.record("failed", result)
        if not ignore_errors:
            explained = result.host.name == "localhost" and "testbed_exit" in {
                **result.task.vars,
                **result.result,
            }
            task = "" if explained else result.task_name
            error = error_of(result.result)
            if task:  # the testbed's own sentences quote nothing with its secrets
                error = known_secrets().hide_in_quote(error)
            self.hosts_by_error[task, error].append(result.host.name)

    def v2_runner_on_unreachable(self, result):
        self.v2_runner_on_failed(result, result.task.ignore_unreachable)

    def v2_playbook_on_stats(self, stats):
        self.has_ended.set()
        self.end()


def is_asking():
    """Return whether Ansible waits for the user's answer, for which it makes the terminal raw."""
    try:
        _input, _output, _control, local_flags, *_rest = termios.tcgetattr(0)
        return os.tcgetpgrp(0) == os.getpgrp() and not local_flags & termios.ICANON
    except OSError, termios.error:
        return False


def error_of(values):
    """Return the message of a failed task, or of its first failed item, with the command's error output."""
    items = values.get("results") if isinstance(values.get("results"), list) else []
    # A callback gets no `failed`, but each failure has an `exception`.
    failed = next((item for item in items if isinstance(item, dict) and "exception" in item), values)
    parts = (str(failed.get(key) or "").strip()[:4000] for key in ("msg", "stderr"))
    return "\n".join(filter(None, parts)) or "it failed"
