# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Under `promise: eventual`, a missing write is no failure while it may still be on its way. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils.workload import EVENTUAL
from ..records.results import JudgedCheck
from ..records.run_records import RunRecords

MAY_BE_LATE = {"lost", "diverged"}
STILL_ARRIVING = "Writes were still arriving at final_read_timeout; give the system more time."


def without_late_writes(
    checks: Sequence[JudgedCheck], records: RunRecords, starvation: str
) -> list[JudgedCheck]:
    """Return the checks; one that failed only for writes that may still arrive becomes unknown."""
    arriving = any((own.get("final_read") or {}).get("still_arriving") for own in records.load)
    doubt = STILL_ARRIVING if arriving else starvation
    return [_undecided(check, doubt) if doubt and _may_be_late(check) else check for check in checks]


def _may_be_late(check: JudgedCheck) -> bool:
    return check.promise == EVENTUAL and bool(check.anomalies) and set(check.kinds) <= MAY_BE_LATE


def _undecided(check: JudgedCheck, doubt: str) -> JudgedCheck:
    keys, detail = len(check.anomalies), check.detail
    reason = f"The final read is incomplete: on {keys} of {detail.keys} keys, a node still missed writes."
    detail = detail.model_copy(update={"failed_keys": [], "undecided": detail.undecided + keys})
    return check.model_copy(
        update={"verdict": "unknown", "anomalies": [], "detail": detail, "reason": f"{reason} {doubt}"}
    )
