# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The kinds of anomalies by their standard names, the gravest first (docs/reference/anomalies.md)."""

from __future__ import annotations

from collections.abc import Mapping

UNNAMED = "wrong answer"
"""The kind of an anomaly whose checker names none."""
NOT_LINEARIZABLE = "not linearizable"
KINDS = {
    "lost": "data loss",
    "money destroyed": "money destroyed",
    "money created": "money created",
    "diverged": "nodes that never agreed",
    "double holder": "two holders of one lock",
    "disagreement": "conflicting decisions",
    "invalid decision": "decisions against the rules",
    "unexpected": "unexpected values",
    "missing balance": "missing balances",
    "negative balance": "negative balances",
    "unknown element": "elements that were never appended",
    "duplicate element": "duplicate elements",
    "G0": "dirty writes",
    "G1a": "aborted reads",
    "G1b": "intermediate reads",
    "G1c": "circular information flow",
    "incompatible order": "incompatible orders",
    "lost update": "lost updates",
    "internal": "transactions that missed their own writes",
    "impossible snapshot": "impossible snapshots",
    "G-single": "read skew",
    "long fork": "long forks",
    "G-nonadjacent": "cycles of non-adjacent anti-dependencies",
    "G2": "write skew",
    "inconsistent position": "two events at one position",
    "skipped": "skipped events",
    "duplicate": "duplicates",
    "reordered": "reordering",
    "non-monotonic read": "reads that went back in time",
    "G0-realtime": "writes against real-time order",
    "G1c-realtime": "reads against real-time order",
    "G-single-realtime": "stale reads",
    "G2-realtime": "write skew against real-time order",
    "stale": "stale reads",
    NOT_LINEARIZABLE: "non-linearizable answers",
    UNNAMED: "wrong answers",
}
"""The name of each kind in `results.json`, which never changes, and its name in a sentence."""
_PLACES = {kind: place for place, kind in enumerate(KINDS)}


def rank(kind: str) -> float:
    """Return 0 for the gravest kind; a checker's own kinds come just before the unnamed one."""
    return _PLACES.get(kind or UNNAMED, _PLACES[UNNAMED] - 0.5)


def gravest_first(counts: Mapping[str, int]) -> dict[str, int]:
    """Return counts by kind in order of gravity, without zeros."""
    return {kind: counts[kind] for kind in sorted(counts, key=rank) if counts[kind]}


def counted(counts: Mapping[str, int]) -> str:
    """Return counts by kind as text: 2 lost, 15 duplicate."""
    return ", ".join(f"{count} {kind}" for kind, count in counts.items())
