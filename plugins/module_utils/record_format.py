# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The format that stored records state: those of runs, suites, pipelines, labs and nodes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .mistake import Mistake
from .values import quoted

# Increase this when an earlier release would misread a record, and add a step in plugin_utils/migrations.
FORMAT = 2
# The same for campaigns, their episodes and their findings, which began with format 2.
CAMPAIGN_FORMAT = 19


class UnknownFormat(ValueError):
    """A record has a format that this release cannot read; `mistake` says so without the record's name."""

    def __init__(self, name: object, mistake: Mistake):
        super().__init__(name, mistake)
        self.name = name
        self.mistake = mistake

    def __str__(self) -> str:
        return f"{self.name}: {self.mistake}"


def require_known_format(record: Any, name: object, newest: int = FORMAT) -> None:
    """Raise UnknownFormat unless this release can read a record; releases before 0.3.0 stated no format."""
    given = record.get("format", newest) if isinstance(record, Mapping) else newest
    if type(given) is not int or not 1 <= given <= newest:
        hint = "; a newer release wrote it, so use that one" if type(given) is int and given > newest else ""
        raise UnknownFormat(name, Mistake("format", given=quoted(given), allowed=f"1 to {newest}{hint}"))
