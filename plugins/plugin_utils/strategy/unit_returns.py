# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What an episode with one fault has shown of each unit that it hit. Pure."""

from __future__ import annotations

from pydantic import BaseModel, ValidationError

from ...module_utils.agent.ledger import LEFT_DOWN
from ...module_utils.services import short_name
from ..judge.before_heal import looks_of
from ..judge.serving_again import time_to_serve
from ..judge.whole_site import new_differences
from ..records.results import Results
from ..records.run_records import RunRecords
from .limits import Amount
from .outcome import UnitReturn


class _HitUnit(BaseModel):
    hit: int = 0
    """The number of its processes that the fault has reached."""
    back_s: Amount | None = None


class _Figures(BaseModel):
    """The part of a node's evidence that is about single units."""

    units: dict[str, _HitUnit] = {}
    stopping: list[str] = []
    misled_policy: dict[str, str] = {}


def _figures(results: Results) -> list[_Figures]:
    """Return the figures of each node, if the run has had one fault."""
    if len(results.faults) != 1:
        return []
    try:
        return [_Figures.model_validate(node.figures) for node in results.faults[0].evidence.nodes.values()]
    except ValidationError:  # a node may report anything
        return []


def _came_back_unaided(results: Results, records: RunRecords) -> bool:
    if not records.plan or len(results.faults) != 1:
        return False
    (planned,) = records.plan.faults
    return not (planned.kind.acts_throughout(planned.params) or results.faults[0].stayed_down)


def _several_units(records: RunRecords) -> list[str]:
    faults = records.plan.faults if records.plan else []
    return faults[0].several_units if len(faults) == 1 else []


def slowest_back_s(results: Results, records: RunRecords) -> float | None:
    """Return the time of the slowest unit, if the only fault has left it to come back by itself."""
    if not _came_back_unaided(results, records):
        return None
    units = (unit for node in _figures(results) for unit in node.units.values())
    return max((unit.back_s for unit in units if unit.back_s), default=None)


def unit_returns(results: Results, records: RunRecords) -> dict[str, UnitReturn]:
    """Return the times of each unit that was hit, if the only fault was aimed at several."""
    seen = {name: unit for node in _figures(results) for name, unit in node.units.items() if unit.hit}
    is_unaided = _came_back_unaided(results, records)
    watched = records.maps.returned_units if records.maps else {}
    returns = {}
    for name in _several_units(records):
        if name in seen:
            returns[name] = UnitReturn(back_s=seen[name].back_s if is_unaided else None)
            if results.serving_again and name in watched:
                returns[name].serving_again = time_to_serve(results.serving_again.from_s, watched[name], [])
    return returns


def troubled_units(results: Results, records: RunRecords) -> list[str]:
    """Return the listed units that may be why a fault on several units has not simply passed."""
    plan = records.plan
    if not (plan and _several_units(records) and results.faults):
        return []
    names = {judgement.subject for judgement in results.judgements if judgement.verdict != "pass"}
    names.update(one.server for one in results.exits)
    names.update(one.server for one in results.down)
    for node in _figures(results):
        names.update(node.stopping, node.misled_policy)
    if plan.faults[0].kind.crashes(plan.faults[0].params):
        for look in looks_of(results.faults[0], plan, results.faults, records.ledger):
            names.update(look.down, look.starting)
    for entry in records.ledger:
        if entry.get("event") == "revert":
            names.update(map(str, entry.get(LEFT_DOWN) or ()))
    if (maps := records.maps) and maps.after:
        names.update(difference.group.unit for difference in new_differences(plan, maps, maps.after))
    if results.serving_again and results.serving_again.most_s is None:
        names.add(results.serving_again.unit)
    listed = {group.unit for group in plan.site.groups}
    return sorted(unit for unit in listed if unit in names or short_name(unit) in names)
