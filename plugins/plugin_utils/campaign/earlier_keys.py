# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Remember what the keys of an episode must keep, and choose those that a later one reads again. Pure."""

from __future__ import annotations

import random
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import zip_longest

from ..judge.checks import history_of, promised
from ..plan.programs import namespace_of
from ..records.earlier_keys import EarlierKeys
from ..records.history import Operation
from ..records.plan import Plan
from ..records.run_records import RunRecords

# An episode reads at most so many earlier keys, with so many writes; a write counts again for so many bytes.
MOST_KEYS, MOST_WRITES, WRITE_BYTES = 200, 2000, 4096


def written_keys(plan: Plan, records: RunRecords) -> Iterator[EarlierKeys]:
    """Yield the keys of each workload that promises to keep acknowledged writes, the oldest first."""
    for load, _hosts in plan.workloads():
        workload = promised(load.workload, load.system, plan)
        if not (workload.retention and workload.forbids_losses()):
            continue
        operations, clock_error_ns = history_of(load.workload, plan, records)
        by_key: defaultdict[str, list[Operation]] = defaultdict(list)
        for one in operations:
            if one.outcome in ("ok", "info"):
                by_key[one.key].append(one)
        kept = {key: workload.retention.kept(own, 2 * clock_error_ns) for key, own in by_key.items()}
        if keys := {key: each for key, each in kept.items() if each.writes}:
            namespace = namespace_of(records.run["run"], load)
            yield EarlierKeys(episode=plan.scenario.name, namespace=namespace, load=load, keys=keys)


def sample(earlier: Sequence[EarlierKeys], seed: int) -> list[EarlierKeys]:
    """Return all keys if they are few; else the oldest one, and random ones of each episode in turn."""
    if not earlier:
        return []
    rng, oldest = random.Random(seed), (0, next(iter(earlier[0].keys)))
    shuffled = [
        [(place, key) for key in rng.sample(list(source.keys), len(source.keys))]
        for place, source in enumerate(earlier)
    ]
    sizes = [1 + (source.load.value_size or 0) // WRITE_BYTES for source in earlier]
    chosen, left = set[tuple[int, str]](), MOST_WRITES
    for place, key in dict.fromkeys(
        [oldest, *(one for turn in zip_longest(*shuffled) for one in turn if one)]
    ):
        weight = earlier[place].keys[key][0] * sizes[place]
        if not chosen or (weight <= left and len(chosen) < MOST_KEYS):
            chosen.add((place, key))
            left -= weight
    return [
        source.model_copy(update={"keys": keys})
        for place, source in enumerate(earlier)
        if (keys := {key: kept for key, kept in source.keys.items() if (place, key) in chosen})
    ]
