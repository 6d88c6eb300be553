# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Maps of sites, written by hand."""

from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import (
    End,
    Flow,
    Listener,
    SiteMap,
)


def end(place):
    """Return the end for `HOST/UNIT` or `HOST/UNIT/PROGRAM`."""
    host, unit, *program = place.split("/")
    return End(host=host, unit=f"{unit}.service" if unit else "", program=program[0] if program else unit)


def request(caller, callee, port="80", rate=50.0):
    """Return a flow that grows with the load; the caller may be `load`."""
    is_load = caller == "load"
    own = End(host="observer1") if is_load else end(caller)
    return Flow(caller=own, callee=end(callee), port=port, is_load=is_load, loaded=rate, grows=True)


def link(caller, callee, port="5432"):
    return Flow(caller=end(caller), callee=end(callee), port=port, lasts=True)


def listener(place, port, **keys):
    return Listener(end=end(place), port=port, **keys)


def site_map(groups, flows=(), listeners=(), **keys):
    """Return a map under load, on which each unit of some groups runs."""
    running = {}
    for group in groups:
        for node in group.nodes:
            running.setdefault(node, []).append(group.unit)
    return SiteMap(
        **{"running": running, "has_load": True, **keys}, flows=list(flows), listeners=list(listeners)
    )
