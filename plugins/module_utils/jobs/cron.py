# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""List the jobs of cron, and let the real daemon run one.

A second daemon sees only a copy of that job's table, in which the job is due at once. So the job has its real
user, shell and variables, and the daemon ignores what it would ignore at night. No table on the disk changes.
"""

from __future__ import annotations

import contextlib
import os
import re
import shlex
import shutil
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Optional

from ..linux.service_units import systemctl
from . import supervising
from .cron_tables import AT_BOOT, CronLine, cron_lines, main_program, programs_of, with_job_due
from .job import Job, mentions_acme, scripts_in
from .supervising import FOLDER, RESULTS, SHELL

SYSTEM_TABLE = Path("/etc/crontab")
SYSTEM_TABLES = Path("/etc/cron.d")
USERS_TABLES = (Path("/var/spool/cron/crontabs"), Path("/var/spool/cron"))
PERIODIC = tuple(Path(f"/etc/cron.{period}") for period in ("hourly", "daily", "weekly", "monthly", "yearly"))
HOUSEKEEPING = re.compile(
    r"/etc/cron\.(\w+/0anacron|d/(0hourly|anacron|e2scrub_all)|daily/(apt-compat|dpkg|logrotate)|\w+ly/man-db)"
)
"""The files of a bare system. With systemd, most leave their work to a timer."""
BOOT_MARKS = (Path("/run/crond.reboot"), Path("/run/cron.reboot"))
PID_FILE = Path("/run/crond.pid")
CANARY = RESULTS / "canary"
"""Another job creates this file, which shows that the daemon has started all that it will."""
AFTER_CANARY_S = 3.0
ALL_PATHS = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin"
USUAL_PATH = "/usr/bin:/bin"
_LEFTOVER = re.compile(r"^\.|~$|\.(dpkg-\w+|rpm\w+|ucf-\w+|disabled|bak|orig|old|swp)$")
_LEAVES_IT_TO_OTHERS = re.compile(
    r"run-parts.*/etc/cron\.(hourly|daily|weekly|monthly|yearly)\b"
    r"|!\s*(test |\[ )?-[de] /run/systemd/system\b|-[de] /run/systemd/system/?[\s\]]*\|\|"
)
"""A line that runs the scripts of a folder, or that does nothing where systemd has a timer for it."""
_GUARD = re.compile(r"(?:^|[;&(]\s*)(?:test|\[\[?|command -v) [^;|]*&&")
_NOT_FOUND = re.compile(r"([\w.-]+): (?:command )?not found")
# A job waits for a random time so that not all hosts of the world call one server at once.
SHORT_SLEEP = """#!/bin/sh
case "$1" in [0-9] | [0-9][.s]* | [12][0-9] | [12][0-9][.s]*) exec {real} "$@" ;; esac
exec {real} 1
"""
SHORT_SLEEP_IN_PERL = "PERL5OPT='-Mlib;BEGIN{*CORE::GLOBAL::sleep=sub(;$){1}}'"


def cron_jobs() -> Iterator[Job]:
    """Yield the jobs in all tables, and the scripts in the folders such as /etc/cron.daily."""
    blocker = "" if _daemon() else "no cron daemon runs"
    for table in _tables():
        lines = [line for line in cron_lines(_read(table)) if line.schedule != AT_BOOT]
        lines = [line for line in lines if not _LEAVES_IT_TO_OTHERS.search(line.rest)]
        names = [_name_of(table, line) for line in lines]
        for name, line in zip(names, lines):
            scripts = scripts_in(line.rest)
            yield Job(
                name=name if names.count(name) == 1 else f"{name} (line {line.number})",
                handle={"table": str(table), "line": line.number},
                files=[str(table), *scripts],
                title=line.title,
                schedule="" if "sleep" in " ".join([line.rest, *scripts.values()]) else line.schedule,
                blocker=blocker,
                is_own=table.parent != SYSTEM_TABLES,
                mentions_acme=mentions_acme([line.rest, *scripts.values()]),
            )
    for script in (path for folder in PERIODIC for path in _files_in(folder)):
        text = _read(script)
        yield Job(
            name=f"{script.parent.name}/{script.name}",
            handle={"script": str(script)},
            files=[str(script)],
            schedule="" if "sleep" in text else script.parent.name,
            blocker=blocker or _why_skipped(script),
            mentions_acme=mentions_acme([text]),
        )


def _tables() -> list[Path]:
    folders = (SYSTEM_TABLES, *USERS_TABLES)
    return [SYSTEM_TABLE, *(path for folder in folders for path in _files_in(folder))]


def _files_in(folder: Path) -> list[Path]:
    files = (path for path in sorted(folder.glob("*")) if path.is_file())
    return [path for path in files if not (HOUSEKEEPING.fullmatch(str(path)) or _LEFTOVER.search(path.name))]


def _read(path: Path) -> str:
    try:
        return path.read_bytes().decode(errors="surrogateescape")
    except OSError:
        return ""


def _command_of(table: Path, line: CronLine) -> str:
    return line.rest if table.parent in USERS_TABLES else line.rest.split(maxsplit=1)[-1]


def _name_of(table: Path, line: CronLine) -> str:
    place = f"{table.name}'s crontab" if table.parent in USERS_TABLES else str(table.relative_to("/etc"))
    return f"{place}: {line.title.removesuffix('.') or main_program(_command_of(table, line))}"


def _why_skipped(script: Path) -> str:
    """Return why run-parts leaves a script out; empty if it does not."""
    listing = subprocess.run(["run-parts", "--test", str(script.parent)], capture_output=True, timeout=20)
    if os.fsencode(script) in listing.stdout.splitlines():
        return ""
    if not os.access(script, os.X_OK):
        return "run-parts skips a file that is not executable"
    return "run-parts skips a file with such a name, as one with a dot"


def _daemon() -> Optional[Path]:
    """Return the folder in /proc of the running daemon."""
    for unit in ("cron.service", "crond.service"):
        pid = systemctl("show", "--property=MainPID", "--value", "--", unit).stdout.strip()
        if pid.isdecimal() and int(pid):
            return Path("/proc", pid)
    return None


def _table_of(handle: dict[str, Any]) -> tuple[Path, str, CronLine]:
    """Return the table of a job, its text, and the job's line. A script gets one in the system's table."""
    if "script" in handle:
        script = Path(handle["script"])
        command = shlex.quote(str(script))
        if Path("/etc/debian_version").exists():
            only = shlex.quote(f"^{re.escape(script.name)}$")
            command = f"run-parts --exit-on-error --regex {only} {script.parent}"
        text = f"{_read(SYSTEM_TABLE).rstrip()}\n@daily root cd / && {command}\n"
        return SYSTEM_TABLE, text, list(cron_lines(text))[-1]
    table = Path(handle["table"])
    text = _read(table)
    for line in cron_lines(text):
        if line.number == handle["line"]:
            return table, text, line
    raise RuntimeError(f"another job has changed {table}")


def start_job(handle: dict[str, Any], limit_s: float) -> None:
    """Start a second daemon, for which only this job is due; raises RuntimeError or OSError."""
    daemon = _daemon()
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
    supervising.start_unit(arguments, limit_s, properties)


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


def job_state(handle: dict[str, Any]) -> dict[str, Any]:
    """Return how far a job has got; one that the daemon has ignored has a `blocker`."""
    table, text, line = _table_of(handle)
    state = supervising.command_state()
    if (RESULTS / "started").exists():
        return {**state, **_mistakes_in(_command_of(table, line), line, state)}
    if state["has_ended"]:
        return {"has_ended": True, "obstacle": "a second cron daemon did not start"}
    with contextlib.suppress(FileNotFoundError):
        if time.time() > CANARY.stat().st_mtime + AFTER_CANARY_S:
            return {"has_ended": True, **_why_ignored(table, text, line)}
    return state


def _why_ignored(table: Path, text: str, line: CronLine) -> dict[str, str]:
    log = supervising.journal_of(f"_SYSTEMD_UNIT={supervising.own_unit()}").splitlines()
    complaints = [entry for entry in log if table.name in entry or re.search(r"(?i)error|bad |fail", entry)]
    if table.parent == SYSTEM_TABLES and not re.fullmatch(r"[\w-]+", table.name):
        return {"blocker": "cron ignores a file with such a name, as one with a dot"}
    if not text.endswith("\n"):
        return {"blocker": "cron ignores a table whose last line has no newline"}
    if complaints:
        return {"blocker": f"cron refuses it: {complaints[0]}"}
    return {"blocker": "cron does not start it"} if line.is_valid else {"obstacle": "its schedule is unusual"}


def _mistakes_in(command: str, line: CronLine, state: dict[str, Any]) -> dict[str, str]:
    """Return the usual cause of a job that works in a terminal. A pipe hides the status of its first part."""
    missing = _NOT_FOUND.findall(state.get("output", ""))
    if state.get("status") == 127:
        missing += programs_of(command)
    for name in missing:
        place = shutil.which(name, path=ALL_PATHS)
        if place and not shutil.which(name, path=line.variables.get("PATH", USUAL_PATH)):
            return {"mistake": f"cron's PATH has no {Path(place).parent}, where {name} is"}
    if state.get("status") and re.search(r"(?<!\\)%", command):
        return {"mistake": "cron ends a command at the first % without a backslash"}
    if state.get("status") == 1 and not state["output"] and _GUARD.search(command):
        return {"obstacle": "a condition in its command may have skipped it, as one on the date does"}
    return {}
