# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed logs --merged`: the timeline of a stored run, without a lab."""

from __future__ import annotations

import heapq
import sys
from collections.abc import Sequence
from itertools import islice
from operator import attrgetter
from pathlib import Path
from typing import Any

from ...module_utils.values import not_among
from ..inputs.printable import printable
from ..inputs.secrets import withhold_quotes
from ..inputs.validation import InputError
from ..records.earlier_secrets import NOT_QUOTED, has_unhidden_secrets
from ..records.log_lines import Logs
from ..records.log_message import DEBUG, LEVELS, WARNING
from ..records.plan import Plan
from ..records.results import Results
from ..records.run_folder import find_run
from ..records.run_records import read_run
from ..report.events import Course, Event

LINES_PER_WRITE = 1000


def show_merged(
    runs_dir: Path, run: str, nodes: Sequence[str], level: str | None, grep: str
) -> dict[str, Any]:
    """Show the events that pass all filters; raises InputError."""
    least = {"warn": WARNING}.get(given := (level or DEBUG).strip().lower(), given)
    if least not in LEVELS:
        raise InputError(not_among("--level", level, LEVELS))
    folder = find_run(runs_dir, run)
    plan, names = Plan.read(folder), [name for each in nodes for name in each.replace(",", " ").split()]
    for name in (each for each in names if each not in plan.hosts):
        raise InputError(not_among("--node", name, plan.hosts))
    try:
        results = Results.read(folder)
    except OSError, ValueError:
        raise InputError(
            [f"{folder}: has no results that can be read; `testbed report` judges a run"]
        ) from None
    if has_unhidden_secrets(folder):
        withhold_quotes()
        print(f"warning: {NOT_QUOTED}", file=sys.stderr)
    records = read_run(folder)
    course, logs, width = (
        Course(plan, results, records),
        Logs(folder, records.run),
        max(7, *map(len, plan.hosts)),
    )
    logged = map(Event.of, logs.in_order(names))
    events = heapq.merge(
        course.events(), map(course.event_of, records.operations), logged, key=attrgetter("at_s")
    )
    if names or least != DEBUG or grep:
        events = (event for event in events if event.matches(names, least, grep))
    lines = (_line(event, width) for event in events)
    # Each write is flushed, so lines are written in batches. The output is lost after `| head`, for example.
    while not getattr(sys.stdout, "is_lost", False) and (batch := list(islice(lines, LINES_PER_WRITE))):
        print("\n".join(batch))
    for problem in (*records.problems, *logs.notes):
        print(f"warning: {problem}", file=sys.stderr)
    return {}


def _line(event: Event, width: int) -> str:
    source = f"{(event.where or '-').ljust(width)}  {event.kind.ljust(9)}  {event.level.ljust(7)}"
    line = f"{event.at_s:9.3f}  {source}  {event.text}"
    return line if line.isprintable() else printable(line, 2000)
