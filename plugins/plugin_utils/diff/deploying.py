# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the deployment of a change has done: its failed task, its outage, and its restarts. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ...module_utils.services import short_name
from ...module_utils.words import counted, duration
from ..campaign.grid.changes import NOISE_FACTOR, NOISE_S
from ..diagnosis.places import first_few
from ..inputs.printable import printable
from ..records.judgement import (
    LOAD_FAILS,
    NO_ANSWER,
    NOT_FULLY_RECOVERED,
    OUTAGE,
    PLAYBOOK_FAILED,
    PROGRAM_MISSING,
    RESTARTS_ALL,
    SERVER_CRASHED,
    SERVER_DOWN,
)
from ..records.kind import Kind
from ..records.outage import seconds_words
from ..twin.handover import Played
from .cells import restarted_units
from .difference import Difference, Grade, some
from .exercised import edits_before_failure
from .records import UnderLoad
from .sight import Sight

SEEN_OTHERWISE = (PLAYBOOK_FAILED, SERVER_DOWN, SERVER_CRASHED, NOT_FULLY_RECOVERED, PROGRAM_MISSING)
"""The run knows only the units of the base, so the sight of the site decides on these failures."""
OUTAGES = (OUTAGE, LOAD_FAILS, NO_ANSWER)
QUOTED_LINES = 3


def failed_playbooks(played: Played, edited: Mapping[str, Sequence[int]]) -> Difference:
    """Return the failure of some playbooks. The task that fails is often not the one that was `edited`."""
    failed = [task for task in played.tasks if task.status in ("failed", "unreachable")]
    lines = [line.strip() for line in played.reason.splitlines() if any(map(str.isalnum, line))]
    difference = Difference(
        grade=Grade.PROBLEM, subject="deployment", title="Ansible stops without a failed task"
    )
    difference.log = printable(" | ".join(lines[:QUOTED_LINES] if failed else lines[-10:]), 600)
    if failed:
        hosts = [task.host for task in failed if task.place == failed[-1].place]
        difference.name = failed[-1].name
        difference.title = f"The task {failed[-1].name!r} fails on {some(hosts)}"
        edits = (place for place in edits_before_failure(edited, played.tasks) if place != failed[-1].place)
        difference.where = [failed[-1].place, *first_few(f"the change has edited {one}" for one in edits)]
    if played.obstacle:
        difference.grade = Grade.UNDECIDED
        difference.title += f". {played.obstacle}"
    return difference


def _longest_outage_s(run: UnderLoad) -> float | None:
    cost = run.outcome.site.cost
    return cost.longest_s if cost else None


def has_stayed_down(run: UnderLoad) -> bool:
    """Return whether the site still failed when the load ended."""
    cost = run.outcome.site.cost
    return bool(cost and any(outage and outage.until_end for outage in (cost.during, cost.after)))


def is_much_longer(run: UnderLoad, of_base: UnderLoad) -> bool:
    """Return whether an outage exceeds that of another run by more than noise."""
    return (_longest_outage_s(run) or 0) > NOISE_FACTOR * (_longest_outage_s(of_base) or 0) + NOISE_S


def is_undecided(run: UnderLoad) -> bool:
    """Return whether a run has not measured its outage, or has excused one that was too long."""
    outage_s = _longest_outage_s(run)
    is_too_long = outage_s is None or (run.limit_s is not None and outage_s > run.limit_s)
    return is_too_long and not any(map(run.outcome.shows, OUTAGES)) and not has_stayed_down(run)


def run_differences(run: UnderLoad) -> Iterator[Difference]:
    """Yield the promises that the site has broken while the change was deployed."""
    outcome = run.outcome
    if is_undecided(run):
        title = f"The outage of the deployment is not known. {outcome.reason}".strip()
        yield Difference(grade=Grade.UNDECIDED, subject="outage", title=title)
    elif any(map(outcome.shows, OUTAGES)):
        yield _outage(run)
    for kind in {**outcome.failures, **outcome.also}:
        if kind not in (*SEEN_OTHERWISE, *OUTAGES, RESTARTS_ALL):
            description = outcome.describe(kind)
            yield Difference(
                grade=Grade.PROBLEM,
                subject="deploying",
                name=Kind.read(kind).slug,
                title=f"While the change is deployed: {Kind.read(kind).title}",
                why=[description.headline],
                where=description.diagnosis.where if description.diagnosis else [],
                may_be_meant=True,
            )


def _outage(run: UnderLoad) -> Difference:
    limit = f"; the limit is {duration(run.limit_s)}" if run.limit_s else ""
    length = "until the end" if has_stayed_down(run) else f"for {_outage_words(run)}{limit}"
    difference = Difference(
        grade=Grade.PROBLEM,
        subject="outage",
        title=f"Deploying takes the site down {length}",
        may_be_meant=True,
    )
    difference.state = "lasting" if has_stayed_down(run) else ""
    # The failed requests count for the latest task before them, so the one that began them is the first.
    costly = [task for task in run.tasks if task.failed_requests]
    if first := next((task for task in costly if task.stopped), next(iter(costly), None)):
        hosts = some(task.host for task in run.tasks if task.place == first.place)
        units = f"stopped {some(first.stopped, 'unit')} on" if first.stopped else "changed"
        difference.why = [f"The requests began to fail when {first.name!r} {units} {hosts}."]
        difference.where = [first.place]
    return difference


def _outage_words(run: UnderLoad) -> str:
    outage_s = _longest_outage_s(run)
    return seconds_words(outage_s, outage_s) if outage_s else "0 s"


def deploying_line(played: Played, run: UnderLoad, before: Sight, now: Sight) -> Difference | None:
    """Return what the deployment does to the old hosts; None if it changes nothing."""
    places = {task.place for task in played.tasks if task.status == "changed"}
    restarts = restarted_units(before, now)
    if not (places or restarts):
        return None
    parts = [f"{counted(len(places), 'task')} change{'' if len(places) != 1 else 's'} something"]
    parts += [f"{short_name(unit)} restarts on {some(hosts)}" for unit, hosts in restarts.items()]
    if _longest_outage_s(run) is not None:
        parts.append(f"outage {_outage_words(run)}")
    return Difference(grade=Grade.SHOWN, subject="deploying", title="; ".join(parts))
