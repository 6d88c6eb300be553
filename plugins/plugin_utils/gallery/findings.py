# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The findings of the gallery as they are written down, and the certificates of their scenarios."""

from __future__ import annotations

import json
from hashlib import sha256
from pathlib import Path

from ..inputs.fields import Strict
from ..inputs.source_file import read_source
from ..inputs.validation import parse_model
from ..records.results import Verdict
from ..strategy.findings.statistics import Tally
from ..system.systems import GALLERY_DIR


class Finding(Strict):
    """`gallery/SYSTEM/findings/SCENARIO.yml`. The scenario of the same name shows the finding."""

    system: str
    scenario: str
    title: str
    setting: str
    fault: str
    promised: str
    happened: str
    instead: str
    controls: dict[str, str]
    """What each other scenario changes; the first is the control."""
    needs: str = ""
    """A program without which the scenarios are skipped."""

    @property
    def scenarios(self) -> list[str]:
        """The finding's own scenario, then those of its controls."""
        return [self.scenario, *self.controls]

    def file(self, scenario: str) -> Path:
        """Return the file of one of the scenarios."""
        return GALLERY_DIR / self.system / "scenarios" / f"{scenario}.yml"

    def certificate_file(self, scenario: str) -> Path:
        """Return the file of a scenario's published certificate."""
        return GALLERY_DIR / self.system / "findings" / f"{scenario}.json"

    def checksum(self, scenario: str) -> str:
        """Return a checksum of a scenario's content, without its comments."""
        return sha256(json.dumps(read_source(self.file(scenario))[0], sort_keys=True).encode()).hexdigest()[
            :16
        ]


class CertifiedRun(Strict):
    """One run; `found` is its gravest anomaly, or else why it did not pass."""

    seed: int
    verdict: Verdict
    answered: int = 0
    kinds: dict[str, int] = {}  # noqa: RUF012
    found: str = ""


class Certificate(Strict):
    """All runs of one scenario, each after a reset."""

    checksum: str
    version: str = ""
    runs: list[CertifiedRun]

    @classmethod
    def read(cls, path: Path) -> Certificate:
        """Return the certificate in a file."""
        return cls.model_validate_json(path.read_bytes())

    @property
    def passed(self) -> int:
        """How many runs gave the result that the scenario states."""
        return sum(run.verdict == "pass" for run in self.runs)

    @property
    def interval(self) -> tuple[float, float]:
        """The 95 % interval of the share of such runs."""
        return Tally(self.passed, len(self.runs)).interval


def all_findings() -> list[Finding]:
    """Return the findings of all systems; raises InputError."""
    files = {path: read_source(path) for path in sorted(GALLERY_DIR.glob("*/findings/*.yml"))}
    return [
        parse_model(Finding, {**data, "system": path.parts[-3], "scenario": path.stem}, source)
        for path, (data, source) in files.items()
    ]
