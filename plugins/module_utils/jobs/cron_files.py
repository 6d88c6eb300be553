# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Where cron and anacron keep their jobs on this host."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Optional

from ..linux.service_units import systemctl
from .cron_tables import CronLine

SYSTEM_TABLE = Path("/etc/crontab")
SYSTEM_TABLES = Path("/etc/cron.d")
USERS_TABLES = (Path("/var/spool/cron/crontabs"), Path("/var/spool/cron"))
PERIODIC = tuple(Path(f"/etc/cron.{period}") for period in ("hourly", "daily", "weekly", "monthly", "yearly"))
HOUSEKEEPING = re.compile(
    r"/etc/cron\.(\w+/0anacron|d/(anacron|e2scrub_all)|daily/(apt-compat|dpkg|logrotate)|\w+ly/man-db)"
)
"""The files of a bare system. With systemd, most leave their work to a timer."""
_LEFTOVER = re.compile(r"^\.|~$|\.(dpkg-\w+|rpm\w+|ucf-\w+|disabled|bak|orig|old|swp)$")


def tables() -> list[Path]:
    """Return the tables of cron."""
    folders = (SYSTEM_TABLES, *USERS_TABLES)
    return [SYSTEM_TABLE, *(path for folder in folders for path in files_in(folder))]


def files_in(folder: Path) -> list[Path]:
    """Return the tables or scripts in a folder that are meant to run."""
    files = (path for path in sorted(folder.glob("*")) if path.is_file())
    return [path for path in files if not (HOUSEKEEPING.fullmatch(str(path)) or _LEFTOVER.search(path.name))]


def read(path: Path) -> str:
    """Return the text of a file with all its bytes; empty if it is missing."""
    try:
        return path.read_bytes().decode(errors="surrogateescape")
    except OSError:
        return ""


def command_of(table: Path, line: CronLine) -> str:
    """Return the command of a line, without its user."""
    return line.rest if table.parent in USERS_TABLES else line.rest.split(maxsplit=1)[-1]


def daemon() -> Optional[Path]:
    """Return the folder in /proc of the running cron."""
    for unit in ("cron.service", "crond.service"):
        pid = systemctl("show", "--property=MainPID", "--value", "--", unit).stdout.strip()
        if pid.isdecimal() and int(pid):
            return Path("/proc", pid)
    return None
