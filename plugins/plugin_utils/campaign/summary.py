# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The results of a campaign, as in `campaign.json`, and their verdict."""

from __future__ import annotations

import hashlib
import json
import re
from pathlib import Path
from typing import Annotated

from pydantic import BaseModel, Field, ValidationError

from ...module_utils.record_format import FORMAT, require_known_format
from ..inputs.exit_status import ExitStatus
from ..inputs.validation import InputError, problems_of
from ..records.results import Verdict
from ..records.run_records import write_json
from .campaign import Campaign, Totals
from .fault_plan import FaultPlan
from .finding import Finding
from .outcome import NO_ANSWER, title_of
from .space import Space
from .statistics import Tally

NAME = "campaign.json"
Slug = Annotated[str, Field(pattern=r"^[a-z0-9][a-z0-9_-]*$")]


def slug(text: str) -> str:
    """Return a text as a part of a file's name."""
    return re.sub(r"[^a-z0-9_]+", "-", text.lower())[:50].strip("-_") or "unnamed"


def checksum(value: object) -> str:
    """Return a short checksum of plain data."""
    with_text_keys = json.loads(json.dumps(value, default=str))
    return hashlib.sha256(json.dumps(with_text_keys, sort_keys=True).encode()).hexdigest()[:8]


def records_name(kind: str, plan: FaultPlan) -> str:
    """Return the name of the folder with one run in which a plan showed a failure."""
    return f"{slug(title_of(kind))}-{checksum([kind, plan])}"


class CertifiedFault(BaseModel):
    """A fault of a finding's plan, and the runs `without` it."""

    id: str
    words: str
    at_s: float
    for_s: float
    without: Tally


class Certificate(BaseModel):
    """A finding; `rate` has the fresh runs of its plan, `retried` those that came before shrinking."""

    kind: str
    sentence: str
    first_s: float
    seen: int
    retried: Tally
    drawn_faults: int
    is_shrunk: bool
    is_complete: bool
    duration_s: float
    faults: list[CertifiedFault]
    rate: Tally
    default_timers: Tally | None
    stretch: float
    records: Slug
    file: str = ""

    @property
    def name(self) -> str:
        """Its kind, as a part of a file's name."""
        return slug(title_of(self.kind))

    def needs(self, fault: CertifiedFault) -> bool:
        """Return whether the plan certainly fails less often without a fault."""
        return fault.without.interval[1] < self.rate.interval[0]


class Summary(BaseModel):
    """A campaign, or the merged `shards` of one; `inputs` has the checksums of what must not change."""

    run: str
    scenario: Slug
    title: str
    seed: int
    inputs: dict[str, str]
    shards: list[int]
    of_shards: int
    budget_s: float
    inventory: str = ""
    """The option that commands need for it."""
    spent_s: float = 0.0
    variants: list[str] = []
    max_faults: int = 1
    notes: list[str] = []
    totals: Totals = Totals()
    findings: list[Certificate] = []
    ended_early: str = "The campaign was killed, or is still running."
    early_status: ExitStatus = ExitStatus.VERDICT_UNKNOWN

    @property
    def verdict(self) -> Verdict:
        """Any finding fails it; it passes if it ran to its end and most of its episodes passed."""
        if self.findings:
            return "fail"
        return "pass" if not self.ended_early and 2 * self.totals.passed > self.totals.searched else "unknown"

    @property
    def status(self) -> ExitStatus:
        """The exit status."""
        return {"pass": ExitStatus.PASS, "fail": ExitStatus.VERDICT_FAIL}.get(self.verdict, self.early_status)

    @classmethod
    def read(cls, folder: Path) -> Summary:
        """Read the file of a campaign; raises InputError."""
        try:
            data = json.loads((folder / NAME).read_bytes())
            require_known_format(data, NAME)
            return cls.model_validate(data)
        except ValidationError as error:
            raise InputError([f"{folder / NAME}: {problems_of(cls, error)[0]}"]) from None
        except (OSError, ValueError) as error:
            raise InputError([f"{folder / NAME}: cannot be read: {error}"]) from None

    def write(self, folder: Path) -> None:
        """Write the file of a campaign."""
        write_json(folder / NAME, {"format": FORMAT, "verdict": self.verdict, **self.model_dump(mode="json")})


def certificates(campaign: Campaign) -> list[Certificate]:
    """Return the findings so far; a system that stops answering is one only if it does so again and again."""
    findings = (_certificate(finding, campaign.space) for finding in campaign.findings.values())
    return [
        each for each in findings if each.kind != NO_ANSWER or each.retried.failed + each.rate.failed >= 2
    ]


def _certificate(finding: Finding, space: Space) -> Certificate:
    plan, shrinker, retries = finding.plan, finding.shrinker, list(map(finding.confirmed, finding.witnesses))
    faults = [
        CertifiedFault(
            id=fault.id, words=space.words(fault), at_s=fault.at_ms / 1000, for_s=fault.for_ms / 1000,
            without=finding.certified(fault.number),
        )
        for fault in plan.faults
    ]  # fmt: skip
    return Certificate(
        kind=finding.kind, sentence=finding.sentences[plan], first_s=finding.first_s, seen=finding.seen,
        retried=Tally(sum(each.failed for each in retries), sum(each.runs for each in retries)),
        drawn_faults=len((finding.witnesses[0] if shrinker else plan).faults),
        is_shrunk=finding.is_shrunk, is_complete=not any(finding.wanted()),
        duration_s=plan.duration_ms / 1000, faults=faults, rate=finding.certified(),
        default_timers=finding.at_default_timers, stretch=space.stretch(plan),
        records=records_name(finding.kind, plan),
    )  # fmt: skip
