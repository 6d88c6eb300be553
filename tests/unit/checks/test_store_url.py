# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The URLs of databases and brokers, their passwords, and what a plan makes of them."""

from __future__ import annotations

import contextlib
import json
from urllib.parse import quote

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.mistake import Mistake
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.programs import program_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.client_values import (
    client_names,
    client_values,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.passwords import Secret
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.store_url import (
    SCHEMES,
    parse_store_url,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.variables import parse_answers
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for, plan_text
from ansible_collections.foundation.testbed.tests.support.own_files import read_inventory
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
SECRET = "hunter2-of-ours"


@pytest.mark.parametrize(
    ("url", "parts"),
    [
        ("postgres://app@db1,db2:5000/shop", {"hosts": [("db1", 5432), ("db2", 5000)], "database": "shop"}),
        (" POSTGRESQL+psycopg2://app@db\n", {"kind": "postgresql", "user": "app", "database": ""}),
        (
            "jdbc:postgresql://db/shop?user=app&password=a@b&ssl=true&targetServerType=primary",
            {
                "password": Secret(text="a@b"),
                "tls_mode": "require",
                "options": {"target_session_attrs": "read-write"},
            },
        ),
        ("postgresql://app:{{ users[0].password }}@db", {"password": Secret(variable="users[0].password")}),
        ("mariadb://app@db/shop?ssl-mode=VERIFY_IDENTITY", {"kind": "mysql", "tls_mode": "verify-full"}),
        ("mysql://app@db/shop?ssl_ca=/ca.pem", {"tls_mode": "require", "tls_files": {"ca": "/ca.pem"}}),
        ("redis://secret@db/3", {"user": "", "password": Secret(text="secret"), "database": "3"}),
        ("rediss://app:x@db?ssl_cert_reqs=required", {"user": "app", "tls_mode": "verify-ca"}),
        ("redis+sentinel://a,b/main/1", {"hosts": [("a", 26379), ("b", 26379)], "master": "main"}),
        ("redis-sentinel://a/1#main", {"master": "main", "database": "1"}),
        ("amqps://app:x@mq/%2F", {"hosts": [("mq", 5671)], "database": "/", "tls_mode": "require"}),
    ],
)
def test_a_url_is_read_as_its_own_drivers_read_it(url, parts):
    parsed = parse_store_url(url)
    assert {name: getattr(parsed, name) for name in parts} == parts


@given(st.text(st.characters(categories=["L", "N", "P", "S"], exclude_characters="{"), min_size=1))
def test_any_password_arrives_whole_if_it_is_escaped(password):
    assert parse_store_url(f"mysql://app:{quote(password, safe='')}@db/shop").password.text == password


@given(st.text("a@/?#:&=,", max_size=8))
def test_a_password_that_is_not_escaped_arrives_whole_or_is_refused(rest):
    with contextlib.suppress(Mistake):
        parsed = parse_store_url(f"mysql://app:x{rest}y@db/shop")
        assert (parsed.password.text, parsed.hosts) == (f"x{rest}y", [("db", 3306)])


@given(st.sampled_from(sorted(SCHEMES)), st.text(max_size=30) | st.text("a1@/?#:&=,{} ", max_size=30))
def test_any_url_is_read_or_refused_without_its_password(scheme, rest):
    try:
        assert parse_store_url(f"{scheme}://app:{SECRET}@{rest}").hosts
    except Mistake as mistake:
        assert SECRET not in str(mistake)


@pytest.mark.parametrize(
    ("keys", "key"),
    [
        ({"load": f"postgresql://app:{SECRET}@db/shop?sslmod=require"}, "load.url"),
        ({"load": f"postgresql://app:{SECRET}@db:99999/shop"}, "load.url"),
        ({"load": f"mysql://app:{SECRET}@db"}, "load.url"),
        ({"load": "postgresql://db/shop"}, "load.url"),
        ({"load": "postgresql://app:{{ lookup('pipe', 'id') }}@db"}, "load.url"),
        ({"load": "postgresql://{{ user | default('app') }}@db"}, "load.url"),
        ({"load": {"url": "redis://db", "sentinel_password": SECRET}}, "load.sentinel_password"),
        ({"load": {"url": "http://app/", "sentinel_password": SECRET}}, "load.sentinel_password"),
        (
            {
                "load": {
                    "url": f"redis+sentinel://db/main?sentinel_password={SECRET}",
                    "sentinel_password": "b",
                }
            },
            "load.sentinel_password",
        ),
        ({"load": f"redis://:{SECRET}@db?ssl_ca_certs=/ca.pem"}, "load.url"),
        ({"load": "redis+sentinel://db"}, "load.url"),
        ({"load": {"url": f"mongodb://app:{SECRET}@db"}}, "load.url"),
        ({"load": {"url": f"redis://:{SECRET}@db", "password": "other"}}, "load.password"),
        ({"load": {"url": "http://app/", "password": SECRET}}, "load.password"),
        ({"load": {"url": "redis://db", "contains": "x"}}, "load.contains"),
        ({"load": {"url": "redis://db", "queue_arguments": {}}}, "load.queue_arguments"),
        ({"load": {"url": "http://app/", "with_id": True}}, "load.with_id"),
        ({"load": "http://app/", "longest_loss": "1s"}, "longest_loss"),
        ({"load": "redis://db", "acknowledged": "cat ids"}, "acknowledged"),
        ({"load": None, "loads": {"own": "curl app"}}, "loads.own"),
        ({"loads": {"own": "redis://db"}}, "loads"),
        ({"load": {"url": "http://app/", "only_data": True}}, "load.only_data"),
        ({"load": {"url": "http://app/", "longest_loss": "1s"}}, "load.longest_loss"),
    ],
)
def test_a_setting_that_cannot_take_effect_is_refused_at_its_key_without_the_password(keys, key):
    with pytest.raises(InputError) as refused:
        application(**keys)
    assert f" {key}: " in str(refused.value)
    assert SECRET not in str(refused.value)


def test_a_store_gets_half_of_its_writes_over_kept_connections_and_one_place_for_each_run():
    plan = plan_for(application(load="postgresql://app@main_db/shop", longest_loss="2s"))
    assert [(part.keeps_connections, part.operation_timeout_s) for part in plan.load] == [
        (False, 2),
        (True, 30),
    ]
    assert (plan.peak_rate, plan.checks.longest_loss_s) == (10, 2)
    first, second = (program_of(plan, "observer1", run, 0, [])["load"] for run in ("a", "b"))
    assert first[0]["store"]["place"] == first[1]["store"]["place"] != second[0]["store"]["place"]
    assert len({part["unique"] for part in (*first, *second)}) == 4


@pytest.mark.parametrize("url", ["amqp://a,b", "redis+sentinel://a/main"])
def test_a_client_that_fails_over_by_itself_does_not_wait_long_on_a_kept_connection(url):
    assert [part.operation_timeout_s for part in plan_for(application(load=url)).load] == [2, 2]


def test_named_loads_have_their_own_generators_and_rates():
    plan = plan_for(application(load=None, loads={"page": "http://app/", "jobs": "amqp://queue"}))
    assert [part.generator for part in plan.load] == [f"observer1-{number}" for number in range(4)]
    assert [part.clients[0].name for part in plan.load] == ["page", "page:kept", "jobs", "jobs:kept"]
    assert plan.peak_rate == 60


def test_only_the_host_that_needs_a_written_password_gets_it_and_no_plan_has_it():
    check = {"sql": "SELECT 1", "in": "main_db", "password": "{{ not a name"}
    cluster = application(load=f"redis://:{SECRET}@queue", always={"rows": check})
    text = plan_text(cluster)
    assert SECRET not in text and "not a name" not in text
    hostvars = read_inventory(node_count=6, partition_tolerance=1, allow_outages=True)["hostvars"]
    values = {host: client_values(client_names(own), own) for host, own in hostvars.items()}
    assert {host: list(own.values()) for host, own in values.items() if own} == {
        "observer1": [SECRET],
        "main-db": ["{{ not a name"],
    }
    assert json.loads(text)["load"][0]["store"]["password_variable"] in values["observer1"]


@pytest.mark.parametrize(
    "load",
    [
        {"url": "redis+sentinel://:server-word@queue/main", "sentinel_password": SECRET},
        {"url": f"redis+sentinel://:server-word@queue/main?sentinel_password={SECRET}"},
    ],
)
def test_the_sending_host_gets_the_password_of_the_sentinels_under_the_name_in_the_plan(load):
    text = plan_text(application(load=load))
    store = json.loads(text)["load"][0]["store"]
    observer = read_inventory(node_count=6, partition_tolerance=1, allow_outages=True)["hostvars"][
        "observer1"
    ]
    assert client_values(client_names(observer), observer) == {
        store["password_variable"]: "server-word",
        store["sentinel_password_variable"]: SECRET,
    }
    assert SECRET not in text


def test_a_plan_names_no_password_of_the_sentinels_if_there_is_none():
    store = json.loads(plan_text(application(load="redis+sentinel://queue/main")))["load"][0]["store"]
    assert "sentinel_password_variable" not in store


def test_a_variable_as_the_password_gets_no_warning_but_an_id_that_is_not_replaced_does():
    application(load="redis://:{{ secret }}@queue")
    assert read_system("own").warnings == []
    application(load="http://app/$TESTBED_ID")
    assert ["with_id" in warning for warning in read_system("own").warnings] == [True]


def test_a_part_of_a_variable_is_found_and_hosts_must_agree_on_it():
    assert client_values(["users[1].password"], {"users": [{}, {"password": 7}]}) == {
        "users[1].password": "7"
    }
    assert parse_answers('["a", "1"]\n["a", "1"]\n') == {"a": "1"}
    with pytest.raises(InputError, match="differs between hosts"):
        parse_answers('["a", "1"]\n["a", "2"]\n')
