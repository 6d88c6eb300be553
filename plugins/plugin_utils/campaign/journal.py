# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The folder of a campaign: one line for each episode, and the records of the few that are worth keeping."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path

from pydantic import ValidationError

from ...module_utils.linux.files import Lines
from ..inputs.validation import InputError
from .campaign import Campaign, Episode
from .summary import records_name, slug
from .words import RECORDS

EPISODES = "episodes.jsonl"


def read_episodes(folder: Path) -> Iterator[Episode]:
    """Yield the episodes so far, without a last line that a kill has cut; raises InputError."""
    path = folder / EPISODES
    path.touch()
    Lines(path).mend()
    with path.open("rb") as lines:
        for number, line in enumerate(lines, 1):
            try:
                yield Episode.model_validate_json(line)
            except ValidationError:
                raise InputError([f"{path}:{number}: is damaged; search again without --resume"]) from None


def store(folder: Path, campaign: Campaign, episode: Episode, records: Path | None) -> None:
    """Store an episode that the campaign has taken. A kill leaves no line without its records."""
    outcome, wanted = episode.outcome, set(_wanted_records(campaign))
    names = {records_name(kind, episode.plan) for kind in (*outcome.failures, *outcome.also)}
    for name in wanted & {*names, f"void-{slug(outcome.void)}"}:
        if records and not (folder / RECORDS / name).exists():
            part = shutil.copytree(records, folder / RECORDS / f".{records.name}")
            part.rename(part.with_name(name))
    with (folder / EPISODES).open("a", encoding="utf-8") as lines:
        lines.write(episode.model_dump_json(exclude_defaults=True) + "\n")
    for path in folder.glob(f"{RECORDS}/*"):
        if path.name not in wanted:
            shutil.rmtree(path)


def _wanted_records(campaign: Campaign) -> Iterator[str]:
    """Yield the names for one run of each cause, and of each plan that may become that of a finding."""
    yield from (f"void-{slug(cause)}" for cause in campaign.totals.void)
    for finding in campaign.findings.values():
        for plan in finding.candidates:
            yield records_name(finding.kind, plan)
