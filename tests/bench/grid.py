# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Time the grid of the example site with its four mistakes, beside that of an earlier commit.

The CPU time is that of the whole machine, so run nothing else. The environment may set ONLY to some of:
present, alone (the outages in one lab), earlier, busy (the corrected site beside four busy loops), and
units (one host with 60 units). PROJECT names a folder in which `testbed new` has run, instead of the example.
"""

from __future__ import annotations

import os
import shutil
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary import Summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary_file import read_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Topic
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.words import took
from ansible_collections.foundation.testbed.tests.bench.overhead import ROOT, check_out_earlier
from ansible_collections.foundation.testbed.tests.bench.twin_folder import TwinFolder
from ansible_collections.foundation.testbed.tests.support import many_units_site
from ansible_collections.foundation.testbed.tests.support.busy_loops import busy_loops
from ansible_collections.foundation.testbed.tests.support.cpu_time import machine_cpu_s
from ansible_collections.foundation.testbed.tests.support.example_site import (
    FOUR_MISTAKES,
    causes_in,
    write_twin,
)

EARLIER = "02a02b03"
SYSTEM = "gridbench"
PARTS = ("present", "alone", "earlier", "busy", "units")
FAILOVERS = "lb,web,crashed,paused,cut off"
"""The cells whose outages are compared with those of one lab."""
VERDICTS = (0, 10, 11)
LOOK_S = 3.0
NOT_OWN = {"Build the root file systems": "Boot all nodes", "Run the site's own playbooks": "PLAY RECAP"}
"""The words with which `up -v` begins and ends the steps that are not the testbed's own."""
TOPICS = {Topic.ADDRESS_STAYS, Topic.BAD_TAKEOVER, Topic.NOT_ENABLED, Topic.NOT_RESTARTED}
"""The causes of the four mistakes."""


class Grid(NamedTuple):
    """A finished grid, and what it has taken."""

    summary: Summary
    wall_s: float
    cpu_s: float
    mistakes_s: float | None
    """When it had seen all four mistakes."""


class Twin(TwinFolder):
    """A twin whose `up` and grids are timed."""

    @classmethod
    def of_project(cls, checkout: Path, folder: Path, has_mistakes: bool = True) -> Twin:
        """Return the twin of PROJECT, or else that of the example, in a new folder."""
        if project := os.environ.get("PROJECT"):
            return cls(shutil.copytree(project, folder, symlinks=True), checkout)
        return cls(write_twin(folder, SYSTEM, "10.92.90.0/24", has_mistakes, checkout), checkout)

    def up(self) -> None:
        """Create and deploy the twin, and report the testbed's own share of that."""
        began_s = time.monotonic()
        process = self.start("up", "-v")
        seen_s: dict[str, float] = {}
        while process.poll() is None:
            time.sleep(0.1)
            log = (self.folder / "bench.log").read_text(encoding="utf-8")
            for words in (*NOT_OWN, *NOT_OWN.values()):
                if words in log:
                    seen_s.setdefault(words, time.monotonic())
        self._require_status("up", process.returncode, (0,))
        whole_s = time.monotonic() - began_s
        own_s = whole_s - sum(seen_s[end] - seen_s[start] for start, end in NOT_OWN.items())
        print(f"up: {took(whole_s)}, of which {own_s:.0f} s are the testbed's own", flush=True)

    def grid(self, label: str, *arguments: str) -> Grid:
        """Run and report a grid."""
        earlier = set(self.folder.glob("runs/*-grid-*"))
        began_s = time.monotonic()
        cpu_before_s = machine_cpu_s()
        process = self.start("grid", *arguments)
        mistakes_s = None
        while process.poll() is None:
            if mistakes_s is None and self._shows_all_mistakes(earlier):
                mistakes_s = time.monotonic() - began_s
            time.sleep(LOOK_S)
        self._require_status("grid", process.returncode, VERDICTS)
        summary = read_summary(max(self.folder.glob("runs/*-grid-*")))
        grid = Grid(summary, time.monotonic() - began_s, machine_cpu_s() - cpu_before_s, mistakes_s)
        report(label, grid)
        return grid

    def _shows_all_mistakes(self, earlier: set[Path]) -> bool:
        """Return whether the running grid has a finding for each mistake, repeated or not."""
        for path in self.folder.glob("runs/*-grid-*/campaign.json"):
            if path.parent not in earlier:
                findings = read_summary(path.parent).findings
                return {finding.diagnosis.topic for finding in findings if finding.diagnosis} >= TOPICS
        return False


def report(label: str, grid: Grid) -> None:
    """Print the times, the cells and the findings of a grid."""
    summary = grid.summary
    cells = summary.grid.possible
    answered = [cell for cell in cells if cell not in summary.grid.unanswered]
    mistakes = len(FOUR_MISTAKES & causes_in(summary))
    seen = f", all seen after {took(grid.mistakes_s)}" if grid.mistakes_s else ""
    print(
        f"grid, {label}: {summary.verdict} in {took(grid.wall_s)} and {grid.cpu_s:.0f} s of CPU time; "
        f"{len(answered)} of {len(cells)} cells answered, in {summary.totals.episodes} runs; "
        f"{len(summary.findings)} findings, {mistakes} mistakes confirmed{seen}",
        flush=True,
    )


def compare(together: Summary, alone: Summary) -> None:
    """Print the cells of one lab beside those of many."""
    texts = {(cell.row, cell.column): cell.text for cell in together.grid.cells}
    for cell in alone.grid.possible:
        print(f"  {cell.row} {cell.column}: {texts[cell.row, cell.column]}; alone {cell.text}", flush=True)


def main() -> None:
    """Measure the parts that the environment asks for."""
    parts = set(os.environ.get("ONLY", " ".join(PARTS)).replace(",", " ").split())
    present = None
    with tempfile.TemporaryDirectory() as work:
        if parts & {"present", "alone"}:
            with Twin.of_project(ROOT, Path(work, "present")).running() as twin:
                present = twin.grid("this release")
                if "alone" in parts:
                    compare(present.summary, twin.grid("one lab", "--labs", "1", "--only", FAILOVERS).summary)
        if "earlier" in parts:
            checkout = check_out_earlier(Path(work), EARLIER)
            with Twin.of_project(checkout, Path(work, "earlier")).running() as twin:
                earlier = twin.grid(EARLIER)
            if present:
                cpu = present.cpu_s / earlier.cpu_s
                wall = present.wall_s / earlier.wall_s
                print(f"grid, this release / {EARLIER}: CPU time {cpu:.2f}, wall time {wall:.2f}", flush=True)
        if "busy" in parts:
            corrected = Twin.of_project(ROOT, Path(work, "corrected"), has_mistakes=False)
            with corrected.running(), busy_loops(4):
                corrected.grid("corrected, beside four busy loops")
        if "units" in parts:
            with Twin(many_units_site.write_twin(Path(work, "units"), SYSTEM)).running() as twin:
                twin.grid("60 units in one lab", "--labs", "1")
