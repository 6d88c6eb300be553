# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A search lists the crash points of a system, tries each, and draws the operator's actions."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.publish import page
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.stored_episode import StoredEpisode
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.campaign import Campaign
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.coverage import not_drawn
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.draw import draw_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.space import ANY_POINT
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.sweep_results import SweepResults
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.traced import Traced
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.traced_states import TracedStates
from ansible_collections.foundation.testbed.tests.support.simulated_campaign import (
    SWEPT,
    simulate,
    space_of,
    summary_of,
    system_with,
)

COMMON, RARE, ELUSIVE = "write log after sync", "rename new to old after write", "unlink stale"
MOSTLY = {"crash_points": "90%"}
EXISTING = {"provider": dict.fromkeys(("n1", "n2", "n3"), "baremetal")}


def server(bug=None):
    """Return a system that n3 leads. It renames three times in a compaction, and loses data at `bug`."""

    def run(episode):
        outcome, faults = system_with()(episode), episode.plan.faults
        for fault in (each for each in faults if each.variant.startswith("point-")):
            beside = {each.variant for each in faults if fault.at_ms < each.at_ms < fault.end_ms}
            counts = {COMMON: 200, **({RARE: 3} if "do-compact" in beside else {})}
            own = dict(fault.extra_parameters)
            reached = not own or own["occurrence"] <= counts.get(own["point"], 0)
            listed = {} if own else counts | {ELUSIVE: 1, "write log": 1}
            outcome.traced[fault.id] = Traced(
                points=listed, reached=reached, led=fault.nodes in ((), ("n3",))
            )
            outcome.void = "" if reached else Doubt.UNREACHED
            outcome.failures = {"lost": "It was lost."} if reached and tuple(own.values()) == bug else {}
        return outcome

    return run


@pytest.fixture(scope="module")
def swept():
    campaign = Campaign(space_of(cluster=SWEPT, search=MOSTLY))
    return campaign, simulate(campaign, server(), 90)


def test_each_point_is_tried_in_each_role_and_one_that_is_never_reached_is_not_void(swept, tmp_path):
    summary = summary_of(swept[0])
    assert summary.sweep.headline == "2 of 3 crash points tried, 1 not reached"
    tried = {role for role, each in summary.sweep.table[COMMON].items() if each.tried}
    assert tried == {"leader", "follower", "restarting", "catching up"}
    assert summary.totals.unreached and not summary.totals.void
    assert summary.totals.passed == 90 - summary.totals.unreached
    assert ELUSIVE in page(summary, tmp_path)


def test_a_follower_that_turns_out_to_lead_is_replaced(swept):
    faults = [
        fault for each in swept[1] for fault in each.plan.faults if ("point", RARE) in fault.extra_parameters
    ]
    assert ("n2",) in {fault.nodes for fault in faults}


def test_a_resumed_sweep_goes_on_where_it_was(swept):
    (first, episodes), second = swept, Campaign(space_of(cluster=SWEPT, search=MOSTLY))
    for line in (StoredEpisode.of(each, first.space).model_dump_json() for each in episodes):
        second.record(StoredEpisode.model_validate_json(line).episode(second.space))
    assert second.sweep.results == first.sweep.results
    assert second.sweep.next_plan([]) == first.sweep.next_plan([])


def test_a_bug_at_the_last_occurrence_of_a_rare_point_needs_the_point_and_its_action():
    campaign = Campaign(space_of(cluster=SWEPT, search=MOSTLY))
    simulate(campaign, server(bug=(RARE, 3)), 200)
    (finding,) = summary_of(campaign).findings
    assert finding.is_done and all(map(finding.needs, finding.faults))
    assert f'killed before "{RARE}" (occurrence 3)' in finding.faults[0].words
    assert "the action compact" in finding.faults[1].words


def test_shards_share_out_the_points():
    shards = [Campaign(space_of(cluster=SWEPT, search=MOSTLY), (k, 2)) for k in (1, 2)]
    for shard in shards:
        simulate(shard, server(), 50)
    results = [shard.sweep.results for shard in shards]
    one, other = ({(each.role, each.point) for each in own.points if each.tried} for own in results)
    assert one and other and not one & other
    assert all(each.tried or each.unreached for each in SweepResults.merged(results).points)


@pytest.mark.parametrize("nodes", [1, 3])
def test_every_action_in_every_state_compiles_and_is_recognised_again(nodes):
    states = TracedStates(space := space_of(nodes, SWEPT | {"allow_outages": True}))
    for group in states.groups():
        plans = [(group, states.plan(group, states.listing))]
        plans += [
            ([each], states.plan([each], action, ANY_POINT))
            for each in group
            for action in states.point_actions(each)
        ]
        for wanted, plan in plans:
            assert space.fits(plan) and [state for state, _point in states.of(plan)] == list(wanted)


@pytest.mark.parametrize(
    ("cluster", "search", "reason"),
    [
        (EXISTING, {}, "on existing hosts only"),
        ({}, {"faults": ["kill"]}, "beside search.faults"),
        ({}, {"crash_points": "no"}, "search.crash_points is off"),
        ({"data_paths": {}}, {}, "path: is required"),
    ],
)
def test_a_search_without_a_sweep_says_why(cluster, search, reason):
    space = space_of(cluster=SWEPT | cluster, search=search)
    assert f"crash points ({reason}" in not_drawn(space) and not any(TracedStates(space).groups())


def test_a_sweep_that_was_asked_for_runs_on_existing_hosts_or_is_an_error():
    assert any(TracedStates(space_of(cluster=SWEPT | EXISTING, search={"crash_points": True})).groups())
    with pytest.raises(InputError, match=r"search\.crash_points"):
        space_of(search={"crash_points": True})


def test_damaged_files_and_changed_members_never_come_with_an_outage():
    search = {"faults": ["damage", "action", "kill", "kill-all"]}
    space = space_of(cluster=SWEPT | {"allow_outages": True}, search=search)
    plans = [draw_plan(space, seed) for seed in range(40)]
    for name in ("damage", "do-replace-member"):
        own = [plan for plan in plans if name in {each.variant for each in plan.faults}]
        assert own and not any(map(space.is_outage, own))


def test_an_action_that_was_refused_has_not_been_tried():
    campaign = Campaign(space_of(cluster=SWEPT, search={"faults": ["action"]}))

    def refusing(episode):
        ids = [each.id for each in episode.plan.faults if each.variant == "do-compact"]
        return system_with()(episode).model_copy(update={"refused": ids})

    simulate(campaign, refusing, 20)
    assert summary_of(campaign).untried == ["do-compact"]
