# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The result of a diff, as in `diff.json`, and its verdict. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Literal

from pydantic import BaseModel, computed_field

from ..records.results import Verdict
from .difference import Difference, Grade

NAME = "diff.json"


class DiffResult(BaseModel):
    """All differences between a `base` and the working tree."""

    format: Literal[1] = 1
    version: str
    run: str
    system: str
    base: str = ""
    commit: str = ""
    """That of the base."""
    change: str = "working tree"
    spent_s: float = 0.0
    loosened: list[str] = []
    accepted: Mapping[str, str] = {}
    """The entries that the change has added to `accepted_changes`."""
    differences: list[Difference] = []

    def having(self, grade: Grade) -> list[Difference]:
        """Return the differences of one grade."""
        return [difference for difference in self.differences if difference.grade == grade]

    @computed_field  # type: ignore[prop-decorator]
    @property
    def verdict(self) -> Verdict:
        """Any problem fails it. It passes only if nothing is undecided."""
        return "fail" if self.having(Grade.PROBLEM) else "unknown" if self.having(Grade.UNDECIDED) else "pass"

    def knows(self, difference: Difference) -> bool:
        """Return whether an earlier stage has shown a difference, with at least its grade."""
        if not (difference.name or difference.state):
            return any(one.title == difference.title for one in self.differences)
        is_problem = difference.grade == Grade.PROBLEM
        alike = (one for one in self.differences if difference.is_covered_by(one.key))
        return any(one.grade in (Grade.PROBLEM, Grade.ACCEPTED) or not is_problem for one in alike)

    def add(self, differences: Iterable[Difference]) -> list[Difference]:
        """Take those differences that are new; returns the problems among them that are not accepted."""
        new = [difference.model_copy() for difference in differences if not self.knows(difference)]
        for difference in new:
            if (
                difference.grade == Grade.PROBLEM
                and difference.may_be_meant
                and difference.reason_in(self.accepted)
            ):
                difference.grade = Grade.ACCEPTED
        self.differences = [*self.differences, *new]
        return [difference for difference in new if difference.grade == Grade.PROBLEM]
