# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the maps of a run show about its recovery. Pure."""

from __future__ import annotations

from ...module_utils.faults.action import REDEPLOY
from ..records.plan import Plan
from ..records.plan_faults import PlannedFault
from ..records.site_map import RunMaps, SiteMap
from ..site_map.companions import MissingProgram, missing_programs
from ..site_map.wholeness import Difference, differences


def demands_full_recovery(plan: Plan) -> bool:
    """Return whether the site must end as it began. An operator's action may change it on purpose."""
    return all(map(_allows_full_recovery, plan.faults))


def _allows_full_recovery(fault: PlannedFault) -> bool:
    if fault.rehearsal:
        return fault.rehearsal.is_promised
    return fault.type != "action" or fault.params.get("name") == REDEPLOY


def lost_programs(plan: Plan, maps: RunMaps, after: SiteMap) -> list[MissingProgram]:
    """Return the companions that a site lacks after a run.

    One that was missing before counts only on a host that has booted, which should have started it again.
    """
    groups = plan.site.peer_groups
    baseline = maps.baseline
    earlier = {one.name: one.nodes for one in missing_programs(baseline, maps.before, groups, back_s=0.0)}
    booted = {node for fault in plan.faults if fault.kind.boots(fault.params) for node in fault.targets}
    return [
        one
        for one in missing_programs(baseline, after, groups)
        if len(one.nodes) > len(earlier.get(one.name, ())) or booted.intersection(one.nodes)
    ]


def new_differences(plan: Plan, maps: RunMaps, after: SiteMap) -> list[Difference]:
    """Return what a site lacks after a run, unless it already did before."""
    groups = plan.site.peer_groups
    earlier = {(one.name, one.part) for one in differences(maps.baseline, maps.before, groups)}
    further = [one for one in differences(maps.before, after, groups) if (one.name, one.part) in earlier]
    found = differences(maps.baseline, after, groups)
    return [*(one for one in found if (one.name, one.part) not in earlier), *further]
