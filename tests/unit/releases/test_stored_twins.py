# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The files that a release wrote for a twin still work, and its runs, grids and findings still open.

Each archive in `twins/` is the example site with its four mistakes after `new`, `up` and a run on containers,
without the HTML pages. `0.22.1.tar.xz`, of the commit bd8f4e64, also has a search with a grid and one
without. `0.28.4.tar.xz`, of 3afe77ac, has a whole grid with the runs of its findings, and a baseline.
`0.31.0.tar.xz`, of 778b8f5f, has the crashes and pauses of two units. `0.33.0.tar.xz`, of b16673f4, has
the same as that of 0.28.4, with rehearsals.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.conclude import conclude
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import words
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary_file import read_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from ansible_collections.foundation.testbed.tests.support.python_path import python_path
from ansible_collections.foundation.testbed.tests.support.stored_campaigns import assert_opens_whole, unpack

ARCHIVES = Path(__file__).with_name("twins")
CAMPAIGNS = {"0.22.1": 2, "0.28.4": 1, "0.31.0": 1, "0.33.0": 1}
RUNS = {"0.22.1": 4, "0.28.4": 5, "0.31.0": 4, "0.33.0": 5}


@pytest.fixture(params=sorted(path.name.removesuffix(".tar.xz") for path in ARCHIVES.iterdir()))
def release(request):
    return request.param


@pytest.fixture
def site(release, tmp_path):
    return unpack(ARCHIVES / f"{release}.tar.xz", tmp_path)


def check(site, *arguments):
    """Return the output of a command with `--check`, which must succeed."""
    done = subprocess.run(
        [sys.executable, "-m", command.__name__, *arguments, "--check"],
        cwd=site,
        env=os.environ | python_path(),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_the_scenario_of_new_still_compiles_for_the_twin(site):
    assert "process kill on lb1.staging.example.com" in check(site, "run", "site_killed")


def test_the_findings_of_the_twin_regress(site):
    findings = list(site.glob("findings/*.yml"))
    output = check(site, "regress")
    assert findings
    assert [finding.stem for finding in findings if f"{finding.stem}:" not in output] == []


def test_every_campaign_opens_whole_with_its_verdict_and_all_episodes(site, release):
    files = list(site.glob("runs/*/campaign.json"))
    assert len(files) == CAMPAIGNS[release]
    for file in files:
        assert_opens_whole(file.parent)
        assert read_summary(file.parent).verdict == "fail"


def test_the_grid_still_shows_its_broken_cells(site):
    (folder,) = site.glob("runs/*-*-site")
    summary = read_summary(folder)
    cells = {(cell.row, cell.column): cell.text for cell in summary.grid.cells}
    assert cells["web/nginx", "crashed"] == "stays down"
    paused = cells.get(("lb/haproxy", "paused")) or cells["lb/haproxy (active)", "paused"]
    assert f"{paused} ✗" in words.terminal_text(summary, folder.name)


def test_every_run_gets_its_verdict_and_its_outages_again(site, release):
    folders = [*site.glob("runs/*-site_killed"), *site.glob("runs/*/records/not-restarted-*")]
    folders += site.glob("runs/*/records/outage-*")
    folders += site.glob("runs/*-grid-site/records/*")
    assert len(folders) == RUNS[release]
    for folder in folders:
        before = Results.read(folder)
        assert conclude(folder)["verdict"] == before.verdict
        assert [fault.cost for fault in Results.read(folder).faults] == [
            fault.cost for fault in before.faults
        ]


@pytest.mark.parametrize("release", ["0.33.0"])
@pytest.mark.parametrize("has_hidden", [True, False])
def test_no_report_of_a_run_with_secrets_is_replaced_or_quoted(site, has_hidden):
    run = min(site.glob("runs/*/records/*/logs")).parent
    log = min(run.glob("logs/*/*.service.log"))
    started_at = json.loads((run / "run.json").read_text())["started_at"][:19]
    log.write_text(f"{started_at}.999999+0000 lb1 app[1]: ERROR refused Zq7planted\n{log.read_text()}")
    page = "ERROR refused (hidden)" if has_hidden else "an earlier page"
    (run / "report.html").write_text(page)
    logs = [sys.executable, "-m", command.__name__, "logs", "--merged", str(run)]
    done = subprocess.run(logs, cwd=site, env=os.environ | python_path(), capture_output=True, check=True)
    assert (b"Zq7planted" not in done.stdout) == has_hidden
    conclude(run, show=lambda _text: None)
    assert ((run / "report.html").read_text() == page) == has_hidden


def test_a_package_that_came_later_is_no_reason_to_refuse_the_hosts_of_a_twin(tmp_path):
    site = unpack(ARCHIVES / "0.33.0.tar.xz", tmp_path)
    (cluster,) = site.glob("inventories/*/cluster.yml")
    listing = subprocess.check_output(
        [
            Path(sys.executable).with_name("ansible-inventory"),
            "-i",
            cluster,
            "--host",
            "lb1.staging.example.com",
        ],
        cwd=site,
        env=os.environ | python_path() | {"ANSIBLE_INVENTORY_ENABLED": "foundation.testbed.cluster"},
        stdin=subprocess.DEVNULL,
    )
    assert "dbus-user-session" in json.dumps(json.loads(listing)["testbed_optional_packages"])
