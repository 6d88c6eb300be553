# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Report what runs on a host of a twin: its units, its ports and its addresses.

The host was enrolled before the first playbook ran. So whatever is newer than its enrolment is their work.
"""

from __future__ import annotations

import contextlib
import json
import os
import subprocess
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from ..calls.sockets import listening_ports
from ..linux import hosted_units, own_limits, user_units
from ..linux.container_units import booted_wall_s
from ..linux.engine_containers import STARTERS
from ..linux.hosted_units import is_hosted
from ..linux.processes import of_units
from ..linux.service_units import systemctl
from ..linux.socket_activation import AT_BOOT
from ..paths import ENROLMENT, UNITS_OF_IMAGE
from .named_ports import places_of_settings
from .run_folders import list_folders

UNIT_TYPES = "service,socket,timer,path"
PROPERTIES = (
    "Result,NRestarts,Names,ExecMainStatus,MemoryMax,"
    "Id,LoadState,ActiveState,SubState,Type,Transient,UnitFileState,TriggeredBy,FragmentPath,DropInPaths,"
    "InactiveExitTimestampMonotonic,ConditionResult,ConditionTimestampMonotonic,Accept"
)
FOLDERS_OF_PACKAGES = ("/lib/", "/usr/lib/")
FOLDERS_OF_ADMINISTRATOR = ("/etc/", "/usr/local/")

Properties = Mapping[str, str]


def survey(check: bool, named: Sequence[str]) -> dict[str, Any]:
    """Return the loaded units in the order of their start; `real_names` has the `named` ones that exist."""
    listing = systemctl("list-units", f"--type={UNIT_TYPES}", "--all", "--output=json", "--no-pager")
    if listing.returncode:
        raise RuntimeError(f"systemctl list-units: {listing.stderr.strip()}")
    loaded = [unit["unit"] for unit in json.loads(listing.stdout) if unit["load"] == "loaded"]
    loaded += hosted_units.names()
    enrolled_s = ENROLMENT.stat().st_mtime
    of_image = UNITS_OF_IMAGE.read_text(encoding="utf-8").split() if UNITS_OF_IMAGE.exists() else []
    existing = {name: unit for name, unit in zip(named, show(named)) if unit["LoadState"] != "not-found"}
    return {
        "units": [_facts(unit, enrolled_s, of_image) for unit in sorted(show(loaded), key=_started_s)],
        "real_names": {name: unit["Id"] for name, unit in existing.items()},
        "disabled_names": [
            name for name, unit in existing.items() if unit.get("UnitFileState") == "disabled"
        ],
        "rootless_users": user_units.with_loose_containers(),
        "ports": listening_ports(),
        "addresses": addresses(),
        "run_folders": list_folders(),
        "memory_kills": own_limits.oom_kills() or 0,
    }


def show(names: Sequence[str]) -> list[Properties]:
    """Return the properties of units; raises RuntimeError unless each has some."""
    if not names:
        return []
    done = systemctl("show", f"--property={PROPERTIES}", "--", *names)
    blocks = [block for block in done.stdout.split("\n\n") if block.strip()]
    if len(blocks) != len(names):
        raise RuntimeError(f"systemctl show: {done.stderr.strip() or 'a name stands for several units'}")
    return [dict(line.split("=", 1) for line in block.splitlines() if "=" in line) for block in blocks]


def _started_s(unit: Properties) -> float:
    return int(unit.get("InactiveExitTimestampMonotonic") or 0) / 1e6


def _facts(unit: Properties, enrolled_s: float, of_image: Sequence[str]) -> dict[str, Any]:
    is_enabled = unit.get("UnitFileState", "").startswith(AT_BOOT)
    booted_s = time.time() - time.monotonic()
    # After a reboot, every unit has started later than the enrolment.
    was_started = booted_s + _started_s(unit) > enrolled_s and not (
        is_enabled and booted_wall_s() > enrolled_s
    )
    is_running = unit["SubState"] == "running"
    is_in_use = is_running or unit["SubState"] == "listening"
    is_wanted = was_started or unit["Id"] in of_image
    if is_hosted(unit["Id"]):  # a host starts without any
        is_wanted = True
    elif unit.get("Result", "success") != "success":  # it may have failed at a boot, and not run since
        is_wanted = is_wanted or _has_newer_file(_places(unit), enrolled_s)
    return {
        "name": unit["Id"],
        "result": unit.get("Result", "success"),
        "exit_status": int(unit.get("ExecMainStatus") or 0),
        "restarts": int(unit.get("NRestarts") or 0),
        "has_memory_limit": unit.get("MemoryMax", "").isdecimal(),
        "aliases": [name for name in unit.get("Names", "").split() if name != unit["Id"] and '"' not in name],
        "state": unit["ActiveState"],
        "sub_state": unit["SubState"],
        "is_one_shot": unit.get("Type") == "oneshot",
        "is_transient": unit.get("Transient") == "yes",
        "file_state": unit.get("UnitFileState", ""),
        "is_triggered": bool(unit.get("TriggeredBy")) and unit["Id"] not in STARTERS.values(),
        "sockets": [name for name in unit.get("TriggeredBy", "").split() if name.endswith(".socket")],
        "starts_instances": unit.get("Accept") == "yes",
        "is_of_package": unit.get("FragmentPath", "").startswith(FOLDERS_OF_PACKAGES),
        "is_own_file": unit.get("FragmentPath", "").startswith(FOLDERS_OF_ADMINISTRATOR),
        "programs": sorted({process.name for process in of_units([unit["Id"]])}) if is_running else [],
        "is_touched": is_wanted or (is_in_use and _has_newer_file(_places(unit), enrolled_s)),
    }


def _places(unit: Properties) -> Iterator[Path]:
    """Yield a unit's own files, and the places of its settings."""
    yield from map(Path, [*unit.get("FragmentPath", "").split(), *unit.get("DropInPaths", "").split()])
    with contextlib.suppress(OSError):
        for wants in Path("/etc/systemd/system").glob("*.wants"):
            yield wants / unit["Id"]
    yield from places_of_settings(unit["Id"])


def _has_newer_file(places: Iterable[Path], than_s: float) -> bool:
    for place in places:
        inside = [Path(folder, name) for folder, _inner, names in os.walk(place) for name in names]
        for path in inside if place.is_dir() else [place]:
            with contextlib.suppress(OSError):
                if path.lstat().st_ctime > than_s:
                    return True
    return False


def addresses() -> list[str]:
    """Return this host's IPv4 addresses."""
    command = ["ip", "-json", "-4", "address"]
    links = json.loads(subprocess.run(command, capture_output=True, check=True, timeout=20).stdout)
    return [address["local"] for link in links for address in link.get("addr_info", ())]
