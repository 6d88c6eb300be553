# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The user's testinfra tests and `verify.yml` find a page that a crash loses, in a run and in a search."""

from __future__ import annotations

import json

import kiosk
import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from judging import assert_judged, failed_regression, last_campaign, last_results
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow]
ADDRESS = "10.122.11.11"
PRICES = "test_the_prices_exist in tests/test_kiosk.py"
LAB = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "mokiosk",
    "applications": ["kiosk"],
    "partition_tolerance": 1,
}
TWIN = {
    **LAB,
    "subnet": "10.122.10.0/24",
    "twin": {"inventories": "hosts", "playbooks": "site.yml", "networks": [{"subnet": "10.122.11.0/24"}]},
    "nodes": [{"name": "web1", "groups": ["web"], "interfaces": {"eth0": ADDRESS}}],
}
FILES = {
    "verify.yml": kiosk.VERIFY,
    "tests/test_kiosk.py": kiosk.TESTS,
    "scenarios/pause.yml": kiosk.scenario("pause"),
    "scenarios/kill.yml": kiosk.scenario("kill"),
}


def verify_with(folder, *paths, **keys):
    verify = {"paths": list(paths), "within": "1s", **keys}
    kiosk.write_files(folder, {"roles/kiosk/system.yml": kiosk.system(ADDRESS, verify=verify)})


def failed_tests(folder):
    checks = json.loads((folder / "runs/latest/results.json").read_text())["named_checks"]
    return {check["name"]: check["output"] for check in checks if check["verdict"] != "pass"}


@pytest.fixture(scope="class")
def twin(tmp_path_factory):
    folder = tmp_path_factory.mktemp("kiosk")
    own = {
        "ansible.cfg": "[ssh_connection]\npipelining = true\nssh_args = -o ProxyJump=10.122.11.99\n",
        "hosts": f"[web]\nweb1 ansible_host={ADDRESS} ansible_port=2222 word={kiosk.SECRET}\n",
        "site.yml": kiosk.SITE,
        "inventories/mokiosk/cluster.yml": TWIN,
    }
    kiosk.write_files(folder, FILES | own)
    verify_with(folder, "tests", "verify.yml")
    with cluster(folder, "mokiosk"):
        yield folder


class TestOnATwin:
    def test_a_harmless_fault_passes(self, twin):
        call(twin, "run", "pause")
        assert [check.verdict for check in last_results(twin).named_checks] == ["pass"] * 3

    def test_a_crash_fails_both_kinds_of_test_and_their_output_is_not_stored(self, twin):
        assert kiosk.SECRET in call(twin, "run", "kill", status=10)
        assert failed_tests(twin) == {
            PRICES: "web1: AssertionError at tests/test_kiosk.py:3",
            "verify.yml": 'web1: the task "Fetch the prices" at verify.yml:5',
        }
        stored = (path for path in (twin / "runs").rglob("*") if path.is_file())
        assert not [path for path in stored if kiosk.SECRET.encode() in path.read_bytes()]

    def test_what_failed_before_is_no_finding(self, twin):
        verify_with(twin, "tests")
        call(twin, "run", "kill", status=11)
        assert "test_the_prices_exist" in assert_judged(last_results(twin), "ending", "unknown").summary
        verify_with(twin, "tests", allow_failing=True)
        call(twin, "run", "kill")
        assert_judged(last_results(twin), "users_tests", "pass", doubt=Doubt.NOT_CHECKED)

    def test_a_run_in_which_no_test_ran_is_unknown(self, twin):
        verify_with(twin, "tests", arguments=["-k", "nothing_like_it"])
        call(twin, "run", "pause", status=11)
        assert_judged(last_results(twin), "ending", "unknown")

    def test_a_missing_path_is_bad_input(self, twin):
        verify_with(twin, "tset")
        assert "'tset'" in call(twin, "run", "pause", status=12)

    def test_a_search_names_its_finding_after_the_test(self, twin):
        verify_with(twin, "tests/test_kiosk.py::test_the_prices_exist")
        call(twin, "search", "kiosk", "--budget", "150s", "--labs", "1", "--fail-fast", status=10)
        assert f"check: {PRICES}" in [finding.kind for finding in last_campaign(twin).findings]

    def test_a_regression_sees_the_test_fail_again(self, twin):
        verify_with(twin, "tests/test_kiosk.py::test_the_prices_exist")
        certified = {"finding": {"kind": f"check: {PRICES}", "failed": 1000, "runs": 1000}}
        kiosk.write_files(twin, {"findings/lost.yml": kiosk.scenario("kill") | certified})
        call(twin, "regress", "lost", "--labs", "1", status=10)
        assert_judged(Results.read(failed_regression(twin)), "users_tests", "fail", subject=PRICES)


def test_on_the_testbeds_own_inventory_the_tests_leave_the_observer_out(tmp_path):
    nodes = [{"name": name, "groups": ["web"]} for name in ("web1", "web2")]
    own = {
        "inventories/mokiosk/cluster.yml": {
            **LAB,
            "subnet": "10.122.11.0/24",
            "node_count": 2,
            "nodes": nodes,
        },
        "roles/kiosk/tasks/main.yml": kiosk.SITE.partition("tasks:")[2],
    }
    kiosk.write_files(tmp_path, FILES | own)
    verify_with(tmp_path, "tests", "verify.yml")
    with cluster(tmp_path, "mokiosk"):
        call(tmp_path, "run", "kill", status=10)
    assert len(last_results(tmp_path).named_checks) == 3
    assert set(failed_tests(tmp_path)) == {PRICES, "verify.yml"}
