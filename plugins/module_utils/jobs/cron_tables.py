# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read a table of cron, and write the one in which a single job is due. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import NamedTuple

AT_BOOT = "@reboot"
NICKNAMES = (AT_BOOT, "@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly")
RANGES = ((0, 59), (0, 23), (1, 31), (1, 12), (0, 7))
_VARIABLE = re.compile(r"""\s*(?P<name>[A-Za-z_]\w*)\s*=\s*(?P<quote>["']?)(?P<value>.*?)(?P=quote)\s*""")
_JOB = re.compile(r"\s*(?P<schedule>@\S+|(?:\S+\s+){4}\S+)\s+(?P<rest>\S.*)")
_PART = re.compile(r"(?:\*|(?P<first>\d+|[a-z]{3,9})(?:-(?P<last>\d+|[a-z]{3,9}))?)(?:/0*[1-9]\d*)?", re.I)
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
    def is_valid(self) -> bool:
        """Whether every cron takes its schedule."""
        fields = self.schedule.split()
        if len(fields) != len(RANGES):
            return self.schedule in NICKNAMES
        return all(_is_valid(field, *limits) for field, limits in zip(fields, RANGES))


def _is_valid(field: str, lowest: int, highest: int) -> bool:
    takes_names = highest in (7, 12)
    for part in field.split(","):
        match = _PART.fullmatch(part)
        if match is None:
            return False
        for end in filter(None, match.groups()):
            if not (lowest <= int(end) <= highest if end.isdecimal() else takes_names):
                return False
    return True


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

    All that makes cron ignore a table stays: a line that it cannot read, and a missing last newline.
    """
    lines = table.split("\n")
    for job in cron_lines(table):
        if job.is_valid:
            lines[job.number - 1] = f"SHELL={shell}\n{AT_BOOT} {job.rest}" if job.number == number else "#"
    if lines[-1] == "#":  # cron overlooks a last comment, but not a last job
        lines[-1] = "0 0 31 2 * root"
    return "\n".join(lines)


def programs_of(command: str) -> list[str]:
    """Return the words of a shell command that seem to be programs."""
    programs = []
    for part in re.split(r"[;&|`(){}]|\bthen\b|\bdo\b", _QUOTED.sub("''", command)):
        words = [word for word in part.split() if not re.match(r"\w+=|\d*[<>]", word)]
        programs += [word for word in words[:1] if re.fullmatch(r"[\w./-]*[A-Za-z][\w./-]*", word)]
    return programs


def main_program(command: str) -> str:
    """Return the name of the program that a command is for. Its arguments may have a password."""
    names = [program.rpartition("/")[2] for program in programs_of(command)]
    helpers = ("cd", "test", "sleep", "perl", "if", "command", "source", "set", "export", "umask", "date")
    return next((name for name in names if name not in helpers), names[0] if names else "a command")
