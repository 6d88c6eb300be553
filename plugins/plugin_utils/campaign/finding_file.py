# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Write a finding into `findings/`, which people commit: its scenario without secrets, and its report."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import shutil
from collections.abc import Collection
from pathlib import Path
from typing import Any

from pydantic import BaseModel, ValidationError

from ...module_utils.linux.files import write_text
from ...module_utils.mistake import Mistake
from ...module_utils.record_format import CAMPAIGN_FORMAT
from ..inputs.printable import printable
from ..inputs.source_file import read_source
from ..inputs.validation import InputError, problems_of
from ..migrations.findings import migrate_episode_scenario
from ..records.kind import Kind
from ..records.plan import Plan
from ..system.systems import read_system
from .episode import scenario_text
from .finding_secrets import with_secret_variables
from .finding_words import plan_words, rate_words
from .summary import RECORDS, Certificate, Summary


class _Scenario(BaseModel):
    """The keys that writing a finding depends on; running the finding checks the rest."""

    system: str
    conditions: list[dict[str, Any]] = []


def read_scenario(records: Path, plan: Plan | None = None) -> dict[str, Any]:
    """Return the scenario of an episode; raises InputError."""
    data, source = read_source(records / "scenario.yml")
    try:
        _Scenario.model_validate_json(json.dumps(data, default=str, skipkeys=True))
        return migrate_episode_scenario(data, plan)
    except ValidationError as error:
        raise source.refused(problems_of(_Scenario, error)) from None
    except ValueError as error:  # such as a number with thousands of digits
        raise source.refused(Mistake(reason=f"holds a value that cannot be read: {error}")) from None


def write_finding(finding: Certificate, summary: Summary, folder: Path, findings_dir: Path) -> None:
    """Write the scenario and the report of a failing run, and complete the finding."""
    records = folder / RECORDS / finding.records
    hits = [tuple(hit) for hit in finding.cause or ()]
    cause = f" by {finding.named_cause or hits!r}" if finding.is_further else ""
    mark = f"# {finding.kind!r}{cause}, found by {summary.run!r}\n"
    path = _own_path(findings_dir, f"{summary.scenario}-{finding.name}", mark)
    scenario = read_scenario(records, _plan(records))
    cleaned = with_secret_variables(scenario, summary.scenario, _declared(scenario["system"]))
    finding.secrets = cleaned.advice
    rate = finding.rate
    about = {
        "name": printable(f"{scenario['system']}: {Kind.read(finding.kind).title}", 100),
        "description": f"Failed in {rate_words(rate)} with {plan_words(finding)}.",
        "finding": {
            "format": CAMPAIGN_FORMAT,
            "kind": finding.kind,
            "failed": rate.failed,
            "runs": rate.runs,
        },
    }
    findings_dir.mkdir(parents=True, exist_ok=True)
    comments = "".join(f"# Secret: {line}\n" for line in finding.secrets)
    write_text(path, mark + comments + scenario_text(about | cleaned.scenario | about))
    if (records / "report.html").exists() and not cleaned.has_secret:  # the page may repeat it
        shutil.copyfile(records / "report.html", path.with_suffix(".html"))
    finding.file = os.path.relpath(path)


def _plan(records: Path) -> Plan | None:
    """Return the plan of an episode; a shard whose plan is damaged still gives its finding."""
    with contextlib.suppress(InputError):
        return Plan.read(records)
    return None


def _own_path(findings_dir: Path, name: str, mark: str) -> Path:
    """Return the file that starts with a finding's mark, or a free one: no other file is ever replaced."""
    endings = itertools.chain([""], (f"-{number}" for number in itertools.count(2)))
    paths = (findings_dir / f"{name}{ending}.yml" for ending in endings)
    return next(each for each in paths if not each.exists() or each.read_bytes().startswith(mark.encode()))


def _declared(system: str) -> Collection[str]:
    """Return the client options whose values `system.yml` lists; a merge may run without that file."""
    with contextlib.suppress(InputError):
        return read_system(system).client_options
    return ()
