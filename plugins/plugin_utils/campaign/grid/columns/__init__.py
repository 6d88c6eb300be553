# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The columns of the grid. `docs/dev/adding-a-column.md` shows how to add one."""

from __future__ import annotations

from .....module_utils.fault import fault_class, fault_kinds
from .....module_utils.fault_variant import (
    ALERTS,
    AT_A_CALL,
    CERTIFICATES,
    COLD,
    CUTS_POWER,
    FROM_PEERS,
    ISOLATES,
    JOBS,
    OVERLOAD,
    REPLACEMENT,
    Cell,
)
from ..column import Column
from .alerted import Alerted
from .cold_start import ColdStart
from .no_fault import NoFault
from .overloaded import Overloaded
from .playbooks import Playbooks, PlaybooksAfterFailover, PlaybooksAfterReboot
from .rehearsals import CertificatesRenewed, Rehearsal, Replaced, ScheduledJobs
from .several_faults import BootWithoutNetwork, RollingPartition
from .single_fault import AtACall, CutFromPeers, CutOff, PowerCut, SingleFault

COLUMNS: tuple[Column, ...] = (
    NoFault(),
    Playbooks(),
    PlaybooksAfterFailover(),
    PlaybooksAfterReboot(),
    RollingPartition(),
    BootWithoutNetwork(),
)
BY_PART: dict[str, type[SingleFault]] = {
    ISOLATES: CutOff,
    FROM_PEERS: CutFromPeers,
    COLD: ColdStart,
    CUTS_POWER: PowerCut,
    AT_A_CALL: AtACall,
    JOBS: ScheduledJobs,
    CERTIFICATES: CertificatesRenewed,
    REPLACEMENT: Replaced,
    ALERTS: Alerted,
    OVERLOAD: Overloaded,
}
"""The rehearsals, and the single faults that differ from the usual, by the `part` of their variant."""


def all_columns() -> dict[str, Column]:
    """Return the listed columns and those of the fault types, by name."""
    columns = list(COLUMNS)
    for kind in fault_kinds():
        for variant in fault_class(kind).cells:
            if variant.title:  # the others only serve as parts of cells
                columns.append(column_of(variant))
    return {column.name: column for column in columns}


def column_of(variant: Cell) -> SingleFault:
    """Return the column that tries one variant alone."""
    for part, column in BY_PART.items():
        if part in variant.part:
            return column(variant)
    return SingleFault(variant)


def rehearsing_column(kind: str) -> Rehearsal:
    """Return the column that carries out a kind of rehearsal."""
    columns = (column for column in all_columns().values() if isinstance(column, Rehearsal))
    return next(column for column in columns if kind in column.variant.part)
