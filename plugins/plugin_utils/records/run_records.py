# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the folder of a run; a missing or damaged record adds a sentence to ``problems``, no exception."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

from pydantic import BaseModel, TypeAdapter, ValidationError

from ...module_utils.linux.files import write_text
from ...module_utils.record_format import UnknownFormat, require_known_format
from ..inputs.known_secrets import known_secrets
from ..inputs.validation import InputError
from ..migrations.runs import RUN, load_records
from . import earlier_keys, read_back
from .detection import Detection
from .exits import NodeExits, read_exits
from .history import Operation, read_with_parts
from .last_lines import last_lines
from .log_errors import UnreadLog, search_logs
from .plan import Plan
from .playbook_runs import PlaybookRun, read_playbook_runs
from .rehearsal import Rehearsal
from .sightings import CHECKS, Seen, read_sightings
from .site_map import NAME as MAPS
from .site_map import RunMaps
from .uncollected import uncollected
from .verifications import VERIFICATIONS, Attempt, parse_attempts

Entry = dict[str, Any]


class FaultPeriod(NamedTuple):
    """When a fault was active, and what it did, as a clause."""

    from_s: float
    to_s: float
    text: str


class _Line(BaseModel):
    points: list[tuple[float, float]]


class _Series(BaseModel):
    lines: list[_Line]


class _Metrics(BaseModel):
    series: list[_Series]
    problems: list[str] = []


OBJECT, OBJECTS, METRICS = TypeAdapter(Entry), TypeAdapter(list[Entry]), TypeAdapter(_Metrics)


@dataclass(slots=True)
class RunRecords:
    """All records of a run, and one sentence for each that could not be read."""

    plan: Plan | None = None
    run: Entry = field(default_factory=dict)
    operations: list[Operation] = field(default_factory=list)
    history_parts: dict[str, dict[str, int]] = field(default_factory=dict)
    """The number of lines in the history and their checksum, by generator."""
    load: list[Entry] = field(default_factory=list)
    earlier: list[earlier_keys.EarlierKeys] = field(default_factory=list)
    ledger: list[Entry] = field(default_factory=list)
    samples: list[Entry] = field(default_factory=list)
    metrics: Entry = field(default_factory=dict)
    probes: list[Entry] = field(default_factory=list)
    log_errors: list[Entry] = field(default_factory=list)
    unread_logs: list[UnreadLog] = field(default_factory=list)
    """The logs that may have more errors than `log_errors`."""
    last_lines: dict[str, list[str]] = field(default_factory=dict)
    """The end of the logs of each node whose server did not come back."""
    exits: dict[str, NodeExits] = field(default_factory=dict)
    sightings: list[Seen] = field(default_factory=list)
    verifications: list[Attempt] = field(default_factory=list)
    playbooks: dict[str, PlaybookRun] = field(default_factory=dict)
    rehearsal: Rehearsal | None = None
    cpu: list[Entry] = field(default_factory=list)
    maps: RunMaps | None = None
    reads: list[read_back.ReadBack] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    would_have_caught: list[Detection] | None = None
    """Planted violations; the judge adds them if the run has passed otherwise."""
    history_s: float = 0.0
    """Duration of a history without a plan; 0 if it has no times."""
    history_faults: list[FaultPeriod] = field(default_factory=list)
    """Faults of a history without a plan."""

    @property
    def duration_s(self) -> float:
        """The duration that charts cover."""
        return self.plan.duration_s if self.plan else self.history_s

    @property
    def start_wall_ns(self) -> int | None:
        """The start instant of the run in wall-clock nanoseconds."""
        value = self.run.get("start_wall_ns")
        return value if isinstance(value, int) else None


