# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One fault hits several units of a host that no request reaches, and that do not need each other. Pure."""

from __future__ import annotations

from collections.abc import Hashable, Sequence

from ....site_map.roles import Kind
from ....strategy.fault_plan import FaultPlan, units_of
from ....strategy.outcome import Outcome
from ....strategy.space import Space
from ....strategy.trial import Episode
from ..column import GridCell, Sharing, plan_of
from ..repeats import is_one_crash


class UnitsTogether(Sharing):
    """Each unit is judged by its own return. A run in which any request has failed passes none of them."""

    def circle(self, cell: GridCell, space: Space) -> Hashable | None:
        """Return the plan without its unit. A unit with a role, or one that will stay down, runs alone."""
        group = cell.group
        (hit,) = cell.hits
        services = space.services
        hits_whole_unit = dict(hit.extra_parameters).keys() == {"unit"}
        if group is None or not hits_whole_unit or group not in services.unreached:
            return None
        roles = services.roles_in(group)
        has_role = group.is_managed or roles.has_peers or roles.kind != Kind.ALIKE
        if has_role or group.unit not in _ties(cell, space):
            return None
        plan = plan_of(cell, space)
        if group.name in space.boots.not_restarted and is_one_crash(plan, space):
            return None
        return plan.having(fault._replace(extra_parameters=()) for fault in plan.faults)

    def are_independent(self, cell: GridCell, other: GridCell, space: Space) -> bool:
        """Return whether neither unit needs the other."""
        return _unit(other) not in _ties(cell, space)[_unit(cell)]

    def plan(self, cells: Sequence[GridCell], space: Space) -> FaultPlan:
        """Return their common plan, whose fault names all their units."""
        plan = plan_of(cells[0], space)
        units = (("unit", tuple(map(_unit, cells))),)
        return plan.having(fault._replace(extra_parameters=units) for fault in plan.faults)

    def own_outcome(
        self, cell: GridCell, passed: Episode, alone: Sequence[Episode], space: Space
    ) -> Outcome | None:
        """Return the outcome with the times of the cell's own unit."""
        site = passed.outcome.site
        own = site.units.get(_unit(cell))
        cost = site.cost
        was_felt = cost is None or cost.longest_s or cost.failed or cost.failed_after
        has_notes = site.lost or site.two_holders_s or site.changed_answers or site.stayed_down
        if own is None or was_felt or has_notes:
            return None
        return passed.outcome.model_copy(update={"site": site.model_copy(update=dict(own))})

    def is_suspect(self, cell: GridCell, shared: Episode, space: Space) -> bool:
        """Return whether the fault has missed its unit, or that unit or one tied to it had trouble."""
        site = shared.outcome.site
        unit = _unit(cell)
        was_missed = bool(site.units) and unit not in site.units
        return was_missed or not {unit, *_ties(cell, space)[unit]}.isdisjoint(site.troubled_units)


def _unit(cell: GridCell) -> str:
    return units_of(cell.hits[0])[0]


def _ties(cell: GridCell, space: Space) -> dict[str, set[str]]:
    (host,) = space.services.nodes_of(cell.hits[0].nodes)
    return space.services.ties.get(host, {})
