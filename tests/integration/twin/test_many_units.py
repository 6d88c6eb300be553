# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The grid on one host with 60 units, most of whose cells share their runs."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.grid_results import CellState
from ansible_collections.foundation.testbed.tests.support.many_units_site import write_twin
from judging import last_campaign
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(2400)]


def grid(tmp_path, has_defects, only, status):
    folder = write_twin(tmp_path / "site", "site", has_defects)
    with cluster(folder, "site"):
        system = folder / "roles/site/system.yml"
        system.write_text(system.read_text().replace("app: 60s", "app: 20s"))
        call(folder, "grid", "--only", only, "--labs", "1", status=status, timeout_s=1800)
    return last_campaign(folder)


def test_each_unit_passes_each_fault_in_few_runs(tmp_path):
    summary = grid(tmp_path, False, "crashed,stopped,paused,restarted,OOM kill", 0)
    assert sum(cell.state == CellState.PASSED for cell in summary.grid.cells) >= 300
    assert summary.totals.episodes <= 30


@pytest.mark.alone
def test_each_defect_is_blamed_on_its_own_cell(tmp_path):
    """The server is back only 7 s too late, which the waiting beside other labs may explain."""
    summary = grid(tmp_path, True, "crashed,stopped,paused", 10)
    failed = {(cell.row, cell.column) for cell in summary.grid.cells if cell.state == CellState.FAILED}
    assert failed == {("app/worker-17", "crashed"), ("app/worker-30", "stopped"), ("app/web", "paused")}
    assert summary.totals.episodes <= 30
