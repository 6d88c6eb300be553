# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A failure that begins with a job or a task names that first, and no other failure does."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.rotation_hooks import hooks_in
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Topic
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.failures import diagnose
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.answers import RETURNED
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.host_facts import Hook, HostFacts
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import (
    LOAD_FAILS,
    OUTAGE,
    SERVER_CRASHED,
    SERVER_DOWN,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import Origin
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import Outage
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.playbook_runs import (
    PlaybookRun,
    RunTask,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.rehearsal import RanJob, Rehearsal
from ansible_collections.foundation.testbed.tests.support.scenes import CRASH, NGINX, ORIGINS, scene
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
ROTATION = "/etc/logrotate.d/web"
HOOK = "/var/log/a.log {\n  postrotate\n    %s\n  endscript\n}\n"
LEFT_DOWN = [{"event": "unhealthy", "node": "web1", "abandoned": [NGINX]}]
JOBS = {"backup": 3, "logrotate.timer": 5, "nightly": 7}


def outage(from_s):
    return Outage(from_s=from_s, to_s=20, proved_s=20 - from_s, during=["one"], until_end=True)


def during_jobs(kind, script="systemctl kill -s HUP nginx", fault=None, **keys):
    """Return the diagnosis of a run in which each of `JOBS` has run for a second."""
    origins = [*ORIGINS, Origin(host="web1", verb="wrote", name=ROTATION, place="logs.yml:1")]
    keys = {"subject": NGINX, "nginx": {"Restart": "on-failure"}, "origins": origins, **keys}
    fault = fault or {"type": "action", "name": "rehearse_jobs"}
    failed = scene(fault, kind, system={"rehearse": True}, **keys)
    jobs = [
        RanJob(name=name, host="web1", from_s=at_s, to_s=at_s + 1, where=[name])
        for name, at_s in JOBS.items()
    ]
    failed.results.rehearsal = Rehearsal(fault="one", from_s=2, to_s=12, jobs=jobs)
    failed.facts["web1"].hooks = [Hook(**hook) for hook in hooks_in(ROTATION, HOOK % script, [NGINX])]
    return diagnose(failed, [kind])[kind]


def clean_exit(at_s, asked=False):
    return {"at_s": at_s, "result": "success", "asked": asked}


@pytest.mark.parametrize("kind", [SERVER_DOWN, SERVER_CRASHED, OUTAGE, LOAD_FAILS])
def test_a_hook_that_ends_a_unit_is_named_first_and_no_restart_is_offered(kind):
    found = during_jobs(kind, exits=[clean_exit(5.5)], ledger=LEFT_DOWN, outages=[outage(5.5)])
    assert (found.title, found.cause) == ("The job logrotate.timer ends nginx", "job logrotate.timer")
    assert found.why[1] == f"The postrotate script in {ROTATION} sends SIGHUP to nginx."
    assert found.where[0] == f"logs.yml:1 wrote {ROTATION}"
    assert (found.remedy, found.unrestarted) == (None, None)


def test_a_hook_is_blamed_only_for_its_own_job_and_only_if_it_may_reach_the_unit():
    other_job = during_jobs(SERVER_DOWN, exits=[clean_exit(3.5, asked=True)], ledger=LEFT_DOWN)
    assert (other_job.title, other_job.where[0]) == ("The job backup stops nginx", "backup")
    unnamed = during_jobs(SERVER_DOWN, "/opt/reopen # nginx", exits=[clean_exit(5.5)], ledger=LEFT_DOWN)
    assert "is the only one" in unnamed.why[1]


def test_a_crash_loop_belongs_to_the_job_that_began_it_and_a_good_restart_to_none():
    failure = {"code": "exited", "status": 1, "result": "exit-code"}
    exits = [clean_exit(3.5, asked=True), *({"at_s": at_s, **failure} for at_s in (5.5, 6.5, 7.5))]
    assert during_jobs(SERVER_DOWN, exits=exits, ledger=LEFT_DOWN).cause == "job logrotate.timer"


def test_a_crash_belongs_to_its_own_job_and_not_to_a_later_one_that_restarts_the_unit():
    exits = [clean_exit(3.5), clean_exit(5.5, asked=True)]
    assert during_jobs(SERVER_CRASHED, exits=exits, at_s=3.5).cause == "job backup"


@pytest.mark.parametrize(("at_s", "fault"), [(2.2, None), (15, None), (5.5, CRASH)])
def test_no_job_is_blamed_for_an_exit_before_it_long_after_it_or_under_another_fault(at_s, fault):
    found = during_jobs(SERVER_DOWN, fault=fault, exits=[clean_exit(at_s)], ledger=LEFT_DOWN)
    assert found.topic == Topic.NOT_RESTARTED


def test_a_reboot_belongs_to_the_job_with_which_the_shutdown_began():
    keys = {"exits": [clean_exit(3.5, asked=True)], "outages": [outage(7.5)]}
    found = during_jobs(OUTAGE, ledger=[{"event": "resumed", "node": "web1", "t_s": 11}], **keys)
    assert found.title == "The job backup reboots web1"
    assert during_jobs(OUTAGE, **keys).title == "The job nightly takes the site down"


def test_a_unit_whose_exit_was_lost_in_a_shutdown_is_down_for_the_job_that_rebooted_its_host():
    other_unit = clean_exit(3.5, asked=True) | {"unit": "cron.service"}
    rebooted = [*LEFT_DOWN, {"event": "resumed", "node": "web1", "t_s": 11}]
    assert (
        during_jobs(SERVER_DOWN, exits=[other_unit], ledger=rebooted).title == "The job backup reboots web1"
    )
    assert during_jobs(SERVER_DOWN, exits=[other_unit], ledger=LEFT_DOWN).cause == ""


def during_tasks(from_s, *statuses, **keys):
    """Return the diagnosis of an outage in a playbook whose nth task ran from n + 2 s to n + 3 s."""
    fault = {"type": "action", "name": "redeploy"}
    failed = scene(fault, OUTAGE, outages=[outage(from_s).model_copy(update=keys)])
    tasks = [
        RunTask(host="web1", name="a", place=f"site.yml:{n}", status=status, from_s=n + 2, to_s=n + 3)
        for n, status in enumerate(statuses)
    ]
    failed.records.playbooks = {"one": PlaybookRun(fault="one", status="succeeded", from_s=2, tasks=tasks)}
    return diagnose(failed, [OUTAGE])[OUTAGE]


@pytest.mark.parametrize(
    ("from_s", "statuses", "line"),
    [
        (3.5, ["ok", "changed", "ok"], 1),
        (14, ["ok", "changed", "ok"], 1),
        (3.5, ["changed", "changed", "changed"], 1),
        (3.05, ["changed", "changed"], 0),
    ],
)
def test_an_outage_in_a_playbook_leads_to_the_task_that_has_changed_something_last(from_s, statuses, line):
    found = during_tasks(from_s, *statuses)
    assert (found.topic, found.where[0].split()[0]) == (Topic.JOB_OR_TASK, f"site.yml:{line}")


def test_no_task_is_blamed_that_changed_nothing_came_later_or_is_one_of_several_long_before():
    for found in (
        during_tasks(3.5, "ok", "ok"),
        during_tasks(2.5, "ok", "changed"),
        during_tasks(14, "changed", "changed"),
        during_tasks(3.5, "changed", began_before=True),
    ):
        assert found.topic != Topic.JOB_OR_TASK


@pytest.mark.parametrize(
    ("script", "signal", "is_named"),
    [
        ("kill -USR1 $(cat /run/nginx.pid)", "USR1", True),
        ("systemctl kill --signal=SIGHUP nginx.service", "HUP", True),
        ("systemctl reload nginx", "", True),
        ("pkill -HUP nginx-exporter", "HUP", False),
    ],
)
def test_a_hook_has_its_signal_and_the_units_that_it_names(script, signal, is_named):
    (hook,) = hooks_in("a", HOOK % script, [NGINX])
    assert (hook["keyword"], hook["signal"], bool(hook["units"])) == ("postrotate", signal, is_named)


@given(st.text())
def test_no_other_text_of_a_hook_leaves_its_host(script):
    for hook in hooks_in("a", HOOK % script, [NGINX]):
        assert Hook(**hook).units in ([], [NGINX]) and len(hook["signal"]) <= len("WINCH")


def test_each_fact_of_a_host_gets_past_the_allow_list_for_answers():
    assert set(RETURNED["describe"]) == set(HostFacts.model_fields)
