# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Give an episode a fresh start in a twin that has no reset steps."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

from ...module_utils.words import listed
from ..inputs.printable import printable
from ..strategy.boots import ColdStart
from ..strategy.cell_id import CONFIRMING_FAILURES
from ..strategy.outcome import HELPED, LONGEST_SENTENCE, REDEPLOYED, Outcome
from ..twin.restoring import NOT_HEALTHY, Restorer
from ..twin.unaided_boot import BootLack
from .turns import taking_turn

INTERRUPTED = "it was interrupted"


class SharedBoots:
    """The cold starts of all labs of a campaign, which their processes count in a shared `folder`."""

    def __init__(self, folder: Path):
        self._failed = folder / "failed-cold-starts"
        self._survived = folder / "survived-cold-start"
        self._broken = folder / "cannot-boot"
        self._to_help = folder / "units-to-help"

    def forget(self) -> None:
        """Drop the counts that a killed campaign has left."""
        self._failed.unlink(missing_ok=True)
        self._survived.unlink(missing_ok=True)
        self._broken.unlink(missing_ok=True)
        self._to_help.unlink(missing_ok=True)

    def ask_for_help(self, groups: Sequence[str]) -> None:
        """Record the groups that have failed in a watched boot."""
        with self._to_help.open("a", encoding="utf-8") as file:
            file.write("".join(f"{group}\n" for group in groups))

    @property
    def groups_to_help(self) -> set[str]:
        """The groups whose hosts get their folders in /run at each reset."""
        return set(self._to_help.read_text(encoding="utf-8").splitlines() if self._to_help.exists() else ())

    def note_broken_unit(self) -> None:
        """Record that a watched boot has shown a unit which a mere start does not bring back."""
        self._broken.touch()

    @property
    def may_need_playbooks(self) -> bool:
        """Whether a further boot will probably not be enough for a reset."""
        has_broken_unit = self._broken.exists() and not self._survived.exists()
        return has_broken_unit or bool(self.failures_in_a_row)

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

    Once a watched boot has shown a unit that fails, its hosts get the folders in /run that they had after the
    deployment. Unlike a fix, these are gone after the next boot, so a reboot still shows the failure.

    A boot cannot ask the named checks. If these refuse the episode after it, the lab calls `distrust`, and
    the next reset runs the playbooks. Whenever they have run, the episode's outcome says why.
    """

    def __init__(
        self,
        site: Restorer,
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
        self.boots = SharedBoots(folder)
        self._doubt = ""
        self._cold_start: ColdStart | None = None
        self.helped: list[str] = []
        """The groups that have got help since the last boot."""
        self.why_redeployed = ""
        """Why the playbooks had to run for the present episode; empty if they did not."""
        self.is_only_restored = False
        """Whether the present episode has followed a boot, and no run of the playbooks."""
        self.has_just_booted = False
        """Whether nothing has happened since a boot from the deployed disks; a reset goes on from there."""
        self._was_watched = False
        self.is_just_deployed = False
        """Set for a copy that the playbooks have created, and for an untouched twin; it needs no reset."""
        self.is_copy = False
        """Set for a lab that is removed afterwards, so that an interrupt may leave it switched off."""
        self.is_off = False
        """Whether the hosts are switched off until their next boot."""
        self._queued_s = 0.0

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
        self.helped = []
        with self._turn():
            if self._interrupted():
                return [INTERRUPTED]
            self.why_redeployed = printable(f"{reason.removesuffix('.')}.", LONGEST_SENTENCE)
            self._run_playbooks(system, options)
        return self.await_health()

    def boot_unaided(self, change: Callable[[], str] | None = None) -> list[BootLack] | str:
        """Boot all hosts, and start nothing; returns what the site then lacks, or why that is not known.

        A `change` is made first, and returns its problem. Raises LabError or OSError.
        """
        self.is_just_deployed = False
        if self._was_watched:  # a repeat needs a boot of its own
            self.has_just_booted = False
        if problem := self._boot() or (change() if change else ""):
            return problem
        if change:
            with self._turn():
                self._site.reboot()
        lacks = self._site.await_unaided(self._interrupted)
        self.has_just_booted = change is None
        self._was_watched = True
        return "its hosts have not answered after their boot" if lacks is None else lacks

    def reset_at_end(self, interrupted: Callable[[], bool]) -> bool:
        """Return to the deployed state, unless that needs the playbooks; returns whether it is reached."""
        self._interrupted = interrupted
        if interrupted() or self._doubt or self.boots.may_need_playbooks:
            return False
        return not (self._boot() or self._await_boot())

    def switch_off(self) -> bool:
        """End the hosts of a copy that a boot will reset; returns whether they are off.

        Raises LabError or OSError.
        """
        if self.is_copy and not self.is_off and self._site.switch_off():
            self.is_off = True
            self.has_just_booted = False
            self.is_just_deployed = False
        return self.is_off

    @contextlib.contextmanager
    def _turn(self) -> Iterator[bool]:
        """Wait for a turn, and yield whether it came before an interrupt."""
        began_s = time.monotonic()
        with taking_turn(self._folder, self._interrupted) as has_turn, self._yielding():
            self._queued_s += time.monotonic() - began_s
            yield has_turn

    def _boot(self) -> str:
        self._was_watched = False
        self.helped = []
        if self.has_just_booted:
            self.has_just_booted = False
            return ""
        self.switch_off()  # hosts that wait for their turn would cost as much CPU time as working ones
        with self._turn() as has_turn:
            if not has_turn:
                return INTERRUPTED
            self.is_off = False
            return self._site.boot()

    def _await_boot(self) -> str:
        """Return why a site that has booted needs its playbooks; empty if it does not."""
        self._help()
        self._site.start_units()
        if self.boots.failures_in_a_row >= CONFIRMING_FAILURES:
            return "the site does not survive a cold start"
        lack = self._site.await_deployed(self._interrupted)
        if lack and not self.helped and self._help():  # another lab has watched a boot meanwhile
            lack = self._site.await_deployed(self._interrupted)
        if self._interrupted():
            return INTERRUPTED
        if self._site.is_current():  # else the boot says nothing about the site that is about to be deployed
            self.boots.note(has_failed=lack is not None)
            self._cold_start = ColdStart(was_helped=bool(self.helped))
            if lack:
                self._cold_start.problem = printable(lack.words, 300)
                self._cold_start.host = lack.host
        return f"{NOT_HEALTHY}: {lack.words}" if lack else ""

    def _help(self) -> bool:
        """Give the hosts of the units that fail in a boot their folders; returns whether any was missing."""
        if groups := self.boots.groups_to_help:
            self.helped = self._site.restore_folders(groups)
        return bool(self.helped)

    def await_health(self) -> list[str]:
        """Wait for a site that was just deployed; returns the problems."""
        self.is_only_restored = False
        problem = self._site.await_health(self._interrupted)
        return [problem] if problem else []

    def serves(self) -> bool:
        """Return whether the site works well enough for an episode without a reset."""
        return self._site.serves(self._interrupted)

    def distrust(self, refusal: str) -> None:
        """Let the next reset run the playbooks, as the restored site has refused an episode."""
        self._doubt = f"the restored site is not ready: {refusal}"

    def complete(self, outcome: Outcome, took_s: float) -> None:
        """Add what the resets have shown to the outcome of an episode that has just ended after `took_s`."""
        if self._queued_s:
            queued = min(self._queued_s / took_s, 1.0)
            outcome.machine.waited = queued + (1 - queued) * outcome.machine.waited
        self._queued_s = 0.0
        if self.why_redeployed:
            outcome.remarks[REDEPLOYED] = self.why_redeployed
        if self.helped:
            sentence = f"{listed(self.helped)} got the folders in /run that the boot had lost."
            outcome.remarks[HELPED] = printable(sentence, LONGEST_SENTENCE)
        outcome.site.helped = list(self.helped)
        outcome.site.cold_start = self._cold_start
        self.why_redeployed = ""
        self._cold_start = None
        self.is_only_restored = False
