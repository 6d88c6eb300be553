# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Let the real cron run one job.

A second daemon sees only a copy of that job's table, in which the job is due at once. So the job has its real
user, shell and variables, and the daemon ignores what it would ignore at night. No table on the disk changes.
"""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import shutil
import time
from pathlib import Path
from typing import Any, Optional

from . import cron_files, supervising
from .cron_files import SYSTEM_TABLE, SYSTEM_TABLES, USERS_TABLES
from .cron_tables import AT_BOOT, CronLine, cron_lines, with_job_due
from .job import JobState
from .schedules import read_schedule
from .supervising import FOLDER, RESULTS, SHELL

BOOT_MARKS = (Path("/run/crond.reboot"), Path("/run/cron.reboot"))
PID_FILE = Path("/run/crond.pid")
CANARY = RESULTS / "canary"
"""Another job creates this file, which shows that the daemon has started all that it will."""
AFTER_CANARY_S = 3.0
ALL_PATHS = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin"
USUAL_PATH = "/usr/bin:/bin"
# A job waits for a random time so that not all hosts of the world call one server at once.
SHORT_SLEEP = """#!/bin/sh
case "$1" in [0-9] | [0-9][.s]* | [12][0-9] | [12][0-9][.s]*) exec {real} "$@" ;; esac
exec {real} 1
"""
SHORT_SLEEP_IN_PERL = "PERL5OPT='-Mlib;BEGIN{*CORE::GLOBAL::sleep=sub(;$){1}}'"


def _table_of(handle: dict[str, Any]) -> tuple[Path, str, CronLine]:
    """Return the table of a job, its text, and the job's line. A script gets one in the system's table."""
    if "script" in handle:
        script = Path(handle["script"])
        command = shlex.quote(str(script))
        if Path("/etc/debian_version").exists():
            only = shlex.quote(f"^{re.escape(script.name)}$")
            command = f"run-parts --exit-on-error --regex {only} {script.parent}"
        text = f"{cron_files.read(SYSTEM_TABLE).rstrip()}\n@daily root cd / && {command}\n"
        return SYSTEM_TABLE, text, list(cron_lines(text))[-1]
    table = Path(handle["table"])
    text = cron_files.read(table)
    for line in cron_lines(text):
        if line.number == handle["line"]:
            return table, text, line
    raise RuntimeError(f"another job has changed {table}")


def start_job(handle: dict[str, Any], limit_s: float) -> None:
    """Start a second daemon, for which only this job is due; raises RuntimeError or OSError."""
    daemon = cron_files.daemon()
    if daemon is None:
        raise RuntimeError("another job has stopped cron")
    table, text, line = _table_of(handle)
    exports = SHORT_SLEEP_IN_PERL if re.search(r"perl.*sleep", line.rest) else ""
    supervising.prepare(line.variables.get("SHELL", "/bin/sh"), exports)
    users_tables = next((folder for folder in USERS_TABLES if folder.is_dir()), None)
    views = {SYSTEM_TABLE: FOLDER / "crontab", SYSTEM_TABLES: FOLDER / "cron.d", PID_FILE: FOLDER / "pid"}
    views[SYSTEM_TABLES].mkdir(0o755)
    views[SYSTEM_TABLE].touch(0o644)
    views[PID_FILE].touch(0o644)
    if users_tables:
        views[users_tables] = FOLDER / "users"
        views[users_tables].mkdir()
        _copy_attributes(users_tables, views[users_tables])
    canary = views[SYSTEM_TABLES] / "zz-foundation-testbed"
    canary.touch(0o644)
    canary.write_text(f"{AT_BOOT} root touch {CANARY}\n", encoding="utf-8")
    copy = views.get(table) or views[table.parent] / table.name
    copy.write_bytes(with_job_due(text, line.number, str(SHELL)).encode(errors="surrogateescape"))
    if table.exists():
        _copy_attributes(table, copy)
    views |= _short_sleep()
    for mark in BOOT_MARKS:
        mark.unlink(missing_ok=True)
    properties = [f"BindPaths={own}:{real}" for real, own in views.items() if real.exists()]
    properties += ["EnvironmentFile=-/etc/default/cron", "IgnoreSIGPIPE=false"]
    arguments = (daemon / "cmdline").read_text(encoding="utf-8").rstrip("\0").split("\0")
    supervising.start_unit(arguments, limit_s, properties, is_watched=True)


def _copy_attributes(source: Path, target: Path) -> None:
    status = source.stat()
    os.chown(target, status.st_uid, status.st_gid)
    shutil.copymode(source, target)


def _short_sleep() -> dict[Path, Path]:
    """Return the program `sleep`, with the script that takes its place."""
    real = Path(shutil.which("sleep", path=USUAL_PATH) or "/bin/sleep").resolve()
    if real.name != "sleep":  # one file for many programs
        return {}
    shutil.copy(real, FOLDER / "sleep")
    supervising.write_program(FOLDER / "short-sleep", SHORT_SLEEP.format(real=FOLDER / "sleep"))
    return {real: FOLDER / "short-sleep"}


def job_state(handle: dict[str, Any]) -> JobState:
    """Return how far a job has got; one that the daemon has ignored has a `blocker`."""
    table, text, line = _table_of(handle)
    state = supervising.watched_state()
    if (RESULTS / "started").exists():
        return _refused_by_cron(table, line) or state._replace(mistake=_usual_cause(table, line, state))
    if state.has_ended:
        return JobState(obstacle="a second cron daemon did not start")
    with contextlib.suppress(FileNotFoundError):
        if time.time() > CANARY.stat().st_mtime + AFTER_CANARY_S:
            return _ignored_by_cron(table, text, line)
    return state


def _complaints(table: Path) -> list[str]:
    log = supervising.journal_of(f"_SYSTEMD_UNIT={supervising.own_unit()}").splitlines()
    own = [entry for entry in log if not re.search(r"\bCMD(END)? \(", entry)]
    return [entry for entry in own if table.name in entry or re.search(r"(?i)error|bad |fail", entry)]


def _refused_by_cron(table: Path, line: CronLine) -> Optional[JobState]:
    """Debian's cron drops the whole table for a schedule that it cannot read, but cronie only that line."""
    complaints = [] if line.is_plain else [entry for entry in _complaints(table) if "bad " in entry]
    return JobState(blocker=f"cron refuses it: {complaints[0]}") if complaints else None


def _ignored_by_cron(table: Path, text: str, line: CronLine) -> JobState:
    if table.parent == SYSTEM_TABLES and not re.fullmatch(r"[\w-]+", table.name):
        return JobState(blocker="cron ignores a file with such a name, as one with a dot")
    if not text.endswith("\n"):
        return JobState(blocker="cron ignores a table whose last line has no newline")
    if complaints := _complaints(table):
        return JobState(blocker=f"cron refuses its table: {complaints[0]}")
    if read_schedule(line.schedule) is None:
        return JobState(obstacle="its schedule is unusual")
    return JobState(blocker="cron does not start it")


def _usual_cause(table: Path, line: CronLine, state: JobState) -> str:
    """Return why a job that works in a terminal has failed under cron; empty if that is not known."""
    place = shutil.which(state.missing, path=ALL_PATHS) if state.missing else None
    if place and not shutil.which(state.missing, path=line.variables.get("PATH", USUAL_PATH)):
        return f"cron's PATH has no {Path(place).parent}, where {state.missing} is"
    if state.status and re.search(r"(?<!\\)%", cron_files.command_of(table, line)):
        return "cron ends a command at the first % without a backslash"
    return ""
