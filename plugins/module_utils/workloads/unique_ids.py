# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Unique ids: ask for new ones."""

from __future__ import annotations

from typing import Any

from ..workload import Workload, checks_of


class UniqueIds(Workload):
    """Each key is a source of ids.

    - `new_id`: takes null; returns an integer or a text that the source has never returned before
    """

    mix = {"new_id": 1.0}
    read_only = frozenset()
    returns_value = returns_plain = frozenset({"new_id"})
    ignores = frozenset({"final_read_timeout"})
    can_be_chained = True
    can_be_revisited = True
    criteria = {"unique-ids": "Sources that returned an id twice. Unknown if there was no id."}

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Ask for an id."""
        return f, None

    def final_reads(self) -> list[tuple[str, ...]]:
        """Return nothing: ids cannot be read."""
        return []

    def probe_write(self, number: int) -> tuple[str, Any]:
        """Ask for an id."""
        return "new_id", None

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        return {"unique-ids": checks_of("unique_ids").check_unique_ids}


WORKLOAD = UniqueIds
