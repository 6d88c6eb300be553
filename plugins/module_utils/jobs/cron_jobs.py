# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""List the jobs in the tables of cron, and the scripts in the folders such as /etc/cron.daily."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

from . import anacron, cron_files
from .cron_files import PERIODIC, SYSTEM_TABLES, USERS_TABLES
from .cron_tables import AT_BOOT, CronLine, cron_lines, main_program, runs_periodic_folder
from .job import Job, mentions_acme, scripts_in
from .schedules import flaw_of, why_never_due

CRONIE = Path("/usr/sbin/crond")
NO_DAEMON = "no cron daemon runs"
_YIELDS_TO_A_TIMER = re.compile(
    r"!\s*(test |\[ )?-[de] /run/systemd/system\b|-[de] /run/systemd/system/?[\s\]]*\|\|"
)
_YIELDS_TO_ANACRON = re.compile(r"-x /usr/sbin/anacron[\s\]]*\|\|")


def table_jobs() -> Iterator[Job]:
    """Yield the jobs in all tables."""
    blocker = "" if cron_files.daemon() else NO_DAEMON
    for table in cron_files.tables():
        lines = list(filter(_is_job, cron_lines(cron_files.read(table))))
        names = [_name_of(table, line) for line in lines]
        for name, line in zip(names, lines):
            scripts = scripts_in(line.rest)
            yield Job(
                name=name if names.count(name) == 1 else f"{name} (line {line.number})",
                handle={"table": str(table), "line": line.number},
                files=[str(table), *scripts],
                title=line.title,
                schedule="" if "sleep" in " ".join([line.rest, *scripts.values()]) else line.schedule,
                blocker=blocker or why_never_due(_as_read(line.schedule)),
                flaw=flaw_of(_as_read(line.schedule)),
                is_own=table.parent != SYSTEM_TABLES,
                mentions_acme=mentions_acme([line.rest, *scripts.values()]),
            )


def _as_read(schedule: str) -> str:
    """cronie, unlike Debian's cron, takes Sunday as the end of a range."""
    return re.sub(r"(?i)-(sun|0)\b(?=\S*$)", "-7", schedule) if CRONIE.exists() else schedule


def _is_job(line: CronLine) -> bool:
    leaves_it_to_others = runs_periodic_folder(line.rest) or _YIELDS_TO_A_TIMER.search(line.rest)
    return line.schedule != AT_BOOT and not leaves_it_to_others


def _name_of(table: Path, line: CronLine) -> str:
    place = f"{table.name}'s crontab" if table.parent in USERS_TABLES else str(table.relative_to("/etc"))
    return f"{place}: {line.title.removesuffix('.') or main_program(cron_files.command_of(table, line))}"


def periodic_jobs(timers: Sequence[Job]) -> Iterator[Job]:
    """Yield the scripts in the periodic folders. One of the host's `timers` may be what starts them."""
    has_daemon = cron_files.daemon() is not None
    starters = [*(_commands_of_cron() if has_daemon else []), *anacron.commands()]
    starters += [cron_files.read(Path(file)) for timer in timers if not timer.blocker for file in timer.files]
    for folder in PERIODIC:
        for script in cron_files.files_in(folder):
            text = cron_files.read(script)
            is_started = any(_starts(command, script) for command in starters)
            blocker = _why_skipped(script) if is_started else f"nothing starts the scripts in {folder}"
            handle = {"script": str(script)}
            if not (has_daemon or blocker):
                handle["obstacle"] = "only a cron daemon can start it out of turn"
            yield Job(
                name=f"{folder.name}/{script.name}",
                handle=handle,
                files=[str(script)],
                schedule="" if "sleep" in text else folder.name,
                blocker=blocker if has_daemon or is_started else NO_DAEMON,
                # A package's script counts too if the site's table has dropped its folder.
                is_own=has_daemon and not is_started and "/run/systemd/system" not in text,
                mentions_acme=mentions_acme([text]),
            )


def _commands_of_cron() -> Iterator[str]:
    for table in cron_files.tables():
        for line in cron_lines(cron_files.read(table)):
            is_left_to_anacron = anacron.PROGRAM.exists() and _YIELDS_TO_ANACRON.search(line.rest)
            if not (is_left_to_anacron or line.schedule == AT_BOOT or why_never_due(_as_read(line.schedule))):
                yield line.rest
                yield from scripts_in(line.rest).values()


def _starts(command: str, script: Path) -> bool:
    """Return whether a command names a script, or its whole folder."""
    return bool(
        re.search(rf"{re.escape(str(script.parent))}(/|/{re.escape(script.name)})?(?![\w./-])", command)
    )


def _why_skipped(script: Path) -> str:
    """Return why run-parts leaves a script out; empty if it does not."""
    listing = subprocess.run(["run-parts", "--test", str(script.parent)], capture_output=True, timeout=20)
    if os.fsencode(script) in listing.stdout.splitlines():
        return ""
    if not os.access(script, os.X_OK):
        return "run-parts skips a file that is not executable"
    return "run-parts skips a file with such a name, as one with a dot"
