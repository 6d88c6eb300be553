# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Follow the exits and the logs of this node's containers and other hosted units during a run.

An engine forgets its events, and a container's log goes with the container. So the agent copies both to the
run's folder as they come. Whatever has come since the agent ended is added when the run is collected.
"""

from __future__ import annotations

import contextlib
import signal
import socket
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from datetime import datetime, timezone
from functools import partial
from pathlib import Path
from typing import Any, Optional

from ..linux import container_streams, container_units, engine_containers, hosted_units, journal
from ..linux.container_streams import ENDED
from ..linux.engine_containers import STARTERS, Container, engine_of
from ..linux.files import Lines
from ..linux.supervisor_config import is_program
from ..log_end import gap_line
from ..run_clock import RunClock
from . import program_watch

EVENTS = "container_events.jsonl"
LOGS = "container_logs"
AGAIN_S = 0.5
RELOADS = (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2)
"""A container that gets one of these is not told to stop."""
STOP_LAG_S = 2.0
"""An engine may report a stop only after the exit that it has caused."""
TAIL_BYTES = 2**16

Note = Mapping[str, Any]
"""An `Event`, with the run's time as `t_s`."""


def follow(folder: Path, units: Sequence[str], clock: RunClock) -> None:
    """Start the threads that follow the containers among some units, until this process ends."""
    own = [unit for unit in units if engine_of(unit)]
    since_ns = min(clock.start_wall_ns, time.time_ns())
    steps = [
        partial(_note_events, folder, engine, own, clock, since_ns) for engine in set(map(engine_of, own))
    ]
    steps += [partial(_follow_log, folder, unit, since_ns) for unit in own]
    steps += [partial(program_watch.copy_log, folder / LOGS, unit) for unit in units if is_program(unit)]
    for step in steps:
        threading.Thread(target=_repeat, args=(step,), daemon=True).start()


def _repeat(step: Callable[[], None]) -> None:
    while True:
        with contextlib.suppress(OSError):  # the engine is down, or the disk is full
            step()
        time.sleep(AGAIN_S)


def _note_events(
    folder: Path,
    engine: str,
    units: Sequence[str],
    clock: RunClock,
    since_ns: int,
    until_ns: Optional[int] = None,
) -> None:
    notes = Lines(folder / EVENTS)
    for event in container_streams.events(engine, since_ns, until_ns):
        if event.unit in units:
            age_s = (time.time_ns() - event.wall_ns) / 1e9  # a fault may have set the wall clock
            notes.append({**event._asdict(), "t_s": round(clock.now_s() - age_s, 6)})


def exits(folder: Path, units: Sequence[str], clock: RunClock, since_s: float) -> list[dict[str, Any]]:
    """Return how the containers among some units have ended since a time of the run."""
    own = [unit for unit in units if engine_of(unit)]
    for engine in set(map(engine_of, own)):
        with contextlib.suppress(OSError):  # an exit that is missed shows as unrecorded
            _note_events(folder, engine, own, clock, clock.wall_ns(since_s), time.time_ns())
    ends = [*exits_in(Lines(folder / EVENTS).records()), *program_watch.exits(units, clock, since_s)]
    return [ended for ended in ends if ended["at_s"] >= since_s]


def exits_in(notes: Iterable[Note]) -> Iterator[dict[str, Any]]:
    """Yield the exits in the form of `unit_exits.exits_in`. An event may have been noted twice. Pure."""
    unique: dict[tuple[Any, ...], Note] = {}
    for note in notes:
        unique.setdefault((note["container"], note["action"], note["wall_ns"]), note)
    by_container: dict[str, list[Note]] = {}
    for note in sorted(unique.values(), key=lambda note: note["t_s"]):
        by_container.setdefault(note["container"], []).append(note)
    for own in by_container.values():
        first = 0
        for place, note in enumerate(own):
            if note["action"] == ENDED:
                yield _exit_of(note, own[first:place], own[place + 1 : place + 2])
            if note["action"] in (ENDED, "start"):
                first = place + 1


