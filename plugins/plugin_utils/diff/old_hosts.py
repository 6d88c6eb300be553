# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Deploy a change under load on the hosts of its base, reboot them, and run the cells that it calls for."""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from ...module_utils.words import counted
from ..campaign.grid.display.grid_tables import cell_name
from ..campaign.grid.grid_results import CellResult
from ..campaign.summary import Summary
from ..campaign.summary_file import read_summary
from ..twin import handover
from ..twin.handover import Played
from ..users_ansible.outcome import TaskResult
from .base import keep
from .blame import Blame
from .cells import cell_differences, cells_for, tried_cells
from .comparing import compare
from .deploying import deploying_line, failed_playbooks, is_much_longer, is_undecided, run_differences
from .difference import Difference, Grade
from .findings import Findings, after_boot, explained
from .records import Booted, Checked, KeptBase, Ready, Request, UnderLoad
from .revisions import Revisions
from .side import Side, Step, remove_lab
from .sight import Sight


@dataclass(frozen=True)
class _Deployment:
    """Playbooks that have run on the old hosts under load, from the sight `before` on."""

    before: Sight
    played: Played
    run: UnderLoad

    def differences(self, edited: Mapping[str, Sequence[int]]) -> list[Difference]:
        if self.played.status:
            return [failed_playbooks(self.played, edited)]
        return list(run_differences(self.run))


class _Examined(NamedTuple):
    """What is left to do: the `suspected` problems, which the base may have too, and the `cells` to run."""

    suspected: list[Difference]
    cells: Sequence[str] = ()
    blame: Blame | None = None


