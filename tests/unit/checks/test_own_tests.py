# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The load and the checks of a system.yml become a plan, or one clear error."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import Importing, compiled
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.programs import program_of
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for, plan_text

pytestmark = pytest.mark.usefixtures("project")
QUERY = {"in": "main_db", "sql": "SELECT 1"}


def test_a_system_with_a_load_needs_no_client_workload_or_criteria():
    (load,) = plan_for(application()).load
    assert (load.host, load.command, load.peak) == ("observer1", ["/bin/sh", "-c", "curl app"], 1)


def test_each_replica_runs_the_users_of_a_load_and_a_scenario_can_set_their_number():
    cluster = application(load={"in": "app", "command": ["sleep", 1], "users": "3"})
    assert [(each.host, each.peak) for each in plan_for(cluster).load] == [("app-1", 6), ("app-2", 6)]
    assert plan_for(cluster, workload={"engine": "command", "users": 1}).load[0].peak == 2


def test_each_check_goes_to_the_hosts_that_ask_it():
    plan = plan_for(application(always={"a": "true", "b": QUERY, "c": {"http": "http://app:81/x?y"}}))
    asked = {
        host: [each["name"] for each in program_of(plan, host, "r", 0, [])["checks"]["asked"]]
        for host in plan.asking_hosts
    }
    assert asked == {"observer1": ["a"], "main-db": ["b"], "app-1": ["c"], "app-2": ["c"]}


def test_a_file_that_the_command_names_is_sent_to_the_observer():
    Path("roles/own/files").mkdir(parents=True)
    Path("roles/own/files/order.py").touch()
    assert [path.name for path in application(load="python3 order.py").own_tests["own"].shipped] == [
        "order.py"
    ]


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"always": {"a": {"sql": "SELECT 1"}}}, "in: is required but missing"),
        ({"always": {"a": QUERY | {"in": "maindb"}}}, r"system.yml.*always.a.in: given 'maindb'; allowed: "),
        ({"always": {"a": QUERY | {"in": "migrate"}}}, "given 'migrate'"),
        ({"always": {"a": QUERY | {"within": "3s"}}}, "within: given under always"),
        ({"always": {"a": QUERY | {"command": "true"}}}, "given command and sql"),
        ({"always": {"a": QUERY | {"timeout": "1h"}}}, "allowed: from 100ms to 5m"),
        ({"always": {"a": {"http": "http://elsewhere.invalid/"}}}, "http: given 'elsewhere.invalid'"),
        ({"always": {"a": {"http": "app/x"}}}, "allowed: a URL"),
        ({"always": {"a": {"log": "x"}}}, "allowed: under sometimes"),
        ({"always": {"a": {"command": "x", "violated_status": 127}}}, "allowed: from 1 to 123"),
        ({"always": {"a": "x"}, "eventually": {"a": "x"}}, "allowed: each name once"),
        ({"load": " "}, "allowed: a shell command"),
        ({"load": None}, "workloads: is required but missing"),
        ({"antithesis": "tester"}, "together with load"),
        ({"antithesis": "yes", "chain_episodes": True}, "chain_episodes: given with antithesis"),
        ({"no_faults_on": "cache"}, "no_faults_on: given 'cache'"),
    ],
)
def test_a_mistake_in_the_system_is_named(keys, message):
    with pytest.raises(InputError, match=message):
        plan_for(application(**keys))


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"workload": {"rate": 5}, "conditions": []}, "a system without a client"),
        ({"workload": {"engine": "command", "rate": 5}}, "allowed: with a URL"),
        ({"success_criteria": {"data_consistency": 1}}, "allowed: checks in system.yml"),
    ],
)
def test_what_needs_a_client_is_refused(keys, message):
    with pytest.raises(InputError, match=message):
        plan_for(application(), **keys)


@pytest.mark.parametrize("changed", ["curl app", "SELECT 1"])
def test_a_saved_plan_runs_only_the_commands_of_the_system(changed):
    cluster, saved = application(always={"a": QUERY}), Path("plan.json")
    saved.write_text(text := plan_text(cluster))
    assert compiled(saved, cluster, Importing()).text == text
    saved.write_text(text.replace(changed, "other"))
    with pytest.raises(InputError, match=r"system\.yml"):
        compiled(saved, cluster, Importing())