def read_run(folder: Path) -> RunRecords:
    """Read all records of a run folder."""
    records = RunRecords(problems=uncollected(folder))
    try:
        records.plan = Plan.read(folder)
    except InputError as error:
        records.problems += error.problems
    records.run = _json(folder / "run.json", records.problems, OBJECT) or {}
    try:
        records.run = RUN.migrate(records.run, "run.json")
    except ValueError:
        records.problems.append("run.json has an unexpected structure.")
    if records.run and records.start_wall_ns is None:
        records.problems.append("run.json has no start time.")
    if records.plan and records.plan.active_load:
        records.load = _json(folder / "load.json", records.problems, OBJECTS) or []
        records.operations, records.history_parts = _history(folder / "history.jsonl.gz", records.problems)
        records.load = load_records(
            records.plan.format, records.load, records.operations, records.history_parts
        )
    if records.run.get("follows"):
        earlier = _json(folder / earlier_keys.NAME, records.problems, earlier_keys.EARLIER)
        records.earlier = earlier_keys.EARLIER.validate_python(earlier or [])
    records.ledger = _lines(folder / "ledger.jsonl", records.problems)
    records.samples = _lines(folder / "samples.jsonl", records.problems)
    if (folder / "metrics.json").exists():  # not every run is monitored
        records.metrics = _json(folder / "metrics.json", records.problems, METRICS) or {}
    if (folder / "probes.jsonl").exists():
        records.probes = _lines(folder / "probes.jsonl", records.problems)
    records.playbooks = read_playbook_runs(folder, records.problems)
    records.rehearsal = Rehearsal.read(folder, records.problems)
    records.cpu = _cpu(folder / "cpu.jsonl", records.problems)
    records.maps = _maps(folder, records.problems)
    try:
        records.reads = read_back.read_reads(folder)
    except OSError, ValueError:
        records.problems.append(f"{read_back.NAME} cannot be read.")
    if records.plan:
        records.log_errors, records.unread_logs = search_logs(folder, records.plan.logs)
        if records.run.get("records_exits"):
            records.exits = read_exits(folder, records.plan, records.ledger, records.problems)
        if records.plan.has_checks:
            entries = [*records.ledger, *_lines(folder / CHECKS, [])]
            records.sightings = read_sightings(folder, records.plan, entries, records.problems)
        if records.plan.checks.verify.paths:
            attempts = _lines(folder / VERIFICATIONS, records.problems)
            records.verifications = parse_attempts(attempts, records.problems)
        for node in records.plan.hosts:
            own = (entry for entry in records.ledger if entry.get("node") == node)
            if down := [entry for entry in own if entry.get("event") == "unhealthy"]:
                records.last_lines[node] = last_lines(folder / "logs" / node, list(map(_blamed_unit, down)))
    return records


def _blamed_unit(unhealthy: Entry) -> str:
    """Return the unit that a verdict names for an unhealthy server; empty if there is none."""
    units = unhealthy.get("exited") or unhealthy.get("abandoned")
    return str(units[0]) if units and isinstance(units, list) else ""


def write_json(path: Path, value: Any, hides_secrets: bool = True) -> None:
    """Write a record without the known secrets. A reader sees the old file or the new one, never a part."""
    text = json.dumps(value, indent=2, allow_nan=False, default=str)
    if hides_secrets and (present := known_secrets().within(text)):
        text = json.dumps(present.hide_in_data(json.loads(text)), indent=2)
    write_text(path, text + "\n")


def _json(path: Path, problems: list[str], shape: TypeAdapter[Any]) -> Any:
    """Return a file's content; if it is missing or invalid, add a problem and return None."""
    text = _text(path, problems)
    if text is None:
        return None
    try:
        value = json.loads(text)
        shape.validate_python(value)
    except ValidationError:
        problems.append(f"{path.name} has an unexpected structure.")
    except (ValueError, RecursionError) as error:
        problems.append(f"{path.name} is not JSON: {error}.")
    else:
        return value
    return None


def _lines(path: Path, problems: list[str]) -> list[Entry]:
    text = _text(path, problems)
    entries: list[Entry] = []
    for count, line in enumerate((text or "").splitlines(), 1):
        if not line.strip():
            continue
        try:
            entry = json.loads(line)
        except ValueError, RecursionError:
            entry = None
        if isinstance(entry, dict):
            entries.append(entry)
        else:
            problems.append(f"{path.name}, line {count}, is not a JSON object.")
            return entries
    return entries


def _maps(folder: Path, problems: list[str]) -> RunMaps | None:
    try:
        return RunMaps.read(folder)
    except OSError, ValueError:
        problems.append(f"{MAPS} cannot be read.")
        return None


def _cpu(path: Path, problems: list[str]) -> list[Entry]:
    """Return the readings of CPU time. Missing ones are no problem: the machine then excuses nothing."""
    readings = _lines(path, [])
    try:
        for reading in readings:
            require_known_format(reading, path.name)
    except UnknownFormat as error:
        problems.append(f"{error}.")
        return []
    return readings


def _text(path: Path, problems: list[str]) -> str | None:
    try:
        return path.read_text(encoding="utf-8")
    except FileNotFoundError:
        problems.append(f"{path.name} is missing.")
    except (OSError, UnicodeDecodeError) as error:
        problems.append(f"{path.name} cannot be read: {error}.")
    return None


def _history(path: Path, problems: list[str]) -> tuple[list[Operation], dict[str, dict[str, int]]]:
    if not path.exists():
        problems.append(f"{path.name} is missing.")
        return [], {}
    try:
        return read_with_parts(path)
    except Exception as error:
        # A damaged history must lead to the verdict unknown, not to a traceback.
        problems.append(
            f"{path.name} cannot be read: {str(error).replace(f'{path}', path.name) or repr(error)}."
        )
        return [], {}
