# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The jobs of a twin's hosts, what has come of running them, and which tasks are behind them. Pure.

Hosts are not trusted.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Annotated, Any

from pydantic import BaseModel, Field

from ....diagnosis.places import first_few, origin_line
from ....inputs.printable import printable
from ....records.origins import Origin
from ....records.site_map import Text

MAX_JOBS = 300
LONGEST_ERROR = 195
_ERROR = re.compile(r"(?i)error|fail|fatal|not found|denied|cannot|can't|could not|unable|no such")


class Job(BaseModel):
    """A job of one `host`, with the fields of `module_utils/jobs/job.py`."""

    host: str = ""
    name: Text
    handle: Annotated[dict[str, Any], Field(max_length=10)]
    files: Annotated[list[Text], Field(max_length=100)] = []
    title: Text = ""
    schedule: Text = ""
    blocker: Text = ""
    flaw: Text = ""
    is_own: bool = False
    mentions_acme: bool = False


class Jobs(BaseModel):
    """The answer of one host."""

    jobs: Annotated[list[Job], Field(max_length=MAX_JOBS)]


class JobState(BaseModel):
    """How far a job has got, with the fields of `module_utils/jobs/job.py`."""

    has_ended: bool
    status: int | None = None
    output: Annotated[str, Field(max_length=2**15)] = ""
    blocker: Text = ""
    obstacle: Text = ""
    is_skipped: bool = False
    hidden: Text = ""
    missing: Text = ""
    mistake: Text = ""
    flaw: Text = ""


class JobRun(JobState):
    """One run of a job, in the run's time, and the hosts outside the twin that were `refused` meanwhile."""

    job: Job
    from_s: float
    to_s: float
    refused: list[str] = []

    @property
    def has_failed(self) -> bool:
        """Whether it has run, and has not succeeded."""
        return bool(self.status or self.hidden)

    @property
    def error_line(self) -> str:
        """The first and the last line of its output that speak of an error, or else its last line."""
        joined = re.sub(r":[ \t]*\n\s*", ": ", self.output)  # such a line only announces the next
        lines = [line.strip() for line in joined.splitlines() if line.strip()]
        errors = list(filter(_ERROR.search, lines)) or lines[-1:]
        ends = (*errors[:1], *errors[-1:])  # the mark of a cut lets the start of a secret be hidden too
        return " … ".join(dict.fromkeys(printable(line, LONGEST_ERROR) for line in ends))


def wanted_jobs(jobs: Iterable[Job], origins: Sequence[Origin]) -> list[Job]:
    """Return the jobs that can run, and those that the playbooks have meant to."""
    return [job for job in jobs if not job.blocker or is_meant_to_run(job, origins)]


def is_meant_to_run(job: Job, origins: Sequence[Origin]) -> bool:
    """Return whether the playbooks want a job. They may switch a timer off, as on a standby."""
    own = [origin for origin in origins if origin.host == job.host]
    switches = [one.verb for one in own if one.verb in ("enabled", "disabled") and one.name == job.title]
    if switches:
        return switches[-1] == "enabled"
    return job.is_own or any(_defines(origin, job) for origin in own)


def _defines(origin: Origin, job: Job) -> bool:
    if origin.verb == "wrote":
        return origin.name.removeprefix("/usr") in (file.removeprefix("/usr") for file in job.files[:1])
    return origin.verb in ("scheduled", "started", "enabled") and origin.name == job.title


def batches(jobs: Iterable[Job]) -> list[list[Job]]:
    """Group the jobs that several hosts start at the same instant."""
    grouped: dict[tuple[str, str], list[Job]] = {}
    for job in jobs:
        grouped.setdefault((job.name, job.schedule or job.host), []).append(job)
    return list(grouped.values())


def places_of(job: Job, origins: Sequence[Origin], output: str = "") -> list[str]:
    """Return the tasks behind a job: first of the files that its errors name, last of its package."""
    own = [origin for origin in origins if origin.host == job.host]
    written = [origin for origin in own if origin.verb == "wrote"]
    named = [origin for origin in written if _is_named_in(origin.name, output, job)]
    folders = [origin for origin in own if origin.verb == "created" and _has_file_in(origin.name, output)]
    defining = [origin for origin in own if _defines(origin, job)]
    if not job.blocker:  # how it was switched on says little about what it does
        defining = [origin for origin in defining if origin.verb not in ("started", "enabled")] or defining[
            :1
        ]
    further = [origin for origin in written if origin.name in job.files]
    words = set(re.split(r"[^A-Za-z0-9]+", job.name))
    packages = [
        one for one in own if one.verb == "installed" and re.split(r"[^A-Za-z0-9]", one.name)[0] in words
    ]
    lines = first_few(map(origin_line, [*named, *defining, *further, *folders] or packages[:1]))
    return lines or [f"{file} on {job.host}" for file in job.files[:1]]


def _has_file_in(folder: str, output: str) -> bool:
    """Return whether an output names a folder, or a file right in it."""
    return bool(re.search(rf"(?<![\w./-]){re.escape(folder.rstrip('/'))}(/[\w.-]*)?(?![\w./-])", output))


def _is_named_in(path: str, output: str, job: Job) -> bool:
    """Return whether an output names a file. logrotate names only the last part of a path, and a line."""
    is_of_job = job.title.partition(".")[0] in path if job.title else False
    name = path.rpartition("/")[2] if is_of_job else path
    return bool(re.search(rf"(?<![\w.-]){re.escape(name)}(?![\w./-])", output))
