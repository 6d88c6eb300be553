# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find a node's power switch by its provider, and store the settings, readable by root only."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from pathlib import Path

from ..lab.command import LabError
from ..lab.paths import LabPaths
from .switch import Record, Switch
from .switch_baremetal import BareMetalSwitch
from .switch_container import ContainerSwitch
from .switch_vm import VmSwitch

SWITCHES: dict[str, type[Switch]] = {
    kind.provider: kind for kind in (ContainerSwitch, VmSwitch, BareMetalSwitch)
}
FILE = "switches.json"


def switch_of(lab: LabPaths, name: str, settings: Record) -> Switch:
    """Return a node's switch; raises LabError if the node or the provider does not exist."""
    kind = SWITCHES.get(str(settings.get("provider")))
    if kind is None:
        raise LabError(
            f"{name}: given the provider {settings.get('provider')!r}; allowed: {', '.join(SWITCHES)}"
        )
    return kind(lab, name, settings)


def staged_switch(lab: LabPaths, folder: Path, name: str) -> Switch:
    """Return a node's switch, with the settings in a power program's folder; raises LabError."""
    try:
        settings = json.loads((folder / FILE).read_text(encoding="utf-8"))
    except (OSError, ValueError) as error:
        raise LabError(f"{folder / FILE}: {error}") from None
    if name not in settings:
        raise LabError(f"{folder / FILE} has no switch for {name}")
    return switch_of(lab, name, settings[name])


def write_switches(folder: Path, settings: Mapping[str, Record]) -> None:
    """Write the settings of each node's switch; only the owner can ever read the file."""
    handle = os.open(folder / FILE, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    with os.fdopen(handle, "w", encoding="utf-8") as file:
        json.dump(dict(settings), file)
        file.flush()
        os.fsync(file.fileno())
