# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The key `rehearse`, the cells that it adds to a grid, and how a replaced host is judged."""

from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.cells import cells_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge import rules
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.excuses import covers, replacement
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.losses import judge_losses
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.rehearsals import undeclared_rehearsals
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Judgement, Symptom
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.kind import Kind, Source, slug_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.read_back import Write
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.rehearsal import Rehearsal
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import Monitor, SiteMap
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.drawable import build_space
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome import Rehearsed
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.subject import read_subject
from ansible_collections.foundation.testbed.tests.support.simulated_grid import Simulation, space_of
from ansible_collections.foundation.testbed.tests.support.simulated_site import site
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
RESTORING = {"replacement": {"cache": {"backup": "save.yml", "restore": "redis-load | cat"}}}


def rehearsed(space):
    cells = (cell for cell in cells_of(space) if cell.column.place >= 40)
    return [f"{cell.row.label} {cell.column.title}" for cell in cells]


def replacing(host, cluster):
    fault = {"type": "action", "name": "rehearse_replacement", "nodes": [host], "at": "5s", "for": "10m"}
    scenario = {"name": "own", "system": "own", "duration": "11m", "conditions": [fault]}
    scenario["workload"] = {"engine": "command"}
    return Plan.model_validate(compile_plan("own", Scenario.model_validate(scenario), cluster))


ALL_CELLS = [
    "all hosts scheduled jobs",
    "lb replaced",
    "web replaced",
    "cache replaced",
    "all hosts overloaded",
]


def test_a_file_without_the_key_has_these_cells_and_one_that_turns_them_off_has_them_on_request():
    assert rehearsed(space_of()) == ALL_CELLS
    assert rehearsed(space_of(site(rehearse=False), only=["scheduled jobs"])) == ["all hosts scheduled jobs"]


@pytest.mark.parametrize(
    ("given", "cells"),
    [
        ("yes", ALL_CELLS),
        ({"replacement": False, "overload": False}, ["all hosts scheduled jobs"]),
        ({"jobs": False, **RESTORING}, ALL_CELLS[1:]),
        (False, []),
    ],
)
def test_the_key_chooses_the_cells(given, cells):
    assert rehearsed(space_of(site(rehearse=given))) == cells


def alerted(*monitors, **keys):
    space = space_of(site(**keys))
    found = [Monitor(host=host, unit=unit, program=program) for host, unit, program in monitors]
    space.services = space.services.having_map(SiteMap(monitors=found))
    cells = [cell for cell in cells_of(space) if cell.column.title == "alerted"]
    assert not any(cell.column.obstacle(cell, space) for cell in cells)
    return {cell.row.label: dict(cell.hits[0].extra_parameters)["unit"] for cell in cells}


def test_each_tier_is_alerted_only_on_a_site_that_monitors_itself_and_keeps_its_monitors_running():
    monit = ("lb1", "keepalived.service", "monit")
    assert alerted(monit) == {
        "lb": ("haproxy.service",),
        "web": ("nginx.service",),
        "cache": ("redis.service",),
        "the monitoring": ("keepalived.service",),
    }
    assert alerted() == alerted(monit, rehearse={"alerts": "no"}) == {}
    assert list(alerted(rehearse={"alerts": "5m"})) == ["lb", "web", "cache"]


def test_the_overload_runs_alone_after_all_other_cells():
    *others, last = Simulation(space_of(only=["stopped", "overloaded"])).jobs
    assert last.options.runs_alone and not any(job.options.runs_alone for job in others)
    assert last.about.plan.faults[0].variant == "overloaded"


def test_a_search_rehearses_nothing():
    cluster = site(rehearse=True)
    assert rehearsed(build_space(read_subject("own", cluster, None), cluster)) == []


@pytest.mark.slow
def test_a_single_lab_replaces_hosts_last_and_several_do_so_before_the_short_cells():
    alone = Simulation(space_of(only=["replaced", "stopped"]), labs=1)
    assert alone.jobs[-3:] == alone.runs("replaced")
    together = Simulation(space_of(only=["replaced", "stopped"]), ends_next=lambda jobs: jobs[0], number=2)
    assert together.jobs.index(together.runs("replaced")[0]) <= 3


