# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The part of a plan that its maps are judged by."""

from __future__ import annotations

from pydantic import Field

from ...module_utils.services import PeerGroup
from ..inputs.fields import Strict
from .plan_values import Name, Seconds

CALM_S = 5.0
"""A site serves again once it has had no outage for this long."""
LEAST_TAIL_S = 15.0
"""A cell's load goes on for so long after a heal or a repair, in which the site's health checks act."""


class PlannedGroup(Strict):
    """A `PeerGroup`."""

    name: str
    unit: str
    nodes: list[Name]
    is_managed: bool = False


class PlannedRole(Strict):
    """The node that a name such as `active-db-patroni` was taken to mean."""

    group: str
    role: str
    node: Name


class PlannedServingAgain(Strict):
    """The single points of failure that a `fault` hits, and their time to serve again."""

    fault: str
    nodes: list[Name]
    within_s: Seconds


class PlannedSite(Strict):
    """The units of a site or an application; other systems have none."""

    groups: list[PlannedGroup] = Field(default=[])
    roles: dict[str, PlannedRole] = Field(default={})
    accepted: dict[str, str] = Field(default={})
    """The `accepted_differences` of `system.yml`."""

    @property
    def peer_groups(self) -> list[PeerGroup]:
        """The groups, as the functions on maps take them."""
        return [PeerGroup(**group.model_dump()) for group in self.groups]

    @property
    def has_peers(self) -> bool:
        """Whether any unit runs on several hosts."""
        return any(len(group.nodes) > 1 for group in self.groups)

    def group(self, name: str) -> PeerGroup:
        """Return the group of this name."""
        return next(group for group in self.peer_groups if group.name == name)

    def managed_on(self, node: str) -> list[str]:
        """Return the units of a node that a cluster manager starts."""
        return [group.unit for group in self.groups if group.is_managed and node in group.nodes]
