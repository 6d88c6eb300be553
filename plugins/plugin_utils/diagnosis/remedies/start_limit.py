# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""systemd stops restarting a unit that has started too often within a short time."""

from __future__ import annotations

import re

from ...records.host_facts import UnitFacts
from .. import places
from ..diagnosis import Diagnosis, Topic
from ..down_unit import DownUnit

GAVE_UP = ": Start request repeated too quickly."
WITHOUT_LIMIT = "StartLimitIntervalSec=0"
WITH_A_PAUSE = "RestartSec=1"
BELOW_A_SECOND = "0|[0-9.]+[mu]s"
"""Matches the time spans below one second, as `systemctl show` prints them."""


def pause_settings(facts: UnitFacts) -> list[str]:
    """Return the settings that make a unit wait a second before a restart; none if it may wait longer."""
    return [WITH_A_PAUSE] if re.fullmatch(BELOW_A_SECOND, facts.restart_pause) else []


def diagnose(down: DownUnit) -> Diagnosis | None:
    """Explain a unit that has reached its start limit."""
    facts = down.facts
    if not any(line.text == f"{facts.real_name}{GAVE_UP}" for line in down.lines):
        return None
    limit = f"StartLimitBurst={facts.start_limit}, StartLimitIntervalSec={facts.start_limit_interval}"
    return Diagnosis(
        title=f"systemd gives up on {down.name}",
        cause=f"{down.name} start limit",
        why=[f"systemd refused to start {down.name_and_host} again, as it had started too often ({limit})."],
        log=down.first_error,
        where=places.of_settings(down.scene, down.node, down.unit),
        topic=Topic.START_LIMIT,
        remedy=down.remedy("start-limit", of_unit=[WITHOUT_LIMIT], of_service=pause_settings(facts)),
    )
