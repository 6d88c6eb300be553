# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The columns that rehearse a twin's jobs, the renewal of its certificates, and the loss of a host."""

from __future__ import annotations

from abc import abstractmethod
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from .....module_utils.fault_variant import CERTIFICATES, JOBS, RehearsalCell
from .....module_utils.faults.action import rehearsing_action
from ....plan.promises import promises_of, replacements
from ....plan.rehearsals import has_peers
from ....records import rehearsal
from ....records.outage import FaultCost
from ....records.plan_faults import PlannedRehearsal
from ....records.rehearsal import Item, Status
from ....strategy.cell_id import ALL_HOSTS, Row
from ....strategy.outcome import Outcome
from ....strategy.space import Space
from ....strategy.trial import Episode
from ....system.rehearse import Rehearse
from ....twin.standing_in import StandingIn
from ..cell_progress import CellProgress
from ..cell_words import beside_own_words
from ..column import Cost, GridCell
from ..grid_results import CellResult, CellState, Table
from ..rehearsals.job_runner import JobRunner
from ..rehearsals.job_verdicts import job_items, job_words
from ..rehearsals.renewal_verdicts import renewal_words
from ..rehearsals.renewing import Renewing
from ..rehearsals.replacing import Replacing
from ..rows import Target
from ..sharing.replacements import ReplacedTogether
from .single_fault import SingleFault
from .under_load import Timetable

BEFORE_BACKUP_MS = 5000
"""The load before a replacement. Its writes must survive."""


class RunningSite(NamedTuple):
    """A twin during a rehearsal. The `runner` runs commands and jobs on its hosts."""

    runner: JobRunner
    standing_in: StandingIn
    planned: PlannedRehearsal
    record: rehearsal.Rehearsal


class Rehearsal(SingleFault):
    """A column that is no fault: the controller does something to a twin under load, and lists `Item`s.

    A subclass says what that is. Each failed item is a finding, and one that is not checked keeps the cell
    from passing. The judge adds the outages and the lost writes, as in any run.
    """

    cost = Cost.REHEARSAL

    @abstractmethod
    def rehearse(self, site: RunningSite) -> Iterable[Item]:
        """Act on the site, and return what that has shown. May raise Stopped, LabError or OSError."""

    def sum_up(self, items: Sequence[Item]) -> str:
        """Return the items in a few words, such as `2 passed, 1 failed`."""
        counts = Counter(item.status for item in items)
        return ", ".join(f"{counts[status]} {status}" for status in Status if counts[status])

    def is_on(self, rehearse: Rehearse, space: Space) -> bool:
        """Return whether the key `rehearse` of `system.yml` asks for its cells."""
        return True

    def why_not_checked(self, cell: GridCell, space: Space) -> str:
        """Return a sentence on what the twin lacks for a cell; empty if it lacks nothing."""
        if rehearsing_action(JOBS) not in space.cluster.actions[space.system]:
            return "Nothing is rehearsed: that needs a twin in containers, without reset steps."
        return ""

    def targets(self, space: Space) -> tuple[Table, Iterable[Target]]:
        """Return the whole site."""
        return "site", [Target(ALL_HOSTS, tuple(space.members))]

    def cells(self, space: Space) -> Iterator[GridCell]:
        """Yield its cells on a twin, unless `system.yml` turns them off and `--only` does not name them."""
        is_twin = any(space.cluster.site_interfaces.values())
        if space.profile.rehearses and is_twin and self._is_requested(space):
            yield from super().cells(space)

    def _is_requested(self, space: Space) -> bool:
        selection = space.selection
        if self.title in (*selection.columns, *(column for _row, column in selection.cells)):
            return True
        rehearse = promises_of(space.system, space.cluster).rehearse
        return rehearse is not None and self.is_on(rehearse, space)

    def obstacle(self, cell: GridCell, space: Space) -> str:
        """Return also what the twin lacks."""
        return self.why_not_checked(cell, space) or super().obstacle(cell, space)

    def result(self, cell: GridCell, runs: CellProgress) -> CellResult:
        """Return the usual result, with the items that were not checked."""
        if reason := self.why_not_checked(cell, runs.space):
            result = cell.new_result()
            result.leave_unchecked([reason], is_partly_judged=False)
            result.text = result.state.words
            return result
        result = super().result(cell, runs)
        rehearsed = runs.shown.outcome.site.rehearsed if runs.shown else None
        if rehearsed and not rehearsed.is_checked and runs.state == CellState.PASSED:
            result.notes = []
            result.leave_unchecked(rehearsed.notes, is_partly_judged=rehearsed.has_passed_parts)
        elif rehearsed:
            result.notes = [*rehearsed.notes, *result.notes]
        return result

    def words(self, shown: Episode, alike: Sequence[Episode], space: Space) -> str:
        """Return the sum of the items, with any other failure and any outage."""
        rehearsed = shown.outcome.site.rehearsed
        if rehearsed is None:
            return super().words(shown, alike, space)
        parts = [rehearsed.words, *beside_own_words(shown, alike, rehearsed.kinds, self.cost_of)]
        return ", ".join(filter(None, parts))

    def cost_of(self, outcome: Outcome) -> FaultCost | None:
        """Return none if the outage is the fault itself, as after a restore. Its own words have that."""
        rehearsed = outcome.site.rehearsed
        is_meant = isinstance(self.variant, RehearsalCell) and self.variant.takes_site_down
        return None if is_meant or (rehearsed and rehearsed.has_restored) else outcome.site.cost


