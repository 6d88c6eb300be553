# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run one command at a time in a unit of its own, and keep its output and its status for the controller."""

from __future__ import annotations

import contextlib
import secrets
import shlex
import shutil
import subprocess
from collections.abc import Sequence
from pathlib import Path

from ..linux.service_units import systemctl
from . import watching
from .job import RUNNING, JobState

FOLDER = Path("/var/lib/foundation-testbed-job")
"""A job's user must reach it, unlike the testbed's own folders."""
SHELL = FOLDER / "shell"
RESULTS = FOLDER / "results"
UNIT_FILE = FOLDER / "unit"
MAX_OUTPUT_BYTES = 2**13


def prepare(real_shell: str = "/bin/sh", exports: str = "") -> None:
    """Forget the last command, and write the `SHELL` through which the next one must run."""
    shutil.rmtree(FOLDER, ignore_errors=True)
    RESULTS.mkdir(parents=True)
    FOLDER.chmod(0o755)
    RESULTS.chmod(0o1777)
    script = f"""#!/bin/sh
export SHELL={shlex.quote(real_shell)} {exports}
: > {RESULTS}/started
"$SHELL" "$@" >> {RESULTS}/output 2>&1
echo $? > {RESULTS}/status
"""
    write_program(SHELL, script)


def write_program(path: Path, script: str) -> None:
    """Write a script that any user may run."""
    path.write_text(script, encoding="utf-8")
    path.chmod(0o755)


def start_unit(
    command: Sequence[str], limit_s: float, properties: Sequence[str] = (), is_watched: bool = False
) -> None:
    """Start a command in a new unit; raises RuntimeError. Daemons that it starts outlive that unit."""
    unit = f"foundation-testbed-job-{secrets.token_hex(4)}.service"
    UNIT_FILE.write_text(unit, encoding="ascii")
    if is_watched:
        watching.start(watching.SYSTEMD, unit, limit_s, SHELL.name)
    settings = ["KillMode=process", f"RuntimeMaxSec={limit_s:.0f}", *properties]
    options = ["--quiet", "--collect", f"--unit={unit}", *(f"--property={line}" for line in settings)]
    done = subprocess.run(
        ["systemd-run", *options, "--", *command], capture_output=True, text=True, timeout=60
    )
    if done.returncode:
        raise RuntimeError(f"systemd-run: {done.stderr.strip()}")


def start_command(arguments: Sequence[str], limit_s: float) -> None:
    """Start a command as root; raises RuntimeError."""
    prepare()
    script = FOLDER / "command"  # systemd would expand the variables in its arguments
    script.touch(0o600)
    script.write_text(f"{shlex.join(arguments)}\n", encoding="utf-8")
    start_unit([str(SHELL), str(script)], limit_s, ["User=root"])


def own_unit() -> str:
    """Return the unit of the last command."""
    return UNIT_FILE.read_text(encoding="ascii")


def command_state() -> JobState:
    """Return whether the last command has ended, with its status and the end of its output."""
    is_running = not systemctl("is-active", "--quiet", "--", own_unit()).returncode
    status = _read_end(RESULTS / "status").strip()
    output = _read_end(RESULTS / "output")
    if status.isdecimal():
        return JobState(status=int(status), output=output)
    if is_running:
        return RUNNING
    return JobState(obstacle="it was ended before its time, as by a reboot", output=output)


def watched_state() -> JobState:
    """Return the same for a job of cron or anacron, with what its processes have done."""
    return watching.completed(command_state(), ignores_status=True)


def stop_unit(kills_all: bool) -> None:
    """End the unit of the last command, and what that has started if it `kills_all`."""
    if kills_all:
        systemctl("kill", "--signal=KILL", "--", own_unit())
    systemctl("stop", "--", own_unit())
    shutil.rmtree(FOLDER, ignore_errors=True)


def journal_of(*matches: str) -> str:
    """Return the last lines of a part of the journal."""
    command = ["journalctl", "--no-pager", "--quiet", "--output=cat", "--lines=60", *matches]
    done = subprocess.run(command, capture_output=True, text=True, errors="replace", timeout=60)
    return done.stdout[-MAX_OUTPUT_BYTES:]


def _read_end(path: Path) -> str:
    with contextlib.suppress(OSError):
        if not path.is_symlink() and path.is_file():
            with path.open("rb") as file:
                file.seek(max(path.stat().st_size - MAX_OUTPUT_BYTES, 0))
                return file.read(MAX_OUTPUT_BYTES).decode(errors="replace")
    return ""
