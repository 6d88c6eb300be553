# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Systemd drop-ins that prevent units from starting while a fault's marker exists; a reboot removes them."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable
from pathlib import Path

from ..linux import service_units

DROP_INS = Path("/run/systemd/system")
PREFIX = "foundation-testbed-"


def drop_in_text(marker: Path) -> str:
    """Return the drop-in that prevents a unit from starting while a marker exists."""
    return f"[Unit]\nConditionPathExists=!{marker}\n"


def failing_text(marker: Path) -> str:
    """Return the drop-in that makes each start of a unit fail while a marker exists."""
    return f"[Service]\nExecStartPre=+/usr/bin/test ! -e {marker}\n"


def ban(name: str, units: Iterable[str], text: str) -> None:
    """Give units a drop-in that keeps them down; systemd takes some 200 ms to load that."""
    for unit in units:
        path = _path(name, unit)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    service_units.systemctl("daemon-reload")


def is_banned(name: str, units: Iterable[str]) -> bool:
    """Whether a fault prevents all of these units from starting."""
    return all(_path(name, unit).exists() for unit in units)


def drop_ins(name: str = "*") -> list[Path]:
    """Return the drop-ins of one fault, or of all."""
    return sorted(DROP_INS.glob(f"*.service.d/{PREFIX}{name}.conf"))


def units_by_name() -> dict[str, list[str]]:
    """Return the units that each fault prevents from starting, by the fault's name."""
    units: dict[str, list[str]] = {}
    for path in drop_ins():
        units.setdefault(path.stem[len(PREFIX) :], []).append(path.parent.name[: -len(".d")])
    return units


def lift(name: str) -> None:
    """Remove the drop-ins of a fault, if there are any."""
    files = drop_ins(name)
    for path in files:
        path.unlink(missing_ok=True)
        with contextlib.suppress(OSError):
            path.parent.rmdir()
    if files:
        service_units.systemctl("daemon-reload")


def _path(name: str, unit: str) -> Path:
    return DROP_INS / f"{unit}.d" / f"{PREFIX}{name}.conf"
