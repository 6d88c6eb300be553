# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A unit that is not enabled does not start at boot."""

from __future__ import annotations

from .. import places
from ..diagnosis import Diagnosis, Topic
from ..down_unit import DownUnit

NOT_STARTED_AT_BOOT = {
    "disabled": "it is not enabled",
    "static": "its unit has no [Install] section, so it cannot be enabled",
}


def diagnose(down: DownUnit) -> Diagnosis | None:
    """Explain a unit that nothing has started since its host booted."""
    facts = down.facts
    reason = NOT_STARTED_AT_BOOT.get(facts.file_state)
    if down.booted_s is None or facts.started_us != "0" or facts.triggers or not reason:
        return None
    return Diagnosis(
        title=f"{down.name} does not start at boot",
        cause=f"{down.name} not enabled",
        why=[f"Nothing started {down.name_and_host} after the boot: {reason}."],
        where=places.of_start(down.scene, down.node, down.unit),
        topic=Topic.NOT_ENABLED,
        remedy=down.remedy("enable") if facts.file_state == "disabled" else None,
    )