@pytest.mark.parametrize(("keys", "state"), [({}, "not checked"), ({"rehearse": RESTORING}, "held")])
def test_a_host_without_peers_is_not_checked_unless_it_has_a_restore(keys, state):
    grid = Simulation(space_of(site(**keys), only=["replaced"]))
    cell = grid.cell("cache", "replaced")
    assert (cell.state, grid.summary.verdict) == (state, "pass")
    assert bool(grid.runs("cache1 replaced")) == (state == "held")
    assert any("cache1: {backup" in note for note in cell.notes) == (state == "not checked")


def test_an_entry_for_a_host_chooses_it_instead_of_the_first():
    cells = cells_of(space_of(site(rehearse={"replacement": {"web2": {"rejoins": True}}})))
    replaced = {cell.row.label: list(cell.hits[0].nodes) for cell in cells if cell.column.title == "replaced"}
    assert replaced == {"lb": ["lb1"], "web": ["web2"], "cache": ["cache1"]}


def test_a_playbook_that_renews_is_not_dropped_silently_without_the_stand_in():
    space = space_of(site(rehearse={"renew": "renew.yml"}), only=["certificates renewed", "scheduled jobs"])
    cell = Simulation(space).cell("all hosts", "certificates renewed")
    assert cell.state == "not checked" and "twin.stand_ins.certificates" in cell.notes[0]


def test_a_twin_with_reset_steps_has_cells_that_are_not_checked():
    grid = Simulation(space_of(site(reset=["true"]), only=["scheduled jobs", "lb", "all hosts"]))
    assert grid.cell("all hosts", "scheduled jobs").state == "not checked"
    assert not grid.runs("jobs")


def test_a_deploy_step_promises_that_the_peers_accept_the_host_and_a_saved_plan_keeps_its_promise():
    cluster = site(rehearse={"replacement": {"web": {"deploy": "add.yml"}}})
    plan = replacing("web1", cluster)
    assert plan.replacement.rehearsal.is_promised
    plan.replacement.rehearsal.is_promised = False
    assert list(undeclared_rehearsals(plan, cluster)) == []


@given(st.lists(st.text("ab", min_size=1, max_size=4), min_size=2, max_size=2, unique=True))
def test_jobs_whose_long_names_differ_only_at_the_end_are_accepted_apart(ends):
    first, second = (
        Kind("postgres's crontab: Nightly backup of the database " + end, Source.JOB) for end in ends
    )
    assert first.slug != second.slug
    assert slug_of(first.slug) == first.slug


@pytest.mark.parametrize("lacks_host", [False, True])
def test_a_site_is_judged_unless_the_twin_has_kept_its_only_host_from_being_set_up(lacks_host):
    applied = set(rules.rules_for(Rehearsal(fault="action-1", from_s=5, lacks_host=lacks_host)))
    assert applied.isdisjoint({rules.lost_writes, rules.named_checks, rules.outages}) == lacks_host
    assert applied >= {rules.fault_proof, rules.records, rules.rehearsals}


@pytest.mark.parametrize(("has_passed_parts", "verdict"), [(True, "pass"), (False, "unknown")])
def test_what_is_not_checked_is_not_green_and_fails_no_grid(has_passed_parts, verdict):
    open_job = Rehearsed(words="1 not checked", notes=["It calls out."], is_checked=False)
    result = {"rehearsed": open_job.model_copy(update={"has_passed_parts": has_passed_parts})}
    grid = Simulation(space_of(only=["scheduled jobs"]), changed=lambda said, _job: result if said else {})
    cell = grid.cell("all hosts", "scheduled jobs")
    assert (cell.state, cell.text, cell.notes) == ("not checked", "1 not checked", ["It calls out."])
    assert grid.summary.verdict == verdict


