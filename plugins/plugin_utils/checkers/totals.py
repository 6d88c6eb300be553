# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Say in one clause what a failed check found: the gravest kind of anomaly, with its total."""

from __future__ import annotations

from ..records.anomaly_kinds import KINDS, UNNAMED
from ..records.results import JudgedCheck
from .findings import LOST_UNACKNOWLEDGED

CLAUSES = {
    "lost": "{count} of {total} acknowledged {things} {were} lost",
    "duplicate": "{total} acknowledged {things} had {count} {duplicates}",
    "reordered": "{count} of {total} acknowledged {things} came out of order",
}
"""For checks that count what was acknowledged."""


def total_of(check: JudgedCheck, kind: str = "") -> str:
    """Return the clause of a kind, by default the gravest: `549 of 965 acknowledged writes were lost`."""
    kind = kind or next(iter(check.kinds), UNNAMED)
    count = check.kinds.get(kind, 0)
    figures = check.detail.model_extra or {}
    only_read = figures.get(LOST_UNACKNOWLEDGED, 0) if kind == "lost" else 0
    acknowledged = count - only_read
    for name, total in figures.items():
        is_total = name.startswith("acknowledged_") and isinstance(total, int)
        if is_total and kind in CLAUSES and (acknowledged <= total or kind == "duplicate"):
            were, duplicates = ("was", "duplicate") if acknowledged == 1 else ("were", "duplicates")
            things = name.removeprefix("acknowledged_").replace("_", " ")
            clause = CLAUSES[kind].format(
                count=acknowledged, total=total, things=things, were=were, duplicates=duplicates
            )
            return clause + _only_read_words(only_read, acknowledged)
    keys = sum(one.kind == kind or kind in one.kinds for one in check.anomalies)
    if kind == UNNAMED:
        keys = len(check.detail.failed_keys) or keys
    clause = f"{KINDS.get(kind, kind)} in {keys} of {max(keys, check.detail.keys)} keys"
    if {"reached", "promised"} <= figures.keys():
        return f"{clause} (reached {figures['reached']}, promised {figures['promised']})"
    return f"{clause} ({count} in total)" if count > keys else clause


def _only_read_words(only_read: int, acknowledged: int) -> str:
    """Return the end of the clause, about lost writes that got no answer but that a read had returned."""
    if not only_read:
        return ""
    if acknowledged:
        return f", and {only_read} more that had only been read"
    return f", but {only_read} that had been read {'was' if only_read == 1 else 'were'}"