class ScheduledJobs(Rehearsal):
    """Finds timers and cron jobs that fail, or that take the site down."""

    def rehearse(self, site: RunningSite) -> list[Item]:
        """Run each job, and then those again that have failed: one may need what another has made."""
        runner = site.runner
        runs = runner.run_all(runner.list_jobs())
        runs += runner.run_all([run.job for run in runs if run.has_failed])
        return job_items(runs, runner.origins)

    def sum_up(self, items: Sequence[Item]) -> str:
        """Return how many jobs ran."""
        return job_words(items)

    def is_on(self, rehearse: Rehearse, space: Space) -> bool:
        """Return the key `jobs`."""
        return rehearse.jobs


class CertificatesRenewed(Rehearsal):
    """Finds certificates that nothing renews, and servers that keep the old one."""

    def rehearse(self, site: RunningSite) -> Iterable[Item]:
        """Make each certificate due in turn."""
        return Renewing(site.runner, site.standing_in).items()

    def sum_up(self, items: Sequence[Item]) -> str:
        """Return how many were renewed."""
        return renewal_words(items)

    def is_on(self, rehearse: Rehearse, space: Space) -> bool:
        """Return the key `certificates`. A site with neither the stand-in nor a step for them orders none."""
        return rehearse.certificates and (self.name in space.choices or rehearse.renew is not None)

    def why_not_checked(self, cell: GridCell, space: Space) -> str:
        """Return also that the twin has no authority of its own."""
        reason = super().why_not_checked(cell, space)
        if reason or rehearsing_action(CERTIFICATES) in space.cluster.actions[space.system]:
            return reason
        return "No certificate is renewed: that needs twin.stand_ins.certificates in cluster.yml."


class Replaced(Rehearsal):
    """Takes the first host of each kind, which roles tend to treat as the founder of its cluster."""

    cost = Cost.NEW_HOST
    sharing = ReplacedTogether()

    def rehearse(self, site: RunningSite) -> Iterable[Item]:
        """Back the host up, give it a new disk, set it up and restore it. The last step has the words."""
        return Replacing(site.runner, site.standing_in, site.planned, site.record).items()

    def targets(self, space: Space) -> tuple[Table, Iterable[Target]]:
        """Return one host of each kind."""
        return "hosts", [Target(Row(service), (host,)) for service, host in _first_hosts(space).items()]

    def timetable(self, space: Space) -> Timetable:
        """Return the usual times, with enough writes before the backup."""
        usual = super().timetable(space)
        return usual._replace(before_ms=max(usual.before_ms, BEFORE_BACKUP_MS))

    def why_not_checked(self, cell: GridCell, space: Space) -> str:
        """Return also what to add for a host whose data is neither with its peers nor in a backup."""
        (host,) = cell.hits[0].nodes
        if reason := super().why_not_checked(cell, space):
            return reason
        if _can_return(host, space):
            return ""
        steps = "{backup: backup.yml, restore: restore.yml}"
        return (
            f"{host} has no peers, and no restore is given. Add to system.yml: "
            f"`rehearse: {{replacement: {{{host}: {steps}}}}}`. Without data, `{host}: {{}}` is enough."
        )

    def is_on(self, rehearse: Rehearse, space: Space) -> bool:
        """Return whether the key `replacement` is not off."""
        return rehearse.replacement is not None


def _first_hosts(space: Space) -> dict[str, str]:
    """Return the host to replace of each kind: the first one with an entry in `rehearse`, or else of all."""
    named = replacements(space.system, space.cluster)
    services = space.services.targets(is_pair=False)
    return {name: min(space.services.hosts(name), key=lambda host: host not in named) for name in services}


def _can_return(host: str, space: Space) -> bool:
    return host in replacements(space.system, space.cluster) or has_peers(host, space.system, space.cluster)
