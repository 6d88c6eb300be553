# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A failed rehearsal or playbook has a diagnosis of its own, and a violated check has none."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.failures import diagnose
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import (
    LOAD_FAILS,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.playbook_runs import (
    PlaybookRun,
    RunTask,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.rehearsal import Rehearsal
from ansible_collections.foundation.testbed.tests.support.scenes import (
    CRASH,
    UNTIL_HEAL,
    diagnosis_of,
    scene,
)

pytestmark = pytest.mark.usefixtures("project")


def test_requests_that_fail_after_a_replacement_are_blamed_on_the_new_host_and_its_server():
    replacing = {"type": "action", "name": "rehearse_replacement", "nodes": ["lb1"]}
    failed = scene(replacing, LOAD_FAILS, outages=[UNTIL_HEAL])
    failed.results.rehearsal = Rehearsal(fault="one", from_s=2, to_s=12, replaced_s=3)
    found = diagnose(failed, [LOAD_FAILS])[LOAD_FAILS]
    assert (found.title, found.where) == ("The new lb1 does not serve", ["lb.yml:3 wrote /etc/haproxy/a.cfg"])
    assert "status 503" in found.why[1]


def test_playbooks_that_fail_in_one_task_have_one_cause_however_long_they_ran():
    def cause_of(place, to_s):
        failed = scene(CRASH, "playbook failed", subject="one")
        task = RunTask(host="web1", name="Add", place=place, status="failed", from_s=1, to_s=to_s)
        failed.records.playbooks["one"] = PlaybookRun(fault="one", status="failed", from_s=0, tasks=[task])
        return diagnose(failed, ["playbook failed"])["playbook failed"].cause

    assert cause_of("site.yml:3", 2) == cause_of("site.yml:3", 9) != cause_of("site.yml:4", 2)


def test_a_violated_check_has_no_diagnosis():
    assert diagnosis_of(CRASH, "check: all is paid") is None
