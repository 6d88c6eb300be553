# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The files that a release wrote for a twin still work, and its runs, grids and findings still open.

`twins/0.22.1.tar.xz` was recorded on containers by the commit bd8f4e64. It is the example site with its four
mistakes after `new`, `up`, a run, a search with a grid and a search without one. The HTML pages are left out.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.conclude import conclude
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import journal, words
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary import Summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from ansible_collections.foundation.testbed.tests.support.stored_campaigns import is_part, unpack

COLLECTIONS = Path(__file__).parents[3] / ".collections"
ARCHIVES = sorted(Path(__file__).with_name("twins").glob("*.tar.xz"))


@pytest.fixture(params=ARCHIVES, ids=lambda path: path.name)
def site(request, tmp_path):
    return unpack(request.param, tmp_path)


def check(site, *arguments):
    """Return the output of a command with `--check`, which must succeed."""
    done = subprocess.run(
        [sys.executable, "-m", command.__name__, *arguments, "--check"],
        cwd=site,
        env={**os.environ, "PYTHONPATH": str(COLLECTIONS)},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_the_scenario_of_new_still_compiles_for_the_twin(site):
    assert "process kill on lb1.staging.example.com" in check(site, "run", "site_killed")


def test_a_finding_of_the_twin_regresses(site):
    (finding,) = site.glob("findings/*.yml")
    assert finding.stem in check(site, "regress")


def test_every_campaign_opens_whole_with_its_verdict_and_all_episodes(site):
    files = list(site.glob("runs/*/campaign.json"))
    assert len(files) == 2
    for file in files:
        stored = json.loads(file.read_text())
        summary = Summary.read(file.parent)
        assert is_part(stored, {**summary.model_dump(), "verdict": "fail", "format": stored["format"]})
        assert summary.verdict == "fail"
        assert len(journal.read_episodes(file.parent)) == summary.totals.episodes


def test_the_grid_still_shows_its_broken_cells(site):
    (folder,) = site.glob("runs/*-search-site")
    summary = Summary.read(folder)
    cells = {(cell.row, cell.column): cell.text for cell in summary.grid.cells}
    assert cells["web/nginx", "crashed"] == "stays down"
    assert f"{cells['lb/haproxy', 'paused']} ✗" in words.terminal_text(summary, folder.name)


def test_every_run_gets_its_verdict_and_its_outages_again(site):
    folders = [*site.glob("runs/*-site_killed"), *site.glob("runs/*/records/not-restarted-*")]
    folders += site.glob("runs/*/records/outage-*")
    assert len(folders) == 4
    for folder in folders:
        before = Results.read(folder)
        assert conclude(folder)["verdict"] == before.verdict
        assert [fault.cost for fault in Results.read(folder).faults] == [
            fault.cost for fault in before.faults
        ]
