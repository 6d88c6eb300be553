# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`rehearsal.json`: what the controller has found in a rehearsal (docs/reference/rehearsals.md)."""

from __future__ import annotations

from enum import StrEnum
from pathlib import Path
from typing import Annotated

from pydantic import AfterValidator, BaseModel, Field, FiniteFloat

from ...module_utils.linux.files import write_json
from ..inputs.known_secrets import known_secrets
from ..inputs.printable import printable

NAME = "rehearsal.json"
MAX_ITEMS = 1000
Sentence = Annotated[str, AfterValidator(lambda text: printable(text, 400))]
Sentences = Annotated[list[Sentence], Field(max_length=8)]


class Status(StrEnum):
    """What has come of one item."""

    PASSED = "passed"
    FAILED = "failed"
    NOT_CHECKED = "not checked"
    """The twin cannot judge it. It fails nothing, but the cell has not passed either."""
    UNDECIDED = "undecided"
    """It has gone wrong in a way that the judge's other rules decide on. It prevents a pass."""
    LISTED = "listed"
    """It is no part of the test."""


class Item(BaseModel):
    """One job, one certificate, or one step of a replacement. A failed one is a finding of some `kind`."""

    name: Sentence
    status: Status
    sentence: Sentence
    hosts: list[str] = []
    kind: str = ""
    title: Sentence = ""
    why: Sentences = []
    log: Sentence = ""
    where: Sentences = []
    periods_s: list[tuple[FiniteFloat, FiniteFloat]] = []
    """When it ran."""


class RanJob(BaseModel):
    """When a scheduled job ran on one host, and which tasks are behind it."""

    name: Sentence
    host: str
    from_s: FiniteFloat
    to_s: FiniteFloat
    where: Sentences = []


class Rehearsal(BaseModel):
    """The rehearsal of one fault. It has no `to_s` if the controller has died meanwhile."""

    fault: str
    from_s: FiniteFloat
    to_s: FiniteFloat | None = None
    problem: Sentence = ""
    """Why it has not been carried out."""
    items: Annotated[list[Item], Field(max_length=MAX_ITEMS)] = []
    jobs: Annotated[list[RanJob], Field(max_length=MAX_ITEMS)] = []
    """Each run of a job, also in a renewal of certificates. They explain what has failed meanwhile."""
    words: Sentence = ""
    """Its result for a cell of the grid, such as `7 ran, 1 not checked`."""
    replaced_s: FiniteFloat | None = None
    """When a host lost its disk."""
    unsaved_s: tuple[FiniteFloat, FiniteFloat] | None = None
    """From the start of a backup to the end of its restore. The writes of that period may be lost."""
    left_out: list[str] = []
    """The new host, if it has not rejoined its peers. Its item says why, and the others are judged."""
    lacks_host: bool = False
    """Whether the twin has kept a host without peers from being set up, so that the site cannot be judged."""
    took_site_down: bool = False
    """Whether it has caused an outage on purpose. Its items then say all that is judged."""

    def having(self, *statuses: Status) -> list[Item]:
        """Return the items with one of these statuses."""
        return [item for item in self.items if item.status in statuses]

    @classmethod
    def read(cls, folder: Path, problems: list[str] | None = None) -> Rehearsal | None:
        """Return the record of a run, if it has one; damage is added to `problems`."""
        try:
            return cls.model_validate_json((folder / NAME).read_bytes())
        except FileNotFoundError:
            return None
        except OSError, ValueError:
            if problems is not None:
                problems.append(f"{NAME} cannot be read.")
            return None

    def write(self, folder: Path) -> None:
        """Replace the record of a run."""
        write_json(
            folder / NAME, known_secrets().hide_in_data(self.model_dump(mode="json", exclude_defaults=True))
        )


def left_out_of(folder: Path) -> list[str]:
    """Return the host that a run has replaced, if that host has not rejoined its peers."""
    rehearsal = Rehearsal.read(folder)
    return rehearsal.left_out if rehearsal else []
