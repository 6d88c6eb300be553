# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The columns that the fault types list among their `cells`: one fault on a unit, a host or a connection."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from .....module_utils.fault_variant import BOOTS, COLD, CRASHES, PAUSES, Cell
from .....module_utils.services import ACTIVE, STANDBY
from ....records.judgement import Doubt
from ....strategy.fault_plan import CellFault
from ....strategy.outcome import Outcome
from ....strategy.promised_faults import is_requested
from ....strategy.space import Space
from ..cell_progress import CellProgress
from ..column import GridCell, Prior, variant_for
from ..grid_results import CellResult, CellState, Table
from ..rows import Target, busiest, connection_row, host_targets, unit_targets
from ..sharing.units import UnitsTogether
from .under_load import Timetable, UnderLoad

MIN_ISOLATED_MS = 16_000
"""A host that is cut off gives up on its peers only after several health checks; a failback shows that."""


class SingleFault(UnderLoad):
    """Tries one `variant` on each row of its table. The variant has the column's words and its promise."""

    def __init__(self, variant: Cell):
        self.variant = variant
        self.name = variant.name
        self.title = variant.title
        self.meaning = variant.meaning
        self.place = variant.place
        if variant.hits_unit:
            self.sharing = UnitsTogether()

    def cells(self, space: Space) -> Iterator[GridCell]:
        """Yield a cell for each target. A pass needs those that `outage.also` asks for, too."""
        is_needed = self.variant.is_needed or (self.name in space.choices and is_requested(self.name, space))
        table, targets = self.targets(space)
        for target in targets:
            hit = CellFault(self.name, target.nodes, target.extra_parameters)
            yield GridCell(
                table, target.row, self, (hit,), is_needed and not target.is_optional, target.group
            )

    def prior(self, cell: GridCell, space: Space) -> Prior:
        """Return an early place for a reboot, a crash, and a pause of the host that has the work."""
        role = cell.row.role
        if role == STANDBY:  # it has the same settings as the active host
            return Prior.NONE
        if BOOTS in self.variant.part:
            return Prior.BOOT
        if CRASHES in self.variant.part:
            return Prior.CRASH
        has_the_work = role == ACTIVE or cell.hits[0].nodes[0] in space.services.holders
        return Prior.ACTIVE_PAUSED if PAUSES in self.variant.part and has_the_work else Prior.NONE

    def targets(self, space: Space) -> tuple[Table, Iterable[Target]]:
        """Return its table, and what it hits there."""
        services = space.services
        if self.variant.is_pair:
            pairs = services.targets(is_pair=True).values()
            return "connections", [
                Target(connection_row(pair, services), busiest(pair, services)) for pair in pairs
            ]
        if self.variant.hits_unit:
            return "units", unit_targets(self.variant, space)
        return "hosts", host_targets(self.variant, space)


class CutOff(SingleFault):
    """Lasts longer than other single faults."""

    def timetable(self, space: Space) -> Timetable:
        """Return the usual times, with a fault that outlasts the host's health checks."""
        usual = super().timetable(space)
        return usual._replace(for_ms=max(usual.for_ms, MIN_ISOLATED_MS))


class CutFromPeers(SingleFault):
    """Applies to the units whose hosts are connected to each other, and shows who takes over."""

    def targets(self, space: Space) -> tuple[Table, Iterable[Target]]:
        """Return the rows of units: the fault hits a whole host, but each unit has its own peers."""
        return "units", unit_targets(self.variant, space)

    def awaits_takeover(self, cell: GridCell, space: Space) -> bool:
        """Return whether the cell hits an active host. That may go on serving, so no outage would end it."""
        return cell.hits[0].nodes[0] in space.services.role_nodes

    def notes_on(self, outcome: Outcome) -> list[str]:
        """Return when another host took over, if the run has waited for that."""
        takeover = outcome.site.takeover
        if takeover is None:
            return []
        return [f"takeover in {takeover.after_s:.0f} s" if takeover.host else "no takeover"]


class PowerCut(SingleFault):
    """Finds what a clean reboot hides: writes that were not synced, and peers that got no notice."""

    def cells(self, space: Space) -> Iterator[GridCell]:
        """Yield a cell for each kind of host, unless the cold start of a site's only host does the same."""
        if not self._repeats_cold_start(space):
            yield from super().cells(space)

    def prior(self, cell: GridCell, space: Space) -> Prior:
        """Return none: the reboots find what keeps a host from booting."""
        return Prior.NONE

    def _repeats_cold_start(self, space: Space) -> bool:
        are_both_possible = {self.name, variant_for(COLD, space)} <= space.choices.keys()
        # `--only` may name this column, or the host's row, and so leave the cold start out.
        return len(space.members) == 1 and are_both_possible and space.selection.is_whole


class AtACall(SingleFault):
    """Breaks one kind of call. The stage `Calls` finds its rows, and plans several of them in one run."""

    def cells(self, space: Space) -> Iterator[GridCell]:
        """Yield nothing, as only a run can list the calls."""
        yield from ()

    def judge(self, cell: GridCell, runs: CellProgress) -> CellResult:
        """Return the usual result without its outage, which may be that of another call in the run."""
        result = super().judge(cell, runs)
        if result.state == CellState.PASSED:
            result.text = CellState.PASSED.words
        elif runs.shown and runs.shown.outcome.inconclusive == Doubt.UNREACHED:
            result.text = "not reached"
        return result
