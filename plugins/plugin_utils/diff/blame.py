# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the task behind a difference, among those that the change has made do something else. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from ..diagnosis.places import first_few, origin_line
from ..records.origins import Origin
from ..users_ansible.outcome import TaskResult
from .comparing import changed_files, changed_packages
from .difference import Difference
from .sight import FileSight, Sight


class _Rank(NamedTuple):
    """How likely a task is to have caused a difference. The tasks with the highest rank are shown."""

    has_changed_clue: bool
    has_clue: bool
    is_edited: bool


@dataclass(frozen=True)
class Blame:
    """What the tasks of the base and of the change have done. The change has `edited` some files."""

    base: Sequence[Sight]
    base_origins: Sequence[Origin]
    now: Sight
    origins: Sequence[Origin]
    tasks: Sequence[TaskResult]
    edited: Collection[str]
    on_fresh_hosts: bool = False
    """Then nearly all tasks change something, and one that is gone leaves a gap."""

    def explain(self, difference: Difference) -> Difference:
        """Return a difference with its likeliest tasks, before those that its diagnosis has named."""
        suspects = [one for host in difference.hosts for one in self._suspects(host, difference.clues)]
        best = max((rank for rank, _line in suspects), default=None)
        is_telling = best is not None and (best.has_clue or not difference.where)
        lines = [line for rank, line in suspects if rank == best and is_telling]
        return difference.model_copy(update={"where": first_few(lines or difference.where)})

    def _suspects(self, host: str, clues: Collection[str]) -> Iterator[tuple[_Rank, str]]:
        if host not in self.now.hosts:
            return
        files = changed_files(self.base, self.now, host)
        packages = changed_packages(self.base, self.now, host)
        before = {(one.verb, one.name): one for one in self.base_origins if one.host == host}
        own = [origin for origin in self.origins if origin.host == host]
        for origin in own:
            if origin.verb == "wrote" and origin.name in files:
                yield self._rank(origin, clues, self._words(origin)), origin_line(origin)
            elif origin.verb == "installed" and origin.name in packages:
                yield (
                    self._rank(origin, clues),
                    f"{origin_line(origin)}, which {_became(packages[origin.name])}",
                )
            elif (origin.verb, origin.name) not in before:
                yield self._rank(origin, clues), origin_line(origin)
        for task in self.tasks:
            is_edited = _file_of(task.place) in self.edited
            is_unexplained = task.host == host and all(origin.place != task.place for origin in own)
            if task.status == "changed" and is_unexplained and (is_edited or not self.on_fresh_hosts):
                has_clue = is_edited and any(clue in task.name.lower() for clue in clues)
                yield _Rank(has_clue, has_clue, is_edited), f"{task.place} ran {task.name!r}"
        present = {(origin.verb, origin.name) for origin in own}
        for key, origin in before.items():
            if key not in present and self.on_fresh_hosts:
                yield (
                    self._rank(origin, clues)._replace(is_edited=True),
                    f"only in the base, {origin_line(origin)}",
                )

    def _words(self, origin: Origin) -> tuple[set[str], set[str]]:
        """Return the words of a file in the base and now."""
        sights = (*self.base[:1], self.now)
        files = [
            sight.hosts[origin.host].files.get(origin.name) for sight in sights if origin.host in sight.hosts
        ]
        *before, now = (
            {*file.paths, *file.words} for file in (one or FileSight(checksum="") for one in files)
        )
        return set().union(*before), now

    def _rank(
        self, origin: Origin, clues: Collection[str], words: tuple[set[str], set[str]] | None = None
    ) -> _Rank:
        before, now = words or (set(), set())
        is_named = any(
            clue in origin.name for clue in clues if not clue.startswith("/") and not clue.isdecimal()
        )
        return _Rank(
            has_changed_clue=is_named or not (before ^ now).isdisjoint(clues),
            has_clue=is_named or not (before | now).isdisjoint(clues),
            is_edited=origin.source in self.edited or _file_of(origin.place) in self.edited,
        )


def _file_of(place: str) -> str:
    return place.rpartition(":")[0]


def _became(words: str) -> str:
    return f"went from {words.replace('→', 'to')}" if "→" in words else words
