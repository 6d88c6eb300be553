# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The cells of an application's grid: one plan for each fault on each unit, host and connection. Pure.

The fault types list the columns, so nothing here knows a fault or a product. `rows.py` chooses the hosts.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import combinations
from typing import NamedTuple

from ....module_utils.fault_variant import BOOTS, COLD, FROM_PEERS, ISOLATES, ROUND, Cell
from ....module_utils.services import PeerGroup
from ...inputs.printable import printable
from ...judge.faults import UNSETTLED_S
from ..durations import needed_ms
from ..fault_plan import DrawnFault, ExtraParameters, FaultPlan
from ..promised_faults import is_requested
from ..redeploying import AFTER_FAILOVER, AFTER_REBOOT, UNCHANGED, grid_action, redeploys
from ..space import Space
from .grid_results import Table
from .rows import Target, busiest, host_targets, possible_names, unit_targets

BEFORE_MS = 1500
MIN_FAULT_MS = 5000
MIN_ISOLATED_MS = 16_000
"""A host that is cut off gives up on its peers only after several health checks; a failback shows that."""
MIN_AFTER_MS = 3000
BOOTED_ALONE_MS = 7000
"""In a bad boot, the host stays cut off for so long after its reboot."""
BOOT_DELAY_MS = 1500
MAX_ROUND_HOSTS = 5
ROUND_PLACE = 21
BAD_BOOT_PLACE = 22
AFTER_FAILOVER_PLACE = 8
AFTER_REBOOT_PLACE = 9
CELL_PARAMETERS = ("unit", "program", "twice", "peers", "call")
"""The parameters that a cell may add to those of its variant."""
NO_FAULT = "no fault"
IN_TURN = "round"
BAD_BOOT = "bad boot"
OWN_COLUMNS = {
    NO_FAULT: "only the load runs",
    IN_TURN: "each host is cut off in turn, and then the first one again",
    BAD_BOOT: "the host boots while it is cut off",
    UNCHANGED: "the playbooks run again under load, twice",
    AFTER_FAILOVER: "the playbooks run again after one host of each tier was cut off",
    AFTER_REBOOT: "the playbooks run again after one host of each tier was rebooted",
}
"""The meaning of each column that no fault type lists."""
TWICE: ExtraParameters = (("twice", True),)
"""The restore of a twin boots its hosts, so only a second run shows what changes in every run."""


class CellFault(NamedTuple):
    """One fault of a cell, without its times."""

    variant: str
    nodes: tuple[str, ...]
    extra_parameters: ExtraParameters = ()


class GridCell(NamedTuple):
    """A place in the grid. Its `hits` follow each other, unless the later ones happen during the first."""

    table: Table
    row: str
    column: str
    place: int
    is_needed: bool
    hits: tuple[CellFault, ...]
    overlaps: bool = False
    group: PeerGroup | None = None
    """The unit that it is about, if any."""

    @property
    def name(self) -> str:
        """Its row and its column, as the user reads them."""
        return f"{self.row} {self.column}"


class _CellOrder(NamedTuple):
    """The order in which cells are first tried; the lowest comes first."""

    is_optional: bool
    place: int


CellKey = tuple[tuple[str, str, ExtraParameters], ...]


def key_of(faults: Sequence[CellFault | DrawnFault], space: Space) -> CellKey:
    """Return the identity of a cell or its plan. It has services, as the choice of a host may change.

    Only a single fault on a role, or on a host that may be a hidden leader, keeps its own target.
    """
    services = space.services
    if len(faults) == 1 and len(faults[0].nodes) == 1:
        (node,) = faults[0].nodes
        if node in services.role_nodes or node in services.hidden_hosts:
            return ((faults[0].variant, node, faults[0].extra_parameters),)
    return tuple((fault.variant, services.name(fault.nodes), fault.extra_parameters) for fault in faults)


def cells_of(space: Space) -> list[GridCell]:
    """Return the cells in the order in which they are tried; those that a pass needs come first."""
    cells = [GridCell("site", "all hosts", NO_FAULT, 0, is_needed=True, hits=())]
    for column in space.columns:
        cells += _playbook_row(column, space) if redeploys(column) else _single_faults(column, space)
    for service in space.services.targets(is_pair=False):
        cells += _combined_faults(service, space)
    cells = [cell for cell in cells if not cell.hits or space.selection.has(cell.row, cell.column)]
    return sorted(cells, key=lambda cell: _CellOrder(is_optional=not cell.is_needed, place=cell.place))


def possible_rows(space: Space) -> list[str]:
    """Return the rows that the grid may have, before its map is known."""
    services = space.services
    pairs = (services.name(pair) for pair in combinations(services.names, 2))
    rows = [cell.row for cell in cells_of(space) if cell.table in ("units", "hosts")]
    rows += [group.name for group in services.groups]
    named = (name for row in rows for name in possible_names(row))
    return list(dict.fromkeys([*(cell.row for cell in cells_of(space)), *named, *pairs]))


def possible_columns(space: Space) -> list[str]:
    """Return the columns that the grid may have."""
    titles = (column.title for column in space.columns if column.title)
    return list(dict.fromkeys([*(cell.column for cell in cells_of(space)), *titles]))


def is_cold_start(cell: GridCell, space: Space) -> bool:
    """Return whether a cell starts all hosts at once."""
    return [hit.variant for hit in cell.hits] == [_by_part(space).get(COLD)]


