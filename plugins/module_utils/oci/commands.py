# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a health check or the hooks of `post_start` in the container."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import tempfile
from pathlib import Path

from ..linux.files import read_json, write_json
from . import root
from .installed import HOOKS, LAYER, RUNTIME, Spec
from .units import LONGEST_WAIT_S, exec_command, hook_names

RUNNING = "post_start has not ended"


def run(name: str, title: str, timeout_s: float, logged: bool = False) -> str:
    """Run one of a spec's `commands`, and return its error; empty if it succeeds."""
    (*command, container), pid_file = exec_command(name), RUNTIME / f"{name}.pid"
    pid_file.unlink(missing_ok=True)
    with tempfile.TemporaryFile(dir=RUNTIME) as output:
        words = [*command, f"--pid-file={pid_file}", container]
        try:
            status = subprocess.call(words, stdout=output, stderr=output, timeout=timeout_s)
        except subprocess.TimeoutExpired:
            _kill_group(pid_file)
            return f"{title} took more than {timeout_s:g} s"
        text = os.pread(output.fileno(), 2**16, 0).decode(errors="replace").strip()
    if logged and text:
        print(text, flush=True)
    return f"{title} ended with status {status}. {text[:200]}".strip() if status else ""


def _kill_group(pid_file: Path) -> None:
    with contextlib.suppress(OSError, ValueError):
        os.killpg(int(pid_file.read_text(encoding="ascii")), signal.SIGKILL)


def run_hooks(spec: Spec) -> None:
    """Run the hooks up to the first that fails. As in Compose, that does not end the container."""
    write_json(HOOKS, RUNNING)
    errors = (run(name, f"post_start[{n}]", LONGEST_WAIT_S, True) for n, name in enumerate(hook_names(spec)))
    write_json(HOOKS, next(filter(None, errors), ""))
    if spec["sync"]:  # they do not run again after a power cut
        root.run("sync", "--file-system", LAYER)


def hooks_pending() -> bool:
    """Whether the hooks have not begun or not ended."""
    return read_json(HOOKS) in (None, RUNNING)


def hook_error() -> str:
    """Return why the hooks that have begun have not succeeded; empty if they have."""
    return str(read_json(HOOKS) or "")
