# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the grid asks of a column (docs/dev/adding-a-column.md). Pure."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Hashable, Iterable, Iterator, Sequence
from enum import IntEnum, auto
from typing import NamedTuple

from ....module_utils.services import PeerGroup
from ...strategy.cell_id import NO_FAULT, CellId, Row
from ...strategy.fault_plan import CellFault, FaultPlan
from ...strategy.outcome import Outcome
from ...strategy.space import Space
from ...strategy.trial import Episode
from ..summary import Certificate
from .cell_progress import CellProgress, CellRun
from .grid_results import CellResult, CellState, Table


class Cost(IntEnum):
    """What a cell takes, from the least to the most."""

    SHORT = auto()
    """One fault."""
    LONG = auto()
    """Several faults. It starts early, so that it does not hold up the end."""
    REHEARSAL = auto()
    """A reset, and as long as the controller needs for what it does to the site."""
    PLAYBOOKS = auto()
    """The same, and Ansible takes much of the machine. So only one such cell runs at a time."""
    NEW_HOST = auto()
    """The same for many minutes."""


class Prior(IntEnum):
    """The cells that find most for their time. A grid tries them first, in this order."""

    NONE = 0
    NO_FAULT = auto()
    BOOT = auto()
    CRASH = auto()
    ACTIVE_PAUSED = auto()
    TWO_TAKEOVERS = auto()


class GridCell(NamedTuple):
    """A cell that can be tried: where it stands, and the faults that are its `hits`."""

    table: Table
    row: Row
    column: Column
    hits: tuple[CellFault, ...]
    is_needed: bool = False
    """Whether a search cannot pass without it."""
    group: PeerGroup | None = None
    """The unit that it is about, if any."""

    @property
    def id(self) -> CellId:
        """The record by which results and baselines know it."""
        return CellId(self.row, self.column.name)

    @property
    def is_baseline(self) -> bool:
        """Whether only the load runs in it. All other cells depend on its map and its result."""
        return self.column.name == NO_FAULT

    def has_part(self, part: str, space: Space) -> bool:
        """Return whether one of its faults plays a part, such as `BOOTS`."""
        names = {hit.variant for hit in self.hits}
        return any(variant.name in names and part in variant.part for variant in space.grid_faults)

    def new_result(self, state: CellState = CellState.NOT_TRIED, detail: str = "") -> CellResult:
        """Return a result that has its place, but no words yet."""
        return CellResult(
            id=self.id,
            table=self.table,
            row=self.row.label,
            column=self.column.title,
            place=self.column.place,
            is_needed=self.is_needed,
            state=state,
            detail=detail,
        )


class Sharing(ABC):
    """Which cells of some columns can have their first run together, and what that run means for each.

    A shared run can only pass cells. The others run again, in less company or alone.
    """

    @abstractmethod
    def circle(self, cell: GridCell, space: Space) -> Hashable | None:
        """Return what a cell must have in common with its company; None if it must run alone."""

    def are_independent(self, cell: GridCell, other: GridCell, space: Space) -> bool:
        """Return whether neither of two cells of one circle can hide a failure of the other."""
        return True

    @abstractmethod
    def plan(self, cells: Sequence[GridCell], space: Space) -> FaultPlan:
        """Return one plan for several cells."""

    @abstractmethod
    def own_outcome(
        self, cell: GridCell, passed: Episode, alone: Sequence[Episode], space: Space
    ) -> Outcome | None:
        """Return what a shared run that has passed says about one cell; None if it says too little.

        It is asked again whenever one of the other cells has run `alone`.
        """

    def is_suspect(self, cell: GridCell, shared: Episode, space: Space) -> bool:
        """Return whether a cell is a likely reason why a shared run has not answered it."""
        return False


class Column(ABC):
    """A column says which cells it has, how they run, what they cost, and what they mean.

    It has no state: it gets the `space`, with all that is known about the site, and a cell's `runs` so far.
    The stages only decide which cell has the next lab. `UnderLoad` has the usual answer to all but `cells`.
    """

    name: str
    """What records call it, so it never changes."""
    title: str
    meaning: str
    place: int
    """Its number from the left. Cells that are otherwise alike are tried in this order."""
    cost = Cost.SHORT
    sharing: Sharing | None = None

    @property
    def is_of_controller(self) -> bool:
        """Whether the controller acts on the site. That needs a reset, and its plan has no real length."""
        return self.cost >= Cost.REHEARSAL

    @property
    def runs_playbooks(self) -> bool:
        """Whether its cells run one at a time."""
        return self.cost >= Cost.PLAYBOOKS

    @abstractmethod
    def cells(self, space: Space) -> Iterator[GridCell]:
        """Yield its cells for a site as far as that is known; none if it does not apply."""

    def prior(self, cell: GridCell, space: Space) -> Prior:
        """Return how early a cell should be tried."""
        return Prior.NONE

    @abstractmethod
    def obstacle(self, cell: GridCell, space: Space) -> str:
        """Return why a cell cannot run; empty if it can."""

    @abstractmethod
    def plan(self, cell: GridCell, space: Space, stretch: int = 1) -> FaultPlan:
        """Return the plan of a cell's first run; `stretch` makes it longer."""

    @abstractmethod
    def next_run(self, cell: GridCell, runs: CellProgress) -> CellRun | None:
        """Return the run that a cell needs next in `testbed grid`, if any."""

    @abstractmethod
    def result(self, cell: GridCell, runs: CellProgress) -> CellResult:
        """Return the state of a cell, with its words."""

    @abstractmethod
    def words(self, shown: Episode, alike: Sequence[Episode], space: Space) -> str:
        """Return a few words on a judged run. `alike` are all that have its verdict, including itself."""

    def findings(self, result: CellResult, space: Space) -> Iterable[Certificate]:
        """Return the findings of a cell besides those of its runs, whose failures are findings anyway."""
        return ()


def plan_of(cell: GridCell, space: Space, stretch: int = 1) -> FaultPlan:
    """Return the plan of a cell; `stretch` makes it longer."""
    return cell.column.plan(cell, space, stretch)


def variant_for(part: str, space: Space) -> str:
    """Return the variant that plays a part, such as `BOOTS`, in the cells with several faults."""
    return next(variant.name for variant in reversed(space.grid_faults) if part in variant.part)
