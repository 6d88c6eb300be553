# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How long a possible cause has lasted, and whether that is long enough to explain a failure. Pure."""

from __future__ import annotations

import math
import re

from ...module_utils.checks.http_request import REFUSED, is_wrong_answer
from ...module_utils.load.schedule import NS
from ..records.outage import Outage
from ..records.plan_faults import PlannedFault
from .down_unit import DownUnit
from .scene import Scene

RECOVERY_S = 5.0
"""How long a failure may outlast its cause. Health checks need some seconds to take a host back."""
RECOVERY_SHARE = 0.25
"""The same as a share of the cause's own length, as clients back off further in a long outage."""
TAKES_EFFECT_S = 0.5
"""A unit may still answer for so long after the planned start of its fault."""
_STARTED = re.compile(r"Started\b")


def lasted(from_s: float, to_s: float, cause_until_s: float) -> bool:
    """Return whether a cause that ended at some time has lasted as long as a failure."""
    explained_s = cause_until_s - from_s
    rest_s = to_s - cause_until_s
    return rest_s <= min(explained_s, max(RECOVERY_S, RECOVERY_SHARE * explained_s))


def explains(outage: Outage, cause_until_s: float) -> bool:
    """Return whether a cause that ended at some time has lasted as long as an outage."""
    return lasted(outage.from_s, outage.to_s, cause_until_s)


def out_until_s(scene: Scene, fault: PlannedFault, outage: Outage) -> float:
    """Return until when the facts show that a fault kept its units, or its whole hosts, from working."""
    entrances = {flow.callee.unit for flow in scene.site_map.flows if flow.is_load}
    ends_s = []
    for node in fault.targets:
        if node not in scene.plan.logs.nodes:
            continue  # the observer takes part in a partition
        ends_s.append(_started_again_s(scene, fault, node, outage))
        if entrances.intersection(scene.hit_units(fault, node) or scene.plan.logs.units_on(node)):
            ends_s.append(_refused_until_s(scene, outage))
    return max(ends_s, default=scene.window(fault)[1])


def answering_again_s(scene: Scene, fault: PlannedFault, entrance: DownUnit) -> float:
    """Return when a unit that the load calls first answered after a fault had taken it out, if only wrongly.

    It was running then, whatever the plan or its log says. No other host may have got those requests.
    """
    is_aimed_at_it = scene.hit_units(fault, entrance.node) == [entrance.unit] and not fault.params.get(
        "program"
    )
    if not ((is_aimed_at_it and fault.takes_down) or fault.kind.boots(fault.params)):
        return math.inf  # such a fault lets it run, and may well cause its wrong answers
    ended = entrance.last_exit
    out_from_s = max(scene.window(fault)[0], ended.at_s if ended else 0.0) + TAKES_EFFECT_S
    answers = (one for one in scene.records.operations if is_wrong_answer(one.error or ""))
    later = (one for one in answers if one.intended_ns / NS >= out_from_s and one.complete_ns)
    return min(((one.complete_ns or 0) / NS for one in later), default=math.inf)


def _started_again_s(scene: Scene, fault: PlannedFault, node: str, outage: Outage) -> float:
    """Return when a fault was over on a node, and systemd had started what it had ended."""
    start_s, end_s = scene.window(fault)
    boots = fault.kind.boots(fault.params)
    units = scene.plan.logs.units_on(node) if boots else scene.hit_units(fault, node)
    until_s = end_s if fault.kind.acts_throughout(fault.params) or not units else start_s
    starts_s = []
    for unit in units:
        started_s = _last_start_s(scene, node, unit, start_s, max(end_s, outage.to_s))
        if started_s is not None:
            starts_s.append(started_s)
        elif unit in scene.plan.site.managed_on(node):
            until_s = max(until_s, end_s)  # its manager may leave it stopped on this host
        elif boots or _has_ended(scene, node, unit, start_s):
            until_s = max(end_s, outage.to_s)  # nothing has started it
    return max([until_s, *starts_s])


def _last_start_s(scene: Scene, node: str, unit: str, from_s: float, to_s: float) -> float | None:
    """Return when systemd has last started a unit within a period; None if its journal shows no start."""
    lines = (line for line in scene.log_of(node, unit) if from_s <= line.at_s <= to_s)
    return max((line.at_s for line in lines if _STARTED.match(line.text)), default=None)


def _has_ended(scene: Scene, node: str, unit: str, from_s: float) -> bool:
    ended = DownUnit(scene, node, unit).last_exit
    return ended is not None and ended.at_s >= from_s


def _refused_until_s(scene: Scene, outage: Outage) -> float:
    """Return when the load last found its port closed in an outage. A unit may start long before it opens."""
    refused_s = (one.intended_ns / NS for one in scene.records.operations if one.error == REFUSED)
    return max((at_s for at_s in refused_s if outage.from_s <= at_s <= outage.to_s), default=0.0)


def was_down_throughout(down: DownUnit, from_s: float, to_s: float) -> bool:
    """Return whether a unit that stayed down until a heal was down from the start of a failure to its end."""
    ended = down.last_exit
    if ended and ended.at_s > from_s + min(RECOVERY_S, (to_s - from_s) / 2):
        return False  # the failure came first, and may have ended the unit
    started_s = _last_start_s(down.scene, down.node, down.unit, down.until_s, to_s)
    return lasted(from_s, to_s, started_s or down.until_s)
