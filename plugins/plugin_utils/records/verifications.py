# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`verify.jsonl`: each attempt of the user's tests, around the faults (docs/reference/records.md).

It has no output and no message of a test, as these may hold a vault's values.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BaseModel, FiniteFloat, ValidationError

from ..inputs.printable import printable

VERIFICATIONS = "verify.jsonl"
RULE = "verify"
"""What the results call a test among the named checks."""
Status = Literal["passed", "failed", "skipped"]
Line = Annotated[str, AfterValidator(lambda text: printable(text, 400))]


class Case(BaseModel):
    """One test of pytest on one host, or a whole playbook. `place` says where it has failed."""

    name: Line
    host: Line = ""
    status: Status
    place: Line = ""

    @property
    def words(self) -> str:
        """The test and its host, for a sentence."""
        return f'"{self.name}" on {self.host}' if self.host else f'"{self.name}"'


class Suite(BaseModel):
    """The results of one path under `verify`; with a `problem`, they are incomplete."""

    path: Line
    cases: list[Case] = []
    problem: Line = ""


class Attempt(BaseModel):
    """All tests, run once from `t_s` on. It `is_last` if its phase has had its time, or needs no more."""

    phase: Literal["before", "after"]
    t_s: FiniteFloat = 0.0
    suites: list[Suite]
    is_last: bool = False

    def cases(self, status: Status) -> list[Case]:
        """Return the cases that have ended in one way."""
        return [case for suite in self.suites for case in suite.cases if case.status == status]

    def names(self, *statuses: Status) -> list[str]:
        """Return the tests that have ended in one of these ways on any host."""
        return list(dict.fromkeys(case.name for status in statuses for case in self.cases(status)))

    @property
    def problems(self) -> list[str]:
        """Why tests could not run, each after its path."""
        return [f"{suite.path}: {suite.problem}" for suite in self.suites if suite.problem]

    def new_failures(self, before: Attempt) -> list[Case]:
        """Return the failures of tests that had failed nowhere before: a failover may move an old one."""
        known = set(before.names("failed"))
        return [case for case in self.cases("failed") if case.name not in known]

    @property
    def judges(self) -> list[str]:
        """The tests that have passed, and have failed on no host."""
        failed = set(self.names("failed"))
        return [name for name in self.names("passed") if name not in failed]

    def is_as_good_as(self, before: Attempt) -> bool:
        """Return whether all that had passed has passed again, and nothing new has failed."""
        return set(before.judges) <= set(self.judges) and not (self.problems or self.new_failures(before))


def parse_attempts(entries: Iterable[Mapping[str, Any]], problems: list[str]) -> list[Attempt]:
    """Return the attempts in the file's entries; if one is damaged, none, and a further problem."""
    try:
        return [Attempt.model_validate(entry) for entry in entries]
    except ValidationError:
        problems.append(f"{VERIFICATIONS} has an unexpected structure.")
        return []


def baseline(attempts: Iterable[Attempt]) -> Attempt | None:
    """Return the attempt after which the faults began."""
    return next((attempt for attempt in attempts if attempt.phase == "before" and attempt.is_last), None)
