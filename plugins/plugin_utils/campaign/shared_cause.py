# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Join the units that stay down for want of a restart policy into one finding. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils.words import counted, listed
from ..diagnosis.diagnosis import Diagnosis
from .summary import MOST_ITEMS, Certificate, Part

SHOWN_UNITS = 5


def with_all_units(best_first: Sequence[Certificate]) -> Certificate:
    """Return the best of some findings of one cause, with a part for each unit if there are several."""
    by_unit: dict[str, Part] = {}
    for finding in best_first:
        for part in finding.parts:
            if part.diagnosis.unrestarted:
                by_unit.setdefault(part.diagnosis.unrestarted.name, part)
    if len(by_unit) < 2:
        return best_first[0]
    units = list(by_unit.values())[:MOST_ITEMS]
    summed_up = _sum_up(list(by_unit), [part.diagnosis for part in units])
    return best_first[0].model_copy(update={"units": units, "diagnosis": summed_up})


def _sum_up(names: list[str], diagnoses: Sequence[Diagnosis]) -> Diagnosis:
    first = diagnoses[0]
    shown = diagnoses[:SHOWN_UNITS]
    who = listed(names) if len(names) <= SHOWN_UNITS else counted(len(names), "unit")
    why = list(dict.fromkeys(" ".join(diagnosis.why) for diagnosis in shown))
    if others := names[SHOWN_UNITS:]:
        why.append(f"Nothing restarts {listed(others)} either.")
    reason = "their packages intend" if first.objection else "nothing restarts them"
    return Diagnosis(
        title=f"{who} stay down, as {reason}",
        cause=first.finding_cause,
        why=why,
        where=list(dict.fromkeys(line for diagnosis in shown for line in diagnosis.where[:1])),
        topic=first.topic,
        objection=first.objection,
        unrestarted=first.unrestarted,
    )
