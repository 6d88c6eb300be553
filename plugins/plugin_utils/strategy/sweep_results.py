# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The crash points of a campaign, and what became of each. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Annotated

from pydantic import AfterValidator, BaseModel

from ...module_utils.values import choice
from ...module_utils.words import counted, listed
from .limits import MOST, Count
from .scenes import ROLES

SHOWN_NOTES = 3


class PointResult(BaseModel):
    """A point in one role: the judged episodes that `tried` it, and those in which it was `unreached`."""

    point: str
    role: Annotated[str, AfterValidator(choice(*ROLES))]
    action: str = ""
    tried: Count = 0
    failed: Count = 0
    unreached: Count = 0

    @property
    def words(self) -> str:
        """What became of the point."""
        if self.tried:
            return f"{self.failed} of {self.tried} failed" if self.failed else f"{self.tried} passed"
        return "not reached" if self.unreached else "not tried"


class SweepResults(BaseModel):
    """`unlisted` are the scenes that were not traced; `notes` say what the tracers could not see."""

    points: list[PointResult] = []
    unlisted: list[str] = []
    notes: list[str] = []

    @property
    def roles(self) -> list[str]:
        """The roles that have points."""
        return [role for role in ROLES if any(each.role == role for each in self.points)]

    @property
    def table(self) -> dict[str, dict[str, PointResult]]:
        """The results by point and role, in the order of the files."""
        table: dict[str, dict[str, PointResult]] = {}
        for each in sorted(self.points, key=lambda each: each.point.split()[1:2]):
            table.setdefault(each.point, {})[each.role] = each
        return table

    @property
    def headline(self) -> str:
        """How many points were tried in any role; empty if none was listed."""
        tried = {each.point for each in self.points if each.tried}
        unreached = {each.point for each in self.points if each.unreached} - tried
        line = f"{len(tried)} of {counted(len(self.table), 'crash point')} tried"
        return (line + f", {len(unreached)} not reached" * bool(unreached)) * bool(self.points)

    def gaps(self) -> Iterator[str]:
        """Yield a sentence for whatever the list of points lacks."""
        if self.unlisted:
            scenes = f" for {listed(self.unlisted)}" * bool(self.points)
            yield f"No crash points were listed{scenes}: there was no time, or an action failed."
        yield from (f"The crash points are incomplete: {note}." for note in self.notes[:SHOWN_NOTES])

    @classmethod
    def merged(cls, shards: Sequence[SweepResults]) -> SweepResults:
        """Return the sum of some shards' results."""
        points: dict[tuple[str, str], PointResult] = {}
        for each in (each for shard in shards for each in shard.points):
            empty = PointResult(point=each.point, role=each.role, action=each.action)
            total = points.setdefault((each.role, each.point), empty)
            for count in ("tried", "failed", "unreached"):
                setattr(total, count, min(getattr(total, count) + getattr(each, count), MOST))
        return cls(
            points=list(points.values()),
            unlisted=sorted(set.intersection(*(set(shard.unlisted) for shard in shards))),
            notes=sorted({note for shard in shards for note in shard.notes}),
        )
