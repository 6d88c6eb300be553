# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Record in the ledger how this node's servers exited during a run, and what the OOM killer did.

The agent leaves marks while it runs. They tie each boot's monotonic clock to the run's, and hold the kernel's
counters, which a boot resets. They also list the journal's files, by which `run_journal.py` finds gaps.
"""

from __future__ import annotations

import contextlib
import subprocess
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import takewhile
from pathlib import Path
from typing import Any

from ..linux import journal, main_exits, memory_kills, service_units, unit_exits, user_units
from ..linux.files import Lines
from ..linux.hosted_units import is_hosted
from ..run_clock import RunClock
from . import container_watch
from .ledger import ASKED_AGAIN, Ledger
from .unit_facts import describe_unit

MARKS = "marks.jsonl"
MAIN_EXITS = "main_exits.jsonl"
BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
# The most exits in the ledger, which a crash loop would fill. The earliest of each kind are kept.
MOST_OF_A_KIND = 2000
# The most seconds that an entry is taken to have waited for the journal; more is a jump of the clock.
LONGEST_LAG_S = 30.0

Mark = dict[str, Any]


def current_boot() -> str:
    """Return the id of this boot, as the journal writes it."""
    return BOOT_ID.read_text(encoding="ascii").strip().replace("-", "")


def mark(clock: RunClock, with_units: bool = False, containers: Sequence[str] = ()) -> Mark:
    """Return the present boot, time and counters; `with_units`, also what runs, including `containers`."""
    running = {**unit_exits.invocations(), **container_watch.invocations(containers)} if with_units else {}
    return {
        "boot": current_boot(),
        "mono_ns": time.monotonic_ns(),
        "t_s": round(clock.now_s(), 6),
        "memory": memory_kills.read_counters(),
        "journal": _journal_files(clock, only_active=not with_units),
        **({"running": running} if with_units else {}),
    }


def _journal_files(clock: RunClock, only_active: bool) -> Mark:
    """Return the journal's files of this boot, each with the time of its last entry; None while it grows."""
    boot = current_boot()
    persistent, volatile = (
        [
            file
            for file in journal.files_in(root, only_active)
            # A file that journald has only opened in this boot may end with an entry of an earlier one.
            if file.boot_id == boot and file.entry_count and file.last_entry_mono_ns <= time.monotonic_ns()
        ]
        for root in (journal.PERSISTENT, journal.VOLATILE)
    )
    # Both have files if journald has changed its storage during this boot.
    is_volatile = _last_entry_ns(volatile) > _last_entry_ns(persistent)
    files = {
        file.file_id: None
        if file.is_active
        else round((file.last_entry_mono_ns - clock.start_mono_ns) / 1e9, 3)
        for file in (volatile if is_volatile else persistent)
    }
    return {"files": files, "is_volatile": is_volatile}


def _last_entry_ns(files: Iterable[journal.JournalFile]) -> int:
    return max((file.last_entry_mono_ns for file in files), default=-1)


async def note_main_exits(folder: Path) -> None:
    """Write down how the main process of any service ends, until this is cancelled."""
    notes = Lines(folder / MAIN_EXITS)
    async for ended in main_exits.watch():
        notes.append(ended._asdict())


def record_exits(
    folder: Path, ledger: Ledger, units: Sequence[str], until_now: bool, since_s: float = 0.0
) -> None:
    """Add the event `exits`, once for each wait. Unless `until_now`, it ends where the ledger does."""
    events = Lines(ledger.path).records()
    of_last_wait = takewhile(lambda event: event.get("event") != ASKED_AGAIN, reversed(events))
    if not units or any(event.get("event") == "exits" and "error" not in event for event in of_last_wait):
        return
    try:
        marks = [*Lines(folder / MARKS).records(), mark(ledger.clock, with_units=True, containers=units)]
        ended_s = max((event["t_s"] for event in events if event.get("event") != "exits"), default=0.0)
        until_s = marks[-1]["t_s"] if until_now else ended_s
        noted = [main_exits.MainExit(**note) for note in Lines(folder / MAIN_EXITS).records()]
        ends = container_watch.exits(folder, units, ledger.clock, since_s)
        start_wall_ns = ledger.clock.start_wall_ns
        ledger.write("exits", **_findings(marks, noted, units, start_wall_ns, since_s, until_s, ends))
    except (OSError, ValueError, LookupError, subprocess.SubprocessError) as error:
        ledger.write("exits", error=f"{type(error).__name__}: {error}")


