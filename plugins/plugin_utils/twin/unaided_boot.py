# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a twin lacks after all its hosts have booted, and nothing has helped them. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ...module_utils.services import PeerGroup, short_name
from ...module_utils.words import listed
from ..records.judgement import LOAD_FAILS, NOT_FULLY_RECOVERED, PROGRAM_MISSING, SERVER_DOWN
from ..records.site_map import SiteMap
from ..site_map.companions import missing_programs, programs_on
from ..site_map.wholeness import differences, stopped_units
from .deployed_state import DeployedState

LATE_START_S = 20.0
"""How long after a boot a script may still start a unit that systemd does not, or a program of its unit."""
FIREWALL = "firewall"
"""The part that is missing if a boot has opened a port."""


class BootLack(NamedTuple):
    """A missing unit, program, port, link, address or firewall. `kind` is how a run would fail."""

    part: str
    """Its name, which is the same after every boot."""
    kind: str
    words: str
    group: PeerGroup | None = None
    nodes: Sequence[str] = ()
    is_abandoned: bool = False
    """Whether it is a unit or a program that nothing will start, however long one waits."""
    program: str = ""


def boot_lacks(
    state: DeployedState, now: SiteMap, groups: Sequence[PeerGroup], accepted: Mapping[str, str]
) -> list[BootLack]:
    """Return what the site lacks. The ports and links of a unit that is down are left out."""
    stopped = stopped_units(now, groups)
    lacks = []
    for group in groups:
        if nodes := [node for node in group.nodes if (node, group.unit) in stopped]:
            words = f"{short_name(group.unit)} does not run on {listed(nodes)}"
            is_abandoned = all(group.unit in now.abandoned.get(node, ()) for node in nodes)
            lacks.append(BootLack(group.name, SERVER_DOWN, words, group, nodes, is_abandoned))
    down = [lack.group for lack in lacks]
    for difference in differences(state.site_map or SiteMap(), now, groups):
        if difference.group not in down and not difference.accepted_by(accepted):
            lacks.append(
                BootLack(
                    difference.name, NOT_FULLY_RECOVERED, difference.words, difference.group, difference.nodes
                )
            )
    # An address has no holder while the units behind it are down, so it would only repeat those.
    for address in state.floating_addresses if not lacks else ():
        if not now.holders.get(address):
            lacks.append(BootLack(address, LOAD_FAILS, f"no host has the floating address {address}"))
    return lacks


def program_lacks(
    state: DeployedState, now: SiteMap, groups: Sequence[PeerGroup], accepted: Mapping[str, str]
) -> Iterator[BootLack]:
    """Yield the programs that should have started with their units."""
    for one in missing_programs(state.site_map or SiteMap(), now, groups):
        if not one.accepted_by(accepted):
            is_late = all(programs_on(now, node, one.group.unit).age_s >= LATE_START_S for node in one.nodes)
            yield BootLack(one.name, PROGRAM_MISSING, one.words, one.group, one.nodes, is_late, one.program)
