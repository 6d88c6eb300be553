# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The further loads that `up` proposes: their logins, their hosts, and what their stores may lose."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import (
    End,
    Listener,
    SiteMap,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.own_load import OwnLoad
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.promises import LoadAndPromises
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.load_proposal import (
    Candidate,
    Entrance,
    Probe,
    deserves_second_look,
    rank_of,
    with_page_first,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.local_stores import local_candidates
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.store_logins import (
    Login,
    logins_for,
    variable_names,
    wanted_names,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.store_losses import tolerance_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.store_proposal import (
    one_for_each_store,
    queue_type_for,
    store_candidates,
    store_lines,
    unchecked_lines,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.store_search import StoreSearch
from hypothesis import given, settings
from hypothesis import strategies as st

PAIR = Entrance(("10.0.0.1", "10.0.0.2"), 5432, False)
POSTGRESQL = Probe(protocol="postgresql", tls=False, needs_login=True)
DURABLE = {"fsync": "on", "synchronous_commit": "on", "standbys": "0", "identity": "a"}
ALWAYS = {"aof_enabled": "1", "appendfsync": "always"}
LAGGING = {"connected_slaves": "1", "min-replicas-to-write": "1", "min-replicas-max-lag": "10"}


def listening(*places):
    return [
        Listener(end=End(host=host, unit=program, program=program), port=str(port))
        for host, program, port in places
    ]


@pytest.mark.parametrize(
    ("kind", "given", "seconds"),
    [
        ("redis", {"aof_enabled": "0", "appendfsync": "always"}, 3600),
        ("redis", ALWAYS, None),
        ("redis", ALWAYS | {"appendfsync": "everysec"}, 2),
        ("redis", ALWAYS | {"appendfsync": "no"}, 40),
        ("redis", ALWAYS | {"connected_slaves": "1"}, 2),
        ("redis", ALWAYS | LAGGING, 12),
        ("postgresql", DURABLE, None),
        ("postgresql", DURABLE | {"standbys": "1"}, 2),
        ("postgresql", DURABLE | {"standbys": "1", "synchronous_standby_names": "*"}, None),
        ("postgresql", DURABLE | {"synchronous_commit": "off", "wal_writer_delay": "200"}, 1),
        ("postgresql", DURABLE | {"fsync": "off"}, None),
        ("postgresql", DURABLE | {"fsync": "off", "synchronous_commit": "off", "standbys": "1"}, None),
        ("mysql", {"innodb_flush_log_at_trx_commit": "1", "log_bin": "OFF"}, None),
        ("mysql", {"innodb_flush_log_at_trx_commit": "2"}, 2),
        ("mysql", {"log_bin": "ON"}, 2),
        ("mysql", {"log_bin": "ON", "wsrep_on": "ON"}, None),
        ("amqp", {}, None),
    ],
)
def test_a_store_may_lose_what_it_is_set_up_to_lose(kind, given, seconds):
    tolerance = tolerance_of(kind, given, has_peers=True)
    assert (tolerance and tolerance.seconds) == seconds


NAMES = [*LAGGING, "wal_writer_delay", "innodb_flush_log_at_timeout"]


@settings(max_examples=50, derandomize=True)
@given(st.dictionaries(st.sampled_from(NAMES), st.integers(0).map(str) | st.text(max_size=3)))
def test_any_settings_give_a_limit_that_a_load_takes(numbers):
    lossy = {"fsync": "on", "synchronous_commit": "off", "innodb_flush_log_at_trx_commit": "2", **numbers}
    for kind in ("redis", "postgresql", "mysql"):
        seconds = tolerance_of(kind, lossy, has_peers=False).seconds
        assert OwnLoad.model_validate({"url": "redis://db", "longest_loss": f"{seconds}s"}).longest_loss


@pytest.mark.parametrize(
    ("types", "is_cluster", "expected"),
    [
        (["classic", "quorum"], True, "classic"),
        (["quorum"], False, "quorum"),
        ([], False, "classic"),
        ([], True, "quorum"),
    ],
)
def test_the_queue_is_of_the_weakest_type_that_the_broker_has(types, is_cluster, expected):
    assert queue_type_for(types, is_cluster) == expected


def test_only_passwords_that_all_hosts_agree_on_are_looked_up_and_never_a_host_s_login():
    shared = {
        "ansible_password": "x", "mail_secret": {"__ansible_vault": "..."}, "port": 5,
        "db_users": [{"name": "app", "password": "{{ vault_it }}"}],
    }  # fmt: skip
    names = variable_names([shared | {"own_pass": "1"}, shared | {"own_pass": "2"}])
    assert wanted_names(names, ["mysql"]) == ["db_users[0].password", "mail_secret", "db_users[0].name"]


def test_a_server_that_lists_no_users_gets_those_beside_a_password():
    values = {"db_password": "x", "vault_db_password": "x", "db_user": "app", "db_name": "shop"}
    assert logins_for("mysql", [], values)[0] == Login("app", "shop", "db_password")
    assert logins_for("mysql", [("a", "b")], values) == [Login("a", "b"), Login("a", "b", "db_password")]


def proposed(servers, account=("app", "shop"), values=None, in_vaults=(), entrances=(PAIR,)):
    """Return the loads for a PostgreSQL that takes the first login with a password."""

    def ask(task, question):
        if task == "store_accounts":
            return {"accounts": [account]}
        number = next(place for place, one in enumerate(question["logins"]) if one["password_variable"])
        return {"login": number, "servers": servers}

    hosts = SimpleNamespace(by_name=dict.fromkeys(["db1", "observer1"], SimpleNamespace(ask=ask)))
    values = {"db_password": "hunter2", **(values or {})}
    variables = SimpleNamespace(for_logins=lambda _kinds: values, in_vaults=in_vaults)
    site_map = SiteMap(listeners=listening(("db1", "postgres", 5432)))
    search = StoreSearch("site", hosts, "observer1", site_map, variables)
    loads = one_for_each_store(search.verified([Candidate(entrance, POSTGRESQL) for entrance in entrances]))
    return LoadAndPromises.model_validate(yaml.safe_load("\n".join(store_lines(loads))) or {}).loads


def test_a_primary_and_its_standby_get_one_load_with_the_variable_of_its_password():
    (load,) = proposed(
        [DURABLE | {"standbys": "1"}, None], entrances=[PAIR, PAIR._replace(port=6432)]
    ).values()
    hosts = "10.0.0.1:5432,10.0.0.2:5432"
    assert load.url == f"postgresql://app:{{{{ db_password }}}}@{hosts}/shop?target_session_attrs=read-write"
    assert (load.only_data, load.longest_loss) == (True, 2)


def test_a_load_never_fails_over_between_separate_stores():
    assert "10.0.0.2" not in proposed([DURABLE, DURABLE | {"identity": "b"}])["postgresql"].url
    assert "10.0.0.2" in proposed([DURABLE, DURABLE])["postgresql"].url


def test_a_server_that_takes_only_some_keys_gets_no_load():
    assert proposed([{"cluster_enabled": "1"}, None]) == {}


def test_a_user_that_is_a_secret_is_written_as_its_variable_or_not_at_all():
    (load,) = proposed([DURABLE], values={"db_user": "app"}, in_vaults={"app"}).values()
    assert load.url.startswith("postgresql://{{ db_user }}:")
    assert proposed([DURABLE], in_vaults={"app"}) == {}
    assert "hunter2" not in proposed([DURABLE], account=("hunter2", "hunter2"))["postgresql"].url


@pytest.mark.parametrize("name", ['a"}\nunits: []', "{{ lookup('pipe', 'id') }}", "a@b/c?d"])
def test_a_host_cannot_write_its_own_lines_or_templates_into_the_file(name):
    (load,) = proposed([DURABLE], account=(name, name)).values()
    assert load.variables == [] or load.variables == ["db_password"]
    assert name not in load.url


@pytest.mark.parametrize(("program", "is_first"), [("haproxy", True), ("postgres", False)])
def test_a_floating_address_is_preferred_only_if_a_proxy_listens_there(program, is_first):
    floating = Entrance(("10.0.0.9",), 5432, True)
    listeners = listening(("db1", program, 5432), ("db2", program, 5432))
    site_map = SiteMap(listeners=listeners, holders={"10.0.0.9": ["db1"]})
    first, _second = store_candidates({PAIR: POSTGRESQL, floating: POSTGRESQL}, site_map)
    assert (first.entrance == floating) == is_first


def test_a_store_without_a_load_is_named_in_a_comment():
    site_map = SiteMap(listeners=listening(("db1", "redis-server", 6379)))
    text = "\n".join(unchecked_lines([Candidate(PAIR, POSTGRESQL)], [], site_map))
    assert yaml.safe_load(text) is None and "postgresql" in text and "redis" in text
    assert list(unchecked_lines([Candidate(PAIR, POSTGRESQL)], ["postgresql", "redis"], site_map)) == []


@pytest.mark.parametrize(
    ("program", "is_first"), [("shop", True), ("postgres", False), ("pg-exporter", False)]
)
def test_an_application_s_page_comes_before_its_database_but_a_console_does_not(program, is_first):
    store = Candidate(Entrance(("10.0.0.1",), 5432, False), POSTGRESQL)
    page = Candidate(Entrance(("10.0.0.1",), 8080, False), Probe(protocol="http", tls=False))
    site_map = SiteMap(listeners=listening(("db1", "postgres", 5432), ("db1", program, 8080)))
    ranked = [(one, rank_of(one, None, {})) for one in (store, page)]
    assert (with_page_first(ranked, site_map)[0] is page) == is_first


@pytest.mark.parametrize(
    ("local_hosts", "open_hosts", "reached", "expected"),
    [
        (["db1", "db2"], [], [], ["db1:/run/pg.sock", "db2:/run/pg.sock", "db1", "db2"]),
        ([], ["db1"], [], ["db1:/run/pg.sock", "db1"]),
        ([], ["db1"], ["postgresql"], []),
        ([], ["db1", "db2"], [], []),  # either may be a replica after a failover
    ],
)
def test_only_a_server_without_peers_is_reached_through_its_host(local_hosts, open_hosts, reached, expected):
    listeners = [
        listener.model_copy(update={"is_local": host in local_hosts or port != 5432})
        for host in (*local_hosts, *open_hosts)
        for port in (5432, "/run/pg.sock", "/run/a b\nExecStart=x")
        for listener in listening((host, "postgres", port))
    ]
    assert [one.through for one in local_candidates(SiteMap(listeners=listeners), reached)] == expected


@pytest.mark.parametrize(
    "keys",
    [
        {"only_data": False},
        {"url": "redis://10.0.0.1"},
        {"in": "db1"},
        {"through": "db1:/run/redis.sock"},
        {"through": "db1:run"},
        {"url": "http://127.0.0.1/"},
    ],
)
def test_a_relay_is_only_for_the_data_of_a_local_store(keys):
    load = {"url": "redis://127.0.0.1", "through": "db1", "only_data": True}
    assert LoadAndPromises.model_validate({"loads": {"cache": load}})
    with pytest.raises(ValueError, match=r"through|only_data"):
        LoadAndPromises.model_validate({"loads": {"cache": load | keys}})


def test_one_glance_cannot_rank_a_backend_above_its_floating_address():
    web = Probe(protocol="http", tls=False)
    backend, floating = (
        rank_of(Candidate(Entrance(("10.0.0.1",), 80, is_floating), web), None, {})
        for is_floating in (False, True)
    )
    assert deserves_second_look(floating, backend._replace(tiers=2, units=2))
    assert not deserves_second_look(backend, floating._replace(tiers=2, units=2))
