# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An episode as a line of `episodes.jsonl`: named fields and real values, not the levels of a release."""

from __future__ import annotations

import json
from typing import Any, Literal

from pydantic import BaseModel, TypeAdapter

from ...module_utils.fault_variant import Cell
from ...module_utils.record_format import CAMPAIGN_FORMAT
from ..strategy.cell_id import CellId
from ..strategy.durations import sample_plan
from ..strategy.fault_plan import LEADER, DrawnFault, FaultPlan, Load
from ..strategy.first_start import SYNC_FIRST
from ..strategy.limits import Count
from ..strategy.outcome import Outcome
from ..strategy.series import point_parameters
from ..strategy.space import Space
from ..strategy.trial import Episode, Purpose, Trial
from .grid.cells import CELL_PARAMETERS


class StoredFault(BaseModel):
    """One fault; `type` and `parameters` are those of its condition in a scenario."""

    number: int
    variant: str
    type: str
    parameters: dict[str, Any]
    nodes: list[str] | Literal["leader"]
    at_ms: int
    for_ms: int
    burst: bool = False

    @classmethod
    def of(cls, fault: DrawnFault, space: Space) -> StoredFault:
        """Return a fault with the values of its level."""
        return cls(
            number=fault.number, variant=fault.variant, type=space.choices[fault.variant].type,
            parameters=json.loads(json.dumps(space.parameters(fault))),  # the keys of groups may be numbers
            nodes=list(fault.nodes) or "leader", at_ms=fault.at_ms, for_ms=fault.for_ms, burst=fault.burst,
        )  # fmt: skip

    def drawn(self, space: Space) -> DrawnFault:
        """Return the fault at the level that has its values; raises LookupError if the space has none."""
        nodes = LEADER if self.nodes == "leader" else tuple(self.nodes)
        (sample,) = sample_plan(self.variant, space).faults
        extra = tuple(
            (key, self.parameters[key]) for key, _value in sample.extra_parameters if key in self.parameters
        )
        if isinstance(space.choices[self.variant].variant, Cell):
            own = {key: self.parameters[key] for key in CELL_PARAMETERS if key in self.parameters}
            extra = tuple(
                (key, tuple(value) if isinstance(value, list) else value) for key, value in own.items()
            )
        elif SYNC_FIRST in self.parameters.items():
            extra = (SYNC_FIRST,)
        elif space.is_swept(sample):
            extra = point_parameters(self.parameters)
        for level in range(len(space.choices[self.variant].variant.levels)):
            fault = DrawnFault(
                self.at_ms, self.for_ms, self.variant, level, nodes, self.number, self.burst, extra
            )
            if self.parameters.items() <= StoredFault.of(fault, space).parameters.items():
                return fault
        raise LookupError(self.variant)


class StoredPlan(BaseModel):
    """The duration of the load, the faults, and the keys of the scenario's workload that it replaces."""

    duration_ms: int
    faults: list[StoredFault]
    default_timers: bool = False
    load: dict[str, bool | int | str] = {}

    @classmethod
    def of(cls, plan: FaultPlan, space: Space) -> StoredPlan:
        """Return a plan with real values."""
        faults = [StoredFault.of(fault, space) for fault in plan.faults]
        return cls(
            duration_ms=plan.duration_ms, faults=faults, default_timers=plan.default_timers,
            load=plan.load.given,
        )  # fmt: skip

    def drawn(self, space: Space) -> FaultPlan:
        """Return the plan for a campaign; raises LookupError if the space lacks one of its faults."""
        faults = tuple(fault.drawn(space) for fault in self.faults)
        return FaultPlan(
            self.duration_ms, faults, self.default_timers, TypeAdapter(Load).validate_python(self.load)
        )


class StoredEpisode(BaseModel):
    """An episode; if `without` is the number of a fault, it ran the plan without that fault."""

    format: int
    number: int
    purpose: Purpose
    kind: str = ""
    plan: StoredPlan
    without: int = 0
    finding: Count = 0
    """The number of its finding among those of its `kind`."""
    cells: tuple[CellId, ...] = ()
    """Those that have shared it."""
    seed: int
    round: int | None = None
    at_s: float = 0.0
    took_s: float = 0.0
    follows: int = 0
    outcome: Outcome = Outcome()

    @classmethod
    def of(cls, episode: Episode, space: Space) -> StoredEpisode:
        """Return the line of an episode."""
        purpose, plan, kind, without, finding, cells = episode.trial
        return cls(
            format=CAMPAIGN_FORMAT, number=episode.number, purpose=purpose, kind=kind, without=without,
            plan=StoredPlan.of(plan, space), seed=episode.seed, round=episode.round, at_s=episode.at_s,
            took_s=episode.took_s, follows=episode.follows, outcome=episode.outcome, finding=finding,
            cells=cells,
        )  # fmt: skip

    def episode(self, space: Space) -> Episode:
        """Return the episode for a campaign; raises LookupError if the space lacks one of its faults."""
        trial = Trial(self.purpose, self.plan.drawn(space), self.kind, self.without, self.finding, self.cells)
        return Episode(
            number=self.number, trial=trial, seed=self.seed, round=self.round, at_s=self.at_s,
            took_s=self.took_s, follows=self.follows, outcome=self.outcome,
        )  # fmt: skip
