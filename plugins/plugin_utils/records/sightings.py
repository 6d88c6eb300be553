# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the named checks have seen: `checks.jsonl`, the ledger and the logs (docs/reference/records.md)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BaseModel, FiniteFloat, PositiveInt, ValidationError

from ...module_utils.checks.sighting import EVENT, FOUND, MOST_OUTPUT, NOTHING, SOMETIMES
from ..inputs.printable import printable
from .log_errors import log_errors
from .plan import Plan
from .read_back import Stretches

CHECKS = "checks.jsonl"
"""Has what the controller asked before and after the load."""
BEFORE, DURING, AFTER = "before", "during", "after"
ASKED = {"event": "asked"}
"""The last line of that file."""


def _lines(text: str) -> str:
    return "\n".join(
        printable(line, MOST_OUTPUT) for line in text[: 2 * MOST_OUTPUT].expandtabs().splitlines()
    )


class Seen(BaseModel):
    """A sighting (`module_utils/checks/sighting.py`) with its place and time, and with printable texts."""

    name: Annotated[str, AfterValidator(lambda name: printable(name, 200))]
    rule: Literal["always", "eventually", "sometimes"]
    result: Literal["found", "nothing", "unable", "unreached", "undecided"]
    output: Annotated[str, AfterValidator(_lines)] = ""
    size: int = 0
    may_be_violation: bool = False
    missing: Stretches | None = None
    times: PositiveInt = 1
    node: Annotated[str, AfterValidator(printable)]
    phase: str = DURING
    t_s: FiniteFloat = 0.0

    @property
    def start(self) -> str:
        """The start of the output, on one line."""
        return printable(" / ".join(filter(None, self.output.splitlines())), 200)


def read_sightings(
    folder: Path, plan: Plan, entries: Sequence[Mapping[str, Any]], problems: list[str]
) -> list[Seen]:
    """Return the sightings in the logs, and among the `entries` of the ledger and of `checks.jsonl`."""
    sightings = []
    for entry in (
        *(each for each in entries if each.get("event") == EVENT),
        *_in_logs(folder, plan, problems),
    ):
        try:
            sightings.append(Seen.model_validate(entry))
        except ValidationError:
            problems.append("The record of a check has an unexpected structure.")
    if ASKED not in entries:
        problems.append("The checks were not asked to the end.")
    ended = [each.get("node") for each in entries if each.get("event") == "end"]
    problems += [
        f"{node} did not watch its checks to the end." for node in plan.asking_hosts if node not in ended
    ]
    return sightings


def _in_logs(folder: Path, plan: Plan, problems: list[str]) -> Iterator[dict[str, Any]]:
    for check in (each for each in plan.checks.named if each.log):
        logs = plan.logs.model_copy(update={"nodes": check.nodes, "errors": [check.log]})
        line = next(iter(log_errors(folder, logs, problems, only_messages=True)), None)
        result = {"result": FOUND, "node": line["node"], "output": line["text"]} if line else {}
        yield {"name": check.name, "rule": SOMETIMES, "result": NOTHING, "node": "", **result}
