# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""On real servers, a load finds lost writes and sessions that hang, and causes no failure itself.

A lab stands in for the original hosts, which must see no packet of it.
"""

from __future__ import annotations

import contextlib
import gzip
import json
import socket

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import Results
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import read_run
from ansible_collections.foundation.testbed.tests.support.store_site import (
    FRONT,
    PASSWORD,
    SITE,
    STORE,
    write_site,
)
from own_project import call, cluster
from stand_ins import original_hosts, packets_at
from support import STATE_DIR

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1500)]
ORIGINAL = LabPaths(STATE_DIR, "storeorig")
LOGIN = "app:{{ store_password }}"
STORES = {
    "postgresql": f"postgresql://{LOGIN}@{STORE}:1,{STORE}/app?sslmode=require",
    "mysql": f"mysql://{LOGIN}@{STORE}:1,{STORE}/app?ssl-mode=REQUIRED",
    "redis": f"rediss://:{PASSWORD}@{STORE}:6380/2",
    "amqp": f"amqps://{LOGIN}@{STORE}:1,{STORE}",
}
REDIS = 'redis-cli --no-auth-warning -n 2 -a "$(sed -n "s/^requirepass //p" /etc/redis/redis.conf)"'
PSQL = "runuser -u postgres -- psql -At app -c"
LISTS = {
    "postgresql": f"{PSQL} \"SELECT tablename FROM pg_tables WHERE schemaname = 'public'\"",
    "mysql": "mariadb -N app -e 'SHOW TABLES'",
    "redis": f"{REDIS} KEYS '*'",
    "amqp": "rabbitmqctl list_queues name --silent",
}
DELETE = "DELETE FROM $place WHERE id = (SELECT min(id) FROM (SELECT id FROM $place) AS own)"
CHANNEL = "import pika; channel = pika.BlockingConnection().channel()"
TAKES_ONE = {
    "postgresql": f'{PSQL} "{DELETE}"',
    "mysql": f'mariadb app -e "{DELETE}"',
    "redis": f"{REDIS} SREM $place $({REDIS} SMEMBERS $place | grep -m1 -- -)",
    # The first message is the one that has shown the queue to work.
    "amqp": f"python3 -c \"{CHANNEL}; [channel.basic_get('$place', True) for _ in range(2)]\"",
}
SHOP = f"http://{FRONT}:8080/"
PAUSE = {"type": "process", "action": "pause", "unit": "app1", "nodes": ["store1"], "at": "2s", "for": "9s"}

REPLICA_FIRST = {
    "postgresql": f"postgresql://{LOGIN}@{STORE}:5433,{STORE}/app",
    "mysql": f"mysql://plain:{{{{ store_password }}}}@{STORE}:3307,{STORE}/app",
    "admin": f"mysql://admin:{{{{ store_password }}}}@{STORE}:3307,{STORE}/app",
    "redis": f"redis://:{PASSWORD}@{STORE}:6381,{STORE}/2",
}
PAGE = {"url": f"http://{FRONT}/", "headers": {"Host": "shop.example.com"}}
LOW_RATE = 8
"""The lowest at which the pool, of four connections, has each idle for a second."""
EVERY_PROTOCOL = {
    **{kind: {"url": url, "rate": LOW_RATE} for kind, url in STORES.items()},
    "page": PAGE,
    "order": {**PAGE, "method": "POST", "body": "one", "rate": LOW_RATE},
}


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """Yield the twin, with the `system.yml` that `new` and the first `up` have written as `proposed.txt`."""
    folder = write_site(tmp_path_factory.mktemp("site"))
    call(folder, "new", "site", "--inventory", "hosts", "--playbook", "site.yml")
    with original_hosts(ORIGINAL, tmp_path_factory.mktemp("original"), SITE, ()) as packets_before:
        with cluster(folder, "site"):
            (folder / "scenarios/proposed.txt").write_text((folder / "roles/site/system.yml").read_text())
            yield folder
        assert packets_at(ORIGINAL) == packets_before
        socket.create_connection((STORE, 22), 10).close()  # the control: from here, the stand-ins answer
        assert packets_at(ORIGINAL) > packets_before


def proposed(site):
    return yaml.safe_load((site / "scenarios/proposed.txt").read_text())


def run(site, keys, *conditions, status=0, duration="6s", **more):
    """Run a scenario with some keys in `system.yml`, and return its results; None if it was refused."""
    system = {"title": "site", "units": proposed(site)["units"], **keys}
    (site / "roles/site/system.yml").write_text(yaml.safe_dump(system))
    scenario = {"name": "own", "system": "site", "duration": duration, "conditions": conditions, **more}
    (site / "scenarios/own.yml").write_text(json.dumps(scenario))
    output = call(site, "run", "own", status=status)
    assert PASSWORD not in output
    return Results.read(site / "runs/latest") if status in (0, 10, 11) else None


def failed_rules(results):
    return [judgement.rule for judgement in results.judgements if judgement.verdict == "fail"]


def doubts_of(results, rule):
    return [judgement.doubt for judgement in results.judgements if judgement.rule == rule and judgement.doubt]


def action(name):
    return {"type": "action", "name": name, "nodes": ["store1"], "at": "3s", "for": "1s"}


def pause(unit, length):
    return {**PAUSE, "unit": unit, "for": length}


@contextlib.contextmanager
def changed(site, command, undo):
    call(site, "ssh", "store1", command)
    try:
        yield
    finally:
        call(site, "ssh", "store1", undo)


def errors_of(site, from_s=0):
    """Return the errors of the requests in the last run, from a second on."""
    operations = read_run(site / "runs/latest").operations
    late = (operation for operation in operations if operation.intended_ns >= from_s * 1e9)
    return [operation.error for operation in late if operation.error]


def test_the_first_up_proposes_the_named_site_and_not_the_default_page(site):
    load = proposed(site)["load"]
    assert load == PAGE | {"contains": "Welcome to the shop."}
    assert run(site, {"load": load}).load.ok > 250


def test_the_first_up_adds_one_load_for_each_store_with_what_it_may_lose(site):
    loads = proposed(site)["loads"]
    allowed = {name: load.get("longest_loss") for name, load in loads.items()}
    assert allowed == {"postgresql": "2s", "mysql": None, "redis": "1h", "amqp": None}
    assert all("{{ store_password }}" in load["url"] and load["only_data"] for load in loads.values())
    assert loads["amqp"]["queue_arguments"] == {"x-queue-type": "classic"}
    assert "testbed_" not in call(site, "ssh", "store1", "; ".join(LISTS.values()))


def test_the_crash_of_a_cache_loses_its_writes_and_is_no_outage(site):
    keys = {key: proposed(site)[key] for key in ("load", "loads")}
    crash = {**PAUSE, "action": "kill", "unit": "redis-server", "at": "3s", "for": "4s"}
    results = run(site, keys, crash, duration="14s", success_criteria={"error_rate": 0})
    assert [(loss.load, loss.is_allowed) for loss in results.losses] == [("redis", True)]


def test_four_stores_lose_nothing_keep_nothing_and_no_record_has_their_password(site):
    loads = {kind: {"url": url, "rate": 6} for kind, url in STORES.items()}
    results = run(site, {"loads": loads})
    assert results.losses == []
    reads = json.loads((site / "runs/latest/read_back.json").read_text())
    assert [len(read["found"]) for read in reads] == [2] * 4
    assert "testbed_" not in call(site, "ssh", "store1", "; ".join(LISTS.values()))
    for path in filter(lambda path: path.is_file(), (site / "runs/latest/").rglob("*")):
        content = gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
        assert PASSWORD.encode() not in content, path
    assert PASSWORD not in call(site, "ssh", "front1", "grep -rs . /var/lib/foundation-testbed/private; true")


@pytest.mark.parametrize("kind", STORES)
def test_one_write_that_is_taken_away_is_found(site, kind):
    steal = {"shell": f"set -e; place=$({LISTS[kind]}); {TAKES_ONE[kind]}", "takes": "20s"}
    keys = {"load": {"url": STORES[kind], "rate": 6}, "actions": {"steal": steal}}
    results = run(site, keys, {**action("steal"), "for": "10s"}, status=10, duration="14s")
    assert failed_rules(results) == ["lost_writes"]
    assert [loss.count for loss in results.losses] == [1]


def test_a_wrong_password_or_variable_refuses_the_run_before_any_fault(site):
    run(site, {"load": f"postgresql://app:wrong-one@{STORE}/app"}, PAUSE, status=13, duration="12s")
    run(site, {"load": f"postgresql://app:{{{{ no_such }}}}@{STORE}/app"}, PAUSE, status=12, duration="12s")


def test_a_command_and_a_check_get_a_password_from_the_vault(site):
    password = "{{ store_password }}"
    ping = 'test "$(REDISCLI_AUTH=$TESTBED_PASSWORD redis-cli -h $TESTBED_ADDRESS ping)" = PONG'
    query = {"sql": "SELECT 1 WHERE false", "in": "store1", "user": "app", "password": password}
    load = {"shell": f"{ping} && curl -fs {SHOP}", "in": "store1", "password": password}
    assert run(site, {"load": load, "always": {"no row": query}}).load.ok > 5


def test_a_balancer_that_leaves_old_sessions_open_fails_only_kept_connections_and_its_fix_passes(site):
    keys = {"load": {"url": SHOP, "connections": "both", "rate": 20}}
    promise = {"duration": "14s", "success_criteria": {"longest_outage": "5s"}}
    assert run(site, keys, PAUSE, **promise).verdict == "pass"
    edit = "sed -i '{}' /etc/haproxy/haproxy.cfg && systemctl restart haproxy"
    call(site, "ssh", "front1", edit.format("s/ on-marked-down/ #on-marked-down/"))
    try:
        results = run(site, keys, PAUSE, status=10, **promise)
    finally:
        call(site, "ssh", "front1", edit.format("s/#on-marked-down/on-marked-down/"))
    assert failed_rules(results) == ["outages"]
    assert [outage.load for outage in results.outages if outage.length_s > 5] == ["kept connections"]


def test_an_error_page_with_status_200_gets_a_warning_and_fails_a_load_that_demands_a_text(site):
    actions = {"sorry": {"command": "touch /run/sorry", "undo": "rm /run/sorry"}}
    fault = {**action("sorry"), "for": "2s"}
    silent = run(site, {"load": SHOP, "actions": actions}, fault, duration="8s")
    assert silent.outages == []
    assert "answer_shapes" in [judgement.rule for judgement in silent.judgements]
    demanding = run(
        site, {"load": {"url": SHOP, "contains": "Welcome"}, "actions": actions}, fault, duration="8s"
    )
    lengths_s = sorted((outage.load, outage.length_s) for outage in demanding.outages)
    assert lengths_s == [(f"{kind} connections", pytest.approx(2, abs=1)) for kind in ("kept", "new")]


def test_acknowledged_finds_an_order_over_http_that_was_lost_beside_a_page(site):
    order = {"url": SHOP, "method": "POST", "body": "$TESTBED_ID", "with_id": True, "rate": 10}
    keys = {
        "loads": {"page": SHOP, "order": order},
        "acknowledged": {"command": f"curl -fs {SHOP}orders", "within": "2s"},
        "actions": {"steal": {"shell": "sed -i '$d' /run/orders"}},
    }
    assert run(site, keys).verdict == "pass"
    assert failed_rules(run(site, keys, action("steal"), status=10)) == ["named_checks"]


def test_a_replica_in_first_place_fails_no_request_and_gets_no_write_even_from_an_administrator(site):
    results = run(site, {"loads": REPLICA_FIRST})
    assert (errors_of(site), results.losses) == ([], [])
    reads = json.loads((site / "runs/latest/read_back.json").read_text())
    assert [read.get("left_behind") for read in reads] == [None] * 4
    counter = "mariadb -S /srv/replica/socket -Ne \"SHOW GLOBAL STATUS LIKE 'Com_insert'\""
    assert call(site, "ssh", "store1", counter).split()[-1] == "0"


def test_an_administrator_has_an_outage_and_loses_nothing_while_the_primary_is_read_only(site):
    demote = {
        "command": "mariadb -e 'SET GLOBAL read_only = 1'",
        "undo": "mariadb -e 'SET GLOBAL read_only = 0'",
    }
    keys = {"load": REPLICA_FIRST["admin"], "actions": {"demote": demote}}
    results = run(site, keys, {**action("demote"), "for": "4s"}, duration="12s")
    lengths_s = {outage.load: outage.length_s for outage in results.outages}
    assert lengths_s == dict.fromkeys(["new connections", "kept connections"], pytest.approx(4, abs=1.5))
    assert results.losses == []


def test_a_paused_standby_in_first_place_is_no_outage(site):
    results = run(site, {"load": REPLICA_FIRST["postgresql"]}, pause("standby", "6s"), duration="12s")
    assert results.outages == []


def test_urls_with_a_random_host_a_limited_user_and_a_password_of_sentinel_work(site):
    loads = {
        "random": f"{REPLICA_FIRST['postgresql']}?load_balance_hosts=random",
        "limited": f"redis://limited:{{{{ store_password }}}}@{STORE}/0",
        "sentinel": {
            "url": f"redis+sentinel://:{{{{ store_password }}}}@{STORE}/main",
            "sentinel_password": "only-for-sentinel",
        },
    }
    run(site, {"loads": loads})
    assert errors_of(site) == []


def test_writes_that_wait_for_a_synchronous_standby_leave_room_for_other_clients(site):
    setting = f'{PSQL} "ALTER SYSTEM SET synchronous_standby_names = {{}}" -c "SELECT pg_reload_conf()"'
    full = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app' HAVING count(*) > 50"
    check = {"sql": full, "in": "store1", "user": "app", "password": "{{ store_password }}"}
    keys = {"load": STORES["postgresql"], "always": {"room": check}}
    with changed(site, setting.format("'*'"), setting.format("''")):
        results = run(site, keys, pause("standby", "40s"), duration="50s")
    assert max(outage.length_s for outage in results.outages) == pytest.approx(40, abs=3)
    assert not [error for error in errors_of(site) if "slots" in error or "too many" in error]


@pytest.mark.parametrize("host", [STORE, FRONT])
def test_logins_that_time_out_do_not_make_mariadb_block_their_address_or_that_of_a_balancer(site, host):
    load = {"url": f"mysql://plain:{{{{ store_password }}}}@{host}/app", "connections": "new"}
    with changed(site, "true", "mariadb-admin flush-hosts"):
        results = run(site, {"load": load}, pause("mariadb", "20s"), duration="30s")
    assert [outage.length_s for outage in results.outages] == [pytest.approx(20, abs=3)]
    assert not [error for error in errors_of(site) if "1129" in error]


def test_writes_that_redis_has_evicted_are_not_called_lost_but_those_of_a_flush_afterwards_are(site):
    setting = f"{REDIS} CONFIG SET"
    values = 'for number in range(3000): print("SET", number, "x" * 20000)'
    actions = {
        "fill": {"shell": f"python3 -c '{values}' | {REDIS} > /dev/null", "takes": "20s"},
        "flush": {"shell": f"{REDIS} FLUSHALL"},
    }
    keys = {"load": STORES["redis"], "actions": actions}
    undo = f"{setting} maxmemory-policy noeviction maxmemory 0; {REDIS} FLUSHALL"
    with changed(site, f"{setting} maxmemory-policy allkeys-random maxmemory 5mb", undo):
        evicted = run(site, keys, {**action("fill"), "for": "10s"}, status=11, duration="14s")
        flushed = run(site, keys, action("flush"), status=10)
    assert doubts_of(evicted, "lost_writes") == [Doubt.BLIND_LOAD]
    assert failed_rules(flushed) == ["lost_writes"]


def test_messages_that_a_policy_has_expired_are_not_called_lost(site):
    policy = "rabbitmqctl set_policy short '.*' '{\"message-ttl\": 8000}' --apply-to queues"
    with changed(site, policy, "rabbitmqctl clear_policy short"):
        results = run(site, {"load": STORES["amqp"]}, status=11, duration="12s")
    assert doubts_of(results, "lost_writes") == [Doubt.BLIND_LOAD]


@pytest.mark.parametrize(("queue_type", "doubts"), [("quorum", [Doubt.NOT_CHECKED]), ("classic", [])])
def test_a_verdict_says_that_a_quorum_queue_proves_nothing_about_classic_ones(site, queue_type, doubts):
    load = {"url": STORES["amqp"], "queue_arguments": {"x-queue-type": queue_type}}
    results = run(site, {"load": load, "actions": {"idle": {"command": "true"}}}, action("idle"))
    assert doubts_of(results, "lost_writes") == doubts


@pytest.mark.alone
def test_no_request_fails_in_five_minutes_on_servers_that_close_idle_connections_after_a_second(site):
    results = run(site, {"loads": EVERY_PROTOCOL}, duration="5m")
    assert (errors_of(site), results.losses) == ([], [])


@pytest.mark.alone
def test_every_server_serves_everybody_again_after_a_pause_of_two_minutes(site):
    units = ["postgresql@15-main", "mariadb", "redis-server", "rabbitmq-server", "app1", "app2"]
    pauses = [{**pause(unit, "2m"), "at": f"{10 + number}s"} for number, unit in enumerate(units)]
    results = run(site, {"loads": EVERY_PROTOCOL}, *pauses, duration="155s")
    assert results.losses == []
    assert len({outage.load for outage in results.outages}) == 2 * len(EVERY_PROTOCOL)
    assert errors_of(site, from_s=145) == []
