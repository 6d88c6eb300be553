# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed grid` on a simulated site: it measures each cell in full, and ends with the last one."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import publish, words
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.cells import cells_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.choosing_cells import (
    read_selection,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.columns.no_fault import (
    CALM_PLAN,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.display import grid_tables
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.grid_results import CellState
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.grid_run import URL_RATE
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.merging import merged
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary_file import read_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import FaultCost, Outage
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.read_back import Loss
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.boots import ColdStart
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.drawable import build_space
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.subject import read_subject
from ansible_collections.foundation.testbed.tests.support.applications import application
from ansible_collections.foundation.testbed.tests.support.simulated_campaign import cluster_of
from ansible_collections.foundation.testbed.tests.support.simulated_grid import Simulation, plan_of, space_of
from ansible_collections.foundation.testbed.tests.support.simulated_site import FLOATING, site

pytestmark = pytest.mark.usefixtures("project")
FOREVER_S = 1000.0
PAUSED = ["lb/haproxy", "paused"]


def when_paused(value, otherwise=0.0):
    return lambda said, _job: value if "haproxy on the holder of 10.1.0.100 paused" in said else otherwise


def test_a_correct_site_gets_each_cell_once_and_passes():
    grid = Simulation(space_of(site({"allow_outages": True}, rehearse={"replacement": {"cache": {}}})))
    cells = grid.summary.grid.possible
    # An overload causes its outage on purpose, so its cell shows none.
    assert {cell.column: cell.text for cell in cells if cell.text != "0 s"} == {"overloaded": "passed"}
    assert {"power cut", "replaced"} <= {cell.column for cell in cells}
    assert {"cold start", "disk full", "cut", "after a reboot"} <= {cell.column for cell in cells}
    purposes = [job.about.trial.purpose for job in grid.jobs if not job.about.trial.cells]
    assert purposes == ["cell", "measure"] + ["cell"] * (len(cells) - 1)
    assert grid.summary.verdict == "pass"
    assert words.sentence(grid.summary).endswith(f" {len(cells)} passed, 0 failed, 0 not checked.")
    assert "That should take about" in grid.live.say.call_args_list[0].args[0]
    assert read_summary(grid.folder) == grid.summary


def test_a_slow_failover_is_held_until_the_site_serves_and_is_a_finished_finding():
    grid = Simulation(space_of(only=PAUSED), when_paused(35.0))
    first, held, again = grid.runs("paused")
    assert [job.about.plan.faults[0].for_ms for job in (first, held, again)] == [8000, 120_000, 16_500]
    assert [job.options.heal_from_s for job in (first, held, again)] == [None, 16.5, None]
    assert (held.chain, again.chain) == (1, 1)
    assert grid_tables.cell_words(grid.cell(*PAUSED)) == "outage 35.0 s ✗"
    (finding,) = grid.summary.findings
    assert (finding.is_done, finding.rate.failed, finding.faults[0].for_s) == (True, 2, 16.5)
    assert finding.cells == ["lb/haproxy paused (outage 35.0 s)"]


def test_a_site_that_never_fails_over_shows_the_longest_hold():
    assert Simulation(space_of(only=PAUSED), when_paused(FOREVER_S)).cell(*PAUSED).text == "outage ≥ 120.0 s"


def test_a_cell_that_broke_from_a_reset_needs_only_one_repeat():
    grid = Simulation(space_of(only=PAUSED), when_paused(6.0), lambda _said, _job: {"follows": ""})
    assert len(grid.runs("paused")) == 2
    assert grid.cell(*PAUSED).state == CellState.FAILED


def test_an_outage_that_begins_just_before_the_heal_is_measured_by_holding_the_fault():
    def begins_late(said, job):
        if "paused" not in said or job.about.plan.faults[-1].for_ms > 8000:
            return {}
        outage = Outage(from_s=8, to_s=9.5, proved_s=1.5, during=["paused-1"], until_heal=True)
        return {"inconclusive": "undecided", "failures": {}, "cost": FaultCost(during=outage)}

    grid = Simulation(space_of(only=PAUSED), when_paused(23.0), begins_late)
    assert grid_tables.cell_words(grid.cell(*PAUSED)) == "outage 23.0 s ✗"
    assert grid.summary.verdict == "fail"


@pytest.mark.parametrize(
    ("outage_s", "faults_s", "words"),
    [
        (0.0, [8, 24], "0 s"),
        (12.0, [8, 24, 24], "outage 12.0 s ✗"),
        (50.0, [8, 24, 120], "outage 50.0 s ✗"),
    ],
)
def test_a_brief_outage_at_the_heal_gets_a_long_fault_only_if_it_lasts(outage_s, faults_s, words):
    def touches_heal(said, job):
        if "paused" not in said or job.about.plan.faults[-1].for_ms > 8000:
            return {}
        outage = Outage(from_s=8.8, to_s=9.5, proved_s=0.7, during=["paused-1"], until_heal=True)
        return {"inconclusive": "undecided", "failures": {}, "cost": FaultCost(during=outage)}

    grid = Simulation(space_of(only=PAUSED), when_paused(outage_s), touches_heal)
    assert [job.about.plan.faults[-1].for_ms / 1000 for job in grid.runs("paused")][:3] == faults_s
    assert grid_tables.cell_words(grid.cell(*PAUSED)) == words


def test_two_holders_that_last_until_the_heal_are_confirmed_with_a_longer_fault():
    def two_holders(said, job):
        if "crashed" not in said:
            return {}
        is_first = job.about.trial.purpose == "cell"
        length_s = job.about.plan.faults[0].for_ms / 1000 - (2.6 if is_first else 3.4)
        verdict = {"failures": {"two holders": "Both."}} if length_s > 5 else {"inconclusive": "undecided"}
        return {"two_holders_s": length_s, "stayed_down": True, **verdict}

    grid = Simulation(space_of(only=["lb/keepalived", "crashed"]), changed=two_holders)
    assert grid.cell("lb/keepalived", "crashed").state == CellState.FAILED


CHANGED = {
    "inconclusive": "answers changed",
    "reason": "Add `contains: TEXT`.",
    "changed_answers": "They changed.",
}


def test_a_cell_whose_answers_have_changed_is_inconclusive_at_once_and_names_the_line():
    grid = Simulation(space_of(only=PAUSED), changed=when_paused(CHANGED, {}))
    cell = grid.cell(*PAUSED)
    assert (cell.state, cell.text, grid.summary.verdict) == (
        CellState.INCONCLUSIVE,
        "answers changed ?",
        "unknown",
    )
    assert [job.options.is_cell for job in grid.runs("paused")] == [True]
    assert "Add `contains: TEXT`." in words.terminal_text(grid.summary, "runs")


def test_changed_answers_do_not_keep_a_starved_failure_from_its_repeat():
    starved = CHANGED | {"suspected": {"outage": "It was too long."}}
    grid = Simulation(space_of(only=PAUSED), changed=when_paused(starved, {}))
    assert len(grid.runs("paused")) > 1


def test_an_earlier_pass_does_not_hide_answers_that_change_in_a_repeat():
    def in_repeat(said, job):
        return CHANGED if "paused" in said and job.about.plan.faults[0].at_ms % 1000 != 500 else {}

    grid = Simulation(space_of(only=PAUSED), when_paused(3.3), in_repeat)
    assert (grid.cell(*PAUSED).state, len(grid.runs("paused"))) == (CellState.INCONCLUSIVE, 2)


def test_a_cell_passes_with_changed_answers_that_have_the_demanded_text_and_shows_them():
    grid = Simulation(space_of(only=PAUSED), changed=when_paused({"changed_answers": "They changed."}, {}))
    cell = grid.cell(*PAUSED)
    assert (cell.state, cell.text) == (CellState.PASSED, "0 s, answers changed")
    assert "They changed." in cell.detail


@pytest.mark.parametrize(
    ("stop_s", "state", "text"),
    [(30, CellState.PASSED, "2.0 s"), (500, CellState.INCONCLUSIVE, "inconclusive")],
)
@pytest.mark.parametrize("keys", [{}, {"outage": {"exempt": ["lb"]}}])
def test_a_slow_stop_passes_only_under_a_fault_that_outlasts_it(keys, stop_s, state, text):
    def is_too_short(said, job):
        return "stopped" in said and plan_of(job).faults[0].for_ms < 1000 * stop_s

    grid = Simulation(
        space_of(site(**keys), only=["lb/haproxy", "stopped"]),
        lambda said, job: 0.0 if is_too_short(said, job) else 2.0,
        lambda said, job: {"slow_stop_s": stop_s} if is_too_short(said, job) else {},
    )
    cell = grid.cell("lb/haproxy", "stopped")
    assert (cell.state, cell.text.partition(",")[0]) == (state, text)


@pytest.mark.parametrize("exits_anyway", [False, True])
def test_an_error_that_a_fault_may_explain_is_looked_for_in_a_long_run_without_any(exits_anyway):
    def exits(said, job):
        if plan_of(job) == CALM_PLAN and exits_anyway:
            return {"failures": {"crashed": "It exited with status 1."}}
        return {"has_tolerated_errors": "paused" in said}

    grid = Simulation(space_of(only=PAUSED), changed=exits)
    assert [plan_of(job) for job in grid.jobs].count(CALM_PLAN) == 1 + exits_anyway
    assert grid.cell("all hosts", "no fault").state == (
        CellState.FAILED if exits_anyway else CellState.PASSED
    )
    assert grid.cell(*PAUSED).state == CellState.PASSED
    assert CALM_PLAN not in map(plan_of, Simulation(space_of(only=PAUSED), number=2).jobs)


@pytest.mark.parametrize("keys", [{}, {"single_points": {"cache": "60s"}}])
@pytest.mark.parametrize("shutdown_s", [11.4, 15.9, 91.0])
def test_a_reboot_is_repeated_for_longer_if_its_host_is_slow_to_shut_down(shutdown_s, keys):
    def slow(said, job):
        if "rebooted" in said and job.about.plan.faults[0].for_ms < 1000 * shutdown_s:
            return {"inconclusive": "unproved fault", "late_s": shutdown_s}
        return {}

    grid = Simulation(space_of(site(**keys), only=["cache", "rebooted"]), changed=slow)
    assert grid.cell("cache", "rebooted").state == CellState.PASSED
    assert [job.options.heal_from_s for job in grid.runs("rebooted")] == [None, None]
    repeat = grid.runs("rebooted")[-1].about.plan
    assert repeat.duration_ms - repeat.end_ms <= 120_000


def test_playbooks_after_a_slow_shutdown_are_not_taken_for_a_fault_that_can_be_healed():
    def slow(said, job):
        is_late = "rebooted" in said and job.about.plan.faults[0].for_ms < 91_000
        return {"inconclusive": "unproved fault", "late_s": 91.0} if is_late else {}

    grid = Simulation(space_of(site(), only=["after a reboot"]), changed=slow)
    assert [job.options.heal_from_s for job in grid.runs("rebooted")] == [None, None]


@pytest.mark.parametrize("how", ["exempt", "attached"])
def test_no_fault_is_held_on_a_known_single_point_or_without_consent(how):
    space = space_of(site(outage={"exempt": ["lb/haproxy"] if how == "exempt" else []}), PAUSED)
    space.profile = replace(space.profile, may_extend_faults=how != "attached")
    grid = Simulation(space, when_paused(FOREVER_S))
    assert {job.about.plan.faults[0].for_ms for job in grid.runs("paused")} == {8000}
    assert (grid.cell(*PAUSED).longest_s, grid.cell(*PAUSED).is_cut_short) == (8.0, True)


def test_a_cell_near_its_limit_is_repeated_at_other_moments_and_shows_the_range():
    lengths_s = iter([3.0, 4.2, 3.4])
    grid = Simulation(space_of(only=PAUSED), lambda said, _job: next(lengths_s) if "paused" in said else 0)
    assert [job.about.plan.faults[0].at_ms for job in grid.runs("paused")] == [1500, 2500, 4300]
    assert (grid.cell(*PAUSED).text, grid.summary.verdict) == ("3.0 to 4.2 s", "pass")


def test_a_cell_far_from_its_limit_runs_once():
    assert len(Simulation(space_of(only=PAUSED), when_paused(2.4)).runs("paused")) == 1


def test_a_cell_that_breaks_only_at_another_moment_is_confirmed_at_that_moment():
    def outage_s(said, job):
        return when_paused(4.5 if job.about.plan.faults[0].at_ms == 1500 else 6.0)(said, job)

    grid = Simulation(space_of(only=PAUSED), outage_s)
    assert grid.cell(*PAUSED).state == CellState.FAILED
    assert grid.summary.findings[0].faults[0].at_s == 3


@pytest.mark.parametrize(
    ("cost", "text"),
    [
        (FaultCost(), "0 s"),
        (FaultCost(failed=40), "40 requests failed"),
        (FaultCost(failed_after=2), "2 requests failed"),
        (FaultCost(failed=1, after=Outage(from_s=11, to_s=12, proved_s=1)), "1 request failed, then 1.0 s"),
    ],
)
def test_a_cell_says_0_s_only_if_no_request_failed(cost, text):
    assert (
        Simulation(space_of(only=PAUSED), changed=lambda _said, _job: {"cost": cost}).cell(*PAUSED).text
        == text
    )


@pytest.mark.parametrize(
    ("fields", "text"),
    [
        ({"failures": {"not whole": "A port is gone."}}, "not fully recovered"),
        ({"failures": {"two holders": "Both."}}, "address on two hosts"),
        ({"failures": {"check: orders are paid": "One is not."}}, "violated: orders are paid"),
        ({"failures": {"lost writes": "Some are gone."}}, "writes lost"),
        ({"failures": {"outage": "Too long."}, "cost": None}, "outage"),
        (
            {
                "failures": {"outage": "Too long."},
                "cost": FaultCost(after=Outage(from_s=9, to_s=16, proved_s=7)),
            },
            "0 s, then outage 7.0 s",
        ),
    ],
)
def test_a_failed_cell_says_what_has_failed(fields, text):
    assert Simulation(space_of(only=PAUSED), changed=when_paused(fields, {})).cell(*PAUSED).text == text


def test_the_legend_explains_only_the_marks_that_the_grid_has():
    passed = Simulation(space_of(only=PAUSED))
    failed = Simulation(space_of(only=PAUSED), when_paused(FOREVER_S), number=2)
    assert list(grid_tables.marks(passed.summary.grid)) == []
    assert list(grid_tables.marks(failed.summary.grid)) == [grid_tables.TIMES, grid_tables.CUT_SHORT]


def test_a_failure_after_other_cells_is_a_finding_and_the_cell_says_what_failed():
    grid = Simulation(
        space_of(only=PAUSED), lambda said, job: when_paused(7.0 if job.chain > 1 else 1.0)(said, job)
    )
    assert grid_tables.cell_words(grid.cell(*PAUSED)) == "outage 7.0 s, only after other faults ✗?"
    (finding,) = grid.summary.findings
    assert (finding.rate.runs, finding.retried.runs, finding.retried.failed) == (0, 1, 0)
    assert "after other cells" in words.terminal_text(grid.summary, "runs/r")


def test_an_outage_that_began_before_the_fault_fails_the_grid_but_not_the_cell():
    def down_before(said, job):
        is_first = "paused" in said and job.chain > 1
        return {"began_in_outage": True, "failures": {"outage": "It was down."}} if is_first else {}

    grid = Simulation(space_of(only=PAUSED), changed=down_before)
    assert (grid.cell(*PAUSED).state, grid.runs("paused")[-1].chain) == (CellState.PASSED, 1)
    assert [finding.cause for finding in grid.summary.findings] == [()]


def test_an_outage_that_began_just_before_a_fault_which_causes_one_is_no_further_finding():
    early = iter([{}, {"began_in_outage": True}])
    grid = Simulation(
        space_of(only=PAUSED),
        when_paused(FOREVER_S),
        changed=lambda said, _job: next(early, {}) if "paused" in said else {},
    )
    assert [finding.cause != () for finding in grid.summary.findings] == [True]


def starved(said, _job):
    return (
        {"inconclusive": "undecided", "failures": {}, "suspected": {"outage": "Slow."}}
        if "paused" in said
        else {}
    )


def test_a_failure_on_a_starved_machine_is_repeated_last_alone_and_from_a_reset():
    grid = Simulation(space_of(only=["lb/haproxy"]), changed=starved, labs=1)
    assert [(job.options.runs_alone, job.chain == 1) for job in grid.runs("paused")] == [
        (False, False),
        *[(True, True)] * 2,
    ]
    assert grid.jobs[-2:] == grid.runs("paused")[1:]
    assert (grid.cell(*PAUSED).state, grid.summary.verdict) == (CellState.INCONCLUSIVE, "unknown")
    assert "1 inconclusive" in grid_tables.terminal_text(grid.summary)
    assert 'class="undecided"' in publish.page(grid.summary, grid.folder)


@pytest.mark.parametrize(("longer", "state"), [({}, "held"), ({"failures": {"lost": "Lost."}}, "broken")])
def test_a_suspected_crash_whose_repeat_is_too_short_for_a_verdict_is_made_longer(longer, state):
    suspected = {"inconclusive": "starved machine", "suspected": {"program missing": "Slow."}}
    answers = iter([suspected, {"inconclusive": "undecided"}])

    def changed(said, job):
        if "crashed" not in said or job.about.trial.purpose == "measure":
            return {}
        return (
            longer if job.about.plan.faults[0].for_ms > 8000 else next(answers, {"inconclusive": "undecided"})
        )

    grid = Simulation(space_of(only=["lb/haproxy", "crashed"]), changed=changed)
    assert [job.about.plan.faults[0].for_ms for job in grid.runs("crashed")][:3] == [8000, 8000, 32_000]
    assert grid.cell("lb/haproxy", "crashed").state == state


def test_a_short_outage_that_waiting_may_explain_is_decided_by_a_longer_fault_beside_the_other_labs():
    def starved_if_short(said, job):
        return starved(said, job) if "for 8.00 s" in said else {}

    grid = Simulation(space_of(only=PAUSED), when_paused(FOREVER_S), starved_if_short)
    assert grid.cell(*PAUSED).state == CellState.FAILED
    assert not any(job.options.runs_alone for job in grid.jobs)


def test_a_cell_that_held_is_undecided_if_its_repeats_fail_on_a_starved_machine():
    def starved_later(said, job):
        return starved(said, job) if "at 1.50 s" not in said else {}

    grid = Simulation(space_of(only=PAUSED), when_paused(4.0), starved_later)
    assert (grid.cell(*PAUSED).state, grid.summary.verdict) == (CellState.INCONCLUSIVE, "unknown")


@pytest.mark.parametrize("only", ["disk full", "cache and lb"])
def test_a_grid_that_lacks_the_selected_cells_does_not_pass(only):
    summary = Simulation(space_of(only=[only])).summary
    assert summary.verdict == "unknown"
    assert only in words.sentence(summary)


def test_a_failure_without_any_fault_is_one_finding():
    grid = Simulation(
        space_of(only=["crashed"]), changed=lambda _said, _job: {"failures": {"two holders": "Two."}}
    )
    assert [finding.faults for finding in grid.summary.findings] == [[]]


def test_an_accepted_failure_is_shown_and_is_no_finding():
    accepted = [{"failure": "outage", "fault": "process", "reason": "It is known."}]
    grid = Simulation(space_of(site(accepted_failures=accepted), PAUSED), when_paused(6.0))
    assert (grid.cell(*PAUSED).state, grid.summary.verdict) == (CellState.NOT_CHECKED, "pass")


@pytest.mark.parametrize(
    ("boots", "status"),
    [("xx", 10), ("x...", 0), (".x.x..", 0), ("x.", 11), ("ss", 11)],
    ids=["fail", "one is slow", "two are slow", "half fail", "starved"],
)
def test_the_cold_start_is_broken_if_most_resets_fail_and_the_host_is_then_rebooted_alone(boots, status):
    failure = ColdStart(problem="nginx does not run on web1", host="web1")
    fields = {
        ".": {"cold_start": ColdStart()},
        "x": {"cold_start": failure},
        "s": {"cold_start": failure, "starvation": "It waited."},
    }
    left = iter(boots)
    space = space_of(site({"allow_outages": True}), ["rebooted", "cold start"])
    grid = Simulation(space, changed=lambda _said, _job: fields.get(next(left, ""), {}), labs=1)
    assert grid.runs("web1 rebooted")
    assert [finding.kind for finding in grid.summary.findings] == (["cold start"] if status == 10 else [])
    assert publish.publish(grid.summary, grid.folder, Path("findings"), print)["testbed_exit"] == status


def test_a_first_reset_that_fails_is_repeated_even_if_no_cell_needs_one():
    def never_comes_back(_said, job):
        is_reset = job.chain == 1 or job.about.number == 1
        return {"cold_start": ColdStart(problem="its load fails")} if is_reset else {}

    grid = Simulation(space_of(only=["cold start"]), changed=never_comes_back, labs=1)
    assert grid.cell("all hosts", "cold start").state == CellState.FAILED


@pytest.mark.slow
def test_the_playbooks_lead_the_cells_that_are_not_urgent():
    jobs = Simulation(space_of(), labs=1).jobs
    first = next(place for place, job in enumerate(jobs) if job.runs_playbooks)
    before = {fault.variant for job in jobs[2:first] for fault in job.about.plan.faults}
    assert before == {"rebooted", "crashed", "paused", "cut-off"}
    assert all(job.runs_playbooks for job in jobs[first : first + 3])


def test_only_one_cell_at_a_time_runs_the_playbooks():
    class Watching(Simulation):
        def carry_out(self, work, _interrupted):
            for _first in ("no fault", "measure"):
                job = work.next_job([])
                work.record(job, self.outcome(job), None)
            while job := work.next_job(self.jobs):
                self.jobs.append(job)

    assert len(Watching(space_of(only=["site.yml", "cache"])).runs("the playbooks run again")) == 1


@pytest.mark.parametrize("seed", range(4))
def test_an_interrupted_grid_resumes_to_the_same_cells_and_findings(seed):
    only = ["lb/haproxy", "web/nginx", "paused", "stopped"]
    whole = Simulation(space_of(only=only), when_paused(35.0, 3.0), seed=seed, shard=(1, 1))
    (whole.folder / "episodes.jsonl").unlink()
    first = Simulation(space_of(only=only), when_paused(35.0, 3.0), seed=seed, stop_after=2 + 3 * seed)
    assert first.summary.ended_early
    rest = Simulation(space_of(only=only), when_paused(35.0, 3.0), seed=seed)
    assert len(first.jobs) + len(rest.jobs) == len(whole.jobs)
    assert grid_tables.terminal_text(rest.summary) == grid_tables.terminal_text(whole.summary)
    assert [finding.cells for finding in rest.summary.findings] == [whole.summary.findings[0].cells]


def test_shards_divide_the_cells_and_only_their_merge_passes():
    shards = [Simulation(space_of(only=["crashed", "paused"]), shard=(number, 2)) for number in (1, 2)]
    assert {shard.summary.verdict for shard in shards} == {"unknown"}
    assert merged({shard.folder: shard.summary for shard in shards}).verdict == "pass"


def cells_for(*only):
    grid = Simulation(space_of(only=only))
    return {f"{cell.row} {cell.column}" for cell in grid.summary.grid.cells} - {"all hosts no fault"}


@pytest.mark.parametrize(
    ("only", "cells"),
    [
        (["lb, Paused"], {"lb/haproxy paused", "lb/keepalived paused"}),
        (["nginx.service", "oom-kill", "crashed,"], {"web/nginx crashed", "web/nginx OOM kill"}),
        (["cut"], {"lb and web cut"}),
        (["lb and web"], {"lb and web cut"}),
        (["web/nginx crashed"], {"web/nginx crashed"}),
        (["nginx oom-kill,lb and web cut"], {"web/nginx OOM kill", "lb and web cut"}),
        (
            ["web/nginx crashed (stays down); lb/haproxy paused (outage 6.0 s, then 6.5 s)"],
            {"web/nginx crashed", "lb/haproxy paused"},
        ),
    ],
)
def test_only_takes_rows_and_columns_as_people_type_them(only, cells):
    assert cells_for(*only) == cells


def test_only_takes_each_cell_by_the_name_that_the_grid_prints():
    space = space_of()
    for cell in cells_of(space):
        selection = read_selection([f"{cell.row.label} {cell.column.title} (passed)"], space, Path("runs"))
        assert selection.cells == [(cell.row.label, cell.column.title)]


@pytest.mark.parametrize(
    "row", ["web/nginx: only php (active)", "lb (standby haproxy)", "lb → web: GET /orders/{id}"]
)
def test_only_takes_a_cell_whose_row_comes_from_the_map(row):
    assert space_of(only=[f"{row} crashed (stays down)"]).selection.cells == [(row, "crashed")]


def test_only_failed_takes_the_cells_that_failed_the_last_time():
    with pytest.raises(InputError, match="only: given failed, but runs has no grid of own"):
        space_of(only=["failed"])
    earlier = Simulation(space_of(only=["paused"]), when_paused(6.0))
    assert space_of(only=["failed"]).selection.cells == [tuple(PAUSED)]
    (earlier.folder / "episodes.jsonl").unlink()
    assert cells_for("failed") == {"lb/haproxy paused"}
    with pytest.raises(InputError, match="no cell has failed"):
        space_of(only=["failed"])


@pytest.mark.parametrize(
    ("only", "message"),
    [
        (["pasued"], "did you mean 'paused'"),
        (["lb/haproxy", "rebooted"], "a cell in common"),
        ([","], "rows, columns"),
        (["lb/haproxy rebooted"], "a cell in common"),
        (["web/nginx crashed; lb/haproxy pasued"], "given 'lb/haproxy pasued'.*its row and then its column"),
        (["web/nginx crashed", "lb"], "'lb' beside a cell"),
    ],
)
def test_names_that_select_nothing_are_refused(only, message):
    with pytest.raises(InputError, match=message):
        space_of(only=only)


def test_a_compose_application_gets_all_its_cells_and_the_list_of_its_calls():
    grid = Simulation(space_of(application()))
    assert grid.summary.grid.unanswered == []
    assert "call" in {job.about.trial.purpose for job in grid.jobs}


@pytest.mark.parametrize(("keys", "rate"), [({}, 20), ({"rate": 50}, 50), ({"rate": 200}, 200)])
def test_a_url_gets_fewer_requests_only_if_the_user_has_set_no_rate(keys, rate):
    cluster = site(load={"url": f"http://{FLOATING}/", **keys})
    subject = read_subject("own", cluster, None, URL_RATE)
    assert Plan.model_validate(compile_plan("own", subject.parsed, cluster)).load[0].peak == rate


def test_equal_servers_have_no_grid():
    with pytest.raises(InputError, match="`testbed search etcd` tests it"):
        build_space(read_subject("etcd", cluster_of(3), None), cluster_of(3), only_grid=True)


@pytest.mark.parametrize(("failures", "state"), [({}, "held"), ({"lost writes": "Some are gone."}, "broken")])
def test_a_cell_shows_its_lost_writes_and_breaks_only_if_they_are_not_allowed(failures, state):
    loss = Loss(count=193, from_s=2, to_s=26.1, is_allowed=not failures)
    lost = {"lost": 193, "losses": [loss], "failures": failures}
    space = space_of(site(load="redis://10.1.0.100"), only=PAUSED)
    grid = Simulation(space, when_paused(2.0), when_paused(lost, {}))
    (cell,) = [cell for cell in grid.summary.grid.cells if cell.longest_s]
    assert (cell.text, cell.state) == ("2.0 s, 193 writes lost in 24.1 s", state)
    assert grid.summary.reads_back