def test_the_user_can_accept_one_job_but_not_its_neighbour():
    accepted = [{"failure": "job-a-timer", "fault": "scheduled-jobs", "reason": "known"}]
    failures = {Kind(name, Source.JOB).key: "It fails." for name in ("a.timer", "b.timer")}
    space = space_of(site(accepted_failures=accepted), only=["scheduled jobs"])
    grid = Simulation(space, changed=lambda said, _job: {"failures": failures} if "jobs" in said else {})
    assert [finding.failure.name for finding in grid.summary.findings] == ["b.timer"]


@pytest.mark.parametrize(
    ("given", "key"),
    [
        ({"replacement": {"cache": {"backup": "save.yml"}}}, "restore"),
        ({"replacement": {"cache": {"kept_folder": "/var/x"}}}, "backup"),
        (
            {"replacement": {"cache": {**RESTORING["replacement"]["cache"], "kept_folder": "/a/../b"}}},
            "kept_folder",
        ),
        ({"replacement": {"cash": {}}}, "replacement"),
        ({"replacement": {"cache": {}, "cache1": {}}}, "cache1"),
        ({"replacement": {"cache": {"deploy": {"command": "true", "in": "nobody"}}}}, "deploy.in"),
        ({"renew": "certbot renew"}, "renew.in"),
        ("sometimes", "rehearse"),
    ],
)
def test_a_mistake_in_the_key_is_refused_with_its_place(given, key, capsys):
    with pytest.raises((InputError, SystemExit)) as refusal:  # the inventory's plugin prints its error
        space_of(site(rehearse=given))
    assert key in f"{refusal.value} {capsys.readouterr().err}"


def test_a_plan_has_the_steps_and_a_saved_one_cannot_bring_its_own():
    cluster = site(rehearse=RESTORING)
    plan = replacing("cache1", cluster)
    steps = plan.replacement.rehearsal
    assert (steps.backup.playbook.files, steps.deploy.playbook.files) == (["save.yml"], ["site.yml"])
    assert (steps.restore.command[-1], steps.restore.nodes) == ("redis-load | cat", ["cache1"])
    assert (steps.is_promised, replacing("web1", cluster).replacement.rehearsal.is_promised) == (True, False)
    assert list(undeclared_rehearsals(plan, cluster)) == []
    steps.restore.command = ["reboot"]
    assert len(list(undeclared_rehearsals(plan, cluster))) == 1


def evidence_of(**keys):
    rehearsal = Rehearsal(fault="action-1", from_s=5, to_s=50, replaced_s=10, **keys)
    return SimpleNamespace(plan=replacing("web1", site()), records=SimpleNamespace(rehearsal=rehearsal))


@pytest.mark.parametrize(
    ("left_out", "symptom", "node", "at_s", "is_excused"),
    [
        ([], Symptom.EXIT, "web1", 20, True),
        ([], Symptom.EXIT, "web2", 20, False),
        ([], Symptom.EXIT, "web1", 60, False),
        ([], Symptom.NOT_RECOVERED, "web1", 60, False),
        (["web1"], Symptom.NOT_RECOVERED, "web1", 60, True),
        (["web1"], Symptom.NOT_RECOVERED, "web2", 60, False),
    ],
)
def test_a_new_disk_excuses_only_its_own_host(left_out, symptom, node, at_s, is_excused):
    (excuse,) = replacement.excuses(evidence_of(left_out=left_out))
    assert covers(excuse, Judgement(verdict="fail", symptom=symptom, nodes=[node], at_s=at_s)) == is_excused


def test_only_the_writes_between_a_backup_and_its_restore_may_be_lost():
    evidence = evidence_of(unsaved_s=(7, 40))

    @given(st.lists(st.floats(0, 60), max_size=20))
    def check(times_s):
        failing = judge_losses([Write(at_s, "value") for at_s in times_s], evidence).failing
        assert sum(loss.count for loss in failing) == sum(not 7 <= at_s <= 40 for at_s in times_s)

    check()
