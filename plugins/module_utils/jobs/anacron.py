# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""List the jobs in anacron's table, and let the real anacron run one from a copy of it."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ..linux.service_units import systemctl
from . import cron_files, supervising
from .cron_tables import runs_periodic_folder
from .job import Job, mentions_acme, scripts_in

PROGRAM = Path("/usr/sbin/anacron")
TABLE = Path("/etc/anacrontab")
HOURLY_START = Path("/etc/cron.hourly/0anacron")
"""Red Hat's way to start anacron. Debian has a timer."""
_JOB = re.compile(r"(?m)^[ \t]*(?P<period>\d+|@\w+)[ \t]+\d+[ \t]+(?P<name>\S+)[ \t]+(?P<command>\S.*)")


def _text() -> str:
    return cron_files.read(TABLE).replace("\\\n", "")


def _is_started() -> bool:
    has_timer = not systemctl("is-active", "--quiet", "anacron.timer").returncode
    return PROGRAM.exists() and (has_timer or HOURLY_START.exists())


def commands() -> list[str]:
    """Return the commands that anacron starts."""
    return [job["command"] for job in _JOB.finditer(_text())] if TABLE.exists() and _is_started() else []


def period_of(name: str) -> str:
    """Return the period of a job: a number of days, or a word such as `@monthly`."""
    return next((job["period"] for job in _JOB.finditer(_text()) if job["name"] == name), "")


def anacron_jobs() -> Iterator[Job]:
    """Yield its jobs, apart from those that run a periodic folder."""
    for job in _JOB.finditer(_text()):
        if not runs_periodic_folder(job["command"]):
            scripts = scripts_in(job["command"])
            yield Job(
                name=f"anacrontab: {job['name']}",
                handle={"anacron": job["name"]},
                files=[str(TABLE), *scripts],
                blocker="" if _is_started() else "nothing starts anacron",
                is_own=True,
                mentions_acme=mentions_acme([job["command"], *scripts.values()]),
            )


def start_job(handle: dict[str, Any], limit_s: float) -> None:
    """Run a job at once, with the variables of the table but without its time stamps; raises RuntimeError."""

    def rewrite(job: re.Match[str]) -> str:
        command = shlex.join([str(supervising.SHELL), "-c", job["command"]])
        return f"1 0 job {command}" if job["name"] == handle["anacron"] else ""

    shells = re.findall(r"(?m)^\s*SHELL\s*=(.*)", _text())
    supervising.prepare(shells[-1].strip() if shells else "/bin/sh")
    copy = supervising.FOLDER / "anacrontab"
    copy.touch(0o600)
    copy.write_bytes(_JOB.sub(rewrite, _text()).encode(errors="surrogateescape"))
    stamps = supervising.FOLDER / "stamps"
    stamps.mkdir()
    command = [str(PROGRAM), "-d", "-f", "-n", "-t", str(copy), "-S", str(stamps)]
    supervising.start_unit(command, limit_s, ["IgnoreSIGPIPE=false"], is_watched=True)
