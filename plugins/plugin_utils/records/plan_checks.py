# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checks of a plan: patterns in logs, named checks, and the user's tests."""

from __future__ import annotations

from typing import Literal

from pydantic import Field

from ..inputs.fields import Strict
from .plan_values import Name, Seconds


class PlannedLogs(Strict):
    """The logs that the judge searches for errors, and the patterns that match an error."""

    nodes: list[Name]
    units: list[Name]
    errors: list[str]
    units_by_node: dict[Name, list[Name]] = Field(default={})
    """Only for a system with tiers; otherwise, each node has all `units`."""

    def units_on(self, node: str) -> list[str]:
        """Return the units that a node has."""
        return self.units_by_node.get(node, []) if self.units_by_node else self.units


class PlannedCheck(Strict):
    """A named check, which each of its nodes asks; `http` has a `host`, a `port` and a `path`."""

    name: str
    rule: Literal["always", "eventually", "sometimes"]
    nodes: list[Name]
    command: list[str] = Field(default=[])
    sql: str = ""
    http: dict[str, str | int] = Field(default={})
    log: str = ""
    database: str = ""
    user: str = ""
    password_variable: str = ""
    port: int = 0
    violated_status: int = 0
    lists_ids: bool = False
    """Whether it lists the stored ids of the load's commands, and not violations."""
    every_s: Seconds
    timeout_s: Seconds
    within_s: Seconds


class PlannedVerify(Strict):
    """The user's tests and playbooks, which the controller runs; without `paths`, there are none."""

    paths: list[str] = Field(default=[])
    arguments: list[str] = Field(default=[])
    python: str = ""
    allow_failing: bool = False
    within_s: Seconds = 0.0
    timeout_s: Seconds = 0.0


class PlannedChecks(Strict):
    """The named checks, and the `nodes` that note their floating addresses and read `assertions`."""

    named: list[PlannedCheck] = Field(default=[])
    assertions: bool = False
    nodes: list[Name] = Field(default=[])
    further_addresses: dict[str, Name] = Field(default={})
    """The node that has each address, besides its first one."""
    floating_addresses: list[str] = Field(default=[])
    verify: PlannedVerify = PlannedVerify()
    longest_loss_s: Seconds = 0.0
    """The seconds of acknowledged writes that a fault may lose; with 0, none."""

    @property
    def listing_ids(self) -> list[PlannedCheck]:
        """The checks that `system.yml` has under `acknowledged`."""
        return [check for check in self.named if check.lists_ids]
