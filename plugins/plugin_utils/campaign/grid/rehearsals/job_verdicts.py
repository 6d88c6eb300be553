# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide what the runs of each scheduled job have shown. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Sequence

from .....module_utils.jobs.failures import NOT_STARTED
from .....module_utils.words import listed
from ....records.kind import Kind, Source
from ....records.origins import Origin
from ....records.rehearsal import Item, RanJob, Status
from .site_jobs import JobRun, places_of

_OF_A_MACHINE = re.compile(
    r"(?i)/dev/(sd|vd|xvd|nvme|md|mapper|loop|fuse|ipmi|disk)\S*|/(proc/sys|sys)/\S+.*(read-only|denied|permitted)"
    r"|modprobe|kernel module|subsystem not loaded"
    r"|no devices? found|FITRIM|(clock|time).*operation not permitted"
)
_GRAVEST_FIRST = (Status.FAILED, Status.NOT_CHECKED, Status.PASSED)


def job_items(runs: Sequence[JobRun], origins: Sequence[Origin]) -> list[Item]:
    """Return one item for each job's name, with the gravest result among its hosts."""
    tries: dict[tuple[str, str], list[JobRun]] = {}
    for run in runs:
        tries.setdefault((run.job.name, run.job.host), []).append(run)
    by_name: dict[str, list[Sequence[JobRun]]] = {}
    for (name, _host), own in tries.items():
        by_name.setdefault(name, []).append(own)
    return [_of_all_hosts(hosts_tries, origins) for hosts_tries in by_name.values()]


def _of_all_hosts(hosts_tries: Sequence[Sequence[JobRun]], origins: Sequence[Origin]) -> Item:
    """A standby that skips a job by its condition does not count if a peer has run the job."""
    items = [_of_one_host(tries, origins) for tries in hosts_tries]
    if any(item.status == Status.PASSED for item in items):
        items = [
            item
            for item, tries in zip(items, hosts_tries, strict=True)
            if item.status == Status.FAILED or not tries[-1].is_skipped
        ]
    return _gravest(items)


def _gravest(items: Sequence[Item]) -> Item:
    worst = min(items, key=lambda item: _GRAVEST_FIRST.index(item.status))
    hosts = [item.hosts[0] for item in items if item.status == worst.status]
    together = {
        "hosts": hosts,
        "sentence": f"On {listed(hosts)}, {worst.sentence}",
        "periods_s": [period for item in items for period in item.periods_s],
    }
    return Item.model_validate(worst.model_dump() | together)


def _of_one_host(tries: Sequence[JobRun], origins: Sequence[Origin]) -> Item:
    """Return the item of a job that ran once, or again after it had failed."""
    first = tries[0]
    last = tries[-1]
    name = first.job.name
    item = Item(name=name, status=Status.PASSED, sentence=f"{name} ran.", hosts=[first.job.host])
    item.periods_s = [(run.from_s, run.to_s) for run in tries]
    reason = why_not_checked(tries)
    flaw = next(filter(None, [*(run.flaw for run in tries), first.job.flaw]), "")
    item.where = places_of(first.job, origins, f"{first.output if first.has_failed else ''} {flaw}")
    if last.blocker:
        item.title = f"The job {name} never runs"
        item.sentence = f"{name} never runs: {last.blocker}."
    elif last.has_failed and not reason:
        item.title = f"The job {name} fails"
        ending = f"with status {last.status}" if last.status else "although its status hides that"
        item.sentence = f"{name} fails {ending}, also after the other jobs."
        causes = (last.hidden, last.mistake, f"It also {flaw}" if flaw else "")
        item.why = [_as_sentence(cause) for cause in causes if cause]
        item.log = first.error_line
    elif flaw:
        item.title = f"The job {name} is set up wrongly"
        item.sentence = f"{name} {flaw}."
    elif reason:
        return item.model_copy(
            update={"status": Status.NOT_CHECKED, "sentence": f"{name} was not checked: {reason}."}
        )
    else:
        return item
    return item.model_copy(update={"status": Status.FAILED, "kind": Kind(name, Source.JOB).key})


def _as_sentence(clause: str) -> str:
    """A clause may begin with the name of a program, which keeps its case."""
    return re.sub(r"^(the|its) ", lambda word: word[0].capitalize(), f"{clause}.")


def why_not_checked(tries: Sequence[JobRun]) -> str:
    """Return why the runs of a job say nothing about it; empty if they do."""
    last = tries[-1]
    if last.obstacle or last.blocker:
        return last.obstacle
    if last.mistake or last.missing or last.status in NOT_STARTED:  # no outside host explains these
        return ""
    if refused := [target for run in tries for target in run.refused]:
        return f"the twin's seal has kept it from reaching {refused[0]}"
    if last.has_failed and (lack := _OF_A_MACHINE.search(last.output)):
        return f"it seems to need what a container lacks ({lack[0][:80]})"
    return ""


def ran_job(run: JobRun, origins: Sequence[Origin]) -> RanJob:
    """Return when a job has run, for the diagnosis of what has failed meanwhile."""
    job = run.job
    return RanJob(
        name=job.name, host=job.host, from_s=run.from_s, to_s=run.to_s, where=places_of(job, origins)
    )


def job_words(items: Sequence[Item]) -> str:
    """Return how many jobs have run, have failed, and were not checked."""
    counts = Counter(item.status for item in items)
    words = {Status.PASSED: "ran", Status.FAILED: "failed", Status.NOT_CHECKED: "not checked"}
    return (
        ", ".join(f"{counts[status]} {word}" for status, word in words.items() if counts[status]) or "no job"
    )
