# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the loops that renew a certificate or reload its server, and bring their next turn forward.

A container has no timers, so it runs a loop such as `while :; do certbot renew; sleep 12h; done`, or a cron.
"""

from __future__ import annotations

import contextlib
import os
import re
import signal
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ..jobs.job import mentions_acme, scripts_in
from ..linux import engine_containers
from ..linux.processes import (
    PROTECTED_UNITS,
    Process,
    command_line,
    everyone,
    of_units,
    parent_of,
    read_process,
)
from .enrolment import require_own_host

LONG_SLEEP_S = 60
"""A shorter sleep only delays a start, or polls."""
SURVIVAL_S = 2.0
SECONDS = {"": 1, "s": 1, "m": 60, "h": 3600, "d": 86400}
SCHEDULERS = ("cron", "crond", "supercronic", "go-cron", "go-crond", "ofelia")
_SLEEP = re.compile(r"\bsleep (\d{1,9})([smhd]?)\b")


def long_sleep_s(command: str) -> int:
    """Return the longest sleep in a command; 0 if it has none that lies between two turns of a loop. Pure."""
    longest_s = max((int(number) * SECONDS[unit] for number, unit in _SLEEP.findall(command)), default=0)
    return longest_s if longest_s >= LONG_SLEEP_S else 0


def find_loops(check: bool, paths: list[str], servers: list[str]) -> dict[str, Any]:
    """Describe the units that may renew the certificate in some files, and those of its `servers`."""
    renewers = renewing_units(paths, engine_containers.running(), _units_with_client_loop())
    loops = []
    for unit in dict.fromkeys([*renewers, *servers]):
        processes = list(of_units([unit]))
        sleep_s = max((long_sleep_s(command_line(process.pid)) for process in processes), default=0)
        has_cron = any(process.name in SCHEDULERS for process in processes)
        loops.append({"unit": unit, "may_renew": unit in renewers, "sleep_s": sleep_s, "has_cron": has_cron})
    return {"loops": loops}


def renewing_units(
    paths: Sequence[str], containers: Sequence[engine_containers.Container], with_client_loop: Sequence[str]
) -> list[str]:
    """Return the containers that can write some files, and the units with a client's loop that may do so.

    A container reaches only its mounts, unless one of them is the socket of its engine.
    """
    writers = [one.unit for one in containers if _has_any(one.writes_to, paths)]
    confined = {one.unit for one in containers if not one.controls_engine}
    return list(dict.fromkeys([*writers, *(unit for unit in with_client_loop if unit not in confined)]))


def _has_any(mounts: Sequence[str], paths: Sequence[str]) -> bool:
    return any(Path(path).is_relative_to(Path(mount).resolve()) for mount in mounts for path in paths)


def _units_with_client_loop() -> list[str]:
    """Return the services in which a shell sleeps whose command or script names a client of ACME."""
    units = []
    for process in filter(None, map(read_process, everyone())):
        is_in_service = process.unit.endswith(".service") and not PROTECTED_UNITS.fullmatch(process.unit)
        if is_in_service and _is_long_sleep(process):
            shell = command_line(parent_of(process.pid))
            if mentions_acme([shell, *scripts_in(shell).values()]):
                units.append(process.unit)
    return units


def _is_long_sleep(process: Process) -> bool:
    return process.name == "sleep" and long_sleep_s(command_line(process.pid)) > 0


def end_sleeps(check: bool, unit: str) -> dict[str, Any]:
    """End the long sleeps of a unit; returns whether their shells go on, as one with `set -e` does not."""
    require_own_host()
    sleeps = list(filter(_is_long_sleep, of_units([unit])))
    shells = [parent_of(process.pid) for process in sleeps]
    for process in sleeps:
        with contextlib.suppress(ProcessLookupError):
            os.kill(process.pid, signal.SIGTERM)
    time.sleep(SURVIVAL_S if sleeps else 0)
    return {"goes_on": all(map(read_process, shells))}
