# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a plan measures, and what must hold: criteria, outages, the steady state and abort conditions."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import Field

from ..inputs.fields import Query, Strict
from .plan_values import Bounded, Seconds

LONGEST_OUTAGE = "longest_outage"
FAILING_BACK_S = 6.0
"""A unit needs some time after a fault before it takes its work back, which may cause a further outage."""
UNSTATED_LIMIT_S = 120.0
"""Where the user has given no limit, another host must take over, or the site be back, within this time."""


class PlannedOutage(Strict):
    """An outage lasts while more than `failing` of the due requests fail, or take longer than `slow_s`."""

    failing: Annotated[float, Field(ge=0, lt=1)] = 0.1
    slow_s: Seconds = 1.0


class PlannedCriterion(Strict):
    """A success criterion; one with a `query` is measured by PromQL, and has its own unit."""

    name: str
    threshold: float
    comparison: Literal[">=", "<=", ">", "<", "=="]
    query: Query = None
    unit: str = ""
    faults: list[str] = Field(default=[])
    """For the `longest_outage` of a system: the ids of the faults that it covers. Empty for a whole run."""


class PlannedSteadyState(Bounded):
    """A state of the system, or a PromQL expression, that must hold before and after the run."""

    state: str | None = None
    promql: Query = None
    nodes: Literal["any", "all"] | None = None

    @property
    def words(self) -> str:
        """The condition in words, such as `healthy is true on all nodes` or `up{...} above 3`."""
        where = f" on {self.nodes} nodes" if self.nodes else ""
        return f"{self.state or self.promql} {self.bound_words}{where}"


class PlannedAbort(Bounded):
    """A measure that ends the run early if it stays above or below a bound for `for_s`."""

    measure: str
    for_s: Seconds


class MinimumLoad(Strict):
    """The minimum load for a run to be judged."""

    operations: int
    rate_share: float


class PlannedSeries(Strict):
    """One Prometheus series to store with the run."""

    name: str
    title: str
    unit: str
    query: str
    criterion: str | None


class PlannedMonitor(Strict):
    """The endpoints that the first observer probes, and the series it fetches from Prometheus."""

    system: str
    endpoints: dict[str, str]
    probe_every_s: Annotated[float, Field(gt=0)] | None = None
    prometheus: str
    series: list[PlannedSeries]
