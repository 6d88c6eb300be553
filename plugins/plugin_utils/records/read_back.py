# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the stores of a run's loads had afterwards, as in `read_back.json` (docs/reference/records.md)."""

from __future__ import annotations

from bisect import bisect_right
from pathlib import Path
from typing import Annotated

from pydantic import BaseModel, Field, TypeAdapter

from ...module_utils.linux.files import write_json

NAME = "read_back.json"
Stretch = Annotated[list[int], Field(min_length=2, max_length=2)]


class ReadBack(BaseModel):
    """The read of one table, key or queue. It is complete unless it has an `error`."""

    place: str
    generators: list[str]
    at_s: float
    """When the read began; a write that was acknowledged later need not be in it."""
    found: dict[str, list[Stretch]] = {}
    """For the prefix of each generator's values, the first and the last number of each stretch, in order."""
    error: str = ""
    left_behind: str = ""
    """Why the place was not removed."""

    def has(self, value: str) -> bool:
        """Return whether a value such as `PREFIX-NUMBER` was found."""
        prefix, _dash, number = value.partition("-")
        stretches = self.found.get(prefix, [])
        before = bisect_right(stretches, int(number), key=lambda stretch: stretch[0])
        return before > 0 and int(number) <= stretches[before - 1][1]


class Loss(BaseModel):
    """Acknowledged writes of one load that are gone, and followed each other closely."""

    load: str = ""
    """Its name under `loads` in `system.yml`."""
    count: int
    from_s: float
    to_s: float
    """When the first and the last were acknowledged."""
    first_value: str = ""

    @property
    def length_s(self) -> float:
        """The seconds that the writes span."""
        return round(self.to_s - self.from_s, 3)


_READS = TypeAdapter(list[ReadBack])


def read_reads(folder: Path) -> list[ReadBack]:
    """Return the reads of a run; none if it has no such record. Raises OSError or ValueError."""
    try:
        return _READS.validate_json((folder / NAME).read_bytes())
    except FileNotFoundError:
        return []


def write_reads(folder: Path, reads: list[ReadBack]) -> None:
    """Replace the record of a run."""
    write_json(folder / NAME, _READS.dump_python(reads, exclude_defaults=True))
