# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Stop a run cleanly on Ctrl-C, and keep nodes from controlling the terminal."""

from __future__ import annotations

DOCUMENTATION = r"""
name: live
type: aggregate
short_description: Ends a run cleanly on Ctrl-C, and shows a live view
version_added: 0.2.0
author: Foundation Testbed contributors (@foundation)
description:
  - During a run, the first Ctrl-C (SIGINT or SIGTERM) reverts all faults, then collects and judges the
    records; the verdict is C(unknown). Before the start instant, the run does not start at all. The second
    Ctrl-C stops at once and prints what is left to do.
  - If the output is closed, as by C(| head), a run ends as after the first Ctrl-C.
  - Gives M(foundation.testbed.carry_out) the terminal for its live view. Without a terminal, or if E(TERM) is
    C(dumb) or E(CI) is set, the module prints a line every few seconds.
  - Removes control characters from the nodes' output, except for line breaks and colours.
  - Limits every process of the playbook to half of this machine's memory, however much data a node returns.
  - Without this callback, Ctrl-C stops C(ansible-playbook) at once, and the run continues to its planned end.
requirements:
  - enabled in the configuration, as C(callbacks_enabled = foundation.testbed.live), or with
    C(ANSIBLE_CALLBACKS_ENABLED=foundation.testbed.verdict,foundation.testbed.live)
"""

import _thread
import contextlib
import os
import signal
import sys
import time
from pathlib import Path

from ansible import constants, context
from ansible.plugins.callback import CallbackBase

from ..plugin_utils.ansible_adapter import main_process
from ..plugin_utils.inputs.printable import Terminal

INTERRUPTED = 99
# Seconds for Ansible to end by itself after a stop; it may wait for a worker, or for its output.
EXIT_S = 2.0
CAMPAIGNS = ("grid", "search", "regress", "diff")
PREFIX = "foundation.testbed."
SIGNALS = (signal.SIGINT, signal.SIGTERM)
# Ansible looks for a task's result a thousand times a second, which takes CPU time from the nodes.
LONG_TASKS = ("carry_out", "suite", "pipeline", "diff_step", "twin_playbooks", *CAMPAIGNS)
LONG_TASK_POLL_S = 0.03
# Phase of the run once a task with this module has started; the engine names the phases itself.
BEGINS = {"compile": "before", "suite": "suite", "pipeline": "pipeline"} | dict.fromkeys(
    CAMPAIGNS, "campaign"
)
PHASES = BEGINS | {"carry_out": "before", "watch": "during", "collect": "after"}
FIRST_WORDS = {
    "before": "Interrupted: the run will not start. Healing the nodes that wait for it.",
    "during": "Interrupted: reverting all faults, then collecting and judging the records.",
    "ending": "Interrupted: collecting and judging the records now.",
    "suite": "Interrupted: ending the current run, and skipping the rest.",
    "pipeline": "Interrupted: ending the active stages, then removing their clusters.",
    "campaign": "Interrupted: reverting all faults, then reporting the results so far.",
}
AGAIN = "Press Ctrl-C again to stop at once."
LAST_WORDS = {
    "outside": "Stopped. Repeat the command to finish it, or clean up with `testbed heal` or `testbed down`.",
    "before": "Stopped. Nodes that are already armed will still start the run.",
    "during": "Stopped. The run continues on the nodes, and every fault ends by itself at its planned time.",
    "ending": "Stopped before the records were collected.",
    "after": "Stopped before the records were judged.",
    "suite": "Stopped. The current run still reverts its faults and is judged in the background.",
    "pipeline": "Stopped. The active stages still end in the background, and remove their clusters.",
    "campaign": "Stopped. The labs still revert their faults and clean up in the background.",
}


