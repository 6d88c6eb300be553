# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The cells of the grid that a change calls for, and what they mean beside those of the base. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ...module_utils.services import PeerGroup, short_name
from ..campaign.grid.changes import change_of
from ..campaign.grid.display.grid_tables import cell_name, cell_with_result
from ..campaign.grid.failed_unit_cells import DEPLOYED
from ..campaign.grid.grid_results import UNANSWERED, CellResult
from ..campaign.summary import Summary
from ..diagnosis.diagnosis import Diagnosis
from ..strategy.cell_id import ALL_HOSTS, NO_FAULT
from .comparing import changed_files, changed_packages
from .difference import Difference, Grade
from .sight import Sight

JOBS = f"{ALL_HOSTS.label} scheduled jobs"
CERTIFICATES = f"{ALL_HOSTS.label} certificates renewed"


def restarted_units(before: Sight, now: Sight) -> dict[str, list[str]]:
    """Return the hosts on which each unit has got another main process."""
    hosts: dict[str, list[str]] = {}
    for name, host in now.hosts.items():
        earlier = before.hosts[name].pids if name in before.hosts else {}
        for unit, pid in host.pids.items():
            if earlier.get(unit) and earlier[unit] != pid:
                hosts.setdefault(unit, []).append(name)
    return hosts


def cells_for(
    before: Sight, now: Sight, groups: Sequence[PeerGroup], addresses: Mapping[str, str]
) -> list[str]:
    """Return the names of the cells whose answers the change may have altered.

    A unit that has changed is crashed. The units of its tier are paused, as it may be the one that notices
    that; so are those of the hosts that its settings name, as a balancer's do.
    """
    cells = []
    replicated = [group for group in groups if len(group.nodes) > 1]
    for group in groups:
        changed = [
            host for host in group.nodes if host in now.hosts and _has_changed(group.unit, host, before, now)
        ]
        if not changed:
            continue
        cells.append(f"{group.name} crashed")
        files = _files_of(group.unit, changed[0], before, now)
        words = {word for name in files for word in now.hosts[changed[0]].files[name].words}
        named = {
            host for host, address in addresses.items() if words & {host, host.partition(".")[0], address}
        }
        cells += [f"{other.name} paused" for other in replicated if {*group.nodes, *named} & set(other.nodes)]
    return list(dict.fromkeys([*cells, *_job_cells(before, now)]))


def _has_changed(unit: str, host: str, before: Sight, now: Sight) -> bool:
    is_new = host not in before.hosts or unit not in before.hosts[host].services
    has_restarted = host in restarted_units(before, now).get(unit, ())
    return unit in now.hosts[host].services and (
        is_new or has_restarted or bool(_files_of(unit, host, before, now))
    )


def _files_of(unit: str, host: str, before: Sight, now: Sight) -> list[str]:
    """Return the changed files that lie among a unit's settings."""
    program = short_name(unit).replace("@", "-").partition("-")[0]
    return [
        name for name in changed_files([before], now, host) if name.startswith("/etc/") and program in name
    ]


def _job_cells(before: Sight, now: Sight) -> Iterator[str]:
    for name, host in now.hosts.items():
        earlier = before.hosts[name].jobs if name in before.hosts else {}
        changed = [job for title, job in host.jobs.items() if earlier.get(title) != job]
        has_lost_package = "is removed" in changed_packages([before], now, name).values()
        rotates_otherwise = any("logrotate" in file for file in changed_files([before], now, name))
        if changed or rotates_otherwise or (has_lost_package and host.jobs):
            yield JOBS
        if any(job.mentions_acme for job in changed):
            yield CERTIFICATES


def tried_cells(grid: Summary) -> list[CellResult]:
    """Return the cells of a grid that a diff reports. It finds the units that have failed itself."""
    return [cell for cell in grid.grid.cells if cell.id.fault != DEPLOYED]


def cell_differences(grid: Summary, of_base: Sequence[CellResult]) -> Iterator[Difference]:
    """Yield each cell of the change's grid. `of_base` has those that have also run on the base."""
    earlier = {cell.id: cell for cell in of_base}
    for cell in tried_cells(grid):
        name = cell_name(cell.id)
        difference = Difference(grade=Grade.SHOWN, subject="cell", name=name, title=f"{name}: {cell.text}")
        old = earlier.get(cell.id)
        if cell.has_failed and old and old.has_failed and change_of(cell, old) != "worse":
            difference.grade = Grade.OF_BASE
        elif cell.has_failed:
            difference = _as_problem(difference, cell, old, grid)
        elif cell.state in UNANSWERED:
            difference.grade = Grade.UNDECIDED
            difference.title = f"{name} is {cell.state.words}. {cell.detail}".strip()
        elif cell.is_unchecked:
            difference.grade = Grade.NOT_CHECKED
            difference.title = f"{name}: {' '.join(cell.notes) or cell.detail}"
        elif cell.id.fault == NO_FAULT:
            continue
        yield difference


def _as_problem(
    difference: Difference, cell: CellResult, old: CellResult | None, grid: Summary
) -> Difference:
    own = (finding for finding in grid.findings if cell_with_result(cell) in finding.cells)
    diagnosis = next((finding.diagnosis for finding in own if finding.diagnosis), None) or Diagnosis()
    of_base = [f"In the base: {old.text}."] if old and old.text else []
    changes = {
        "grade": Grade.PROBLEM,
        "state": "fails",
        "title": f"{diagnosis.title} ({difference.title})" if diagnosis.title else difference.title,
        "why": [*(diagnosis.why[:1] or [cell.detail]), *of_base],
        "log": diagnosis.log,
        "where": diagnosis.where,
        "hosts": cell.hosts,
        "clues": [cell.id.row.unit] if cell.id.row.unit else [],
        "may_be_meant": True,
    }
    return difference.model_copy(update=changes)
