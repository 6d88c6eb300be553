# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check a remedy against what the unit's package has decided about restarts. Pure.

A remedy that passes one cell can still do harm: a twin has no watchdog, and the cell has no switchover.
"""

from __future__ import annotations

import re
from fnmatch import fnmatchcase

from ....module_utils.services import short_name
from .. import places
from ..diagnosis import SHIPPED_CHARACTERS, Diagnosis, Remedy
from ..down_unit import DownUnit

NO_AUTOMATIC_RESTARTS = {
    "postgresql@*.service": (
        "The package of {unit} turns restarts off on purpose. They defeat `pg_ctlcluster stop`, "
        "so a stopped primary could come back during a switchover."
    ),
    "corosync.service": (
        "The package of {unit} turns restarts off on purpose. "
        "A restart must wait for longer than the watchdog, and a twin has no watchdog to test that with."
    ),
    "pacemaker.service": (
        "The package of {unit} limits restarts on purpose. "
        "They decide whether the host is fenced, and a twin has no watchdog to test that with."
    ),
}
"""These go by name, as the risk stays if a role replaces the package's unit file."""
_OVERRIDDEN_KEYS = {
    "Restart": ("Restart",),
    "RestartSec": ("RestartSec",),
    "RestartPreventExitStatus": ("RestartPreventExitStatus",),
    # The second name is the older one. Without an interval, the burst counts for nothing.
    "StartLimitIntervalSec": ("StartLimitIntervalSec", "StartLimitInterval", "StartLimitBurst"),
    "RuntimeDirectoryPreserve": ("RuntimeDirectoryPreserve",),
}
"""For each key of a remedy, the keys that it overrides. Other keys, such as `Wants`, only add to a list."""
_COMMENTED_OUT = "#Restart"


def review(diagnosis: Diagnosis, down: DownUnit) -> Diagnosis:
    """Return a diagnosis without its remedy if that is unsafe; else the remedy lists what it overrides."""
    diagnosis = review_by_name(diagnosis)
    remedy = diagnosis.remedy
    if remedy is None:
        return diagnosis
    shipped = _shipped_settings(down)
    if _restarted_unit(remedy) and (evidence := _restarts_turned_off(shipped)):
        return _withhold(diagnosis, f"The package of {down.name} turns restarts off on purpose: {evidence}.")
    remedy = remedy.model_copy(update={"overrides": _overridden(remedy, shipped)})
    return diagnosis.model_copy(update={"remedy": remedy})


def review_by_name(diagnosis: Diagnosis) -> Diagnosis:
    """Return a diagnosis without its remedy if that restarts a unit in `NO_AUTOMATIC_RESTARTS`.

    This needs no facts, so it also works on a stored diagnosis.
    """
    unit = _restarted_unit(diagnosis.remedy) if diagnosis.remedy else ""
    for pattern, objection in NO_AUTOMATIC_RESTARTS.items():
        if fnmatchcase(unit, pattern):
            return _withhold(diagnosis, objection.format(unit=short_name(unit)))
    return diagnosis


def _withhold(diagnosis: Diagnosis, objection: str) -> Diagnosis:
    return diagnosis.model_copy(update={"remedy": None, "objection": objection})


def _restarted_unit(remedy: Remedy) -> str:
    """Return the unit that a remedy lets systemd start again after it has ended; empty if there is none."""
    for setting in remedy.settings:
        key, _, value = setting.partition("=")
        if key == "Wants":
            return value
        if key.startswith(("Restart", "StartLimit")):
            return remedy.unit
    return ""


def _shipped_settings(down: DownUnit) -> dict[str, str]:
    """Return the last value of each key in the package's files for a unit."""
    settings = {}
    for path, lines in down.facts.shipped.items():
        if places.writers_of(down.scene, down.node, [path]):
            continue  # some roles put their own units beside those of packages
        for line in lines:
            key, _, value = line.partition("=")
            settings["".join(key.split())] = re.sub(f"[^{SHIPPED_CHARACTERS}]", "?", value.strip())[:100]
    return settings


def _restarts_turned_off(shipped: dict[str, str]) -> str:
    """Return what shows that a package has decided against restarts; empty if it just keeps the default."""
    if shipped.get("Restart") == "no":
        return "its unit file has Restart=no"
    if "Restart" not in shipped and _COMMENTED_OUT in shipped:
        return f"its unit file has Restart={shipped[_COMMENTED_OUT]} commented out"
    return ""


def _overridden(remedy: Remedy, shipped: dict[str, str]) -> list[str]:
    overridden = []
    for setting in remedy.settings:
        own_key, _, own_value = setting.partition("=")
        for key in _OVERRIDDEN_KEYS.get(own_key, ()):
            if key in shipped and shipped[key] != own_value:
                overridden.append(f"{key}={shipped[key]}")
    return overridden
