# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a twin lacks after a boot, whether the seal is to blame, and whether a twin has been used."""

from __future__ import annotations

import os
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers.node import Node
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.services import PeerGroup
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.boots import (
    has_failed_to_start,
    refused_host,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import (
    End,
    Listener,
    SiteMap,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import wear
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.deployed_state import DeployedState
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.unaided_boot import boot_lacks

APP = PeerGroup("web/app", "app.service", ["web1", "web2"])
CACHE = PeerGroup("web/cache", "cache.service", ["web1"])
BOTH = [APP, CACHE]
PORTS = {APP.name: "8080", CACHE.name: "6379"}


def map_of(running, listening, **more):
    listeners = [
        Listener(end=End(host=node, unit=group.unit), port=PORTS[group.name])
        for group in listening
        for node in group.nodes
    ]
    units = {node: [group.unit for group in running if node in group.nodes] for node in APP.nodes}
    return SiteMap(running=units, listeners=listeners, **more)


STATE = DeployedState(checksum="", hosts={}, site_map=map_of(BOTH, BOTH), floating_addresses=["10.0.0.9"])


def parts_of(now, accepted=None):
    return [(lack.part, lack.is_abandoned) for lack in boot_lacks(STATE, now, BOTH, accepted or {})]


def test_a_unit_that_is_down_hides_its_own_port_but_not_that_of_another_unit():
    now = map_of([CACHE], [], abandoned={"web1": [APP.unit], "web2": [APP.unit]})
    assert parts_of(now) == [("web/app", True), ("web/cache:6379", False)]
    assert parts_of(now, {"web/cache": "it opens late"}) == [("web/app", True)]


def test_a_unit_that_is_still_starting_on_one_host_is_not_abandoned():
    assert parts_of(map_of([CACHE], [CACHE], abandoned={"web1": [APP.unit]})) == [("web/app", False)]


def test_a_whole_site_lacks_at_most_its_floating_address():
    assert parts_of(map_of(BOTH, BOTH, holders={"10.0.0.9": ["web1"]})) == []
    assert parts_of(map_of(BOTH, BOTH)) == [("10.0.0.9", False)]


def unit_with(*texts):
    return SimpleNamespace(
        facts=SimpleNamespace(program=None), lines=[SimpleNamespace(text=text) for text in texts]
    )


@pytest.mark.parametrize(
    ("line", "host"),
    [
        ("curl: (6) Could not resolve host: vault.example.com", "vault.example.com"),
        ("HTTPSConnectionPool(host='api.example.org', port=443): Connection refused", "api.example.org"),
        ("dial tcp: lookup Sso.example.com on 127.0.0.53:53: no such host", "sso.example.com"),
        ("dial tcp 203.0.113.7:5432: connect: connection refused", "203.0.113.7"),
        ("dial tcp 10.0.0.1:5432: connect: connection refused", ""),
        ("cannot connect to db.internal: Connection refused", ""),
        ("connect to 127.0.0.1:6379 failed: Connection refused", ""),
        ("requests.exceptions.ConnectionError in app.py:12: Connection refused", ""),
        ("See https://docs.example.com/ for help", ""),
    ],
)
def test_only_a_refused_connection_to_a_host_outside_the_twin_blames_the_seal(line, host):
    assert refused_host(unit_with(line), {"10.0.0.1", "db.internal"}) == host


def test_a_start_that_has_only_timed_out_may_be_due_to_a_slow_machine():
    assert has_failed_to_start(unit_with("app.service: Failed with result 'exit-code'."))
    assert not has_failed_to_start(unit_with("app.service: Failed with result 'timeout'."))


@pytest.fixture
def lab(tmp_path):
    paths = LabPaths(tmp_path, "site")
    for folder in ("etc/app", "var/lib/foundation-testbed/runs", "var/log"):
        (Node(paths, "web1").paths.upper / folder).mkdir(parents=True)
    wear.note_deployed_state(paths)
    return paths


@pytest.mark.parametrize(
    ("path", "is_untouched"),
    [("var/log/app.log", True), ("etc/app/app.conf", False), ("var/lib/foundation-testbed/runs/1", False)],
)
def test_a_run_or_an_edit_touches_a_twin_but_a_log_does_not(lab, path, is_untouched):
    assert wear.is_untouched(lab, ["web1"])
    since_ns = (lab.home / wear.UNTOUCHED).stat().st_mtime_ns
    file = Node(lab, "web1").paths.upper / path
    while not file.exists() or file.parent.stat().st_ctime_ns <= since_ns:  # the clock of files is coarse
        file.touch()
        os.utime(file.parent)
    assert wear.is_untouched(lab, ["web1"]) == is_untouched


def test_a_campaign_owes_a_reset_until_the_twin_is_in_its_deployed_state_again(lab):
    wear.note_campaign(lab)
    assert (wear.is_reset_due(lab), wear.is_untouched(lab, ["web1"])) == (True, False)
    wear.note_deployed_state(lab)
    assert (wear.is_reset_due(lab), wear.is_untouched(lab, ["web1"])) == (False, True)
