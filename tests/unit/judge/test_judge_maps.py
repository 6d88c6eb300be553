# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The rules that read a run's maps, and how long the engine waits for them."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.returning import lacks_only
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.settled import has_settled
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.wholeness import (
    LEAST_WAIT_S,
    patience_s,
    second_patience_s,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.evidence import RunEvidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.excuses import starvation
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import (
    companions,
    dependents,
    roles,
    whole_again,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Symptom
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import RunMaps, UnitPrograms
from ansible_collections.foundation.testbed.tests.support.applications import plan_for
from ansible_collections.foundation.testbed.tests.support.machine_load import STARVED, readings
from ansible_collections.foundation.testbed.tests.support.simulated_site import site
from ansible_collections.foundation.testbed.tests.support.site_maps import link, listener, site_map

pytestmark = pytest.mark.usefixtures("project")
STOP = {"id": "hit", "type": "process", "action": "terminate", "hold": True, "at": "2s", "for": "4s"}
LINKED = [link("web2/nginx", "web1/nginx")]
PORT = [listener("cache1/redis", "6379")]


def plan_with(fault=STOP, node="web1", **keys):
    return plan_for(site(**keys), duration="10s", recovery_wait="9s", conditions=[fault | {"nodes": [node]}])


def map_of(plan, flows=LINKED, listeners=PORT, **keys):
    return site_map(plan.site.peer_groups, flows, listeners, **keys)


def verdicts(rule, plan, ledger=(), **maps):
    own = RunMaps(**{"baseline": map_of(plan), "before": map_of(plan), **maps})
    evidence = RunEvidence(plan, RunRecords(plan, ledger=list(ledger), maps=own))
    return [(judgement.verdict, judgement.nodes) for judgement in rule.judge(evidence)]


def test_a_site_with_exchanged_roles_is_whole_and_one_without_its_link_or_port_is_not():
    plan = plan_with()
    assert verdicts(whole_again, plan, after=map_of(plan, [link("web1/nginx", "web2/nginx")])) == []
    assert verdicts(whole_again, plan, after=map_of(plan, [], [])) == [
        ("fail", ["web1", "web2"]),
        ("fail", ["cache1"]),
    ]


def with_worker(plan, **ages_s):
    (unit,) = (group.unit for group in plan.site.peer_groups if group.name == "cache/redis")
    programs = {"cache1": {unit: UnitPrograms(running=ages_s, companions=ages_s)}}
    return map_of(plan).model_copy(update={"programs": programs})


def test_a_missing_program_fails_also_beside_a_server_that_is_down_unless_it_is_accepted():
    ledger = [{"event": "unhealthy", "node": "web1", "t_s": 12.0}]
    accepting = plan_with(accepted_differences={"cache/redis:worker": "It ends by itself."})
    for plan, judged in ((plan_with(), ("fail", ["cache1"])), (accepting, ("pass", []))):
        whole = with_worker(plan, worker=60)
        maps = {"baseline": whole, "before": whole, "after": with_worker(plan)}
        assert verdicts(companions, plan, ledger, **maps) == [judged]


def test_a_program_that_was_missing_before_fails_only_a_boot_of_its_host():
    reboot = {"id": "hit", "type": "power", "action": "reboot", "at": "2s", "for": "4s"}
    for plan, judged in ((plan_with(), []), (plan_with(reboot, "cache1"), [("fail", ["cache1"])])):
        maps = {"before": with_worker(plan), "after": with_worker(plan)}
        assert verdicts(companions, plan, baseline=with_worker(plan, worker=60), **maps) == judged


@pytest.mark.parametrize(
    ("down", "abandoned", "is_final"),
    [
        (["cache1"], ["cache1"], True),
        (["cache1"], [], False),
        (["cache1", "web1"],) * 2 + (False,),
        ([], [], False),
    ],
)
def test_a_reboot_ends_early_only_if_all_that_is_down_is_known_to_fail_and_has(down, abandoned, is_final):
    plan = plan_with()
    whole = map_of(plan)
    running = whole.running | {node: [] for node in down}
    now = whole.model_copy(update={"running": running, "abandoned": {n: whole.running[n] for n in abandoned}})
    assert lacks_only(now, plan.site.peer_groups, ["cache/redis"]) == is_final


def test_a_lost_udp_port_that_may_be_random_is_a_note_and_any_other_is_a_failure():
    plan = plan_with()
    ranges = {"port_ranges": {"cache1": (10000, 65535)}}
    for port, verdict in (("22759/udp", "pass"), ("8125/udp", "fail")):
        before = map_of(plan, listeners=[listener("cache1/redis", port)], **ranges)
        after = map_of(plan, listeners=[], **ranges)
        ((judged, _nodes),) = verdicts(whole_again, plan, baseline=before, before=before, after=after)
        assert judged == verdict


def test_a_site_that_was_not_seen_afterwards_does_not_pass():
    plan = plan_with()
    assert verdicts(whole_again, plan) == [("unknown", [])]
    assert verdicts(whole_again, plan, after=map_of(plan, problems={"web1": "no answer"})) == [
        ("unknown", [])
    ]


def test_what_was_missing_before_the_run_is_only_noted_but_excuses_nothing_else():
    plan = plan_with()
    found = verdicts(whole_again, plan, before=map_of(plan, []), after=map_of(plan, [], []))
    assert found == [("pass", []), ("fail", ["cache1"])]


@pytest.mark.parametrize(
    ("name", "verdict"),
    [
        ("cache/redis:6379", "pass"),
        ("cache/redis", "pass"),
        ("cache/redis:80", "fail"),
        ("web/nginx", "fail"),
    ],
)
def test_an_accepted_difference_covers_only_its_unit_and_port(name, verdict):
    plan = plan_with(accepted_differences={name: "it is optional"})
    assert [own for own, _nodes in verdicts(whole_again, plan, after=map_of(plan, listeners=[]))] == [verdict]


def test_a_server_that_has_not_come_back_explains_what_its_peers_lack():
    plan = plan_with()
    assert verdicts(whole_again, plan, [{"event": "unhealthy", "node": "web1"}], after=map_of(plan, [])) == []


def test_the_engine_waits_long_for_a_link_less_for_a_unit_and_not_for_an_abandoned_one():
    plan = plan_with()
    maps = RunMaps(baseline=map_of(plan), before=map_of(plan))
    down = map_of(plan, [], running=map_of(plan).running | {"web1": []})
    abandoned = down.model_copy(update={"abandoned": {"web1": ["nginx.service"]}})
    waits_s = [patience_s(plan, maps, after) for after in (map_of(plan), map_of(plan, []), down, abandoned)]
    assert waits_s == [0, LEAST_WAIT_S, 9, 0]


def test_a_site_has_settled_only_if_it_is_whole_and_nothing_has_moved():
    plan = plan_with()
    maps = RunMaps(baseline=map_of(plan), before=map_of(plan))
    assert has_settled(plan, maps, map_of(plan))
    assert not has_settled(plan, maps, map_of(plan, listeners=[]))
    assert not has_settled(plan, maps, map_of(plan, [link("web1/nginx", "web2/nginx")]))
    assert not has_settled(plan, maps, map_of(plan, holders={"10.1.0.100": ["lb2"]}))


def test_a_second_wait_counts_the_time_since_the_first_but_is_never_shorter_than_the_recovery_wait():
    plan = plan_with()
    waits_s = [second_patience_s(plan, LEAST_WAIT_S, from_s) for from_s in (85, 125, 300)]
    assert waits_s == [LEAST_WAIT_S, 35, 9]


@pytest.mark.parametrize(("was_asked_again", "is_excused"), [(False, True), (True, False)])
def test_starvation_excuses_a_missing_link_only_until_its_second_wait_but_always_a_timeout(
    was_asked_again, is_excused
):
    plan = plan_with()
    cpu = readings(plan.hosts, *STARVED)
    records = RunRecords(plan, cpu=[*cpu, *(reading | {"asked_again": True} for reading in cpu)])
    if was_asked_again:
        records.run["asked_again"] = {"at_s": 90, "reason": ""}
    covered = {
        symptom for excuse in starvation.excuses(RunEvidence(plan, records)) for symptom in excuse.covers
    }
    assert (Symptom.NOT_RECOVERED in covered) == is_excused
    assert {Symptom.SLOW, Symptom.STAYS_DOWN} <= covered


def test_a_fault_that_has_missed_the_active_host_decides_nothing():
    plan = plan_with(node="active-web-nginx")
    assert plan.faults[0].targets == ["web1"]
    assert verdicts(roles, plan, at_fault=map_of(plan)) == []
    assert verdicts(roles, plan, at_fault=map_of(plan, [link("web1/nginx", "web2/nginx")])) == [
        ("unknown", [])
    ]
    assert verdicts(roles, plan) == [("unknown", [])]


@pytest.mark.parametrize(
    ("action", "unit", "verdict"),
    [
        ("terminate", "keepalived.service", "fail"),
        ("terminate", "cron.service", "pass"),
        ("kill", "keepalived.service", "pass"),
    ],
)
def test_a_listed_dependent_that_stays_down_fails_unless_only_our_hold_has_stopped_it(action, unit, verdict):
    plan = plan_with(STOP | {"action": action, "unit": "haproxy"}, "lb1")
    ledger = [{"event": "revert", "fault": "hit", "node": "lb1", "t_s": 6, "left_down": [unit]}]
    assert [own for own, _nodes in verdicts(dependents, plan, ledger)] == [verdict]