@dataclass
class OldHosts:
    """The work on the lab that boots from a kept `base`. Its methods raise Interrupted.

    Whatever the base may get wrong too is tried on it last, as that takes the lab back to the base.
    """

    side: Side
    revisions: Revisions
    base: KeptBase
    findings: Findings
    runs_dir: Path
    upgrades: bool
    is_up: bool
    """Whether the lab has just booted from the base's disks."""
    is_alone: threading.Event
    """Is set once the other lab no longer takes any of the machine."""
    has_looked: threading.Event = field(default_factory=threading.Event)
    """Is set once the problems after the deployment are known."""
    tasks: Sequence[TaskResult] = ()
    read_files: Sequence[str] = ()
    sights_of_base: Sequence[Sight] = ()

    def await_sights_of_base(self) -> Sequence[Sight]:
        """Wait until it `has_looked`. Unlike the kept sights, these have the paths that the change names."""
        self.has_looked.wait()
        return self.sights_of_base

    def run(self) -> None:
        """Add all that the old hosts show to the findings."""
        try:
            self._run()
        finally:
            self.has_looked.set()

    def _run(self) -> None:
        for is_alone in (False, True):
            with self._deploying(of_base=False) as (step, deployment):
                if deployment is None:
                    return
                self.tasks = deployment.played.tasks
                self.sights_of_base = [deployment.before]
                if deployment.played.status or is_alone or not is_undecided(deployment.run):
                    run = deployment.run
                    examined = self._examine(step, deployment)
                    break
                step.stop()
            self._say("waiting to deploy again, alone")
            self.has_looked.set()
            self.is_alone.wait()
        self.has_looked.set()
        if examined.blame:
            self._run_cells(examined.cells, examined.blame)
        self._blame_unless_of_base(examined.suspected, run)

    def _say(self, words: str) -> None:
        self.findings.doing["old hosts"] = words

    def _request(self) -> Request:
        boot = self.base.booted.boot
        return Request(
            base=[self.base.checked.sight],
            tiers=self.base.booted.tiers,
            units_to_help=boot.units_to_help if boot else [],
            paths=self.revisions.paths,
            tree=str(self.side.tree),
            next_tree=str(self.side.next_tree),
        )

    def _return_to_base(self) -> list[str]:
        """Write the base's files, and return the playbooks that boot its hosts."""
        self.revisions.write_base(self.side, self.side.tree)
        if self.is_up:
            self.is_up = False
            return []
        remove_lab(self.side.lab)
        return ["diff_base"]

    @contextlib.contextmanager
    def _deploying(self, of_base: bool) -> Iterator[tuple[Step, _Deployment | None]]:
        """Run the playbooks of the change under load, or those of the base once more."""
        self._say("booting the base")
        booting = self._return_to_base()
        request = self._request()
        if of_base:
            self.revisions.write_base(self.side, self.side.next_tree)
        else:
            self.revisions.write_change(self.side, self.side.next_tree, on_old_hosts=True)
            request.upgrades = self.upgrades
            request.looks_again = True
        revision = "base" if of_base else "change"
        runs_dir = str(self.runs_dir)
        with self.side.playing(*booting, "diff_old", request=request, testbed_runs_dir=runs_dir) as step:
            ready = step.await_record(Ready)
            self._say(f"deploying the {revision} under load")
            run = step.await_record(UnderLoad)
            played = handover.take(step.folder, Played)
            if ready and run and played:
                yield step, _Deployment(ready.sight, played, run)
                return
            step.await_end()
            reason = run.outcome.reason if run and run.outcome.reason else step.last_words
            self.findings.undecided("base", f"The {revision} was not deployed on old hosts. {reason}")
            yield step, None

    def _examine(self, step: Step, deployment: _Deployment) -> _Examined:
        """Add the differences after a deployment, and those after the boot that follows it."""
        examined = _Examined(deployment.differences(self.revisions.edited))
        if deployment.played.status:
            return examined
        self._say("looking at the site")
        checked = step.await_record(Checked)
        if checked is None:
            self.findings.undecided("site", f"The old hosts were not looked at. {step.last_words}")
            return examined
        self.read_files = checked.read_files
        base = [deployment.before, self.base.checked.sight]
        origins = self.base.checked.origins
        blame = Blame(base, origins, checked.sight, checked.origins, self.tasks, self.revisions.edited)
        line = deploying_line(deployment.played, deployment.run, deployment.before, checked.sight)
        self.findings.add([*filter(None, [line]), *explained(compare(base, checked.sight), blame)])
        self.has_looked.set()
        if checked.sight.load_problem:  # that explains the outage, and no further test could start
            if not self.findings.result.having(Grade.PROBLEM):
                advice = "The site's load fails after the change; correct it in system.yml."
                self.findings.undecided("site", advice)
            return _Examined(suspected=[])
        if not deployment.played.has_changed:
            return examined
        self._say("rebooting")
        booted = step.await_record(Booted) or Booted(problem=step.last_words)
        differences = after_boot([*base, self.base.booted.sight], self.base.booted.boot, booted)
        self.findings.add(explained(differences, blame))
        cells = cells_for(deployment.before, checked.sight, booted.tiers.groups, booted.tiers.addresses)
        return _Examined(examined.suspected, cells, blame)

    def _blame_unless_of_base(self, suspected: Sequence[Difference], run: UnderLoad) -> None:
        """Add the troubles of a deployment. The base's own playbooks may cause them in every run."""
        accepted = self.findings.result.accepted
        problems = [one for one in suspected if one.grade == Grade.PROBLEM and not one.reason_in(accepted)]
        of_base: dict[str, Difference] = {}
        if problems:
            with self._deploying(of_base=True) as (_step, again):
                of_base = {one.key: one for one in again.differences({})} if again else {}
            if again and is_much_longer(run, again.run):
                of_base = {key: one for key, one in of_base.items() if one.subject != "outage"}
        for difference in problems:
            old = of_base.get(difference.key)
            if old and old.subject == "deployment":
                difference.grade = Grade.UNDECIDED
                difference.title += ", as it does when the base is deployed again"
            elif old and old.grade == Grade.PROBLEM and old.where == difference.where:
                difference.grade = Grade.OF_BASE
        self.findings.add(suspected)

    def _run_cells(self, names: Sequence[str], blame: Blame) -> None:
        if not names:
            return
        self._say(f"trying {counted(len(names), 'cell')}")
        grid = self._grid([], names, "change")
        if grid:
            failed = [cell for cell in tried_cells(grid) if cell.has_failed]
            self.findings.add(explained(cell_differences(grid, self._cells_of_base(failed)), blame))

    def _cells_of_base(self, failed: Sequence[CellResult]) -> list[CellResult]:
        """Return the base's answers for some cells, as far as it has their units. They are kept with it."""
        known = self.base.cells.setdefault(self.revisions.limits_key, [])
        units = {group.name for group in self.base.booted.tiers.groups}
        possible = (cell for cell in failed if not cell.id.row.unit or cell.id.row.whole.label in units)
        names = [cell_name(cell.id) for cell in possible if all(old.id != cell.id for old in known)]
        if names:
            self._say(f"trying {counted(len(names), 'cell')} on the base")
            if grid := self._grid(self._return_to_base(), names, "base"):
                known += [cell for cell in tried_cells(grid) if cell not in grid.grid.unanswered]
                keep(self.base, self.side.lab)
        return known

    def _grid(self, booting: Sequence[str], names: Sequence[str], revision: str) -> Summary | None:
        folder = self.runs_dir / f"cells-of-{revision}"
        variables = {
            "only": [{"__ansible_unsafe": name} for name in names],
            "testbed_runs_dir": str(folder),
            "testbed_findings_dir": str(folder / "findings"),
        }
        with self.side.playing(*booting, "grid", request=self._request(), **variables) as step:
            step.await_end()
        for file in folder.glob("*/campaign.json"):
            return read_summary(file)
        self.findings.undecided("cell", f"The cells of the {revision} have not run. {step.last_words}")
        return None
