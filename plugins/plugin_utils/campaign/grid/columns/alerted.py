# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The column that asks whether anyone would be told of an outage (docs/reference/alerts.md)."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence

from .....module_utils.agent.site_monitors import ON_FAILURE
from .....module_utils.fault_variant import ALERTS
from .....module_utils.faults.action import rehearsing_action
from .....module_utils.services import Service
from ....plan.promises import promises_of
from ....records.rehearsal import Item
from ....records.site_map import Monitor
from ....strategy.cell_id import Row
from ....strategy.space import Space
from ....system.rehearse import Rehearse
from ..column import GridCell
from ..grid_results import Table
from ..rehearsals.alerts.alerting import Alerting
from ..rehearsals.alerts.monitoring import watchers
from ..rows import Target
from .rehearsals import Rehearsal, RunningSite

THE_MONITORING = Row(name="the monitoring")
NEEDS_URL = "No alert is tried: that needs a URL as the load."
_COLLECTOR = re.compile(r"exporter|pushgateway|telegraf|collectd|nrpe|munin-node|promtail|alloy|[-_]agent")
"""The units that only feed a monitor. It would notice their loss, and not that of the service."""


class Alerted(Rehearsal):
    """Has a cell for each tier once the map has shown that the site monitors itself, and one for that."""

    def rehearse(self, site: RunningSite) -> Iterator[Item]:
        """Try both faults. The cell has the words of each."""
        words = []
        for verdict in Alerting(site.runner, site.standing_in, site.planned.within_s).verdicts():
            words.append(verdict.words)
            site.record.words = "; one host: ".join(words)
            yield verdict.item

    def is_on(self, rehearse: Rehearse, space: Space) -> bool:
        """Return the key `alerts`. A time there also says that something, such as a script, would alert."""
        return rehearse.alerts is not False

    def why_not_checked(self, cell: GridCell, space: Space) -> str:
        """Return also that a command, which may take any time, does not show an outage as it happens."""
        loads = promises_of(space.system, space.cluster).users_loads
        has_only_urls = bool(loads) and all(load.url for load in loads)
        return super().why_not_checked(cell, space) or ("" if has_only_urls else NEEDS_URL)

    def targets(self, space: Space) -> tuple[Table, Iterable[Target]]:
        """Return each tier with its service, and the first host that monitors."""
        return "alerts", _targets(space) if has_monitoring(space) else ()


def has_monitoring(space: Space) -> bool:
    """Return whether the map shows a monitor, or the user has said how long an alert may take."""
    site_map = space.services.site_map
    rehearse = promises_of(space.system, space.cluster).rehearse
    return site_map is not None and bool(site_map.monitors or (rehearse and rehearse.alerts_within_s))


def why_no_alerts(space: Space) -> str:
    """Return the one line for a twin whose map has shown no monitor; empty for any other site."""
    rehearse = promises_of(space.system, space.cluster).rehearse
    is_wanted = rehearse is not None and rehearse.alerts is True and space.selection.is_whole
    can_run = rehearsing_action(ALERTS) in space.cluster.actions.get(space.system, {})
    if is_wanted and can_run and space.services.site_map and not has_monitoring(space):
        return "Alerts are not tried, as the playbooks deploy no monitoring that sends any."
    return ""


def _targets(space: Space) -> Iterator[Target]:
    monitors = space.services.site_map.monitors if space.services.site_map else []
    programs = [monitor for monitor in monitors if monitor.program != ON_FAILURE]
    for tier in space.cluster.layout(space.system).services:
        units = _service_of(tier, programs, space)
        if units and space.services.spared.isdisjoint(tier.nodes):
            yield Target(Row(tier.name), tuple(tier.nodes), (("unit", units),))
    for host in [monitor.host for monitor in watchers(programs) if monitor.host in space.members][:1]:
        units = tuple(dict.fromkeys(monitor.unit for monitor in programs if monitor.host == host))
        yield Target(THE_MONITORING, (host,), (("unit", units),))


def _service_of(tier: Service, monitors: Sequence[Monitor], space: Space) -> tuple[str, ...]:
    """Return the units of a tier that requests reach, or else all that are no part of the monitoring."""
    monitoring = {monitor.unit for monitor in monitors}
    own = [unit for unit in tier.units if unit not in monitoring and not _COLLECTOR.search(unit)]
    unreached = {group.unit for group in space.services.unreached if set(group.nodes) & set(tier.nodes)}
    return tuple([unit for unit in own if unit not in unreached] or own)
