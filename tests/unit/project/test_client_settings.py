# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Each key of a ready-made client reaches the server, from `system.yml` and from a scenario's options."""

from __future__ import annotations

import asyncio
import json
from datetime import date
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.secrets import (
    scenario_without_secrets,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.client_options import used_settings
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import Importing, compiled
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.page import write_report
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.timeline import overview
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.tests.support.own_files import (
    SYSTEM,
    client_module,
    compile_scenario,
    run_generators,
    view_of,
    write_system,
)
from ansible_collections.foundation.testbed.tests.support.small_run import judge
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run

READ = {"path": "/$key", "value": ".value"}
HTTP = {"type": "http", "operations": {"read": READ}}
SELECT = {"sql": "SELECT $key", "returns": "value"}
SQL = {"type": "sql", "server": "postgresql", "user": "u", "database": "d", "operations": {"read": SELECT}}
REDIS = {"type": "redis", "operations": {"read": {"command": ["GET", "$key"]}}}
AMQP = {"type": "amqp", "user": "u", "password": "p", "operations": {"read": {"action": "get"}}}


def compile_with(*options, **keys):
    """Compile a short scenario that only reads, with a pinned client group for each of the options."""
    clients = [{"to": f"n{number}", "options": each} for number, each in enumerate(options, 1)]
    workload = {"rate": 100, "mix": {"read": 1}, "operation_timeout": "60s", "clients": clients}
    return compile_scenario(duration="50ms", workload=workload, **keys)


@pytest.fixture(params=["system.yml", "scenario"])
def invoke(request):
    """A function that sends one operation, with settings from one of the two files."""

    def send(client, settings, f="read", value=None, **system):
        operations = {**client["operations"], **settings.get("operations", {})}
        in_system = request.param == "system.yml"
        write_system(
            client={**client, **settings, "operations": operations} if in_system else client, **system
        )
        (group,) = json.loads(compile_with({} if in_system else settings).text)["load"][0]["clients"]

        async def once():
            own = client_module().Client(group["endpoints"], 60, group["options"])
            try:
                return await own.invoke(f, "k", value)
            finally:
                await own.close()

        return asyncio.run(once())

    return send


@pytest.mark.parametrize("method", ["GET", "PUT", "POST", "PATCH", "DELETE"])
def test_http_sends_the_method_path_body_and_headers(invoke, http, method):
    write = {"method": method, "path": "/a/$key", "body": {"v": "$value"}}
    invoke(HTTP, {"headers": {"X-A": "b"}, "operations": {"write": write}}, "write", 7, ports=http.ports)
    (got,) = http.received
    assert (got.line, got.body, got.headers["X-A"]) == (f"{method} /a/k", '{"v": 7}', "b")


@pytest.mark.parametrize(
    ("keys", "status", "outcome"),
    [
        ({"value": ".a.1"}, 200, ("ok", 6, None)),
        ({"missing": [404]}, 404, ("ok", None, None)),
        ({"missing": [404], "default": 0}, 404, ("ok", 0, None)),
        ({"refusals": {409: "mismatch"}}, 409, ("fail", None, "mismatch")),
    ],
)
def test_http_reads_an_answer_as_the_operation_says(invoke, http, keys, status, outcome):
    http.status, http.answer = status, '{"a": [5, 6]}'
    assert invoke(HTTP, {"operations": {"read": READ | keys}}, ports=http.ports)[:3] == outcome


@pytest.mark.parametrize(
    ("settings", "status", "outcome"),
    [
        ({}, 201, "ok"),
        ({}, 503, "info"),
        ({"failures": [503]}, 503, "fail"),
        ({"failures": [204]}, 204, "fail"),
        ({}, 202, "info"),
        ({"successes": [202]}, 202, "ok"),
    ],
)
def test_the_status_decides_whether_a_write_happened(invoke, http, settings, status, outcome):
    http.status, write = status, {"operations": {"write": {"path": "/"}}}
    assert invoke(HTTP, settings | write, "write", ports=http.ports).type == outcome


@pytest.mark.parametrize(
    ("name", "sent"), [("Content-Type", "9"), ("content-type", "9"), ("host", "9"), ("Content-Length", "1")]
)
def test_no_header_is_sent_twice(invoke, http, name, sent):
    settings = {"headers": {name: "9"}, "operations": {"write": {"path": "/", "body": 7}}}
    invoke(HTTP, settings, "write", ports=http.ports)
    assert http.received[0].headers.get_all(name) == [sent]


@pytest.mark.parametrize("level", ["serializable", "repeatable read", "read committed", "read uncommitted"])
def test_mysql_gets_the_login_and_the_isolation_level(invoke, sql, level):
    invoke(SQL, {"server": "mysql", "user": "app", "password": 123, "database": "shop", "isolation": level})
    assert sql.logins == [("pymysql", "app", "123", "shop")]
    assert sql.received[0].split()[-len(level.split()) - 1 :] == ["LEVEL", *level.split()]


@pytest.mark.parametrize("level", ["serializable", "repeatable read", "read committed", "read uncommitted"])
def test_postgresql_gets_the_isolation_level_with_each_transaction(invoke, sql, level):
    invoke(SQL, {"isolation": level})
    assert sql.received == [f"BEGIN ISOLATION LEVEL {level}", "SELECT k", "COMMIT"]


@pytest.mark.parametrize(
    ("statement", "message", "outcome"),
    [
        ("COMMIT", "could not serialize access", "fail"),
        ("COMMIT", "Transaction 8b expired or aborted by a conflict", "info"),
        ("COMMIT", "Operation expired: Transaction aborted", "info"),
        ("UPDATE", "Transaction 8b expired or aborted by a conflict", "fail"),
    ],
)
def test_a_transaction_that_expires_during_its_commit_may_have_happened(
    sql, invoke, statement, message, outcome
):
    sql.errors[statement] = type("Error", (Exception,), {"pgcode": "40001"})(message)
    assert invoke(SQL, {"operations": {"write": {"sql": "UPDATE"}}}, "write").type == outcome


@pytest.mark.parametrize(("server", "needed"), [("mysql", True), ("postgresql", False)])
def test_only_mysql_needs_cryptography_to_log_in(project, server, needed):
    write_system(client=SQL | {"server": server})
    assert ("python3-cryptography" in read_system(SYSTEM).client.optional_packages) == needed


@pytest.mark.parametrize(
    ("operation", "value", "statements", "answer"),
    [
        ({"sql": ["A $1", "B $2"], "returns": "value"}, [3, 4], ["A 3", "B 4"], "x"),
        ({"sql": "A", "returns": "list"}, None, ["A"], ["x", "y"]),
        ({"sql": "A", "returns": "mapping"}, None, ["A"], {"x": 1, "y": 2}),
        ({"sql": "A", "default": 0}, None, ["A"], 0),
        ({"sql": "A $1 $2", "each": True}, {"a": 1, "b": 2}, ["A a 1", "A b 2"], [None, None]),
        ({"steps": {"r": {"sql": "R $2", "returns": "value"}}}, [["r", 5, None]], ["R 5"], [["r", 5, "x"]]),
    ],
)
def test_sql_runs_the_statements_of_an_operation(invoke, sql, operation, value, statements, answer):
    sql.rows = [("x", 1), ("y", 2)]
    assert invoke(SQL, {"operations": {"write": operation}}, "write", value).value == answer
    assert sql.received[-len(statements) - 1 :] == [*statements, "COMMIT"]


def test_sql_rolls_back_a_statement_that_matches_no_row(invoke, sql):
    sql.rowcount = 0
    assert (
        invoke(SQL, {"operations": {"cas": {"sql": "A", "no_rows": "mismatch"}}}, "cas").error == "mismatch"
    )
    assert sql.received[-1] == "ROLLBACK"


def test_redis_gets_the_password_and_the_command(invoke, redis):
    read = {"command": ["HGET", "$key", 1], "default": 0}
    assert invoke(REDIS, {"password": "p", "operations": {"read": read}}, ports=redis.ports).value == 0
    assert redis.received == [["AUTH", "p"], ["HGET", "k", "1"]]


def test_a_password_that_is_left_empty_is_not_sent(invoke, redis):
    invoke(REDIS, {"password": None, "operations": {"read": {"command": ["GET", "$key"]}}}, ports=redis.ports)
    assert redis.received == [["GET", "k"]]


@pytest.mark.parametrize(("answer", "refusal"), [(":0", 0), ("+NO", "NO"), ("$-1", None)])
def test_an_answer_of_redis_can_be_a_refusal(invoke, redis, answer, refusal):
    redis.answer, cas = answer, {"command": ["X"], "refusals": {refusal: "mismatch"}}
    assert invoke(REDIS, {"operations": {"cas": cas}}, "cas", ports=redis.ports).error == "mismatch"


def test_amqp_gets_the_login_and_the_arguments_of_its_queue(invoke, amqp):
    login = {"user": "app", "password": "secret", "virtual_host": "shop"}
    invoke(AMQP, {**login, "queue_arguments": {"x-max-length": 5}})
    (given,) = amqp.connect.call_args.args
    assert [given.credentials.username, given.credentials.password, given.virtual_host] == [*login.values()]
    amqp.channel.queue_declare.assert_called_once_with("k", durable=True, arguments={"x-max-length": 5})


@pytest.mark.parametrize(
    ("action", "call"), [("publish", "basic_publish"), ("get", "basic_get"), ("declare", "queue_declare")]
)
def test_amqp_acts_on_the_queue_of_an_operation(invoke, amqp, action, call):
    invoke(AMQP, {"operations": {"write": {"action": action, "queue": "q-$key"}}}, "write")
    assert call in [name for name, arguments, _keywords in amqp.channel.method_calls if "q-k" in arguments]


def test_options_are_merged_into_a_mapping_and_apply_to_the_final_read(http):
    write_system(client=HTTP | {"headers": {"A": "1", "B": "2", "C": "3"}}, ports=http.ports)
    events = run_generators(compile_with({"headers": {"b": "new", "C": None}}).text, client_module())
    assert {event["phase"] for event in events} == {"main", "final"}
    assert {tuple(map(got.headers.get, "ABC")) for got in http.received} == {("1", "new", None)}


def test_a_plan_with_options_can_be_saved_and_read_again(project):
    write_system(client=HTTP)
    text = compile_with({"operations": {"cas": {"path": "/", "refusals": {409: "mismatch"}}}}).text
    Path("plan.json").write_text(text)
    assert compiled(Path("plan.json"), view_of(), Importing()).text == text


def test_a_scenario_can_add_an_operation_that_its_mix_needs(project):
    write_system(client=HTTP)
    writes = {"rate": 1, "mix": {"write": 1}}
    with pytest.raises(InputError, match=r"workload\.mix: given 'write'; allowed: read"):
        compile_scenario(workload=writes)
    clients = [{"to": "any", "options": {"operations": {"write": {"path": "/"}}}}]
    assert compile_scenario(workload={**writes, "clients": clients}).plan


@pytest.mark.parametrize(
    ("client", "options", "words"),
    [
        (SQL, {"isolation": "snapshot"}, "isolation: given 'snapshot'; allowed: read committed, read unc"),
        (SQL, {"isolaton": "serializable"}, "isolaton: unknown key; given 'isolaton'; allowed: database, "),
        (SQL, {"type": "redis"}, "type: unknown key"),
        (SQL, {"operations": {"read": {"sql": "A"}}}, "operations.read.returns: is required but missing"),
        (HTTP, {"operations": {"read": READ | {"path": "/$k"}}}, "operations.read: given '$k'"),
        (HTTP, {"headers": {"Authorization": 31337}}, "headers.Authorization: given another type"),
        (HTTP, {"headers": {"Authorization": "31337\n"}}, "headers.Authorization: given another type or a l"),
        (
            HTTP,
            {"headers": {"Cookie": "31337", "X-Day": date(2026, 1, 1)}},
            "headers: given {'Cookie': '(hid",
        ),
        (HTTP, {"headers": "Authorization: 31337"}, "headers: given no mapping"),
    ],
)
def test_a_wrong_option_is_one_error_that_repeats_no_secret(project, client, options, words):
    write_system(client=client)
    with pytest.raises(InputError, match=r"^scenario\.yml:\d+: workload\.clients\[0\]\.options\.") as refused:
        compile_with(options)
    (problem,) = refused.value.problems
    assert words in problem and "31337" not in problem


def test_a_declared_option_takes_effect_and_allows_only_its_values(sql):
    write_system(client=SQL, client_options={"database": {"about": "", "values": ["a", "b"]}})
    run_generators(compile_with({"database": "b"}).text, client_module())
    assert {login[-1] for login in sql.logins} == {"b"}
    with pytest.raises(InputError, match="database: given 'c'; allowed: a, b"):
        compile_with({"database": "c"})


def test_a_declared_option_that_the_client_cannot_use_gets_a_warning_and_changes_nothing(http):
    write_system(client=HTTP, ports=http.ports, client_options={"port": {"about": "", "values": [1]}})
    result = compile_with({"port": 1})
    assert "have no effect, as the http client has no such key: port." in result.warnings[-1]
    assert {event["type"] for event in run_generators(result.text, client_module())} == {"invoke", "ok"}


def test_the_terminal_shows_the_settings_of_each_client_group_without_secrets(project):
    write_system(client=SQL | {"password": "hunter2"})
    result = compile_with({"isolation": "read committed", "operations": {"read": SELECT}}, {})
    text = overview(Plan.model_validate_json(result.text), used_settings(result.data, view_of()))
    login = "server=postgresql, user=u, password=(hidden), database=d"
    assert f"clients   n1: operations=read, {login}, isolation=read committed\n" in text
    assert f"clients   n2: {login}, isolation=serializable\n" in text
    assert "hunter2" not in text + result.text


def test_the_report_shows_the_settings_and_the_scenario_without_secrets(project):
    write_system(client=HTTP | {"headers": {"X-Api-Key": "hunter1"}})
    result = compile_with({"headers": {"Cookie": "hunter2", "X-Me": "Bearer hunter3", "X-Reads": "<stale>"}})
    folder = project / "run"
    write_run(folder, Shape(rate_per_s=5.0))
    run = json.loads((folder / "run.json").read_text())
    run["client_settings"] = used_settings(result.data, view_of())
    (folder / "run.json").write_text(json.dumps(run))
    Path("scenario.yml").replace(folder / "scenario.yml")
    judge(folder)
    page = write_report(folder).read_text()
    assert page.count("&lt;stale&gt;") == 2 and "X-Api-Key" in page and "hunter" not in page


@pytest.mark.parametrize(
    "clients",
    [
        "[{options: {password: 'hunter2', user: u}}]",
        "\n  - options:\n      password: |\n        hunter2\n      user: u",
        "[{options: &same {token: [hunter2], user: u}}, {options: *same}]",
        "[{<<: {options: {url: 'amqp://me:hunter2@host', user: u}}}]",
    ],
)
def test_a_secret_is_hidden_however_the_scenario_writes_it(clients):
    text = scenario_without_secrets(f"name: \N{SNOWMAN}\nworkload:\n  keys: 3\n  clients: {clients}\n")
    workload = yaml.safe_load(text)["workload"]
    assert "hunter" not in text and (workload["keys"], workload["clients"][0]["options"]["user"]) == (3, "u")


def test_the_query_for_the_leader_sends_no_other_operation(http):
    operations = {"read": READ, "leader": {"path": "/leads", "value": ".value"}}
    write_system(client={**HTTP, "operations": operations}, ports=http.ports, states=["leader"])
    http.answer = '{"value": true}'
    assert client_module().leader_status() == {"leader": True, "error": None}
    assert [request.line for request in http.received] == ["GET /leads"]
