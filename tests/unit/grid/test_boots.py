# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A grid on a simulated twin begins with a boot of all hosts, and then with the cells that find most."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import publish, words
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.display import grid_tables
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.grid_results import CellState
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary_file import read_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Diagnosis, Remedy
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import (
    NOT_FULLY_RECOVERED,
    SERVER_DOWN,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.boots import (
    Boot,
    ColdStart,
    Missing,
)
from ansible_collections.foundation.testbed.tests.support.simulated_grid import Simulation, space_of
from ansible_collections.foundation.testbed.tests.support.simulated_site import site

pytestmark = pytest.mark.usefixtures("project")
COLD_START = ("all hosts", "cold start")
OUTAGES = {"allow_outages": True}


def down(part, **fields):
    unit = part.partition("/")[2]
    remedy = Remedy(name="enable", unit=f"{unit}.service", hosts=["web1"])
    diagnosis = Diagnosis(
        title=f"{unit} is down", cause=unit, why=["It is."], where=["a.yml:1"], remedy=remedy
    )
    own = {"kind": SERVER_DOWN, "is_certain": True, "diagnosis": diagnosis, **fields}
    return Missing(part=part, words=f"{unit} does not run", **own)


def always(*missing):
    """Return boots that lack some parts, except for one that the job's remedy is for."""

    def boot(job):
        fixed = job.remedies[0].unit.removesuffix(".service") if job.remedies else None
        return Boot(missing=[one for one in missing if one.part.partition("/")[2] != fixed])

    return boot


def failing_resets(_said, job):
    return {"cold_start": ColdStart(problem="nginx does not run")} if job.chain == 1 else {}


def grid_of(boot, cluster=OUTAGES, only=("cold start",), keys=None, **more):
    return Simulation(space_of(site(cluster, **keys or {}), only), boot=boot, **more)


def said(grid):
    return [call.args[0] for call in grid.live.say.call_args_list]


def test_a_site_that_comes_back_is_booted_once_and_its_cold_start_still_runs_under_load():
    grid = grid_of(always())
    assert [job.only_boots for job in grid.jobs].count(True) == 1
    assert grid.runs("switched off")
    assert (grid.summary.verdict, grid.summary.boot_notes) == ("pass", [])


def test_each_unit_that_cannot_boot_is_a_finding_with_its_own_tried_fix():
    grid = grid_of(always(down("web/nginx"), down("cache/redis")))
    findings = grid.summary.findings
    assert [finding.named_cause for finding in findings] == ["nginx", "redis"]
    assert [(finding.seen, finding.fix.has_passed) for finding in findings] == [(2, True)] * 2
    assert grid_tables.cell_words(grid.cell(*COLD_START)) == "never came back ✗"
    assert not grid.runs("switched off")
    assert publish.publish(grid.summary, grid.folder, Path("findings"), print)["testbed_exit"] == 10
    assert len(list(grid.folder.glob("fixes/*.yml"))) == 2


def test_a_fix_after_which_the_unit_lacks_its_port_is_not_offered():
    def boot(job):
        return Boot(
            missing=[down("web/nginx:80", kind=NOT_FULLY_RECOVERED) if job.remedies else down("web/nginx")]
        )

    (finding,) = grid_of(boot).summary.findings
    assert (finding.fix.has_passed, finding.fix.has_failed) == (False, True)


def test_the_first_boot_is_shown_and_stored_at_once_so_an_interrupt_cannot_lose_it():
    grid = grid_of(always(down("web/nginx")), labs=1, stop_after=1)
    (finding,) = read_summary(grid.folder).findings
    assert (finding.is_done, grid.cell(*COLD_START).state) == (False, CellState.FAILED_ONCE)
    (text,) = (text for text in said(grid) if "nginx is down" in text)
    assert "not yet repeated" in text and "It is." in text and "a.yml:1" in text


@pytest.mark.parametrize(
    ("missing", "settings", "excuse"),
    [
        (down("web/nginx"), {"only": ["crashed"]}, "Not judged"),
        (down("web/nginx", only_lacks_start=True), {"cluster": {}}, "allow_outages"),
        (down("web/nginx"), {"keys": {"recovery_step": "galera_new_cluster"}}, "recovery_step"),
        (down("web/nginx", refused_host="vault.example"), {"changed": failing_resets}, "vault.example"),
        (
            down("web/nginx"),
            {
                "keys": {
                    "accepted_failures": [{"failure": "server-down", "fault": "power", "reason": "by hand"}]
                }
            },
            "by hand",
        ),
    ],
)
def test_a_failed_boot_that_is_not_judged_is_shown_with_its_cause_and_the_reason(missing, settings, excuse):
    summary = grid_of(always(missing), **settings).summary
    (note,) = summary.boot_notes
    assert excuse in note and "a.yml:1" in note
    assert note in words.remarks(summary)
    assert summary.findings == []


def test_an_accepted_failure_covers_no_other_kind_and_a_refused_host_no_other_unit():
    accepted = [{"failure": "not-whole", "fault": "power", "reason": "by hand"}]
    assert grid_of(always(down("web/nginx")), keys={"accepted_failures": accepted}).summary.findings
    grid = grid_of(always(down("web/nginx", refused_host="vault.example"), down("cache/redis")), number=2)
    assert [finding.named_cause for finding in grid.summary.findings] == ["redis"]


def test_a_cell_that_the_seal_keeps_from_being_checked_is_not_green():
    grid = grid_of(always(down("web/nginx", refused_host="vault.example")))
    assert grid.cell(*COLD_START).state == CellState.NOT_CHECKED


def test_only_the_hosts_of_a_unit_that_the_seal_stops_get_no_reboot():
    grid = grid_of(always(down("web/nginx", refused_host="vault.example")), only=["rebooted"])
    assert grid.cell("web", "rebooted").state == CellState.NOT_POSSIBLE
    assert "vault.example" in grid.cell("web", "rebooted").detail
    assert grid.cell("lb", "rebooted").state == CellState.PASSED
    assert not grid.runs("web")


def test_without_allow_outages_a_unit_that_cannot_boot_is_a_finding_once_the_resets_have_failed():
    grid = grid_of(
        always(down("web/nginx")), {}, ["cold start", "paused"], labs=1, changed=failed_first_resets
    )
    assert [finding.named_cause for finding in grid.summary.findings] == ["nginx"]


def test_resets_that_fail_for_an_accepted_unit_leave_the_cell_not_checked():
    accepted = [{"failure": "server-down", "fault": "power", "reason": "by hand"}]
    keys = {"accepted_failures": accepted}
    grid = grid_of(always(down("web/nginx")), keys=keys, labs=1, changed=failed_first_resets)
    assert (grid.cell(*COLD_START).state, grid.summary.findings) == (CellState.NOT_CHECKED, [])


def failed_first_resets(_said, job):
    is_reset = job.chain == 1 or job.about.number == 2
    return {"cold_start": ColdStart(problem="nginx does not run")} if is_reset else {}


def test_a_part_that_may_only_be_slow_is_left_to_the_cell_and_the_resets():
    grid = grid_of(always(down("web/nginx", is_certain=False)))
    assert grid.runs("switched off")
    assert grid.summary.verdict == "pass"


@pytest.mark.slow
def test_a_site_that_cannot_boot_first_gets_the_cells_that_need_no_reset_and_is_told_the_cost():
    grid = grid_of(always(down("web/nginx")), only=[], labs=1)
    causing_resets = {"rebooted", "power-cut", "redeployed", "scheduled-jobs", "replaced", "overloaded"}
    plans = [job.about.plan for job in grid.jobs if not job.only_boots]
    is_costly = [any(fault.variant in causing_resets for fault in plan.faults) for plan in plans]
    assert is_costly == sorted(is_costly) and any(is_costly)
    assert any("each reset runs the playbooks. Last come" in text for text in said(grid))
    assert grid.summary.grid.untried == []


def test_several_labs_begin_with_the_boots_of_a_host_that_lacks_a_unit_as_these_wait_longest():
    boot = always(down("cache/redis", only_lacks_start=True))
    grid = grid_of(boot, only=["stopped", "power cut"], labs=3)
    firsts = [
        job.about.plan.faults for job in grid.jobs if not job.remedies and job.about.trial.purpose == "cell"
    ]
    order = [(faults[0].variant, faults[0].nodes) for faults in firsts if faults]
    assert order.index(("power-cut", ("cache1",))) < order.index(("stopped", ("cache1",)))


def test_crashes_come_first_with_the_hinted_unit_then_the_pause_of_the_holder_and_its_takeovers():
    grid = grid_of(lambda _job: Boot(not_restarted=["cache/redis"]), only=[], labs=1)
    plans = [job.about.plan for job in grid.jobs if job.about.trial.purpose == "cell"]
    first = [(plan.faults[0].variant, len(plan.faults)) for plan in plans[1:8]]
    assert first == [("crashed", 1)] * 4 + [("paused", 1)] * 2 + [("cut-off", 3)]
    assert plans[1].faults[0].nodes == ("cache1",)


@pytest.mark.parametrize("failing", ["crashed", "paused", "cut off"])
def test_no_failed_cell_is_repeated_while_another_has_not_been_tried(failing):
    def outage_s(plan, _job):
        return 30.0 if failing in plan else 0.0

    space = space_of(site(), ["lb", "crashed", "paused", "cut off"])
    grid = Simulation(space, outage_s, labs=1)
    purposes = [job.about.trial.purpose for job in grid.jobs if job.about.trial.purpose != "measure"]
    assert purposes == sorted(purposes) and "recheck" in purposes
