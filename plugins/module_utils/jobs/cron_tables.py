# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read a table of cron, and write the one in which a single job is due. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

from .schedules import read_schedule

AT_BOOT = "@reboot"
_VARIABLE = re.compile(r"""\s*(?P<name>[A-Za-z_]\w*)\s*=\s*(?P<quote>["']?)(?P<value>.*?)(?P=quote)\s*""")
_JOB = re.compile(r"\s*(?P<schedule>@\S+|(?:\S+\s+){4}\S+)\s+(?P<rest>\S.*)")
_QUOTED = re.compile("'[^']*'" + '|"[^"]*"')
_ANSIBLES_NAME = re.compile(r"#Ansible: (.+)")


class CronLine(NamedTuple):
    """A line that is neither a comment nor a variable. Its `number` counts from 1."""

    number: int
    schedule: str
    rest: str
    """The command; in a table of the system, the user comes before it."""
    title: str
    """The name that Ansible's module `cron` has given it, if any."""
    variables: dict[str, str]

    @property
    def is_plain(self) -> bool:
        """Whether every cron reads its schedule in the same way."""
        schedule = read_schedule(self.schedule)
        return schedule.is_plain if schedule else self.schedule == AT_BOOT


def cron_lines(table: str) -> Iterator[CronLine]:
    """Yield the jobs of a table, also those that cron will not understand."""
    variables: dict[str, str] = {}
    title = ""
    for number, line in enumerate(table.split("\n"), 1):
        if variable := _VARIABLE.fullmatch(line):
            variables = {**variables, variable["name"]: variable["value"]}
        elif line.strip() and not line.lstrip().startswith("#"):
            job = _JOB.fullmatch(line)
            schedule, rest = (" ".join(job["schedule"].split()), job["rest"]) if job else ("", line.strip())
            yield CronLine(number, schedule, rest, title, variables)
        name = _ANSIBLES_NAME.fullmatch(line)
        title = name[1].strip() if name else ""


def with_job_due(table: str, number: int, shell: str) -> str:
    """Return a table in which one job runs when cron starts, through another `shell`, and no other job does.

    All that may make cron ignore a table stays, for cron to judge: a schedule that is not plain, though
    without its command, and a missing last newline.
    """
    lines = table.split("\n")
    for job in cron_lines(table):
        kept = [] if job.is_plain else [_without_command(job)]
        if job.number == number and read_schedule(job.schedule):
            kept += [f"SHELL={shell}", f"{AT_BOOT} {job.rest}"]
        lines[job.number - 1] = "\n".join(kept) or "#"
    if lines[-1] == "#":  # cron overlooks a last comment, but not a last job
        lines[-1] = "0 0 31 2 * root"
    return "\n".join(lines)


def _without_command(job: CronLine) -> str:
    """A user's table has no field for the user, but `root` is no program either."""
    return f"{job.schedule} root true" if job.schedule else job.rest


def runs_periodic_folder(command: str) -> bool:
    """Return whether a command runs the scripts of a folder such as /etc/cron.daily."""
    return bool(re.search(r"run-parts.*/etc/cron\.(hourly|daily|weekly|monthly|yearly)\b", command))


def _programs_of(command: str) -> list[str]:
    """Return the words of a shell command that seem to be programs."""
    programs = []
    for part in re.split(r"[;&|`(){}]|\bthen\b|\bdo\b", _QUOTED.sub("''", command)):
        words = [word for word in part.split() if not re.match(r"\w+=|\d*[<>]", word)]
        programs += [word for word in words[:1] if re.fullmatch(r"[\w./-]*[A-Za-z][\w./-]*", word)]
    return programs


def main_program(command: str) -> str:
    """Return the name of the program that a command is for. Its arguments may have a password."""
    names = [program.rpartition("/")[2] for program in _programs_of(command)]
    helpers = ("cd", "test", "sleep", "perl", "if", "command", "source", "set", "export", "umask", "date")
    return next((name for name in names if name not in helpers), names[0] if names else "a command")
