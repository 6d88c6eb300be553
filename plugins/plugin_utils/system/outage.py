# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What counts as an outage, in a scenario and in `system.yml` (docs/reference/outages.md)."""

from __future__ import annotations

from typing import Annotated

from pydantic import BeforeValidator, Field, WithJsonSchema

from ...module_utils.fault import fault_class, fault_kinds
from ..inputs.fields import SHARE_SCHEMA, Duration, among, share
from ..inputs.forms import durations
from ..inputs.hand_written import HandWritten
from ..records.plan_criteria import PlannedOutage

_USUAL = PlannedOutage()


def _fault_names() -> list[str]:
    names = []
    for kind in fault_kinds():
        variants = [*fault_class(kind).variants, *fault_class(kind).cells]
        names += [kind, *(variant.name for variant in variants if not variant.in_sweep)]
    return names


class OutageDefinition(HandWritten):
    """An outage lasts while more than `failing` of the due requests fail, or take longer than `slow`."""

    failing: Annotated[
        float, Field(ge=0, lt=1, title="ratio below 1"), BeforeValidator(share), WithJsonSchema(SHARE_SCHEMA)
    ] = _USUAL.failing
    """The share of the requests that may fail or be slow before an outage begins."""
    slow: Annotated[Duration, Field(le=60), durations(0, 60)] = _USUAL.slow_s
    """A request that takes longer than this is slow."""


class ScenarioOutage(OutageDefinition):
    """What a scenario changes in its system's terms for outages."""

    longest: Duration | None = None
    """The longest outage that [one fault on one host](outages.md#in-a-run) may cause.
    Default: the `longest_outage` of `system.yml`
    """


class OutageTerms(OutageDefinition):
    """A system's definition, and the faults under which a search demands its `longest_outage`."""

    exempt: list[str] = Field(default=[])
    """Known single points of failure: tiers, services, groups or nodes, or one unit of them, such as `[db,
    lb/haproxy]`. Their outages are only shown, but they must recover.
    """
    also: list[Annotated[str, among(_fault_names)]] = Field(default=[])
    """Further fault types or variants under which a search must test `longest_outage` before it can pass,
    such as `[loss, no-cpu]`. They may also hit several hosts.
    """


def planned_outage(of_scenario: OutageDefinition, of_system: OutageDefinition) -> PlannedOutage:
    """Return the definition of a system, with the keys that a scenario has set."""
    chosen = of_system.model_copy(
        update=of_scenario.model_dump(include={"failing", "slow"}, exclude_unset=True)
    )
    return PlannedOutage(failing=chosen.failing, slow_s=chosen.slow)
