# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Deploy a change on fresh hosts, and boot them. A change may work only with what its base has left."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from ...module_utils.containers.kept_state import remove_kept_state
from ..twin.handover import Played
from ..users_ansible.outcome import TaskResult
from .base import keep_as_base
from .blame import Blame
from .comparing import compare
from .deploying import failed_playbooks
from .difference import Difference, Grade
from .findings import Findings, after_boot, explained
from .records import Booted, Checked, KeptBase, Request
from .revisions import Revisions
from .side import Side, remove_lab
from .sight import Sight

STAGE = "on fresh hosts"


@dataclass
class FreshHosts:
    """The work on the lab with new hosts. Without a `base`, it finds only what fails. Raises Interrupted."""

    side: Side
    revisions: Revisions
    base: KeptBase | None
    findings: Findings
    is_base_new: bool
    """Whether this command has deployed the base, which then needs no second try on fresh hosts."""
    await_old_hosts: Callable[[], Sequence[Sight]]
    """Waits until the problems of the old hosts are known, and returns their sights of the base."""
    tasks: Sequence[TaskResult] = ()
    read_files: Sequence[str] = ()

    def run(self) -> None:
        """Add the problems that only fresh hosts show to the findings."""
        self.findings.doing["fresh hosts"] = "deploying the change"
        differences = self._deploy(is_of_change=True)
        result = self.findings.result
        new = [one for one in differences if one.grade != Grade.SHOWN and not result.knows(one)]
        problems = [one for one in new if one.grade == Grade.PROBLEM and not one.reason_in(result.accepted)]
        if problems and self.base and not self.is_base_new:  # a download or a package may have changed since
            self.findings.doing["fresh hosts"] = "deploying the base"
            of_base = {one.key for one in self._deploy(is_of_change=False) if one.grade == Grade.PROBLEM}
            for problem in (one for one in problems if one.key in of_base):
                problem.grade = Grade.NOT_CHECKED if problem.subject == "deployment" else Grade.OF_BASE
                problem.title += ", as it now does with the base" * (problem.subject == "deployment")
        self.findings.add(new, STAGE)

    def _deploy(self, is_of_change: bool) -> list[Difference]:
        """Deploy the change or the base, and return how it differs from the kept base."""
        side = self.side
        revisions = self.revisions
        base = self.base
        remove_kept_state(side.lab)
        if is_of_change:
            tree = revisions.write_change(side, side.tree, on_old_hosts=False)
        else:
            tree = revisions.write_base(side, side.tree)
        sights = [base.checked.sight] if base else []
        request = Request(base=sights, paths=revisions.paths, may_become_base=is_of_change)
        if base:
            request.tiers = base.booted.tiers
        fills = revisions.has_open_lines
        with side.playing(
            "diff_fresh", request=request, testbed_fills=fills, testbed_keep=is_of_change
        ) as step:
            played = step.await_record(Played)
            checked = step.await_record(Checked)
            booted = step.await_record(Booted)
            has_kept = is_of_change and step.await_end() == 0
        if has_kept and checked and booted and revisions.can_become_base(booted):
            keep_as_base(side, revisions, tree, checked, booted)
        else:
            remove_kept_state(side.lab)
        remove_lab(side.lab)
        self.findings.doing.pop("fresh hosts")
        sights += self.await_old_hosts()
        if played and is_of_change:
            self.tasks = played.tasks
            self.read_files = checked.read_files if checked else ()
        if played and played.status:
            return [failed_playbooks(played, revisions.edited)]
        if not (played and checked):
            title = f"The fresh hosts were not looked at. {step.last_words}"
            return [Difference(grade=Grade.UNDECIDED, subject="site", title=title)]
        differences = compare(sights, checked.sight)
        if not checked.sight.load_problem:
            of_base = ([*sights, base.booted.sight], base.booted.boot) if base else ([], None)
            differences += after_boot(*of_base, booted or Booted(problem=step.last_words))
        origins = base.checked.origins if base else []
        edited = revisions.edited
        return explained(
            differences, Blame(sights, origins, checked.sight, checked.origins, played.tasks, edited, True)
        )