def _findings(
    marks: list[Mark],
    noted: Sequence[main_exits.MainExit],
    units: Sequence[str],
    start_wall_ns: int,
    since_s: float,
    until_s: float,
    of_containers: Sequence[Mark] = (),
) -> dict[str, Any]:
    names = _real_names(units, marks[-1]["running"])
    with contextlib.closing(unit_exits.newest_first(list(names))) as newest:
        entries = list(takewhile(lambda entry: entry["t_s"] >= since_s, timed(newest, marks, start_wall_ns)))
    entries.reverse()
    for of_user in user_units.named(list(names)).values():
        with contextlib.closing(of_user.newest_first()) as newest:
            own = takewhile(lambda entry: entry["t_s"] >= since_s, timed(newest, marks, start_wall_ns))
            entries = sorted([*entries, *reversed(list(own))], key=lambda entry: entry["t_s"])
    exits = unit_exits.exits_in(entries)
    without_cause = {one["unit"] for one in exits if "code" not in one}
    properties = {unit: service_units.properties(unit, main_exits.PROPERTIES) for unit in without_cause}
    if ignoring := {unit: own for unit, own in properties.items() if main_exits.ignores_failure(own)}:
        exits = with_ignored_failures(entries, ignoring, noted)
    exits = sorted([*exits, *of_containers], key=lambda one: one["at_s"]) if of_containers else exits
    during = list(limited(one for one in exits if one["at_s"] <= until_s))
    failing = {names[one["unit"]] for one in during if one.get("result") == "exit-code"}
    return {
        "until_s": until_s,
        "exits": [{**one, "unit": names[one["unit"]], "id": one["unit"]} for one in during],
        "oom_kills": [one for one in oom_kills(marks) if one["from_s"] < until_s],
        "unrecorded": [names[unit] for unit in unrecorded(marks, names, exits)],
        "failing": {unit: describe_unit(unit) for unit in sorted(failing)},
    }


def with_ignored_failures(
    entries: Sequence[Mark], ignoring: Mapping[str, Mapping[str, str]], noted: Iterable[main_exits.MainExit]
) -> list[Mark]:
    """Return the exits as systemd would have logged them without `ExecStart=-`. Pure.

    `ignoring` has the properties of the units with that prefix. An exit of theirs `is_hidden` if neither the
    agent's notes nor these properties say how it came about.
    """
    known = [*noted, *filter(None, map(main_exits.last_exit, ignoring.values()))]
    by_invocation = {ended.invocation: ended for ended in known}
    failures = {}
    for entry in entries:
        ended = by_invocation.get(entry.get("INVOCATION_ID", ""))
        properties = ignoring.get(entry["UNIT"])
        if ended and properties and not main_exits.is_clean(ended, properties):
            failures[ended.invocation] = ended
    exits = unit_exits.exits_in(_with_exit_entries(entries, failures))
    # ExecStop also runs after the main process has died, and may then fail.
    had_started = {entry.get("INVOCATION_ID") for entry in entries if entry.get("COMMAND") == "ExecStop"}
    for one in exits:
        has_run = one.get("result") == "success" or one["invocation"] in had_started
        if has_run and one["unit"] in ignoring and one["invocation"] not in by_invocation:
            one["is_hidden"] = True
    return exits


