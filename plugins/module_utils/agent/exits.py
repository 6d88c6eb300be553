# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Record in the ledger how this node's servers exited during a run, and what the OOM killer did.

The agent leaves marks while it runs. They tie each boot's monotonic clock to the run's, and hold the kernel's
counters, which a boot resets.
"""

from __future__ import annotations

import contextlib
import subprocess
import time
from collections.abc import Iterable, Iterator, Sequence
from itertools import takewhile
from pathlib import Path
from typing import Any

from ..linux import memory_kills, service_units, unit_exits
from ..linux.files import Lines
from ..run_clock import RunClock
from .ledger import Ledger

MARKS = "marks.jsonl"
BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
# The most exits in the ledger, which a crash loop would fill. The earliest of each kind are kept.
MOST_OF_A_KIND = 2000
# The most seconds that an entry is taken to have waited for the journal; more is a jump of the clock.
LONGEST_LAG_S = 30.0

Mark = dict[str, Any]


def mark(clock: RunClock, with_units: bool = False) -> Mark:
    """Return the present boot, time and counters; `with_units`, also what is running."""
    return {
        "boot": BOOT_ID.read_text(encoding="ascii").strip().replace("-", ""),
        "mono_ns": time.monotonic_ns(),
        "t_s": round(clock.now_s(), 6),
        "memory": memory_kills.read_counters(),
        **({"running": unit_exits.invocations()} if with_units else {}),
    }


def record_exits(
    folder: Path, ledger: Ledger, units: Sequence[str], until_now: bool, since_s: float = 0.0
) -> None:
    """Add the event `exits`, once. Unless `until_now`, it ends where the ledger does."""
    events = Lines(ledger.path).records()
    if not units or any(event.get("event") == "exits" and "error" not in event for event in events):
        return
    try:
        marks = [*Lines(folder / MARKS).records(), mark(ledger.clock, with_units=True)]
        ended_s = max((event["t_s"] for event in events if event.get("event") != "exits"), default=0.0)
        until_s = marks[-1]["t_s"] if until_now else ended_s
        ledger.write("exits", **_findings(marks, units, ledger.clock.start_wall_ns, since_s, until_s))
    except (OSError, ValueError, LookupError, subprocess.SubprocessError) as error:
        ledger.write("exits", error=f"{type(error).__name__}: {error}")


def _findings(
    marks: list[Mark], units: Sequence[str], start_wall_ns: int, since_s: float, until_s: float
) -> dict[str, Any]:
    names = _real_names(units, marks[-1]["running"])
    with contextlib.closing(unit_exits.newest_first(list(names))) as journal:  # type: ignore[type-var]
        entries = list(takewhile(lambda entry: entry["t_s"] >= since_s, timed(journal, marks, start_wall_ns)))
    exits = unit_exits.exits_in(reversed(entries))
    during = limited(one for one in exits if one["at_s"] <= until_s)
    return {
        "until_s": until_s,
        "exits": [{**one, "unit": names[one["unit"]], "id": one["unit"]} for one in during],
        "oom_kills": [one for one in oom_kills(marks) if one["from_s"] < until_s],
        "unrecorded": [names[unit] for unit in unrecorded(marks, names, exits)],
    }


def _real_names(units: Sequence[str], running: dict[str, str]) -> dict[str, str]:
    """Return the units by the names that systemd logs, which differ for an alias."""
    others = [unit for unit in units if unit not in running]
    real = {state.name: unit for unit, state in zip(others, service_units.show(others))}
    return {**real, **{unit: unit for unit in units if unit not in real.values()}}


def timed(entries: Iterable[unit_exits.Entry], marks: Sequence[Mark], start_wall_ns: int) -> Iterator[Mark]:
    """Yield entries of the journal with the run's time, by the wall clock only in an unmarked boot. Pure."""
    first = {each["boot"]: each for each in reversed(marks)}
    for entry in entries:
        wall_s = int(entry["__REALTIME_TIMESTAMP"]) / 1e6
        lag_s = wall_s - int(entry.get("_SOURCE_REALTIME_TIMESTAMP") or 0) / 1e6
        at_s = wall_s - start_wall_ns / 1e9
        if known := first.get(entry["_BOOT_ID"]):
            at_s = known["t_s"] + int(entry["__MONOTONIC_TIMESTAMP"]) / 1e6 - known["mono_ns"] / 1e9
        yield {**entry, "t_s": round(at_s - (lag_s if 0 < lag_s < LONGEST_LAG_S else 0), 6)}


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
    before = next(each["running"] for each in marks if each["boot"] == now["boot"] and "running" in each)
    seen = {one["invocation"] for one in exits}
    return [
        unit
        for unit in units
        if unit in before and before[unit] not in seen and now["running"].get(unit) != before[unit]
    ]
