# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find and run the test commands of Antithesis's test templates in this node's container."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping

from ..oci import root
from ..oci.installed import ASSERTIONS, ASSERTIONS_INSIDE
from .assertions import VARIABLE, Output
from .executing import NOT_STARTED, Ended, Stop, execute
from .sighting import ALWAYS, FOUND, NOTHING, UNABLE, Sighting

FOLDER = "/opt/antithesis/test/v1"
FIRST, ANYTIME, EVENTUALLY, FINALLY = "first_", "anytime_", "eventually_", "finally_"
PARALLEL, SERIAL, SINGLETON = DRIVERS = "parallel_driver_", "serial_driver_", "singleton_driver_"
PREFIXES = (FIRST, *DRIVERS, ANYTIME, EVENTUALLY, FINALLY)
LONGEST_S = 300.0
"""The seconds that a test command may take before the load, or after it."""


def prefix_of(command: str) -> str:
    """Return the prefix of a test command, which is named `TEMPLATE/FILE`; empty if it has none."""
    return next(filter(command.partition("/")[2].startswith, PREFIXES), "")


def check_name(command: str) -> str:
    """Return the name of the check that a test command's exit status is."""
    return f"{command} exits with 0"


def find_commands() -> Iterator[str]:
    """Yield the names of the container's test commands."""
    for template in _names(FOLDER):
        yield from filter(prefix_of, (f"{template}/{name}" for name in _names(f"{FOLDER}/{template}")))


def _names(folder: str) -> list[str]:
    paths = root.resolve(folder).iterdir() if root.resolve(folder).is_dir() else ()
    return sorted(path.name for path in paths if not path.name.startswith("helper_"))


def run_command(
    command: str, system: str, variables: Mapping[str, str], timeout_s: float, stop: Stop = bool
) -> tuple[Ended, list[Sighting]]:
    """Run a test command; returns its end, its assertions, and its exit status if it has one."""
    file = ASSERTIONS / f"{os.urandom(8).hex()}.jsonl"
    own = {**variables, VARIABLE: f"{ASSERTIONS_INSIDE}/{file.name}"}
    ended = execute(system, [f"{FOLDER}/{command}"], own, timeout_s, stop)
    sightings = Output(file).read()
    file.unlink(missing_ok=True)
    if ended.status is not None:
        output = f"{ended.words}\n{ended.output}\n{ended.errors}".strip() * bool(ended.status)
        sightings.append(Sighting(check_name(command), ALWAYS, FOUND if ended.status else NOTHING, output))
    elif ended.cause == NOT_STARTED:
        sightings.append(Sighting(check_name(command), ALWAYS, UNABLE, ended.words))
    return ended, sightings