def _exit_of(ended: Note, before: Sequence[Note], after: Sequence[Note]) -> dict[str, Any]:
    was_signalled = any(note["action"] == "kill" and note["number"] not in RELOADS for note in before)
    soon = [note for note in after if note["t_s"] - ended["t_s"] <= STOP_LAG_S]
    was_stopped = _has("stop", [*before, *soon]) or _has("remove", soon)
    # Docker reports a restart when it is over, and Podman when it begins.
    was_restarted = engine_of(ended["unit"]) == engine_containers.PODMAN and _has("restart", before)
    status = ended["number"]  # the judge knows the statuses that stand for signals
    is_out_of_memory = status == 128 + signal.SIGKILL and _has("oom", before)
    return {
        "unit": ended["unit"],
        "invocation": f"{ended['container'][:12]}-{ended['wall_ns']}",
        "at_s": ended["t_s"],
        "wall_ns": ended["wall_ns"],
        "asked": was_signalled or was_restarted or was_stopped,
        "result": "oom-kill" if is_out_of_memory else container_units.result_of(status),
        **({"code": "exited", "status": status} if status else {}),
    }


def _has(action: str, notes: Sequence[Note]) -> bool:
    return any(note["action"] == action for note in notes)


def invocations(units: Sequence[str]) -> dict[str, str]:
    """Return the id of the present run of each running hosted unit among some units."""
    return {unit: hosted.invocation for unit, hosted in hosted_units.named(units).items() if hosted.pid}


def is_explained(unit: str, before: Note, now: Note, ends: Sequence[Note]) -> bool:
    """Return whether a hosted unit's end between two marks is known. Docker reports none at its own."""
    starter = STARTERS[engine_of(unit)] if engine_of(unit) else program_watch.starter_of(unit)
    has_exit = any(ended["unit"] == unit and ended["at_s"] >= before["t_s"] - STOP_LAG_S for ended in ends)
    return has_exit or before["running"].get(starter) != now["running"].get(starter)


def _follow_log(folder: Path, unit: str, since_ns: int) -> None:
    container = engine_containers.named([unit]).get(unit)
    if container and container.pid:
        _copy_log(folder, container, since_ns, follows=True)


def _copy_log(folder: Path, container: Container, since_ns: int, follows: bool) -> None:
    """Add the lines that are newer than the last one in the unit's copy; raises OSError."""
    path = folder / LOGS / container.unit
    path.parent.mkdir(exist_ok=True)
    with path.open("a+b", buffering=0) as file:
        file.seek(max(file.tell() - TAIL_BYTES, 0))
        tail = file.read()
        if tail and not tail.endswith(b"\n"):  # after a power cut
            file.write(b"\n")
        last_ns = max((_time_of(line) for line in tail.splitlines()), default=0)
        for at_ns, text in container_streams.log_lines(container, max(since_ns, last_ns + 1), follows):
            file.write(b"%019d %s\n" % (at_ns, text.rstrip(b"\n").replace(b"\n", b" ")))


def _time_of(line: bytes) -> int:
    stamp = line.partition(b" ")[0]
    return int(stamp) if stamp.isdigit() and len(stamp) == len(str(time.time_ns())) else 0


def has_log(folder: Path, unit: str) -> bool:
    """Return whether a unit is a container or a program, or has been one during the run."""
    is_known = engine_containers.named([unit]) or (is_program(unit) and hosted_units.named([unit]))
    return (folder / LOGS / unit).exists() or bool(is_known)


def log_of(folder: Path, unit: str, since_ns: int) -> Iterator[bytes]:
    """Yield what a container has logged during a run, as the journal would print it; raises OSError."""
    container = engine_containers.named([unit]).get(unit)
    is_complete = True
    try:
        if container:
            _copy_log(folder, container, since_ns, follows=False)
        elif is_program(unit):
            program_watch.copy_log(folder / LOGS, unit)
    except OSError:  # the copy has all lines of a container that has ended with its engine
        is_complete = not (container and container.pid)
    with (folder / LOGS / unit).open("rb") as file:
        for line in file:
            if at_ns := _time_of(line):
                yield as_in_journal(at_ns, line.partition(b" ")[2])
    if not is_complete:
        yield gap_line("unreadable")


def as_in_journal(at_ns: int, text: bytes) -> bytes:
    """Return a line of a container as the journal would print it."""
    stamp = datetime.fromtimestamp(at_ns / 1e9, timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%f+0000")
    return f"{stamp} {socket.gethostname()} container: ".encode() + journal.plain_text(
        text.rstrip(b"\n") + b"\n"
    )
