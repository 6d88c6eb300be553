# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Give an episode a fresh start in a twin that has no reset steps."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, Protocol

from ...module_utils.lab.command import LabError
from ..inputs.printable import printable
from ..strategy.outcome import LONGEST_SENTENCE, REDEPLOYED


class DeployedSite(Protocol):
    """What a campaign needs of a twin's `Restorer`."""

    def restore(self, interrupted: Callable[[], bool]) -> str:
        """Return to the deployed state; returns why the playbooks must run. Raises LabError or OSError."""

    def await_health(self, interrupted: Callable[[], bool]) -> str:
        """Wait for the site after its playbooks have run again; returns why it is not healthy."""


class TwinReset:
    """The resets of one lab: a restore, and then the playbooks if the site is still not healthy.

    A restore cannot ask the named checks. If these refuse the episode after it, the lab calls `distrust`, and
    the next reset runs the playbooks. Whenever they have run, the episode gets a remark.
    """

    def __init__(
        self,
        site: DeployedSite,
        run_playbooks: Callable[[str, Mapping[str, Any]], None],
        interrupted: Callable[[], bool],
    ):
        self._site = site
        self._run_playbooks = run_playbooks
        self._interrupted = interrupted
        self._doubt = ""
        self._remarks: dict[str, str] = {}
        self.is_only_restored = False
        """Whether the present episode has followed a restore, and no run of the playbooks."""
        self.is_last = False
        """Set for the reset at the end of a campaign, which no interrupt cuts short."""

    def reset(self, system: str, options: Mapping[str, Any]) -> list[str]:
        """Bring the site back, with these role variables if it is deployed again; returns the problems."""
        reason = self._doubt
        self._doubt = ""
        try:
            reason = reason or self._site.restore(self._must_stop)
        except (LabError, OSError) as error:
            return [f"the deployed state was not restored: {printable(error)}"]
        self.is_only_restored = not reason
        if not reason:
            return []
        if self._must_stop():
            return ["it was interrupted"]
        self._remarks = {REDEPLOYED: printable(f"{reason.removesuffix('.')}.", LONGEST_SENTENCE)}
        self._run_playbooks(system, options)
        return self.await_health()

    def await_health(self) -> list[str]:
        """Wait for a site that was just deployed; returns the problems."""
        self.is_only_restored = False
        problem = self._site.await_health(self._must_stop)
        return [problem] if problem else []

    def distrust(self, refusal: str) -> None:
        """Let the next reset run the playbooks, as the restored site has refused an episode."""
        self._doubt = f"the restored site is not ready: {refusal}"

    def take_remarks(self) -> dict[str, str]:
        """Return the remark for the episode that has just ended, if it needs one."""
        remarks = self._remarks
        self._remarks = {}
        self.is_only_restored = False
        return remarks

    def _must_stop(self) -> bool:
        return not self.is_last and self._interrupted()
