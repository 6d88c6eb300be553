# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Time the grid of the example site with its four mistakes, beside a search of bd8f4e64 for the same cells.

The environment may set ONLY to some of: present, alone (the outages in one lab), busy (beside four busy
loops), and earlier.
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary import Summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.words import took
from ansible_collections.foundation.testbed.tests.bench.overhead import ROOT, check_out_earlier
from ansible_collections.foundation.testbed.tests.support.busy_loops import busy_loops
from ansible_collections.foundation.testbed.tests.support.example_site import (
    FOUR_MISTAKES,
    causes_in,
    write_twin,
)

EARLIER = "bd8f4e64"
SYSTEM = "gridbench"
PARTS = ("present", "alone", "busy", "earlier")
FAILOVERS = "lb,web,crashed,paused,cut off"
"""The cells whose outages are compared with those of one lab."""
VERDICTS = (0, 10, 11)


class Twin:
    """The example's twin in a `folder`, under the testbed of a `checkout`."""

    def __init__(self, checkout: Path, folder: Path):
        self.folder = write_twin(folder, SYSTEM, "10.92.90.0/24", has_mistakes=True)
        collections = str(checkout / ".collections")
        self._environment = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": collections, "PYTHONPATH": collections}

    def start(self, *arguments: str) -> subprocess.Popen[bytes]:
        """Start a command, whose output goes to a log."""
        with (self.folder / "bench.log").open("a", encoding="utf-8") as log:
            return subprocess.Popen(
                [sys.executable, "-m", command.__name__, *arguments],
                cwd=self.folder,
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def call(self, *arguments: str, allowed: tuple[int, ...] = (0,)) -> float:
        """Run a command, and return its seconds."""
        began_s = time.monotonic()
        if (status := self.start(*arguments).wait()) not in allowed:
            output = (self.folder / "bench.log").read_text(encoding="utf-8")
            raise SystemExit(f"{arguments[0]}: exit status {status}\n{output[-2000:]}")
        return time.monotonic() - began_s

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Keep the twin up."""
        try:
            self.call("up")
            yield
        finally:
            self.call("down")

    def grid(self, label: str, *arguments: str) -> Summary:
        """Run and report a grid."""
        seconds = self.call("grid", *arguments, allowed=VERDICTS)
        summary = Summary.read(max(self.folder.glob("runs/*-grid-*")))
        report(label, seconds, summary)
        return summary

    def search_until_grid_is_full(self) -> None:
        """Run and report a search, up to the last cell and repeat of its grid."""
        began_s = time.monotonic()
        search = self.start("search", SYSTEM, "--budget", "2h")
        while search.poll() is None and not self._is_past_its_grid():
            time.sleep(2)
        seconds = time.monotonic() - began_s
        os.killpg(search.pid, signal.SIGINT)
        search.wait()
        report(EARLIER, seconds, Summary.read(max(self.folder.glob("runs/*-search-*"))))

    def _is_past_its_grid(self) -> bool:
        """Return whether a stage that comes after the grid has had an episode."""
        for path in self.folder.glob("runs/*-search-*/episodes.jsonl"):
            lines = path.read_text(encoding="utf-8").split("\n")[:-1]
            if {json.loads(line)["purpose"] for line in lines} - {"measure", "cell", "recheck"}:
                return True
        return False


def report(label: str, seconds: float, summary: Summary) -> None:
    """Print the time, the cells and the findings of a campaign."""
    cells = [cell for cell in summary.grid.possible if cell.table != "calls"]
    answered = [cell for cell in cells if cell not in summary.grid.unanswered]
    mistakes = len(FOUR_MISTAKES & causes_in(summary))
    print(
        f"grid, {label}: {took(seconds)}; {len(answered)} of {len(cells)} cells answered, in "
        f"{summary.totals.episodes} runs; {len(summary.findings)} findings, {mistakes} mistakes confirmed",
        flush=True,
    )


def compare(together: Summary, alone: Summary) -> None:
    """Print the cells of one lab beside those of many."""
    texts = {(cell.row, cell.column): cell.text for cell in together.grid.cells}
    for cell in alone.grid.possible:
        print(f"  {cell.row} {cell.column}: {texts[cell.row, cell.column]}; alone {cell.text}", flush=True)


def main() -> None:
    """Measure the parts that the environment asks for."""
    parts = os.environ.get("ONLY", " ".join(PARTS)).replace(",", " ").split()
    with tempfile.TemporaryDirectory() as work:
        if set(parts) - {"earlier"}:
            twin = Twin(ROOT, Path(work, "present"))
            with twin.running():
                together = twin.grid("this release") if {"present", "alone"} & set(parts) else None
                if together and "alone" in parts:
                    compare(together, twin.grid("one lab", "--labs", "1", "--only", FAILOVERS))
                if "busy" in parts:
                    with busy_loops(4):
                        twin.grid("beside four busy loops")
        if "earlier" in parts:
            twin = Twin(check_out_earlier(Path(work), EARLIER), Path(work, "site"))
            with twin.running():
                twin.search_until_grid_is_full()
