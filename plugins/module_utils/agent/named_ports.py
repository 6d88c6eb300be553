# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the listeners whose port a setting names. The kernel does not say which ports it has drawn."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Mapping
from itertools import islice
from pathlib import Path

from ..linux.port_range import FIRST_RANDOM_PORT, reserved_ports
from ..linux.processes import command_line
from ..linux.sockets import UNIX, Socket

SETTINGS = Path("/etc")
MAX_FILES = 200
MAX_CHARACTERS = 2**18
SYSTEMD_PID = 1
_NUMBER = re.compile(r"(?<![\w.])[0-9]{4,5}(?!\w|\.[0-9])")


def named_listeners(units: Mapping[Socket, str], first_random_port: int) -> set[Socket]:
    """Return the listeners that could have a random port, but do not; `units` has the unit of each."""
    reserved = reserved_ports()
    numbers_by_unit: dict[str, set[int]] = {}
    named = set()
    for listener, unit in units.items():
        if listener.protocol == UNIX or not first_random_port <= listener.port < FIRST_RANDOM_PORT:
            continue
        if unit not in numbers_by_unit:
            numbers_by_unit[unit] = _numbers_in_settings(unit)
        arguments = numbers_in(" ".join(map(command_line, listener.pids)))
        is_of_socket_unit = SYSTEMD_PID in listener.pids
        if is_of_socket_unit or listener.port in reserved | arguments | numbers_by_unit[unit]:
            named.add(listener)
    return named


def numbers_in(text: str) -> set[int]:
    """Return the numbers in a text that may be ports. Pure."""
    return set(map(int, _NUMBER.findall(text)))


def places_of_settings(unit: str) -> Iterator[Path]:
    """Yield the files and folders in which a distribution keeps the settings of a service of this name."""
    if word := re.match(r"[A-Za-z0-9]+", unit):
        for folder in (SETTINGS, SETTINGS / "default", SETTINGS / "sysconfig"):
            yield from folder.glob(f"{word[0]}*")


def _numbers_in_settings(unit: str) -> set[int]:
    numbers: set[int] = set()
    for path in islice(_files_of(unit), MAX_FILES):
        with contextlib.suppress(OSError), path.open(encoding="utf-8", errors="replace") as file:
            numbers |= numbers_in(file.read(MAX_CHARACTERS))
    return numbers


def _files_of(unit: str) -> Iterator[Path]:
    for place in places_of_settings(unit):
        paths = place.rglob("*") if place.is_dir() else [place]
        yield from (path for path in paths if path.is_file())
