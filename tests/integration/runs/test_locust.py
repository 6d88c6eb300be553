# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A team's own locustfile as the load."""

from __future__ import annotations

import shutil

import pytest
from support import HERE, record

pytestmark = [pytest.mark.lab, pytest.mark.slow]
SCENARIO = HERE / "scenarios/locust.yml"


def run_with(lab, folder, locustfile):
    shutil.copy(SCENARIO, folder)
    (folder / "locustfile.py").write_text(locustfile)
    outcome = lab.playbook("run", "-e", f"scenario={folder / 'locust.yml'}")
    return outcome, record(lab.newest(), "results.json")


def test_its_requests_reach_the_cluster_and_are_judged(lab, tmp_path):
    outcome, results = run_with(lab, tmp_path, SCENARIO.with_name("locustfile.py").read_text())
    assert outcome.status == 0, outcome.output[-3000:]
    assert [each["name"] for each in results["load"]["by_operation"]] == [
        "POST /v3/kv/put",
        "POST /v3/kv/range",
    ]
    assert "closed loop" in (lab.newest() / "report.html").read_text()


def test_one_that_does_not_import_is_one_error_before_the_start(lab, tmp_path):
    outcome, results = run_with(lab, tmp_path, "import shop_helpers")
    (reason,) = results["reasons"]
    assert (
        outcome.status == 12
        and "does not import: ModuleNotFoundError: No module named 'shop_helpers'" in reason
    )


def test_a_user_that_hangs_is_an_error(lab, tmp_path):
    hanging = "\nimport time\nclass Stuck(HttpUser):\n    tasks = [lambda user: time.sleep(999)]\n"
    outcome, results = run_with(lab, tmp_path, SCENARIO.with_name("locustfile.py").read_text() + hanging)
    assert (outcome.status, results["load"]["errors"]) == (
        10,
        [{"f": "task", "error": "timeout", "count": 2}],
    )
