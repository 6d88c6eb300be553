# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A team's own locustfile as the load."""

from __future__ import annotations

import gzip
import shutil

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from judging import assert_judged
from support import HERE, record

pytestmark = [pytest.mark.lab, pytest.mark.slow]
SCENARIO = HERE / "scenarios/locust.yml"
USERS = SCENARIO.with_name("locustfile.py").read_text()


def run_with(lab, folder, locustfile):
    shutil.copy(SCENARIO, folder)
    (folder / "locustfile.py").write_text(locustfile)
    outcome = lab.playbook("run", "-e", f"scenario={folder / 'locust.yml'}")
    return outcome, record(lab.newest(), "results.json")


def test_its_requests_reach_the_cluster_and_are_judged(lab, tmp_path):
    outcome, results = run_with(lab, tmp_path, USERS)
    assert outcome.status == 0, outcome.output[-3000:]
    assert [each["name"] for each in results["load"]["by_operation"]] == [
        "POST /v3/kv/put",
        "POST /v3/kv/range",
    ]
    assert "closed loop" in (lab.newest() / "report.html").read_text()


def test_one_that_does_not_import_is_one_error_before_the_start(lab, tmp_path):
    outcome, results = run_with(lab, tmp_path, "import shop_helpers")
    (reason,) = results["reasons"]
    assert outcome.status == 12
    assert "locustfile.py:1: ModuleNotFoundError" in reason


def test_one_with_a_required_option_is_refused_before_the_start(lab, tmp_path):
    option = """
import locust
@locust.events.init_command_line_parser.add_listener
def add_options(parser):
    parser.add_argument("--shop", required=True)
"""
    outcome, results = run_with(lab, tmp_path, USERS + option)
    assert outcome.status == 12 and "required: --shop" in results["reasons"][0]


def test_a_user_that_hangs_is_an_error(lab, tmp_path):
    hanging = "\nimport time\nclass Stuck(HttpUser):\n    tasks = [lambda user: time.sleep(999)]\n"
    outcome, results = run_with(lab, tmp_path, USERS + hanging)
    assert (outcome.status, results["load"]["errors"]) == (
        10,
        [{"f": "task", "error": "timeout", "count": 2}],
    )


def test_a_user_whose_login_fails_keeps_trying(lab, tmp_path):
    failing = "\nclass Guest(Writer):\n    def on_start(self):\n        1 / 0\n"
    outcome, results = run_with(lab, tmp_path, USERS + failing)
    assert outcome.status == 10 and results["load"]["errors"][0]["count"] > 4


def test_a_locustfile_that_quits_early_does_not_pass(lab, tmp_path):
    quitting = "\nclass Boss(HttpUser):\n    tasks = [lambda user: user.environment.runner.quit()]\n"
    outcome, _results = run_with(lab, tmp_path, USERS + quitting)
    assert outcome.status == 11
    assert_judged(Results.read(lab.newest()), "load", "unknown", doubt=Doubt.UNDECIDED)


def test_a_user_that_stops_waits_before_it_starts_again(lab, tmp_path):
    visitor = """
import locust
class Visitor(HttpUser):
    wait_time = locust.constant(999)
    @locust.task
    def visit(self):
        self.client.get("/version")
        raise locust.exception.StopUser
"""
    outcome, results = run_with(lab, tmp_path, USERS + visitor)
    assert outcome.status == 0, results["reasons"]
    history = gzip.decompress((lab.newest() / "history.jsonl.gz").read_bytes())
    assert history.count(b"GET /version") == 4  # two users, each with a request and its answer
