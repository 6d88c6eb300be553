# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A fault that is aimed at the active or the standby host of a unit has hit that host."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import Doubt, Judgement, note, undecided
from ...site_map.roles import has_lost_role
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each role that had moved before the first fault, and who took over in a cut."""
    maps = evidence.records.maps
    site = evidence.plan.site
    if not (evidence.is_whole and site.roles):
        return
    if not (maps and maps.at_fault):
        yield undecided("The roles were not looked at before the first fault.", Doubt.NO_ROLE)
        return
    for planned in site.roles.values():
        if has_lost_role(maps.at_fault, site.group(planned.group), planned.role, planned.node):
            yield undecided(
                f"The plan takes {planned.node} for the {planned.role} host of {planned.group}, "
                "but it was not at the first fault.",
                Doubt.NO_ROLE,
            )
    if maps.takeover and maps.takeover.host:
        yield note(f"{maps.takeover.host} took over after {maps.takeover.after_s:.0f} s.")
    elif maps.takeover:
        yield note(f"No host took over within {maps.takeover.after_s:.0f} s.")
