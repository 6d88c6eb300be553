# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A short search of etcd and the regression of two findings, on any provider and any controller."""

from __future__ import annotations

import json
import shlex
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from support import ROOT

FILES = "tests/integration/campaigns"
EPISODES, STEP_S, MOST_STEPS = 4, 120, 8


def run_here(script: str) -> subprocess.CompletedProcess[str]:
    """Run a shell script in the project's folder on this machine."""
    return subprocess.run(
        ["sh", "-c", script], cwd=ROOT, text=True, check=False,
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    )  # fmt: skip


@dataclass(frozen=True)
class Campaigns:
    """A running etcd with three members; `folder` is on the controller, where `shell` runs its scripts."""

    inventory: Path
    folder: Path
    shell: Callable[[str], subprocess.CompletedProcess[str]] = run_here

    def testbed(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        """Run the command on the cluster alone, without copies, and print its output."""
        folders = (f"-etestbed_{name}_dir={self.folder}" for name in ("runs", "findings"))
        words = ["python", "-m", command.__name__, *arguments, f"-i{self.inventory}", "--labs=1", *folders]
        done = self.shell(f"PYTHONPATH=.collections {shlex.join(words)}")
        print(done.stdout)
        return done

    def assert_search_passes(self) -> None:
        """Search until there are a few episodes, however long they take here."""
        for step in range(1, MOST_STEPS + 1):
            options = [f"--min-episodes={EPISODES}", *["--resume"] * (step > 1)]
            done = self.testbed("search", f"{FILES}/etcd.yml", f"--budget={step * STEP_S}s", *options)
            assert done.returncode in (0, 11) and "ended early" not in done.stdout
            summary = json.loads(self.shell(f"cat {self.folder}/*-search-etcd/campaign.json").stdout)
            if summary["verdict"] == "pass":
                break
        assert (done.returncode, summary["verdict"]) == (0, "pass")
        assert summary["totals"]["searched"] >= EPISODES and summary["totals"]["proved"]

    def assert_only_the_unfixed_finding_fails(self) -> None:
        """Regress a finding before and after its fix."""
        unfixed = self.testbed("regress", f"{FILES}/stale-reads.yml")
        assert unfixed.returncode == 10
        fixed = self.testbed("regress", f"{FILES}/stale-reads-fixed.yml")
        assert fixed.returncode == 0
