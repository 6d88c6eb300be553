# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""systemd stops a unit together with one that it requires, but does not start it again with that."""

from __future__ import annotations

import re

from ....module_utils.services import short_name
from .. import places
from ..diagnosis import UNIT_NAME, Diagnosis, Topic
from ..down_unit import DownUnit


def diagnose(down: DownUnit) -> Diagnosis | None:
    """Explain a unit that systemd has stopped while a fault hit one that it depends on."""
    scene = down.scene
    facts = down.facts
    if not (down.last_exit and down.last_exit.asked and re.fullmatch(UNIT_NAME, facts.real_name)):
        return None
    hit = [unit for fault in scene.plan.faults for unit in scene.hit_units(fault, down.node)]
    for key, needed in (("BindsTo", facts.binds_to), ("Requires", facts.requires), ("PartOf", facts.part_of)):
        for unit in hit:
            real_name = scene.unit_facts(down.node, unit).real_name or unit
            if real_name in needed:
                return _of_dependency(down, key, real_name)
    return None


def _of_dependency(down: DownUnit, key: str, unit: str) -> Diagnosis:
    needed = short_name(unit)
    own_name = re.sub(r"[^a-z0-9]+", "-", down.name.lower())[:50]
    return Diagnosis(
        title=f"{down.name} stops with {needed}, and does not come back with it",
        cause=f"{down.name} stops with {needed}",
        why=[
            f"systemd stopped {down.name_and_host} together with {needed} ({key}={unit}).",
            f"Nothing starts {down.name} when {needed} starts again.",
        ],
        where=places.of_settings(down.scene, down.node, down.unit),
        topic=Topic.DEPENDENT,
        remedy=down.remedy(f"starts-{own_name}", unit, of_unit=[f"Wants={down.facts.real_name}"]),
    )