def _with_exit_entries(entries: Iterable[Mark], failures: dict[str, main_exits.MainExit]) -> Iterator[Mark]:
    """Yield the entries, and one for each failure, before the next entry on the same run of its unit."""
    for entry in entries:
        if ended := failures.get(entry.get("INVOCATION_ID", "")):
            earlier_us = int(entry["__MONOTONIC_TIMESTAMP"]) - ended.mono_us
            if earlier_us >= _lag_s(entry) * 1e6 or entry.get("MESSAGE_ID") in unit_exits.ENDS:
                del failures[ended.invocation]
                yield {
                    **entry,
                    "MESSAGE_ID": unit_exits.PROCESS_EXIT,
                    "COMMAND": "ExecStart",
                    "EXIT_CODE": ended.code,
                    "EXIT_STATUS": ended.status,
                    "__REALTIME_TIMESTAMP": int(entry["__REALTIME_TIMESTAMP"]) - earlier_us,
                    "t_s": round(entry["t_s"] + _lag_s(entry) - earlier_us / 1e6, 6),
                }
        yield entry


def _real_names(units: Sequence[str], running: dict[str, str]) -> dict[str, str]:
    """Return the units by the names that systemd logs, which differ for an alias."""
    others = [unit for unit in units if unit not in running]
    real = {state.name: unit for unit, state in zip(others, service_units.show(others))}
    return {**real, **{unit: unit for unit in units if unit not in real.values()}}


def timed(entries: Iterable[journal.Entry], marks: Sequence[Mark], start_wall_ns: int) -> Iterator[Mark]:
    """Yield entries of the journal with the run's time, by the wall clock only in an unmarked boot. Pure."""
    first = {each["boot"]: each for each in reversed(marks)}
    for entry in entries:
        wall_s = int(entry["__REALTIME_TIMESTAMP"]) / 1e6
        at_s = wall_s - start_wall_ns / 1e9
        if known := first.get(entry["_BOOT_ID"]):
            at_s = known["t_s"] + int(entry["__MONOTONIC_TIMESTAMP"]) / 1e6 - known["mono_ns"] / 1e9
        yield {**entry, "t_s": round(at_s - _lag_s(entry), 6)}


def _lag_s(entry: journal.Entry) -> float:
    """Return how long an entry has waited for the journal."""
    lag_s = (int(entry["__REALTIME_TIMESTAMP"]) - int(entry.get("_SOURCE_REALTIME_TIMESTAMP") or 0)) / 1e6
    return lag_s if 0 < lag_s < LONGEST_LAG_S else 0.0


def limited(exits: Iterable[Mark]) -> Iterator[Mark]:
    """Yield the exits, but no more than `MOST_OF_A_KIND` that are alike. Pure."""
    counts: dict[tuple[Any, ...], int] = {}
    for one in exits:
        kind = tuple(one.get(key) for key in ("unit", "code", "status", "result", "asked"))
        counts[kind] = counts.get(kind, 0) + 1
        if counts[kind] <= MOST_OF_A_KIND:
            yield one


def oom_kills(marks: Sequence[Mark]) -> Iterator[Mark]:
    """Yield each period with an OOM kill, and how the counters rose in it. Pure."""
    for before, after in zip(marks, marks[1:]):
        rises = memory_kills.kills_between(before["memory"], after["memory"])
        if rises and before["boot"] == after["boot"]:
            yield {"from_s": before["t_s"], "to_s": after["t_s"], **rises}


def unrecorded(marks: Sequence[Mark], units: Iterable[str], exits: Sequence[Mark]) -> list[str]:
    """Return the units whose first run in this boot has ended without an entry in the journal. Pure."""
    now = marks[-1]
    first = next(each for each in marks if each["boot"] == now["boot"] and "running" in each)
    before = first["running"]
    seen = {one["invocation"] for one in exits}
    ended = [unit for unit in units if unit in before and now["running"].get(unit) != before[unit]]
    return [
        unit
        for unit in ended
        if before[unit] not in seen
        and not (is_hosted(unit) and container_watch.is_explained(unit, first, now, exits))
    ]
