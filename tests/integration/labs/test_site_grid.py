# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One search of 15 minutes shows the four mistakes of the example site apart, and passes the correct site."""

from __future__ import annotations

import re
import shutil

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary import Summary
from own_project import call, cluster
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(2400)]
LAB = {"testbed_id": "sitegrid", "subnet": "10.103.251.0/24"}


def searched(tmp_path, status, *arguments):
    folder = shutil.copytree(ROOT / "examples/site", tmp_path / "site")
    call(folder, "new", "sitegrid", "-i", "inventories/staging", "--playbook", "site.yml", *arguments)
    file = folder / "inventories/sitegrid/cluster.yml"
    file.write_text(
        re.sub(r"(?m)^(testbed_id|subnet):.*", lambda key: f"{key[1]}: {LAB[key[1]]}", file.read_text())
    )
    with (folder / "roles/sitegrid/system.yml").open("a") as system:
        system.write("restarts: true\n")
    with cluster(folder, "sitegrid"):
        call(folder, "search", "sitegrid", "--budget", "15m", status=status, timeout_s=1500)
    (campaign,) = folder.glob("runs/*-search-*")
    return Summary.read(campaign)


def test_the_four_mistakes_are_separate_findings(tmp_path):
    summary = searched(tmp_path, 10, "--", "-e", "@mistakes.yml")
    causes = {(finding.kind, *finding.cause[0]) for finding in summary.findings if finding.cause}
    assert causes >= {
        ("outage", "process", "lb"),
        ("outage", "partition", "lb"),
        ("server down", "power", "cache"),
        ("not restarted", "process", "web"),
    }


def test_the_correct_site_passes_and_its_failovers_have_a_length(tmp_path):
    cells = {(cell.row, cell.column): cell for cell in searched(tmp_path, 0).grid.cells}
    assert re.match(r"[1-4]\.\d s", cells["lb/haproxy", "paused"].text)
