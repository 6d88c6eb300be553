# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep a few failing and passing runs of each finding's plan, and compare their logs."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Collection, Iterator
from pathlib import Path

from ..records import run_folder
from ..records.log_lines import Logs
from ..strategy.campaign import Campaign
from ..strategy.fault_plan import FaultPlan
from ..strategy.leads import Leads, Templates, leads_of, templates_of
from ..strategy.trial import Episode
from .summary import Certificate, records_name

COMPARED = "compared"
FAILING, PASSING, WITHOUT = "failing", "passing", "without-a-fault"
MOST_RUNS, MOST_BYTES = 10, 32 * 2**20
"""The limits for each of the three groups of a finding."""


def group_of(episode: Episode, kind: str, plan: FaultPlan) -> str | None:
    """Return the group to which an episode belongs for a finding with this plan, if any. Pure."""
    failed = episode.outcome.shows(kind)
    if episode.plan == plan and failed is not None:
        return FAILING if failed else PASSING
    lacks_one = any(episode.plan == plan.without(fault.number) for fault in plan.faults)
    return WITHOUT if failed is False and lacks_one else None


def keep(folder: Path, campaign: Campaign, episode: Episode, records: Path | None) -> None:
    """Keep an episode for each finding that has room for it; remove the runs of plans that were replaced."""
    findings = {records_name(each.kind, each.plan): each for each in campaign.findings.values()}
    for name, finding in findings.items():
        if records and (group := group_of(episode, finding.kind, finding.plan)):
            _add(records, folder / COMPARED / name / group / str(episode.number))
    for path in folder.glob(f"{COMPARED}/*"):
        if path.name not in findings:
            shutil.rmtree(path)


def _add(records: Path, target: Path) -> None:
    runs = _runs(target.parent)
    if len(runs) < MOST_RUNS and not target.exists() and _size([*runs, records]) <= MOST_BYTES:
        shutil.copytree(records, target.with_name(f".{records.name}")).rename(target)


def _size(folders: Collection[Path]) -> int:
    return sum(path.lstat().st_size for folder in folders for path in folder.rglob("*"))


def _runs(group: Path) -> list[Path]:
    return sorted(group.glob("[!.]*"))


def leads_for(folder: Path, finding: Certificate) -> Leads | None:
    """Compare the runs of a finding; those without a fault count only if its whole plan never passed."""
    top = folder / COMPARED / finding.records
    failing, passing = list(_templates(top / FAILING)), list(_templates(top / PASSING))
    return leads_of(failing, passing or list(_templates(top / WITHOUT)), is_same_plan=bool(passing))


def _templates(group: Path) -> Iterator[Templates]:
    for run in _runs(group):
        with contextlib.suppress(OSError, ValueError):
            yield templates_of(Logs(run, run_folder.read(run)).in_order())
