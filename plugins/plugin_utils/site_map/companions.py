# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Whether each unit still has its companions: the programs that start with it, beside its main one. Pure.

They are no part of `wholeness`: a site serves without them, so no reset and no episode waits for one.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ...module_utils.services import PeerGroup, short_name
from ...module_utils.words import listed
from ..records.site_map import SiteMap, UnitPrograms
from .wholeness import differences, stopped_units

LASTING_S = 30.0
"""A companion must have run for so long in the healthy site. One that ends sooner is a step of the start."""
BACK_S = 3.0
"""It is back once it has run for so long, as one that fails in its start is there for a moment too."""


class MissingProgram(NamedTuple):
    """A companion that fewer hosts of a group have than before. `nodes` had it, and lack it now."""

    group: PeerGroup
    program: str
    nodes: list[str]

    @property
    def name(self) -> str:
        """Its key in `accepted_differences`."""
        return f"{self.group.name}:{self.program}"

    @property
    def words(self) -> str:
        """The lack as a clause."""
        unit = short_name(self.group.name.rpartition("/")[2])
        return f"{unit} on {listed(self.nodes)} runs without {self.program}, which had started with it"

    def accepted_by(self, accepted: Mapping[str, str]) -> str:
        """Return the user's reason for it; empty if there is none."""
        return accepted.get(self.name) or accepted.get(self.group.name, "")


def programs_on(site_map: SiteMap, node: str, unit: str) -> UnitPrograms:
    """Return the programs of a unit; none if it is down, or its host has not told them."""
    return site_map.programs.get(node, {}).get(unit, UnitPrograms())


def missing_programs(
    baseline: SiteMap, now: SiteMap, groups: Sequence[PeerGroup], back_s: float = BACK_S
) -> Iterator[MissingProgram]:
    """Yield the companions that a site lacks, except in units that are down or lack a port or a link."""
    for group in groups:
        having: dict[str, list[str]] = {}
        for node in group.nodes:
            for program, age_s in programs_on(baseline, node, group.unit).companions.items():
                if age_s >= LASTING_S:
                    having.setdefault(program, []).append(node)
        is_known = all(node in now.programs for node in group.nodes)
        if not (having and is_known) or stopped_units(now, [group]) or differences(baseline, now, [group]):
            continue
        for program, nodes in having.items():
            ages_s = {node: _ages_s(baseline, now, node, group.unit, program) for node in group.nodes}
            back = [node for node, own in ages_s.items() if any(age_s >= back_s for age_s in own)]
            if len(back) < len(nodes):
                yield MissingProgram(group, program, [node for node in nodes if node not in back])


def _ages_s(baseline: SiteMap, now: SiteMap, node: str, unit: str, program: str) -> Iterator[float]:
    """Yield the age of a unit's program, and that in each unit of its host which has taken it over.

    A shared daemon, such as Erlang's epmd, runs in whichever unit has needed it first.
    """
    for other, own in now.programs[node].items():
        if program in own.running and (
            other == unit or program not in programs_on(baseline, node, other).running
        ):
            yield own.running[program]


def _confirmed_ages(baseline: SiteMap, later: SiteMap) -> Iterator[tuple[str, str, str, float]]:
    """Yield the host, the unit, the name and the later age of each companion that is not known to last."""
    for node, units in baseline.programs.items():
        for unit, own in units.items():
            ages_s = programs_on(later, node, unit).companions
            for program, age_s in own.companions.items():
                if age_s < LASTING_S and program in ages_s:
                    yield node, unit, program, ages_s[program]


def with_later_ages(baseline: SiteMap, later: SiteMap) -> SiteMap:
    """Return a baseline whose young companions have their ages in a later map of the healthy site."""
    aged = baseline.model_copy(deep=True)
    for node, unit, program, age_s in _confirmed_ages(baseline, later):
        aged.programs[node][unit].companions[program] = age_s
    return aged


def time_to_last_s(baseline: SiteMap, now: SiteMap) -> float:
    """Return after what time each young companion of a baseline has either ended or lasted."""
    return max([0.0, *(LASTING_S - age_s for *_place, age_s in _confirmed_ages(baseline, now))])
