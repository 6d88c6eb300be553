# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The log lines that best separate the failing runs of a plan from the passing ones. Pure."""

from __future__ import annotations

import statistics
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from itertools import chain
from typing import Annotated, NamedTuple

from pydantic import BaseModel, Field, FiniteFloat

from ...records.log_lines import LogLine
from ...records.log_message import LEVELS, template_of
from .statistics import ALPHA, Tally, chance_of_gap

LEAST_GAP = 0.5
"""By how much the shares of failing and of passing runs with a line must differ."""
FEWEST_FAILING, MOST_LEADS, MOST_TEMPLATES = 2, 60, 2000
Count = Annotated[int, Field(ge=0, le=1000)]
Templates = Mapping[str, LogLine]


class Lead(BaseModel):
    """A template, the `failing` and `passing` runs that have it, and the median time of its first line."""

    template: str
    nodes: list[str]
    at_s: FiniteFloat
    failing: Count
    passing: Count


class Leads(BaseModel):
    """The leads among so many `failing` and `passing` runs, the best first."""

    failing: Count
    passing: Count
    is_same_plan: bool
    """False if the passing runs lack a needed fault."""
    lines: Annotated[list[Lead], Field(max_length=MOST_LEADS)]

    @property
    def is_clear(self) -> bool:
        """Whether the best lead, taken by itself, is unlikely to be chance."""
        if not self.lines:
            return False
        one, other = Tally(self.lines[0].failing, self.failing), Tally(self.lines[0].passing, self.passing)
        return min(chance_of_gap(one, other), chance_of_gap(other, one)) <= ALPHA / 2

    def words(self, lead: Lead) -> str:
        """Return how well a lead separates the runs."""
        failing = f"{lead.failing} of {self.failing}"
        return f"in {failing} failing runs and {lead.passing} of {self.passing} passing ones"


class _LeadRank(NamedTuple):
    """How poorly a lead separates the runs; the lowest rank is the best."""

    closeness: int
    is_of_passing_runs: bool
    mildness: int
    at_s: float


def templates_of(lines: Iterable[LogLine]) -> Templates:
    """Return where each template first occurs; lines from before the load belong to another episode."""
    first: dict[str, LogLine] = {}
    for line in (each for each in lines if each.at_s >= 0):
        if len(first) < MOST_TEMPLATES:
            first.setdefault(template_of(line.text), line._replace(text=""))
    return first


def leads_of(failing: Sequence[Templates], passing: Sequence[Templates], is_same_plan: bool) -> Leads | None:
    """Return what separates two groups of runs; None if there are too few to compare."""
    if len(failing) < FEWEST_FAILING or not passing:
        return None
    in_failing = Counter(chain.from_iterable(failing))
    in_passing = Counter(chain.from_iterable(passing))
    ranked = []
    for template in in_failing | in_passing:
        gap = in_failing[template] * len(passing) - in_passing[template] * len(failing)
        lines = [run[template] for run in (failing if gap > 0 else passing) if template in run]
        if abs(gap) >= LEAST_GAP * len(failing) * len(passing) and len(lines) > 1:
            lead = Lead(
                template=template, nodes=sorted({line.node for line in lines}),
                at_s=statistics.median(line.at_s for line in lines),
                failing=in_failing[template], passing=in_passing[template],
            )  # fmt: skip
            rank = _LeadRank(
                closeness=-abs(gap),
                is_of_passing_runs=gap < 0,
                mildness=-LEVELS.index(lines[0].level),
                at_s=lead.at_s,
            )
            ranked.append((rank, lead))
    best = [lead for _rank, lead in sorted(ranked, key=lambda each: each[0])[:MOST_LEADS]]
    return Leads(failing=len(failing), passing=len(passing), is_same_plan=is_same_plan, lines=best)
