# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Before a deployment, take from a twin what a run or an unfinished deployment has left on it."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence

from ...module_utils.containers.deployed_disks import DeployedDisks
from ...module_utils.lab.cgroup import Limits
from ...module_utils.lab.command import LabError
from ...module_utils.lab.paths import LabPaths
from ..twin import unfinished, wear
from ..twin.deployed_state import DeployedState
from ..twin.restoring import UNFINISHED

AFTER_RUN = "a run may have changed them"


def reason_to_return(lab: LabPaths, names: Sequence[str], checksum: str, is_reset: bool) -> str:
    """Return why the hosts must first return to their last good state; empty if they need not.

    A twin that a campaign or a repair deploys `is_reset` already, if it can be.
    """
    earlier = unfinished.Unfinished.read(lab.home)
    if earlier and (reason := earlier.reason_to_start_over(checksum)):
        return reason
    state = DeployedState.read(lab.home)
    has_copies = state is not None and not state.without_disks
    return AFTER_RUN if has_copies and not is_reset and wear.has_had_run(lab, names) else ""


def return_to_good_state(
    lab: LabPaths, limits: Mapping[str, Limits], checksum: str, before: Callable[[Sequence[str]], None]
) -> bool:
    """Boot each host from its deployed disk, or else from the one before its first playbook.

    `before` gets the hosts while they still run. Returns whether they have such disks; raises LabError.
    """
    earlier = unfinished.Unfinished.read(lab.home)
    state = DeployedState.read(lab.home)
    disks = DeployedDisks(lab, limits)
    if state is None:  # a kill may have left copies of some hosts
        disks.discard()
    names = disks.with_good_state()
    if not names:
        # The playbooks of a complete deployment change nothing, so they can lose nothing.
        is_repeat = earlier and state and earlier.checksum == state.checksum
        if earlier and (earlier.was_interrupted or earlier.lost) and not is_repeat:
            raise LabError(
                f"The hosts have no copy to return to, and {earlier.reason_to_start_over(checksum)}. "
                f"{unfinished.FRESH_START}"
            )
        return False
    before(names)
    unfinished.remember(lab.home, unfinished.Unfinished(was_interrupted=True))
    wear.note_use(lab)
    if state:
        (lab.home / UNFINISHED).touch()
    DeployedDisks(lab, names).restore(limits)
    wear.note_good_state(lab)
    unfinished.remember(lab.home, unfinished.Unfinished(checksum=checksum))
    return True
