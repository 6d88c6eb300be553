# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Successful answers must not change under a fault, unless `contains` tells them from an error page."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from pydantic import BaseModel

from ....module_utils.words import counted
from ...inputs.printable import printable
from ...records.judgement import Doubt, Judgement, left_open, undecided
from ...records.plan_criteria import LONGEST_OUTAGE
from ..evidence import RunEvidence
from ..load_proof import by_generator
from ..thresholds import planned

USUAL_FACTOR = 1.3
"""An answer may be so much larger or smaller than those before the first fault."""
USUAL_BYTES = 8
"""It may also differ by so many bytes, as a counter does when it grows."""


class Shape(BaseModel):
    """The answers with one content type and about one size."""

    type: str
    size: int
    first_s: float
    count: int

    @property
    def words(self) -> str:
        """Its size and type, such as `120 bytes of text/html`."""
        return f"{counted(self.size, 'byte')} of {printable(self.type, 100) or 'no type'}"


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield a judgement for each load whose answers have changed.

    Without `contains`, those may be error pages. So the run's outages are not known, if anything needs them.
    """
    plan = evidence.plan
    if not plan.faults:
        return
    reports = by_generator(evidence.records)
    by_load: dict[str, list[Shape]] = {}
    for part in plan.load:
        shapes = reports.get(part.generator, {}).get("shapes", ())
        by_load.setdefault(part.name, []).extend(map(Shape.model_validate, shapes))
    requests = {part.name: part.request for part in plan.load if part.request}
    wanted = planned(LONGEST_OUTAGE, evidence)
    judges_outages = wanted is not None and not (wanted.faults and evidence.is_of_search)
    needs_outages = judges_outages or evidence.records.run.get("is_cell")
    first_fault_s = min(fault.start_s for fault in plan.faults)
    for name, request in requests.items():
        usual, odd = split_shapes(by_load[name], first_fault_s)
        if not odd:
            continue
        answers = counted(sum(shape.count for shape in odd), "successful answer")
        seen = (
            f"From {odd[0].first_s:.1f} s on, {answers} of {name or 'the load'} looked different: "
            f"{odd[0].words} instead of {usual[0].words}."
        )
        if request.contains:
            yield left_open(f"{seen} They had the text of `contains`; so may an error page.")
            continue
        line = "`method: GET` and `contains: TEXT`" if request.method == "HEAD" else "`contains: TEXT`"
        summary = f"{seen} That may be an error page. Add {line} to the load, with a text of the right page."
        yield undecided(summary, Doubt.CHANGED_ANSWERS) if needs_outages else left_open(summary)


def split_shapes(shapes: Sequence[Shape], first_fault_s: float) -> tuple[list[Shape], list[Shape]]:
    """Return the usual shapes and the odd ones, each in the order in which they came.

    A shape that is like a usual one becomes usual too, as a page may grow with each request.
    """
    usual: list[Shape] = []
    odd: list[Shape] = []
    for shape in sorted(shapes, key=lambda shape: shape.first_s):
        if shape.first_s < first_fault_s or is_like(shape, usual):
            usual.append(shape)
        elif usual:  # without any answer before the fault, there is nothing to compare with
            odd.append(shape)
    return usual, odd


def is_like(shape: Shape, usual: Sequence[Shape]) -> bool:
    """Return whether an answer has a usual type, and a size near those of that type."""
    sizes = [other.size for other in usual if other.type == shape.type]
    if not sizes:
        return False
    least = min(min(sizes) / USUAL_FACTOR, min(sizes) - USUAL_BYTES)
    most = max(max(sizes) * USUAL_FACTOR, max(sizes) + USUAL_BYTES)
    return least <= shape.size <= most
