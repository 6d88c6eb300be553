# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Give an episode a fresh start in a twin that has no reset steps."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any, Protocol

from ..inputs.printable import printable
from ..strategy.grid.grid_results import FAILURES_TO_BREAK
from ..strategy.grid.resets import ColdStart
from ..strategy.outcome import LONGEST_SENTENCE, REDEPLOYED, Outcome
from ..twin.deployed_state import Lack
from ..twin.restoring import NOT_HEALTHY
from .turns import taking_turn

INTERRUPTED = "it was interrupted"


class DeployedSite(Protocol):
    """What a campaign needs of a twin's `Restorer`."""

    def is_current(self) -> bool:
        """Return whether the deployed state is that of the present repository."""

    def switch_off(self) -> None:
        """End the hosts, if they can boot from their deployed disks. Raises LabError or OSError."""

    def boot(self) -> str:
        """Boot from the deployed disks; returns why there are none. Raises LabError or OSError."""

    def await_deployed(self, interrupted: Callable[[], bool]) -> Lack | None:
        """Wait until a site that has booted is as it was deployed; returns what it still lacks."""

    def await_health(self, interrupted: Callable[[], bool]) -> str:
        """Wait for the site after its playbooks have run again; returns why it is not healthy."""

    def serves(self, interrupted: Callable[[], bool]) -> bool:
        """Return whether the load succeeds soon."""


class SharedBoots:
    """The cold starts of all labs of a campaign, which their processes count in a shared `folder`."""

    def __init__(self, folder: Path):
        self._failed = folder / "failed-cold-starts"
        self._survived = folder / "survived-cold-start"

    def forget(self) -> None:
        """Drop the counts that a killed campaign has left."""
        self._failed.unlink(missing_ok=True)
        self._survived.unlink(missing_ok=True)

    def note(self, has_failed: bool) -> None:
        """Count one cold start."""
        with (self._failed if has_failed else self._survived).open("a", encoding="ascii") as file:
            file.write(".")

    @property
    def failures_in_a_row(self) -> int:
        """How many have failed, unless the site has survived any."""
        if self._survived.exists() or not self._failed.exists():
            return 0
        return self._failed.stat().st_size


class TwinReset:
    """The resets of one lab: a boot from the deployed disks, and the playbooks if the site needs them.

    All labs share a `folder`, in which they take turns at booting and at the playbooks. Meanwhile, a lab
    is `yielding` the CPU to the others.

    A boot cannot ask the named checks. If these refuse the episode after it, the lab calls `distrust`, and
    the next reset runs the playbooks. Whenever they have run, the episode's outcome says why.
    """

    def __init__(
        self,
        site: DeployedSite,
        run_playbooks: Callable[[str, Mapping[str, Any]], None],
        interrupted: Callable[[], bool],
        folder: Path,
        yielding: Callable[[], AbstractContextManager[object]] = contextlib.nullcontext,
    ):
        self._site = site
        self._run_playbooks = run_playbooks
        self._interrupted = interrupted
        self._folder = folder
        self._yielding = yielding
        self._boots = SharedBoots(folder)
        self._doubt = ""
        self._cold_start: ColdStart | None = None
        self.why_redeployed = ""
        """Why the playbooks had to run for the present episode; empty if they did not."""
        self.is_only_restored = False
        """Whether the present episode has followed a boot, and no run of the playbooks."""
        self.has_just_booted = False
        """Set for a copy that was created from the deployed disks; its first reset only waits."""
        self.is_just_deployed = False
        """Set for a copy that the playbooks have created; it needs no first reset."""
        self.is_copy = False
        """Set for a lab that is removed afterwards, so that an interrupt may leave it switched off."""
        self.is_last = False
        """Set for the reset at the end of a campaign, which no interrupt cuts short."""

    def reset(self, system: str, options: Mapping[str, Any]) -> list[str]:
        """Bring the site back, with these role variables if it is deployed again; returns the problems.

        Raises LabError or OSError if the hosts cannot be switched off and booted.
        """
        if self.is_just_deployed:
            self.is_just_deployed = False
            return self.await_health()
        reason = self._doubt or self._boot() or self._await_boot()
        self._doubt = ""
        self.is_only_restored = not reason
        if not reason:
            return []
        with taking_turn(self._folder, self._must_stop), self._yielding():
            if self._must_stop():
                return [INTERRUPTED]
            self.why_redeployed = printable(f"{reason.removesuffix('.')}.", LONGEST_SENTENCE)
            self._run_playbooks(system, options)
        return self.await_health()

    def _boot(self) -> str:
        if self.has_just_booted:
            self.has_just_booted = False
            return ""
        if self.is_copy:  # hosts that wait for their turn would cost as much CPU time as working ones
            self._site.switch_off()
        with taking_turn(self._folder, self._must_stop) as has_turn, self._yielding():
            return self._site.boot() if has_turn else INTERRUPTED

    def _await_boot(self) -> str:
        """Return why a site that has booted needs its playbooks; empty if it does not."""
        if self._boots.failures_in_a_row >= FAILURES_TO_BREAK:
            return "the site does not survive a cold start"
        lack = self._site.await_deployed(self._must_stop)
        if self._must_stop():
            return INTERRUPTED
        if self._site.is_current():  # else the boot says nothing about the site that is about to be deployed
            self._boots.note(has_failed=lack is not None)
            self._cold_start = (
                ColdStart(problem=printable(lack.words, 300), host=lack.host) if lack else ColdStart()
            )
        return f"{NOT_HEALTHY}: {lack.words}" if lack else ""

    def await_health(self) -> list[str]:
        """Wait for a site that was just deployed; returns the problems."""
        self.is_only_restored = False
        problem = self._site.await_health(self._must_stop)
        return [problem] if problem else []

    def serves(self) -> bool:
        """Return whether the site works well enough for an episode without a reset."""
        return self._site.serves(self._must_stop)

    def distrust(self, refusal: str) -> None:
        """Let the next reset run the playbooks, as the restored site has refused an episode."""
        self._doubt = f"the restored site is not ready: {refusal}"

    def complete(self, outcome: Outcome) -> None:
        """Add what the resets have shown to the outcome of the episode that has just ended."""
        if self.why_redeployed:
            outcome.remarks[REDEPLOYED] = self.why_redeployed
        outcome.site.cold_start = self._cold_start
        self.why_redeployed = ""
        self._cold_start = None
        self.is_only_restored = False

    def _must_stop(self) -> bool:
        return not self.is_last and self._interrupted()
