# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Say in one clause what a failed check found: the gravest kind of anomaly, with its total."""

from __future__ import annotations

from ..records.anomaly_kinds import KINDS, UNNAMED
from ..records.results import JudgedCheck

CLAUSES = {
    "lost": "{count} of {total} acknowledged {things} {were} lost",
    "duplicate": "{total} acknowledged {things} had {count} {duplicates}",
    "reordered": "{count} of {total} acknowledged {things} came out of order",
}
"""For checks that count what was acknowledged."""


def total_of(check: JudgedCheck) -> str:
    """Return the clause, such as `549 of 965 acknowledged writes were lost`."""
    kind, count = next(iter(check.kinds.items()), (UNNAMED, 0))
    figures = check.detail.model_extra or {}
    for name, total in figures.items():
        is_total = name.startswith("acknowledged_") and isinstance(total, int)
        if is_total and kind in CLAUSES and (count <= total or kind == "duplicate"):
            were, duplicates = ("was", "duplicate") if count == 1 else ("were", "duplicates")
            things = name.removeprefix("acknowledged_").replace("_", " ")
            return CLAUSES[kind].format(
                count=count, total=total, things=things, were=were, duplicates=duplicates
            )
    keys = sum(one.kind == kind for one in check.anomalies)
    if kind == UNNAMED:
        keys = len(check.detail.failed_keys) or keys
    clause = f"{KINDS.get(kind, kind)} in {keys} of {max(keys, check.detail.keys)} keys"
    if {"reached", "promised"} <= figures.keys():
        return f"{clause} (reached {figures['reached']}, promised {figures['promised']})"
    return f"{clause} ({count} in total)" if count > keys else clause