class CallbackModule(CallbackBase):
    """Intercept the first signal during a run, so that the tasks can end it cleanly."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "foundation.testbed.live"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self):
        super().__init__()
        self.folder = None
        self.pid, self.handlers = os.getpid(), {}
        self.stopped, self.poll_s = False, constants.DEFAULT_INTERNAL_POLL_INTERVAL

    def v2_playbook_on_start(self, playbook):
        Terminal.install().on_loss = main_process.interrupt
        main_process.limit_memory()
        self.hold()

    def v2_playbook_on_task_start(self, task, is_conditional):
        if self.stopped:  # a catch-all handler may have swallowed the exception
            raise KeyboardInterrupt
        name = step_of(task)
        constants.DEFAULT_INTERNAL_POLL_INTERVAL = LONG_TASK_POLL_S if name in LONG_TASKS else self.poll_s
        if name in BEGINS:
            if not getattr(sys.stdout, "is_lost", False):
                main_process.forget_interrupt()
            main_process.remember_terminal()
        if name in PHASES:
            main_process.enter(PHASES[name])

    def v2_runner_on_ok(self, result):
        if step_of(result.task) == "compile":
            self.folder = result.result.get("folder")
        if step_of(result.task) == "watch" and not main_process.interrupted():
            main_process.enter("ending")
        if step_of(result.task) in ("judge", "suite", *CAMPAIGNS):
            main_process.enter("outside")

    def v2_runner_on_failed(self, result, ignore_errors=False):
        if step_of(result.task) in ("compile", "carry_out", "admit", "judge", "suite", *CAMPAIGNS):
            main_process.enter("outside")

    def v2_playbook_on_stats(self, stats):
        main_process.enter("outside")

    def hold(self):
        """Take over the signals."""
        if not self.handlers:
            self.handlers = {number: signal.signal(number, self.heed) for number in SIGNALS}

    def release(self):
        """Give the signals back to Ansible."""
        for number, handler in self.handlers.items():
            signal.signal(number, handler)
        self.handlers = {}

    def heed(self, number, frame):
        """Ask the run to stop; on the second signal, or outside a run, stop at once as Ansible does."""
        if os.getpid() != self.pid:
            return  # a newly forked worker; the main process gets the signal too
        if main_process.phase() in FIRST_WORDS and not main_process.interrupted():
            main_process.interrupt()
            if main_process.phase() == "suite":
                main_process.exit_later(INTERRUPTED)
            say(f"{FIRST_WORDS[main_process.phase()]} {AGAIN}")
            return
        _thread.start_new_thread(exit_soon, ())  # `threading` has locks, which this thread may hold
        say(f"{LAST_WORDS[main_process.phase()]}{self.what_is_left()}")
        handler = self.handlers[number]
        self.stopped = True
        self.release()
        sys.unraisablehook = exit_as_interrupted
        if callable(handler):
            handler(number, frame)

    def what_is_left(self):
        """Return the commands that heal the nodes and judge the records."""
        if main_process.phase() in ("outside", "suite", "pipeline", "campaign"):
            return ""
        sources = "".join(f" -i {short_name(source)}" for source in context.CLIARGS.get("inventory") or ())
        playbook = f"ansible-playbook{sources} foundation.testbed"
        lines = [] if main_process.phase() == "after" else [f"Heal now with: {playbook}.heal"]
        if self.folder:
            folder = Path(self.folder)
            elsewhere = (
                "" if folder.parent == Path.cwd() / "runs" else f" -e testbed_runs_dir={folder.parent}"
            )
            lines.append(f"Judge it with: {playbook}.report -e run={folder.name}{elsewhere}")
        return "".join(f"\n{line}" for line in lines)


def exit_soon():
    """End this process, whatever it is waiting for."""
    time.sleep(EXIT_S)
    os._exit(INTERRUPTED)


def exit_as_interrupted(_unraisable):
    """Python drops the interrupt during a fork. Ansible then ends because its workers are dead."""
    main_process.exit_later(INTERRUPTED)


def step_of(task):
    """Return the name of the task's module, or None if it is not from this collection."""
    if "{{" in task.action:  # Ansible warns if such a name is resolved before the task runs
        return None
    name = getattr(task, "resolved_action", None) or task.action
    return name.removeprefix(PREFIX) if name.startswith(PREFIX) else None


def short_name(source):
    """Return an inventory as a user would type it: host lists unchanged, files as relative paths."""
    return source if "," in source else os.path.relpath(source)


def say(text):
    """Write to stderr without buffers, which may be in use when a signal arrives."""
    with contextlib.suppress(OSError):
        os.write(2, f"\n{text}\n".encode())
