# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which units of one host can affect each other, as far as the map and systemd know. Pure."""

from __future__ import annotations

from collections import defaultdict

from ...module_utils.agent.unit_needs import reached
from ..records.site_map import SiteMap
from .building import counts_wakeups


def tied_units(site_map: SiteMap, host: str) -> dict[str, set[str]]:
    """Return, for each unit that a host has described, those that it needs or that need it.

    A unit needs what it calls and what systemd lists for it, and all that these need in turn. A caller that
    is unknown may be any unit.
    """
    needs = {unit: list(needed) for unit, needed in site_map.needs.get(host, {}).items()}
    for flow in site_map.flows:
        if flow.caller.host == host == flow.callee.host and not (flow.is_load or counts_wakeups(flow)):
            for caller in [flow.caller.unit] if flow.caller.unit else site_map.needs.get(host, ()):
                needs.setdefault(caller, []).append(flow.callee.unit)
    tied = defaultdict[str, set[str]](set)
    for unit, needed in needs.items():
        for other in reached(needed, needs) - {unit}:
            tied[unit].add(other)
            tied[other].add(unit)
    return {unit: tied[unit] for unit in site_map.needs.get(host, ())}
