# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compare the ids that a system lists with those that it has acknowledged. Pure.

An acknowledged id must be listed once. Any other id of the same generators may be listed at most once, as a
command that failed may still have taken effect. All other text is ignored, such as the ids of earlier runs.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterator
from itertools import groupby
from typing import Optional

from ..words import counted
from .receipts import Acknowledged
from .sighting import FOUND, NOTHING, UNDECIDED, Result, Stretches

MAX_SHOWN = 10
"""So many missing ids are named, and as many repeated ones."""
MAX_STRETCHES = 1000
"""Missing ids that are scattered more widely are only counted, which keeps a sighting small."""
_PART_OF_PREFIX = re.compile(r"[0-9a-f]{4,}")


def compare_ids(listing: str, own: Acknowledged, earlier: Acknowledged) -> Result:
    """Return what a listing shows about a run's `own` ids, and those of `earlier` episodes of its chain."""
    by_prefix = {**own, **earlier}
    expected = dict.fromkeys(f"{prefix}-{number}" for prefix in by_prefix for number in by_prefix[prefix])
    counts = _count_ids(listing, by_prefix)
    truncated = (
        _cut_in_number(counts, expected) if counts else _cut_in_prefix(listing, by_prefix, len(expected))
    )
    if truncated:
        return Result(UNDECIDED, f"it lists truncated ids, such as {truncated}. Store all of TESTBED_ID.")
    missing = [one for one in expected if one not in counts]
    repeated = [one for one, count in counts.items() if count > 1]
    if missing or repeated:
        lines = ["; ".join(_totals(len(missing), len(repeated), len(expected), len(counts)))]
        for one in (*_first_and_last(missing), *_first_and_last(repeated)):
            origin = " of an earlier episode" if one.partition("-")[0] in earlier else ""
            state = f"there {counts[one]} times" if one in counts else "missing"
            lines.append(f"{one}{origin} is {state}")
        size = len(missing) + len(repeated)
        return Result(FOUND, "\n".join(lines), size, missing=_missing_stretches(own, counts))
    if not any(own.values()):
        return Result(UNDECIDED, "nothing was acknowledged, as no run of the load's command succeeded.")
    return Result(NOTHING)


def _missing_stretches(own: Acknowledged, listed: Collection[str]) -> Optional[Stretches]:
    """Return the stretches of acknowledged ids that are not listed; None if there are none, or too many."""
    stretches: Stretches = {}
    for prefix, numbers in own.items():
        ids = [f"{prefix}-{number}" for number in sorted(numbers, key=int)]
        for is_listed, neighbours in groupby(ids, key=lambda testbed_id: testbed_id in listed):
            if not is_listed:
                stretch = [int(testbed_id.partition("-")[2]) for testbed_id in neighbours]
                stretches.setdefault(prefix, []).append([stretch[0], stretch[-1]])
    count = sum(map(len, stretches.values()))
    return stretches if 0 < count <= MAX_STRETCHES else None


def _first_and_last(ids: list[str]) -> list[str]:
    """Return the ids to name. Those at both ends show when a loss began and when it ended."""
    half = MAX_SHOWN // 2
    return ids if len(ids) <= MAX_SHOWN else [*ids[:half], *ids[-half:]]


def _count_ids(listing: str, prefixes: Collection[str]) -> Counter[str]:
    counts: Counter[str] = Counter()
    for prefix in prefixes:
        counts.update(re.findall(f"{re.escape(prefix)}-[0-9]+", listing))
    return counts


def _cut_in_number(counts: Counter[str], expected: Collection[str]) -> str:
    """Return a listed id that is only the start of another; empty if there is none.

    A narrow column turns `x-17` into `x-1`, which looks like one loss and one repeat. It shows in that no
    id above some length is listed, while the start of each of them is listed too often.
    """
    width = max(map(len, counts))
    starts = [one[:width] for one in expected if len(one) > width]
    if starts and all(counts[start] > (1 if start in expected else 0) for start in starts):
        return starts[0]
    return ""


def _cut_in_prefix(listing: str, prefixes: Collection[str], expected: int) -> str:
    """Return a listed word that is the start of a prefix, or all of it; empty if there is none."""
    min_count = min(expected, 3)  # the number of some row may equal a start by chance
    starts = {prefix[: length + 1] for prefix in prefixes for length in range(len(prefix))}
    words = Counter(_PART_OF_PREFIX.findall(listing))
    return next((word for word, count in words.items() if word in starts and count >= min_count), "")


def _totals(missing: int, repeated: int, expected: int, listed: int) -> Iterator[str]:
    """Yield the size of a violation. If it concerns every id, the check itself may be wrong."""
    if missing:
        yield f"{missing} of {counted(expected, 'acknowledged id')} missing"
    if repeated:
        yield f"{counted(repeated, 'id')} there more than once"
    if not listed:
        yield "does the load send $TESTBED_ID, and does the check list it?"
    elif repeated == listed:
        yield "does the check print each id only once?"
