# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Merge the shards of a campaign into one folder, with one verdict."""

from __future__ import annotations

import shutil
from collections.abc import Callable, Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from ...module_utils.values import quoted
from ..inputs.validation import InputError
from ..records import run_folder
from .beginning import differences
from .campaign import Totals
from .journal import EPISODES
from .publish import publish
from .summary import NAME, Certificate, Summary
from .words import RECORDS


def merge(
    given: Sequence[str], runs_dir: Path, findings_dir: Path, show: Callable[[str], None]
) -> dict[str, Any]:
    """Merge the shards in or below some folders; returns the task's result. Raises InputError."""
    shards = {folder: Summary.read(folder) for each in given for folder in _shard_folders(each)}
    for shard, each in shards.items():
        for records in (shard / RECORDS / finding.records for finding in each.findings):
            if not (records / "results.json").exists():
                raise InputError([f"{records}: is missing; copy the whole folder of the shard"])
    summary = merged(shards)
    folder = run_folder.free_folder(
        runs_dir, run_folder.run_name(f"merged-{summary.scenario}", datetime.now(UTC))
    )
    summary.run, chosen = folder.name, {each.records for each in summary.findings}
    for records in (path for shard in shards for path in shard.glob(f"{RECORDS}/*")):
        target = folder / RECORDS / records.name
        if (records.name in chosen or records.name.startswith("void-")) and not target.exists():
            shutil.copytree(records, target)
    return publish(summary, folder, findings_dir, show)


def _shard_folders(given: str) -> list[Path]:
    folders = sorted(path.parent.resolve() for path in Path(given).glob(f"**/{EPISODES}"))
    if not folders:
        raise InputError(
            [f"FOLDER: given {quoted(given)}; allowed: a folder with a search's {NAME} and {EPISODES}"]
        )
    return folders


def merged(by_folder: Mapping[Path, Summary]) -> Summary:
    """Return the summary of all shards; one that is missing prevents a pass. Pure; raises InputError."""
    (first_folder, first), seen = next(iter(by_folder.items())), dict[int, Path]()
    for folder, shard in by_folder.items():
        if changed := differences(_identity(first), _identity(shard)):
            raise InputError(
                [f"{folder}: given another {changed} than {first_folder}; allowed: shards of one search"]
            )
        if (other := seen.setdefault(shard.shards[0], folder)) != folder:
            raise InputError(
                [f"{folder}: given shard {shard.shards[0]}, also in {other}; allowed: each shard once"]
            )
    shards = sorted(by_folder.values(), key=lambda shard: shard.shards)
    problems = [
        f"Shard {number} is missing." for number in range(1, first.of_shards + 1) if number not in seen
    ]
    problems += [f"Shard {shard.shards[0]}: {shard.ended_early}" for shard in shards if shard.ended_early]
    findings = [finding for shard in shards for finding in shard.findings]
    kinds = dict.fromkeys(finding.kind for finding in findings)
    together = {
        "shards": sorted(seen),
        "budget_s": max(shard.budget_s for shard in shards),
        "spent_s": max(shard.spent_s for shard in shards),
        "totals": sum((shard.totals for shard in shards), Totals()),
        "findings": [_simplest([each for each in findings if each.kind == kind]) for kind in kinds],
        "ended_early": " ".join(problems),
    }
    return shards[0].model_copy(update=together)


def _identity(shard: Summary) -> dict[str, str]:
    return shard.inputs | {"number of shards": str(shard.of_shards), "set of faults": str(shard.variants)}


def _simplest(alike: Sequence[Certificate]) -> Certificate:
    """Return the best finding of a kind. Choosing by the rate would make its certificate too good."""
    best = min(alike, key=lambda each: (not each.rate.failed, not each.is_complete, len(each.faults)))
    return best.model_copy(
        update={"seen": sum(each.seen for each in alike), "first_s": min(each.first_s for each in alike)}
    )
