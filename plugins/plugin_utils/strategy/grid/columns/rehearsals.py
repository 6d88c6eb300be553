# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The columns that rehearse a twin's jobs, the renewal of its certificates, and the loss of a host."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from .....module_utils.fault_variant import CERTIFICATES, JOBS
from .....module_utils.words import listed
from ....plan.promises import promises_of, replacements
from ....plan.rehearsals import has_peers
from ....system.rehearse import Rehearse
from ...space import Space
from ..cell_id import ALL_HOSTS, Row
from ..grid_results import Table
from ..rows import Target
from .column import GridCell, Timetable
from .single_fault import SingleFault

BEFORE_BACKUP_MS = 5000
"""The load before a replacement. Its writes must survive."""


class _Rehearsal(SingleFault):
    """Has cells only in the grid of a twin that can restore its disks, and only on request."""

    is_long = True
    runs_playbooks = True

    def cells(self, space: Space) -> Iterator[GridCell]:
        """Yield its cells if `system.yml` or `--only` asks for them."""
        if self._is_possible(space) and self._is_requested(space):
            yield from super().cells(space)

    def offers(self, space: Space) -> Iterator[str]:
        """Yield how to ask for it, or why `rehearse` has no effect."""
        rehearse = promises_of(space.system, space.cluster).rehearse
        if not (space.profile.rehearses and space.selection.is_whole):
            return
        if rehearse is None and self._is_possible(space):
            yield f"Add `rehearse: true` to system.yml for the cells: {self.title}."
        elif rehearse and JOBS in self.variant.part and not self._is_possible(space):
            yield "Nothing is rehearsed: that needs a twin in containers, without reset steps."
        elif (
            rehearse and rehearse.renew and CERTIFICATES in self.variant.part and not self._is_possible(space)
        ):
            yield "`rehearse.renew` is not run: that needs twin.stand_ins.certificates in cluster.yml."

    def time_to_serve_ms(self, cell: GridCell, space: Space) -> int:
        """Return 0: a rehearsal has promises of its own."""
        return 0

    def _is_possible(self, space: Space) -> bool:
        return space.profile.rehearses and self.name in space.choices

    def _is_requested(self, space: Space) -> bool:
        selection = space.selection
        if self.stored_title in (*selection.columns, *(column for _row, column in selection.cells)):
            return True
        rehearse = promises_of(space.system, space.cluster).rehearse
        return rehearse is not None and self._is_on(rehearse)

    def _is_on(self, rehearse: Rehearse) -> bool:
        return rehearse.certificates if CERTIFICATES in self.variant.part else rehearse.jobs


class OfAllHosts(_Rehearsal):
    """The scheduled jobs, or the certificates."""

    def targets(self, space: Space) -> tuple[Table, Iterable[Target]]:
        """Return the whole site."""
        return "site", [Target(ALL_HOSTS, tuple(space.members))]


class Replaced(_Rehearsal):
    """Takes the first host of each kind, which roles tend to treat as the founder of its cluster."""

    comes_last = True

    def targets(self, space: Space) -> tuple[Table, Iterable[Target]]:
        """Return each host whose data should survive, with its peers or in a backup."""
        hosts = _first_hosts(space).items()
        return "hosts", [Target(Row(service), (host,)) for service, host in hosts if _can_return(host, space)]

    def timetable(self, space: Space) -> Timetable:
        """Return the usual times, with enough writes before the backup."""
        return super().timetable(space)._replace(before_ms=BEFORE_BACKUP_MS)

    def offers(self, space: Space) -> Iterator[str]:
        """Yield also what to add for the hosts that have no peers."""
        yield from super().offers(space)
        alone = [service for service, host in _first_hosts(space).items() if not _can_return(host, space)]
        is_selected = not space.selection.columns or self.stored_title in space.selection.columns
        if alone and is_selected and self._is_possible(space) and self._is_requested(space):
            tier = alone[0].rpartition("+")[2]
            example = f"rehearse: {{replacement: {{{tier}: {{backup: backup.yml, restore: restore.yml}}}}}}"
            yield f"Not replaced, for lack of a restore: {listed(alone)}. Add to system.yml: `{example}`."

    def _is_on(self, rehearse: Rehearse) -> bool:
        return rehearse.replacement is not None


def _first_hosts(space: Space) -> dict[str, str]:
    """Return the host to replace of each kind: the first one with an entry in `rehearse`, or else of all."""
    named = replacements(space.system, space.cluster)
    services = space.services.targets(is_pair=False)
    return {name: min(space.services.hosts(name), key=lambda host: host not in named) for name in services}


def _can_return(host: str, space: Space) -> bool:
    return host in replacements(space.system, space.cluster) or has_peers(host, space.system, space.cluster)
