# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One episode of a campaign, and why it is run."""

from __future__ import annotations

from typing import Literal, NamedTuple

from pydantic import BaseModel

from ..inputs.seeds import sub_seed
from ..records.run_options import RunOptions
from .cell_id import CellId
from .fault_plan import FaultPlan
from .outcome import Outcome
from .series import as_it_hit

Purpose = Literal[
    "measure", "cell", "recheck", "single", "sweep", "search", "retry", "repeat", "confirm", "shrink",
    "certify", "timers", "control", "call", "boot", "shared",
]  # fmt: skip
"""`recheck` runs a `cell` or `call` of the grid again, after a reset. A `shared` run is for several cells.

`single` tries one common fault alone. `retry` is for another release's finding.

`repeat` is for a failure on a starved machine. A `control` lacks the fault of an accepted failure.

A `boot` runs no plan: it boots all hosts of a twin, and sees what comes back.
"""
WHOLE_PLAN = 0
"""Instead of the number of a fault: a trial leaves none out."""


class Trial(NamedTuple):
    """A plan, and why it is run.

    The trials of a finding name its `kind`, and its number among the findings of that kind. A certificate
    also runs its plan `without` each fault, which is given by its number.
    """

    purpose: Purpose
    plan: FaultPlan
    kind: str = ""
    without: int = WHOLE_PLAN
    finding: int = 0
    cells: tuple[CellId, ...] = ()
    """Those of a shared run."""

    @property
    def searches(self) -> bool:
        """Whether it looks for new failures, and so counts towards a pass."""
        return self.purpose in ("measure", "cell", "shared", "call", "single", "sweep", "search")


class Episode(BaseModel):
    """One run of a campaign; the plan of a search's episode follows from its `round`."""

    number: int
    trial: Trial
    seed: int
    round: int | None = None
    at_s: float = 0.0
    took_s: float = 0.0
    """For how long it kept its lab busy."""
    follows: int = 0
    """The number of the episode before it in its chain; 0 after a reset."""
    short_wait_s: int = 0
    """For how long it waits for the system to come back; 0 for the full wait."""
    options: RunOptions = RunOptions()
    outcome: Outcome = Outcome()

    @property
    def plan(self) -> FaultPlan:
        """The plan that is run. Once it has run, a series of points in it has the hits that came."""
        return as_it_hit(self.trial.plan.without(self.trial.without), self.outcome.search.traced)


def derive_seed(scenario_seed: int, label: str) -> int:
    """Return the seed of one episode, short enough to read in its scenario."""
    return sub_seed(scenario_seed, label) % 10**9
