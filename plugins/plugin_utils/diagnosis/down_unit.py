# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The units that were down when they should have run, and how each has ended. Pure."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from pydantic import ValidationError

from ...module_utils.agent.ledger import LEFT_DOWN
from ...module_utils.linux.hosted_units import is_hosted
from ...module_utils.oci.installed import UNIT as CONTAINER_UNIT
from ..records.exits import Exit
from ..records.host_facts import UnitFacts
from ..records.log_lines import LogLine
from .diagnosis import UNIT_NAME, Remedy, Unrestarted, UsersUnit
from .scene import Scene

ENDS = {
    "success": "a clean exit",
    "oom-kill": "an OOM kill",
    "timeout": "a timeout",
    "watchdog": "its watchdog's timeout",
}
"""By systemd's name for them, the results that say more than the end of a unit's main process."""
REFUSAL = re.compile(
    r"(?i)connection refused|network is unreachable|(could not|unable to|cannot) (resolve|connect)"
    r"|failed to connect|name resolution|name or service not known|host not found|no such host"
)
"""What a program logs if it cannot reach another."""


@dataclass(frozen=True)
class DownUnit:
    """A listed unit that was down on one node at `until_s`: just before a heal, or after the run."""

    scene: Scene
    node: str
    unit: str
    until_s: float = math.inf

    @property
    def name(self) -> str:
        """What the user calls the unit."""
        return self.scene.label(self.node, self.unit)

    @property
    def name_and_host(self) -> str:
        """The unit and its host, such as `nginx on web2`."""
        return f"{self.name} on {self.scene.names(self.node)}"

    @property
    def facts(self) -> UnitFacts:
        """The unit's properties."""
        return self.scene.unit_facts(self.node, self.unit)

    @property
    def is_managed(self) -> bool:
        """Whether a cluster manager starts the unit, so that systemd's settings decide nothing."""
        return self.unit in self.scene.plan.site.managed_on(self.node)

    @property
    def booted_s(self) -> float | None:
        """When the last fault began that made the node boot; None if there was none."""
        if self.scene.has_booted:
            return 0.0
        faults = (fault for fault in self.scene.plan.faults if self.node in fault.targets)
        boots_s = [fault.start_s for fault in faults if fault.kind.boots(fault.params)]
        return max((at_s for at_s in boots_s if at_s <= self.until_s), default=None)

    @property
    def last_exit(self) -> Exit | None:
        """How the unit has last ended since its node booted; None if it has not run."""
        recorded = self.scene.records.exits.get(self.node)
        since_s = -math.inf if self.booted_s is None else self.booted_s
        own = (one for one in (recorded.exits if recorded else ()) if one.unit == self.unit)
        return next((one for one in reversed(list(own)) if since_s <= one.at_s <= self.until_s), None)

    @property
    def lines(self) -> list[LogLine]:
        """The unit's journal up to then."""
        return [line for line in self.scene.log_of(self.node, self.unit) if line.at_s <= self.until_s]

    @property
    def first_error(self) -> str:
        """The first new error that the unit has logged up to then, since the first fault or the boot."""
        from_s = self.booted_s or self.scene.first_fault_s
        return self.scene.first_error([(self.node, self.unit)], from_s, self.until_s)

    @property
    def last_words(self) -> str:
        """The last line that the unit has logged up to then."""
        return "".join(self.scene.quote(self.node, self.unit, one.at_s, one.text) for one in self.lines[-1:])

    @property
    def as_unrestarted(self) -> Unrestarted:
        """The unit as one of those that have no restart policy."""
        group = self.scene.group(self.node, self.unit)
        crashes = (fault for fault in self.scene.plan.faults if fault.kind.crashes(fault.params))
        was_crashed = any(self.node in fault.targets for fault in crashes)
        return Unrestarted(name=group.name if group else self.name, was_crashed=was_crashed)

    def remedy(
        self, name: str, unit: str = "", of_unit: Sequence[str] = (), of_service: Sequence[str] = ()
    ) -> Remedy | None:
        """Return a remedy for all hosts that have this unit, which changes it or another `unit`.

        There is none for a container or a program, or for a unit that a cluster manager owns.
        """
        unit = unit or self.facts.real_name
        group = self.scene.group(self.node, self.unit)
        of_user = self._as_users_unit([*of_unit, *of_service]) if unit == self.facts.real_name else None
        has_unit_file = of_user or (unit != CONTAINER_UNIT and not is_hosted(unit))
        is_left_alone = not has_unit_file or unit in self.scene.plan.site.managed_on(self.node)
        if group is None or is_left_alone or not re.fullmatch(UNIT_NAME, unit):
            return None
        return Remedy(
            name=name,
            unit=unit,
            hosts=list(group.nodes),
            unit_settings=list(of_unit),
            service_settings=list(of_service),
            of_user=of_user,
        )

    def _as_users_unit(self, settings: Sequence[str]) -> UsersUnit | None:
        """Return a user's service that some settings suit. Its `RuntimeDirectory` would be in /run/user."""
        if not all(setting.startswith(("Restart", "StartLimit")) for setting in settings):
            return None
        try:
            return UsersUnit.model_validate(self.facts.of_user)
        except ValidationError:
            return None


def end_words(ended: Exit) -> str:
    """Return how a unit has ended, such as `a crash`."""
    if ended.result in ENDS:
        return ENDS[ended.result]
    if ended.code == "exited" and ended.result != "signal":
        return f"an exit with status {ended.status}"
    # Another command of the unit, such as its ExecStop, may have failed too, and then gives the result.
    return "a crash" if ended.code else "a failure"


def stayed_down(scene: Scene) -> Iterator[DownUnit]:
    """Yield the units that had not come back by themselves before a heal."""
    for fault in scene.results.faults:
        healed_s = scene.plan.fault(fault.id).end_s
        for node, units in fault.stayed_down.items():
            yield from (DownUnit(scene, node, unit, healed_s) for unit in units)


def never_came_back(scene: Scene) -> Iterator[DownUnit]:
    """Yield the dependents that a heal had to start, and the units that were down after the run."""
    for entry in scene.records.ledger:
        node = entry.get("node")
        if node not in scene.plan.logs.nodes:
            continue
        if entry.get("event") == "revert":
            healed_s = next(
                (one.end_s for one in scene.plan.faults if one.id == entry.get("fault")), math.inf
            )
            for unit in _listed(scene, node, entry.get(LEFT_DOWN)):
                yield DownUnit(scene, node, unit, healed_s)
        elif entry.get("event") == "unhealthy":
            for unit in _listed(scene, node, entry.get("abandoned"), entry.get("exited")):
                yield DownUnit(scene, node, unit)


def _listed(scene: Scene, node: str, *reported: Any) -> list[str]:
    """Return those of a node's listed units that it has reported, maybe by their real names."""
    names = [name for part in reported if isinstance(part, list) for name in part]
    units = scene.plan.logs.units_on(node)
    return [unit for unit in units if unit in names or scene.unit_facts(node, unit).real_name in names]