def awaits_takeover(cell: GridCell, space: Space) -> bool:
    """Return whether a cell cuts an active host off from its peers until another one takes over."""
    if not (space.profile.finishes_grid and space.profile.may_hold_faults and len(cell.hits) == 1):
        return False
    (hit,) = cell.hits
    return hit.variant == _by_part(space).get(FROM_PEERS) and hit.nodes[0] in space.services.role_nodes


def plan_of(cell: GridCell, space: Space, stretch: int = 1) -> FaultPlan:
    """Return the plan of a cell, whose variants must be among the choices; `stretch` makes it longer."""
    pace = space.pace
    band = pace.beyond_failover
    for_ms = max(MIN_FAULT_MS, (band.min_ms + band.max_ms) // 2)
    after_ms = max(MIN_AFTER_MS, pace.after_ms + pace.restart_ms)
    if space.promise:
        for_ms = space.promise.fault_ms
        after_ms = max(after_ms, space.promise.after_ms)
    if [hit.variant for hit in cell.hits] == [_by_part(space).get(ISOLATES)]:
        for_ms = max(for_ms, MIN_ISOLATED_MS)
    faults: list[DrawnFault] = []
    at_ms = max(BEFORE_MS, pace.before_ms)
    for number, hit in enumerate(cell.hits, 1):
        if faults and redeploys(space.choices[hit.variant].variant):
            at_ms = max(at_ms, faults[-1].end_ms + round(1000 * UNSETTLED_S))
        length_ms = min(stretch * for_ms, space.longest_ms(hit.variant))
        length_ms = max(length_ms, space.shortest_ms(hit.variant))
        faults.append(
            DrawnFault(
                at_ms, length_ms, hit.variant, 0, hit.nodes, number, extra_parameters=hit.extra_parameters
            )
        )
        at_ms += BOOT_DELAY_MS if cell.overlaps else length_ms + stretch * after_ms
    if cell.overlaps:
        faults[0] = faults[0]._replace(for_ms=faults[-1].end_ms + BOOTED_ALONE_MS - faults[0].at_ms)
    plan = FaultPlan(0, tuple(faults))
    return plan._replace(duration_ms=max(needed_ms(plan, space), plan.end_ms + stretch * after_ms))


def _single_faults(column: Cell, space: Space) -> Iterator[GridCell]:
    services = space.services
    table: Table
    if COLD in column.part:
        table = "site"
        targets = [Target("all hosts", tuple(space.members))]
    elif column.is_pair:
        table = "connections"
        targets = [
            Target(name, busiest(pair, services)) for name, pair in services.targets(is_pair=True).items()
        ]
    elif column.hits_unit or FROM_PEERS in column.part:
        table = "units"
        targets = list(unit_targets(column, space))
    else:
        table = "hosts"
        targets = list(host_targets(column, space))
    is_needed = column.is_needed or (column.name in space.choices and is_requested(column.name, space))
    for target in targets:
        hits = (CellFault(column.name, target.nodes, target.extra_parameters),)
        is_own_needed = is_needed and not target.is_optional
        yield GridCell(table, target.row, column.title, column.place, is_own_needed, hits, group=target.group)


def _playbook_row(column: Cell, space: Space) -> Iterator[GridCell]:
    """Yield the cells that run a twin's playbooks: at once, and after one host of each service was hit.

    That is the active host or the holder of a floating address, or else the first host.
    """
    action = grid_action(space.cluster, space.system)
    if not action:
        return
    first, *further = action["playbook"]
    row = printable(f"{first} and {len(further)} more" if further else first, 60)

    def cell(title: str, place: int, part: str = "", tiers: Sequence[list[str]] = ()) -> GridCell:
        hits = [CellFault(_by_part(space)[part], busiest(hosts[:1], space.services)) for hosts in tiers]
        hits.append(CellFault(column.name, tuple(space.members), () if hits else TWICE))
        return GridCell("playbook", row, title, place, column.is_needed, tuple(hits))

    tiers = [space.services.hosts(service) for service in space.services.targets(is_pair=False)]
    yield cell(UNCHANGED, column.place)
    if replicated := [hosts for hosts in tiers if len(hosts) > 1]:
        yield cell(AFTER_FAILOVER, AFTER_FAILOVER_PLACE, ISOLATES, replicated)
    yield cell(AFTER_REBOOT, AFTER_REBOOT_PLACE, BOOTS, tiers)


def _by_part(space: Space) -> dict[str, str]:
    by_part: dict[str, str] = {}
    for column in space.columns:
        by_part |= dict.fromkeys(column.part, column.name)
    return by_part


def _combined_faults(service: str, space: Space) -> Iterator[GridCell]:
    """Yield the round through a service's hosts, and the boot of one of them while it is cut off."""
    by_part = _by_part(space)
    hosts = space.services.hosts(service)[:MAX_ROUND_HOSTS]
    if len(hosts) > 1:
        hits = tuple(CellFault(by_part[ROUND], (host,)) for host in [*hosts, hosts[0]])
        yield GridCell("hosts", service, IN_TURN, ROUND_PLACE, is_needed=True, hits=hits)
    hits = (CellFault(by_part[ISOLATES], (hosts[0],)), CellFault(by_part[BOOTS], (hosts[0],)))
    yield GridCell("hosts", service, BAD_BOOT, BAD_BOOT_PLACE, is_needed=False, hits=hits, overlaps=True)
