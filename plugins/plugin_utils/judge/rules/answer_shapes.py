# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Warn if the successful answers of a URL change under a fault, as an error page with status 200 does."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from pydantic import BaseModel

from ....module_utils.words import counted
from ...inputs.printable import printable
from ...records.judgement import Doubt, Judgement, note
from ..evidence import RunEvidence
from ..load_proof import by_generator

USUAL_FACTOR = 1.3
"""An answer may be so much larger or smaller than those before the first fault."""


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
    """Yield a note for each load without `contains` whose answers have changed."""
    plan = evidence.plan
    reports = by_generator(evidence.records)
    by_load: dict[str, list[Shape]] = {}
    for part in plan.load:
        if plan.faults and part.request and not part.request.contains:
            shapes = reports.get(part.generator, {}).get("shapes", ())
            by_load.setdefault(part.name, []).extend(map(Shape.model_validate, shapes))
    for name, shapes in by_load.items():
        first_fault_s = min(fault.start_s for fault in plan.faults)
        usual = [shape for shape in shapes if shape.first_s < first_fault_s]
        if odd := [shape for shape in shapes if usual and not is_like(shape, usual)]:
            first = min(odd, key=lambda shape: shape.first_s)
            answers = counted(sum(shape.count for shape in odd), "successful answer")
            yield note(
                f"From {first.first_s:.1f} s on, {answers} of {name or 'the load'} looked different: "
                f"{first.words} instead of {usual[0].words}. "
                "If that is an error page, demand a text of the right one with `contains`.",
                Doubt.NOT_CHECKED,
            )


def is_like(shape: Shape, usual: Sequence[Shape]) -> bool:
    """Return whether an answer has a usual type, and a size near those of that type."""
    sizes = [other.size for other in usual if other.type == shape.type]
    return bool(sizes) and min(sizes) / USUAL_FACTOR <= shape.size <= max(sizes) * USUAL_FACTOR
