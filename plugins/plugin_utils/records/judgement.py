# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a rule of the judge concludes, and what may excuse it (docs/reference/rules.md)."""

from __future__ import annotations

from collections.abc import Iterable
from enum import StrEnum
from typing import Any, Literal

from pydantic import BaseModel, Field

from .read_back import Loss

Verdict = Literal["pass", "unknown", "fail"]
GRAVEST_FIRST: tuple[Verdict, ...] = ("fail", "unknown", "pass")

# The kinds of failures besides those of anomalies. Findings store these names.
SERVER_CRASHED = "crashed"
SERVER_DOWN = "server down"
NO_ANSWER = "no answer"
OUTAGE = "outage"
LOST_WRITES = "lost writes"
NOT_RESTARTED = "not restarted"
NOT_FULLY_RECOVERED = "not whole"
PROGRAM_MISSING = "program missing"
LATE_RETURN = "serves again too late"
TWO_HOLDERS = "two holders"
PLAYBOOK_FAILED = "playbook failed"
RESTARTS_ALL = "restarts a whole tier"
NO_WRITES = "no writes"
NO_READS = "no reads"
STUCK_REPLICA = "stuck replica"
REPLICA_DIFFERS = "replica differs"
LOCKED_KEYS = "locked keys"
REFUSES_WRITES = "refuses writes"
LOAD_FAILS = "load fails"
NEEDED_STEP = "needed its recovery_step"
BACKUP_FAILED = "backup failed"
NOT_REPLACED = "host not replaced"
SECOND_CLUSTER = "second cluster"
NOT_ALERTED = "nobody alerted"
STAYS_OVERLOADED = "stays overloaded"
DIES_OF_OVERLOAD = "dies of overload"
COLD_START = "cold start"
FAILED_AFTER_DEPLOYMENT = "unit failed"
MISSED_CRITERION = "missed criterion"
"""The kind of any other failure: a finding's file may have been given further criteria."""


class Doubt(StrEnum):
    """Why a rule cannot vouch for the system, and so why an episode is inconclusive; root causes first."""

    STARVED = "starved machine"
    HANG = "no answer"
    NO_TARGET = "no leader to hit"
    NO_HOLDER = "another holder than planned"
    NO_ROLE = "another active host than planned"
    UNPROVED_FAULT = "unproved fault"
    BAD_RECORD = "incomplete records"
    OVERLOADED = "overloaded generator"
    LITTLE_LOAD = "too little load"
    HOST_MEMORY = "host out of memory"
    BLIND_LOAD = "load cannot show a loss"
    CHANGED_ANSWERS = "answers changed"
    UNDECIDED = "undecided"
    OUT_OF_ORDER = "faults out of order"
    UNREACHED = "crash point not reached"
    NOT_CHECKED = "not checked"


HANGS = (Doubt.STARVED, Doubt.HANG)
"""The doubts that asking the same system again may resolve."""


class Symptom(StrEnum):
    """What an excuse can cover. A judgement without a symptom, such as lost data, is never excused."""

    EXIT = "exit"
    LOG_LINE = "error in a log"
    STAYS_DOWN = "exits again and again"
    NOT_RECOVERED = "not recovered"
    NEEDED_STEP = "needed the recovery_step"
    UNANSWERED = "no answer at the end"
    UNSETTLED = "check still violated"
    CHECK_ERROR = "error of a check"
    MISSING_WRITES = "writes not arrived"
    SLOW = "slow or failed requests"


class Excuse(BaseModel):
    """A cause that explains some symptoms, on some nodes, for some time."""

    name: str
    """The cause in general words, by which a search counts it."""
    sentence: str
    covers: list[Symptom]
    nodes: list[str]
    from_s: float = 0.0
    to_s: float | None = None
    """Null if the excuse lasts until the records are collected."""
    subjects: list[str] | None = None
    """The only units, systems or checks that it covers; null for all."""
    except_signals: list[str] = []
    verdict: Verdict = "pass"
    """What a failure becomes: `pass` if the cause explains it, `unknown` if the cause only may."""
    doubt: Doubt | None = None


class Judgement(BaseModel):
    """One conclusion of one rule. The verdict of a run is the gravest of its judgements."""

    rule: str = ""
    """The name of the rule's module; the judge fills it in."""
    verdict: Verdict
    summary: str = ""
    """One sentence. That of a `pass` is shown as a note, so a plain pass has none."""
    evidence: str = ""
    title: str = ""
    """The name of its test case in JUnit; empty if it belongs to the case of the whole run."""
    subject: str = ""
    """The unit, system or check that it is about."""
    nodes: list[str] = []
    at_s: float | None = None
    count: int = 1
    kinds: list[str] = []
    """The key of each `Kind` of its failure, the gravest first."""
    doubt: Doubt | None = None
    is_open: bool = False
    """Whether it is a note that a promise was not measured or is waived. A cell is then not checked."""
    symptom: Symptom | None = None
    signal: str | None = None
    excuse: Excuse | None = None
    part: Any = Field(default=None, exclude=True)
    """Its entry in another list of the results, such as a `JudgedCriterion`."""
    losses: list[Loss] = Field(default=[], exclude=True)
    """Its entries in the `losses` of the results."""

    @property
    def reason(self) -> str:
        """The summary, the excuse and the evidence as one text."""
        excuse = self.excuse.sentence if self.excuse else ""
        return " ".join(filter(None, [self.summary, excuse, self.evidence]))

    @property
    def is_note(self) -> bool:
        """Whether a reader should know it, although it prevents no pass."""
        return self.verdict == "pass" and bool(self.summary)


def gravest(verdicts: Iterable[Verdict]) -> Verdict:
    """Return the gravest of some verdicts; `pass` if there are none."""
    return min(verdicts, key=GRAVEST_FIRST.index, default="pass")


def undecided(summary: str, doubt: Doubt = Doubt.UNDECIDED) -> Judgement:
    """Return a judgement that prevents a pass."""
    return Judgement(verdict="unknown", summary=summary, doubt=doubt)


def note(summary: str, doubt: Doubt | None = None) -> Judgement:
    """Return a judgement that is shown with the verdict, but does not change it."""
    return Judgement(verdict="pass", summary=summary, doubt=doubt)


def left_open(summary: str) -> Judgement:
    """Return a note that a promise could not be measured in this run, or that the user has waived it."""
    return Judgement(verdict="pass", summary=summary, doubt=Doubt.NOT_CHECKED, is_open=True)


def of_part(part: Any, title: str, **fields: Any) -> Judgement:
    """Return the judgement of a part of the results that has its own `verdict` and `reason`."""
    doubt = Doubt.UNDECIDED if part.verdict == "unknown" else None
    summary = "" if part.verdict == "pass" else part.reason
    return Judgement(
        verdict=part.verdict, title=title, part=part, **{"summary": summary, "doubt": doubt, **fields}
    )
