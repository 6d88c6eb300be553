# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Who is told of an outage, and which step is to blame if nobody is."""

from __future__ import annotations

from dataclasses import replace
from unittest import mock

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.rehearsals.alerts import (
    fates,
    verdicts,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.origins import Origin
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.rehearsal import Status
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import (
    End,
    Listener,
    SiteMap,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.monitoring.alertmanager import (
    Destination,
    Route,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.monitoring.prometheus import Rule
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.monitoring.reach import Reach
from hypothesis import given
from hypothesis import strategies as st

CHAT = Destination("slack", "chat.example.com", 443)
RELAY = Destination("email", "localhost", 25)
ROUTES = fates.File("mon1", "/etc/prometheus/alertmanager.yml")
TWIN = mock.Mock(floating_addresses=[], open_hosts={}, stand_ins=mock.Mock(notifications=[CHAT.host]))
REACH = Reach(mock.Mock(twin=TWIN, hosts={}, host_lines=lambda: ["10.0.0.1 mon1"]))
SENT = fates.Message(105, "mon1", CHAT.host)
NOTICE = fates.Notice(60, CHAT.host)
MISS = fates.Miss(fates.Step.ROUTE, "Nobody", "it is dropped", [ROUTES])


def fate(query="up == 0", to=CHAT, now_s=120, settled_s=100, messages=(SENT,), within_s=None, own=(), **held):
    """Return the fate of an alert that has fired at 103 s, for a fault at 100 s."""
    rule = Rule("Down", "rules.yml", query, for_s=300, evaluation_s=15, parts=(query,))
    route = Route("ops", (to,) if to else (), has_hours=held.pop("has_hours", False))
    managers = [Destination("", "localhost", 9093)]
    firing = fates.Firing(
        "k", rule, 103, (15, 15), fates.File("mon1", "p.yml"), managers, [fates.Held(ROUTES, route, **held)]
    )
    (only,) = fates.fates_of(
        replace(firing, **dict(own)), fates.Moment(100, settled_s, now_s, messages), REACH, within_s
    )
    return only


def test_the_time_has_all_real_waits():
    assert fate() == fates.Notice(3 + 15 + 15 + 300 + 30, CHAT.host, "Down", "k")
    assert fate(joins_group=True).after_s == 3 + 15 + 15 + 300 + 300


@pytest.mark.parametrize(
    ("change", "step"),
    [
        ({"query": "rate(errors[15s]) > 0"}, fates.Step.RULE),
        ({"own": {"held": [], "alertmanagers": []}}, fates.Step.SENDING),
        ({"own": {"held": []}}, fates.Step.SENDING),
        ({"to": None}, fates.Step.ROUTE),
        ({"inhibitors": {"Maintenance": 0}}, fates.Step.ROUTE),
        ({"to": RELAY, "failing": ["email"], "log": "454"}, fates.Step.DELIVERY),
        ({"messages": [], "failing": ["slack"], "log": "template: no such field"}, fates.Step.DELIVERY),
        ({"within_s": 329}, fates.Step.TIME),
    ],
)
def test_each_step_can_fail(change, step):
    assert fate(**change).step == step


@pytest.mark.parametrize(
    "change",
    [
        {"own": {"held": [], "alertmanagers": [Destination("", "central.example.com", 443)]}},
        {"inhibitors": {"Later": 900}},
        {"to": CHAT._replace(host="other.example.com"), "failing": ["slack"]},
        {"to": CHAT._replace(port=8065), "failing": ["slack"]},
        {"to": RELAY},
        {"to": RELAY, "failing": ["email"]},
        {"within_s": 330},
        {"query": "rate(errors[1m]) > 0", "now_s": 200, "own": {"scrapes_s": (15, 60)}},
        {"messages": []},
        {"messages": [], "has_hours": True},
        {"messages": [SENT._replace(at_s=102)]},
        {"messages": [], "failing": ["slack"], "log": "x509: certificate signed by unknown authority"},
        {"failing": ["slack"], "log": "template: no such field"},
        {"settled_s": 116},
        {"query": "changes(up[30s]) > 0", "now_s": 138},
    ],
)
def test_what_the_twin_cannot_tell_is_neither_a_notice_nor_a_miss(change):
    assert isinstance(fate(**change), fates.Doubt)


@pytest.mark.parametrize(
    "change",
    [
        {"query": "rate(errors[30s]) > 0", "now_s": 140},
        {"query": "changes(up[10m]) > 0"},
        {"within_s": 363},
        {"failing": ["email"]},
    ],
)
def test_the_nearest_cases_are_notices(change):
    assert isinstance(fate(**change), fates.Notice)


def test_a_message_of_another_monitor_counts_unless_it_may_come_anyway():
    moment = fates.Moment(100, 100, 120, [SENT])
    assert list(fates.notices_in(moment, [("web1", CHAT.host)], ["mail"], ["mon1"])) == [
        fates.Notice(5, CHAT.host)
    ]
    for others in ([[SENT.line], [], ["mon1"]], [[], [CHAT.host], ["mon1"]], [[], [], ["web1"]]):
        assert [type(one) for one in fates.notices_in(moment, *others)] == [fates.Doubt]


@given(st.lists(st.sampled_from([NOTICE, MISS, fates.Doubt("perhaps")])), st.booleans())
def test_only_a_certain_silence_in_an_outage_fails(seen, has_outage):
    status = verdicts.verdict_on(
        verdicts.Trial("db is down", ["db1"], has_outage, seen), [], SiteMap()
    ).item.status
    assert (status == Status.PASSED) == (NOTICE in seen or not has_outage)
    assert (status == Status.FAILED) == (has_outage and set(map(type, seen)) == {fates.Miss})


def test_a_refused_delivery_leads_to_the_tasks_of_the_relay_and_of_the_route():
    origins = [
        Origin(host="mon1", verb="wrote", name=name, place=f"site.yml:{line}")
        for line, name in enumerate(["/etc/hosts", ROUTES.path, "/etc/postfix/main.cf"])
    ]
    site_map = SiteMap(listeners=[Listener(end=End(host="mon1", unit="postfix@-.service"), port="25")])
    seen = [MISS, fate(to=RELAY, failing=["email"], log="454")]
    where = verdicts.verdict_on(
        verdicts.Trial("db is down", ["db1"], True, seen), origins, site_map
    ).item.where
    assert [line.split()[0] for line in where] == ["site.yml:2", "site.yml:1"]
