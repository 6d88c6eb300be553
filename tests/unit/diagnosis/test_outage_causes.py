# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An outage gets a cause only if the facts show it, and else a note of what was seen."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Topic
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.failures import diagnose
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.lasting import lasted
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.request_path import (
    LOAD,
    Hop,
    last_first,
    reached_from,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import (
    LOAD_FAILS,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import (
    Holding,
    Outage,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.read_back import Loss
from ansible_collections.foundation.testbed.tests.support.scenes import (
    CRASH,
    DROP_IN,
    KILLED,
    NGINX,
    REBOOT,
    UNTIL_HEAL,
    after_crash,
    diagnosis_of,
    pause,
    scene,
)
from ansible_collections.foundation.testbed.tests.support.simulated_site import FLOATING
from ansible_collections.foundation.testbed.tests.support.site_maps import request
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")


def holding(node, from_s=0, to_s=20):
    return Holding(address=FLOATING, node=node, from_s=from_s, to_s=to_s)


def of_balancer(holdings, outage=UNTIL_HEAL, unit="haproxy", **keys):
    return diagnosis_of(pause(unit, "lb1"), "outage", outages=[outage], holdings=holdings, **keys)


@pytest.mark.parametrize(
    ("taken_s", "released_s", "outage", "is_the_cause"),
    [
        (2.1, 12, UNTIL_HEAL, True),
        (6, 12, UNTIL_HEAL, False),
        (2.1, 4, UNTIL_HEAL, False),
        (2.1, 12, Outage(from_s=2, to_s=8, proved_s=6, during=["one"]), False),
    ],
    ids=["throughout", "taken later", "released early", "the site served meanwhile"],
)
def test_a_standby_that_is_cut_off_and_takes_the_address_explains_only_an_outage_that_lasts_as_long(
    taken_s, released_s, outage, is_the_cause
):
    cut = {"type": "partition", "nodes": ["lb2"], "peers": ["lb1", "lb2"]}
    holdings = [holding("lb1"), holding("lb2", taken_s, released_s)]
    found = diagnosis_of(cut, "outage", outages=[outage], holdings=holdings)
    assert (found.topic == Topic.LONE_HOLDER) == is_the_cause


def test_an_address_that_stays_leads_to_the_files_that_name_it():
    found = of_balancer([holding("lb1")], error=TIMEOUT)
    assert found.why == [
        f"lb1 kept {FLOATING} while haproxy on lb1 was paused, and no other host took it.",
        f"All requests failed for at least 10.0 s ({TIMEOUT}).",
    ]
    assert [line.split()[2] for line in found.where] == ["/etc/keepalived/a.conf,", "/opt/switch,"]
    assert f"lb1 lost {FLOATING}" in of_balancer([holding("lb1", to_s=4)], error=TIMEOUT).why[0]


def test_an_address_is_not_blamed_if_the_fault_hit_no_entrance_or_it_moved_in_time():
    moved = [holding("lb1", to_s=3), holding("lb2", 3)]
    ended = UNTIL_HEAL.model_copy(update={"until_heal": False, "to_s": 9})
    for found in (
        of_balancer([holding("lb2")]),
        of_balancer([holding("lb1")], unit="keepalived"),
        of_balancer(moved, ended),
    ):
        assert (found.cause, FLOATING in " ".join([found.title, *found.where])) == ("", False)


def test_a_takeover_that_does_not_help_says_what_sets_the_new_holder_apart():
    moved = [holding("lb1", to_s=3), holding("lb2", 3)]
    assert of_balancer(moved).why[0] == f"lb2 took {FLOATING} over after 1.0 s."
    assert (
        "nothing listened on its port 80" in of_balancer(moved, unit="keepalived", listening=["lb1"]).why[0]
    )
    assert "already taken and released" in of_balancer([holding("lb2", to_s=1), *moved]).why[0]


def test_a_cut_is_aimed_at_the_host_that_it_leaves_alone():
    cut = {"type": "partition", "shape": "alone", "clients": "cut", "nodes": ["lb1"]}
    found = diagnosis_of(
        cut, "outage", outages=[UNTIL_HEAL], holdings=[holding("lb1"), holding("lb2", 3, 12)]
    )
    assert found.topic == Topic.BAD_TAKEOVER


def test_a_share_of_failing_requests_leads_to_the_balancer_and_all_of_them_do_not():
    found = diagnosis_of(pause("nginx", "web1"), "outage", outages=[UNTIL_HEAL], fails_every=2)
    assert found.why == [
        "haproxy spreads the requests over nginx on web1 and web2.",
        "While nginx on web1 was paused, 50 % of the requests failed for at least 10.0 s (status 503).",
    ]
    assert found.where[0].startswith("lb.yml:3 ")
    assert diagnosis_of(pause("nginx", "web1"), "outage", outages=[UNTIL_HEAL]).cause == ""


def test_the_share_counts_both_kinds_of_connections_of_a_load():
    system = {"load": {"url": f"http://{FLOATING}/", "connections": "both"}}
    outage = UNTIL_HEAL.model_copy(update={"load": "new connections"})
    failed = scene(pause("nginx", "web1"), "outage", outages=[outage], fails_every=2, system=system)
    new, kept = sorted(failed.plan.load, key=lambda part: part.keeps_connections)
    failed.records.operations = [
        replace(one, client=(kept if one.answered else new).clients[0].name)
        for one in failed.records.operations
    ]
    assert "50 % of the requests failed" in diagnose(failed, ["outage"])["outage"].why[1]


def test_an_outage_that_lasts_because_a_unit_stays_down_has_the_cause_of_that():
    keys = {"stayed_down": {"web1": [NGINX]}, "exits": [KILLED], "nginx": {"Restart": "no"}}
    found = diagnosis_of(CRASH, "outage", outages=[UNTIL_HEAL], **keys)
    assert found.cause == after_crash(nginx={"Restart": "no"}).cause
    ended = UNTIL_HEAL.model_copy(update={"until_heal": False})
    assert diagnosis_of(CRASH, "outage", outages=[ended], **keys).remedy is None


def test_a_single_host_is_named_and_an_outage_before_the_fault_is_not_put_down_to_it():
    fault = pause("redis", "cache1")
    assert diagnosis_of(fault, "outage", outages=[UNTIL_HEAL]).topic == Topic.SINGLE_HOST
    early = UNTIL_HEAL.model_copy(update={"began_before": True})
    assert diagnosis_of(fault, "outage", outages=[early]).topic is None


@pytest.mark.parametrize(
    ("from_s", "to_s", "words"),
    [
        (1.0, 1.9, "in the last 1.0 s before the fault"),
        (4, 6, "from 2.0 to 4.0 s after"),
        (1, 6, "of the run"),
    ],
)
def test_lost_writes_are_placed_before_or_in_the_fault(from_s, to_s, words):
    losses = [Loss(count=7, from_s=from_s, to_s=to_s)]
    assert words in diagnosis_of(pause("redis", "cache1"), "lost writes", losses=losses).why[0]


def test_two_holders_before_any_fault_are_said_to_need_none():
    keys = {"subject": FLOATING, "nodes": ["lb1", "lb2"]}
    early, late = (diagnosis_of(CRASH, "two holders", at_s=at_s, **keys) for at_s in (0.0, 13.0))
    assert (early.why[1], early.cause) == ("No fault was needed for that.", late.cause)
    assert late.why[1] != early.why[1]


LONG = Outage(from_s=2, to_s=20, proved_s=18, during=["one"], until_end=True)
LONG_AFTER_HEAL = LONG.model_copy(update={"until_heal": True})
ENDED = Outage(from_s=2, to_s=11, proved_s=9, during=["one"])
MOVED = [holding("lb1", to_s=3), holding("lb2", 3)]
STAYED_DOWN = {"stayed_down": {"web1": [NGINX]}, "exits": [KILLED], "nginx": {"Restart": "no"}}
TIMEOUT = "no answer within 2 s"


def after_kill(unit, node, started_s, outage=LONG, journals=None, **keys):
    """Return the diagnosis of an outage after a crash that systemd has repaired."""
    journals = {f"{node}/{unit}": [(started_s, f"Started {unit}.service - A server.")], **(journals or {})}
    fault = {**CRASH, "unit": unit, "nodes": [node]}
    return diagnosis_of(fault, "outage", outages=[outage], journals=journals, **keys)


def test_an_address_that_stays_is_the_cause_only_while_its_holder_does_not_serve():
    stays = {"holdings": [holding("lb1")]}
    assert after_kill("haproxy", "lb1", 19, error=TIMEOUT, **stays).topic == Topic.ADDRESS_STAYS
    assert after_kill("haproxy", "lb1", 4.5, error="Connection refused", **stays).topic == Topic.ADDRESS_STAYS
    lost = {"holdings": [holding("lb1", to_s=3)], "error": TIMEOUT}
    assert after_kill("haproxy", "lb1", 4.5, **lost).topic == Topic.ADDRESS_STAYS
    found = after_kill("haproxy", "lb1", 2.4, **stays)
    assert (found.cause, found.topic) == ("", None)
    assert found.why == [
        "haproxy on lb1 was running after 0.4 s.",
        "All requests failed for at least 18.0 s (status 503).",
        "No unit on the request path logged an unusual error then.",
        "The requests got answers, and their next hop is nginx.",
    ]
    assert found.where == [f"web.yml:2 wrote {DROP_IN} from own.j2", "lb.yml:3 wrote /etc/haproxy/a.cfg"]


def test_the_last_hop_that_has_failed_is_quoted_also_on_a_standby():
    journals = {"lb2/haproxy": [(5, "[ALERT] no server")], "lb1/keepalived": [(3, "ERROR: off the path")]}
    found = after_kill("haproxy", "lb1", 4.5, journals=journals, error=TIMEOUT)
    assert (found.log, found.where) == (
        "haproxy on lb2: [ALERT] no server",
        ["lb.yml:3 wrote /etc/haproxy/a.cfg"],
    )
    answered = after_kill("haproxy", "lb1", 4.5, journals=journals)
    assert (answered.log, answered.where[0].split()[0]) == (found.log, "web.yml:2")
    journals["web2/nginx"] = [(6, "[error] upstream timed out")]
    assert after_kill("haproxy", "lb1", 4.5, journals=journals).log.startswith("nginx on web2: ")
    journals["cache1/redis"] = [(7, "ERROR: read only")]
    assert after_kill("haproxy", "lb1", 4.5, journals=journals).log == "redis on cache1: ERROR: read only"


def test_a_request_is_followed_through_short_connections_and_a_balancer_that_it_passes_twice():
    journals = {"lb1/haproxy": [(4.5, "Started haproxy.service.")]}
    failed = scene(
        {**CRASH, "unit": "haproxy", "nodes": ["lb1"]}, "outage", outages=[LONG], journals=journals
    )
    failed.site_map.flows[1:] = [
        request("lb1/haproxy", "cache1/redis", "6379"),
        request("lb1/", "web1/nginx"),
        request("web1/nginx", "lb1/haproxy", "6379"),
    ]
    assert "web.yml" in diagnose(failed, ["outage"])["outage"].where[0]
    journals["lb1/haproxy"].append((5, "[WARNING] Server redis/cache1 is DOWN"))
    assert diagnose(failed, ["outage"])["outage"].log.endswith("is DOWN")
    journals["web1/nginx"] = [(6, "[error] no answer from the cache")]
    assert diagnose(failed, ["outage"])["outage"].log.startswith("nginx on web1")


def test_a_hop_has_not_failed_for_what_it_logs_anyway_or_after_the_outage():
    journals = {
        "cache1/redis": [(1, "WARNING: 5 slow keys"), (7, "WARNING: 6 slow keys"), (15, "ERROR: late")]
    }
    assert after_kill("haproxy", "lb1", 2.5, ENDED, journals).log == ""


def test_a_failover_is_called_slow_only_if_the_outage_ended_with_it():
    late = [holding("lb1", to_s=10), holding("lb2", 10)]
    assert of_balancer(late, ENDED).title == "A failover takes too long"
    assert of_balancer(MOVED, ENDED).why[0] == f"lb2 had taken {FLOATING} over after 1.0 s."
    assert of_balancer(MOVED, ENDED).topic is None


def test_a_standby_is_not_blamed_for_what_fails_behind_it():
    once = {"web1/nginx": [(3, "[error] connection reset")]}
    throughout = {"web1/nginx": [(at_s, "[error] no worker is free") for at_s in range(3, 20)]}
    assert of_balancer(MOVED, LONG_AFTER_HEAL, error=TIMEOUT, journals=once).topic == Topic.BAD_TAKEOVER
    for found in (
        of_balancer(MOVED, LONG_AFTER_HEAL, error=TIMEOUT, journals=throughout),
        of_balancer(MOVED, LONG_AFTER_HEAL),
        of_balancer(MOVED, journals=once),
        of_balancer([holding("lb1", to_s=3), holding("lb2", 3, 5), holding("lb1", 5)], error=TIMEOUT),
    ):
        assert (found.cause, found.topic) == ("", None)


def test_a_backend_or_a_single_host_that_is_back_early_is_not_the_cause():
    assert after_kill("nginx", "web1", 19, fails_every=2).topic == Topic.SHARE_FAILS
    assert after_kill("nginx", "web1", 3, fails_every=2).cause == ""
    assert after_kill("redis", "cache1", 19).topic == Topic.SINGLE_HOST
    assert after_kill("redis", "cache1", 3).cause == ""
    assert diagnosis_of(pause("redis", "cache1"), "outage", outages=[LONG_AFTER_HEAL]).cause == ""


def test_a_host_is_out_until_its_units_have_started_after_the_boot():
    def after_reboot(started_s):
        journals = {"cache1/redis": [(started_s, "Started redis.service.")]}
        return diagnosis_of({**REBOOT, "nodes": ["cache1"]}, "outage", outages=[LONG], journals=journals)

    assert (after_reboot(18).topic, after_reboot(6).topic) == (Topic.SINGLE_HOST, None)
    assert after_reboot(25).topic == Topic.SINGLE_HOST


def test_a_unit_that_stays_down_does_not_explain_an_outage_that_came_first_or_outlasts_the_heal():
    died_late = STAYED_DOWN | {"exits": [KILLED | {"at_s": 10}]}
    assert diagnosis_of(CRASH, "outage", outages=[UNTIL_HEAL], **STAYED_DOWN).remedy
    assert diagnosis_of(CRASH, "outage", outages=[UNTIL_HEAL], **died_late).remedy is None
    assert diagnosis_of(CRASH, "outage", outages=[LONG_AFTER_HEAL], **STAYED_DOWN).remedy is None
    short = UNTIL_HEAL.model_copy(update={"from_s": 11.5})
    earlier = ENDED.model_copy(update={"to_s": 8})
    assert diagnosis_of(CRASH, "outage", outages=[earlier, short], **STAYED_DOWN).remedy is None


@pytest.mark.parametrize(
    ("to_s", "topic"), [(12.5, Topic.NOT_RESTARTED), (9, Topic.TWO_HOLDERS), (20, Topic.TWO_HOLDERS)]
)
def test_a_unit_that_stays_down_explains_two_holders_only_if_its_start_ends_that(to_s, topic):
    holdings = [holding("web1", to_s=to_s), holding("web2", 3)]
    keys = {"subject": FLOATING, "nodes": ["web1", "web2"], "at_s": 3, "holdings": holdings}
    assert diagnosis_of(CRASH, "two holders", **keys, **STAYED_DOWN).topic == topic


@pytest.mark.parametrize(
    ("both_from_s", "both_to_s", "topic"),
    [(12, 20, Topic.TWO_HOLDERS), (12, 16, Topic.SLOW_FAILOVER), (19, 20, Topic.SLOW_FAILOVER)],
)
def test_requests_that_still_fail_are_explained_by_the_last_outage(both_from_s, both_to_s, topic):
    last = Outage(from_s=15, to_s=20, proved_s=5, after="one", until_end=True)
    holdings = [holding("lb1", to_s=2), holding("lb2", 11), holding("lb1", both_from_s, both_to_s)]
    found = diagnosis_of(pause("haproxy", "lb1"), LOAD_FAILS, outages=[ENDED, last], holdings=holdings)
    assert found.topic == topic
    assert "at least 5.0 s" in found.why[1]


@given(st.floats(0.1, 300), st.floats(0, 400), st.floats(0, 100))
def test_a_cause_explains_an_outage_that_it_outlasts_and_never_one_of_over_twice_its_length(
    outage_s, cause_s, more_s
):
    is_named = lasted(0, outage_s, cause_s)
    assert is_named or cause_s < outage_s
    assert not is_named or 2 * cause_s >= outage_s - 1e-9
    assert not is_named or lasted(0, outage_s, cause_s + more_s)


HOPS = st.sampled_from([Hop(unit, ("a",)) for unit in "abcde"])


@given(st.dictionaries(HOPS | st.just(LOAD), st.lists(HOPS, unique=True)))
def test_a_hop_comes_before_its_callers_unless_it_calls_them_too(calls):
    order = last_first(calls)
    for place, hop in enumerate(order):
        for later in set(order[place:]).intersection(reached_from(hop, calls)):
            assert hop in reached_from(later, calls)


def test_a_holder_has_not_lost_its_address_because_the_last_look_at_it_came_before_the_last_request():
    found = after_kill("haproxy", "lb1", 4.5, holdings=[holding("lb1", to_s=19.975)], error=TIMEOUT)
    assert (found.cause, found.why[0]) == ("", "haproxy on lb1 was running after 2.5 s.")


@pytest.mark.parametrize(
    "fault", [{**CRASH, "hold": True}, pause("", ""), {**CRASH, "action": "stop"}, REBOOT]
)
def test_a_balancer_that_answers_is_running_whatever_its_fault_was_to_do(fault):
    fault = fault | {"nodes": ["lb1"]} | ({"unit": "haproxy"} if "unit" in fault else {})
    keys = {"outages": [LONG if fault["type"] == "power" else UNTIL_HEAL], "holdings": [holding("lb1")]}
    assert diagnosis_of(fault, "outage", error=TIMEOUT, **keys).topic == Topic.ADDRESS_STAYS
    found = diagnosis_of(fault, "outage", error="status 503", **keys)
    assert (found.cause, found.topic, found.where[0].split()[0]) == ("", None, "web.yml:2")


def test_a_balancer_that_answers_but_is_cut_from_its_peers_should_still_give_its_address_up():
    cut = {"type": "partition", "shape": "alone", "nodes": ["lb1"]}
    found = diagnosis_of(cut, "outage", outages=[UNTIL_HEAL], holdings=[holding("lb1")], error="status 503")
    assert found.topic == Topic.ADDRESS_STAYS


def test_several_units_take_the_plural():
    both = {"type": "process", "action": "pause", "nodes": ["lb1"]}
    found = diagnosis_of(both, "outage", outages=[UNTIL_HEAL], holdings=[holding("lb1")], error=TIMEOUT)
    assert "while haproxy and keepalived on lb1 were paused" in found.why[0]
