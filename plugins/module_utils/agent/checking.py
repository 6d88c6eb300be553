# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""This host's part of the named checks: during a run, and when the controller asks before and after it."""

from __future__ import annotations

import asyncio
import contextlib
import os
import select
import threading
from collections.abc import Awaitable, Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from ..checks import templates
from ..checks.asking import Check, ask
from ..checks.assertions import SHARED, Output
from ..checks.floating import HOLDS, floating_among
from ..checks.lost_assertions import lost_assertions
from ..checks.receipts import acknowledged_among, history_values
from ..checks.sighting import EVENT, EVENTUALLY, FOUND, UNABLE, Sighting
from ..linux.files import sync
from ..oci.installed import ASSERTIONS, WITHOUT_SDK
from ..packets.addresses import AddressChanges, announced_addresses
from ..paths import run_dir
from .ledger import Ledger
from .lock import require_unlocked

LOOK_S, FIRST_PAUSE_S = 0.2, 1.0
MOST_NOTED = 2000
MAX_TIMED_ERRORS = 500
"""So many errors of a check are written with their time. Later ones are only counted."""
Part = Mapping[str, Any]
"""The `checks` of a host's program; `plan/programs.py` makes it."""


class Notes:
    """Writes the first sighting of each result of each check to the ledger."""

    def __init__(self, ledger: Ledger):
        self._ledger, self._noted = ledger, set[tuple[str, ...]]()

    def add(self, sightings: Iterable[Sighting]) -> None:
        """Take sightings. What was found must survive a power cut."""
        for each in sightings:
            if each[:3] not in self._noted and len(self._noted) < MOST_NOTED * (1 + (each.result == FOUND)):
                self._noted.add(each[:3])
                self._ledger.write(EVENT, **each._asdict())
                if each.result == FOUND:
                    with contextlib.suppress(OSError):
                        sync(self._ledger.path)

    def add_error(self, error: Sighting) -> None:
        """Write an error of a named check, even if it is not the first."""
        self._ledger.write(EVENT, **error._asdict())


class Over(threading.Event):
    """The end of the watch, for which a thread can wait together with a descriptor."""

    def __init__(self) -> None:
        super().__init__()
        self._reading, self._writing = os.pipe()

    def set(self) -> None:
        """Wake all threads."""
        super().set()
        os.write(self._writing, b"!")

    def wait_or_readable(self, descriptor: int) -> bool:
        """Wait for the end, or until a descriptor is readable; returns whether it is the end."""
        poll = select.poll()
        poll.register(self._reading, select.POLLIN)
        poll.register(descriptor, select.POLLIN)
        with contextlib.suppress(OSError):  # under pressure, the caller looks again instead
            poll.poll()
        return self.is_set()


async def watch(part: Part, ledger: Ledger, end_of_load: Awaitable[object]) -> None:
    """Ask the checks, and note assertions and floating addresses, until the load ends."""
    notes, over = Notes(ledger), Over()
    loop, checks = asyncio.get_running_loop(), [each for each in part["asked"] if each["rule"] != EVENTUALLY]
    await ledger.clock.until(0)
    work = [loop.run_in_executor(None, _keep_asking, each, part, notes, over) for each in checks]
    if part["assertions"]:
        work.append(loop.run_in_executor(None, _note_assertions, notes, over))
    if ledger.node in part["nodes"].values():
        work.append(loop.run_in_executor(None, _note_floating_addresses, part, ledger, over))
    try:
        await end_of_load
    finally:
        over.set()
    for error in filter(None, await asyncio.gather(*work, return_exceptions=True)):
        ledger.write("error", message=f"its checks have failed: {type(error).__name__}: {error}")


def _keep_asking(check: Check, part: Part, notes: Notes, over: threading.Event) -> None:
    pause_s = min(check["every_s"], FIRST_PAUSE_S)
    errors = 0
    untimed = None
    while not over.wait(pause_s):
        pause_s = check["every_s"]
        sighting = ask(check, part["system"], part["variables"], over.is_set)
        if sighting.result == FOUND:
            notes.add([sighting])
            break
        if over.is_set() and not sighting.may_be_violation:  # the end may have cut it short
            break
        if sighting.result != UNABLE:
            notes.add([sighting])
            continue
        errors += 1
        if errors <= MAX_TIMED_ERRORS:
            notes.add_error(sighting)
        else:
            untimed = sighting._replace(times=errors - MAX_TIMED_ERRORS, may_be_violation=False)
    if untimed:
        notes.add_error(untimed)


def _shared_outputs() -> list[Output]:
    return [Output(ASSERTIONS / SHARED), Output(ASSERTIONS / WITHOUT_SDK)]


def _note_assertions(notes: Notes, over: Over) -> None:
    outputs = _shared_outputs()
    while not over.wait(LOOK_S):
        for output in outputs:
            notes.add(output.read())


def _note_floating_addresses(part: Part, ledger: Ledger, over: Over) -> None:
    noted: list[str] = []
    changes = None
    with contextlib.ExitStack() as stack:
        while not over.is_set():
            try:
                changes = changes or stack.enter_context(contextlib.closing(AddressChanges()))
                changes.clear()
                held = floating_among(announced_addresses(), part["nodes"], part.get("floating", ()))
            except OSError:  # pressure may leave no descriptor or memory for a look
                over.wait(LOOK_S)
                continue
            if held != noted:
                ledger.write(HOLDS, addresses=held)
                noted = held
            over.wait(LOOK_S)
            over.wait_or_readable(changes.fileno())


def acknowledged(check: bool, run: str) -> dict[str, Any]:
    """Return which commands of this host's load have succeeded in a run."""
    return {"acknowledged": acknowledged_among(history_values(run_dir(run)))}


def ask_checks(check: bool, part: Part, test_commands: Sequence[str] = ()) -> dict[str, Any]:
    """Run test commands, ask each check once and read the assertions; also list the image's test commands."""
    require_unlocked()
    system, variables, sightings, unfinished = part["system"], part["variables"], [], ""
    for command in test_commands:
        ended, own = templates.run_command(command, system, variables, templates.LONGEST_S)
        sightings += own
        unfinished = ended.words if ended.status is None else unfinished
    with ThreadPoolExecutor() as pool:
        sightings += pool.map(lambda each: ask(each, system, variables), part["asked"])
    if part["assertions"]:
        sightings += lost_assertions(system)
        for output in _shared_outputs():
            sightings += output.read()
    return {
        "sightings": [each._asdict() for each in sightings],
        "test_commands": list(templates.find_commands()) if part["assertions"] else [],
        "unfinished": unfinished,
    }
