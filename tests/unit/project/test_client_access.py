# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ready-made clients reach servers with TLS and a login, and keep the values of variables to themselves."""

from __future__ import annotations

import asyncio
import functools
import json
import ssl
from pathlib import Path

import pytest
import uvloop
from ansible_collections.foundation.testbed.plugins.module_utils.load import client_variables
from ansible_collections.foundation.testbed.plugins.module_utils.load.client_variables import (
    VALUES,
    with_values,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.loaded_cluster import (
    loaded_cluster,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.packing.agent_archive import agent_files
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.server_address import find_server
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.client_values import (
    require_client_values,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.tests.support.certificates import NAME, write_certificates
from ansible_collections.foundation.testbed.tests.support.own_files import (
    client_module,
    compile_scenario,
    read_inventory,
    send,
    write_system,
)
from hypothesis import given
from hypothesis import strategies as st

FILES, WRITE, SECRET = Path("roles/own/files"), ("write", "k", 1), "open sesame"
OPERATIONS = {
    "http": {f: {"path": "/$key", "value": ".value"} for f in ("read", "write", "cas")},
    "redis": {f: {"command": ["GET", "$key"]} for f in ("read", "write", "cas")},
}
TLS = {"ca": "ca.pem", "certificate": "client.pem", "key": "client.key"}
LOGIN = {"path": "/login", "body": {"password": {"variable": "secret"}}, "value": ".token"}


def describe(server, kind="http", system=None, **keys):
    write_system(
        ports=server.ports, client={"type": kind, "operations": OPERATIONS[kind], **keys}, **(system or {})
    )


@pytest.fixture(params=list(OPERATIONS))
def secured(request):
    """A server that requires a client certificate, and the type of its client."""
    server = request.getfixturevalue(request.param)
    write_certificates(FILES)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_verify_locations(FILES / "ca.pem")
    context.load_cert_chain(FILES / "server.pem", FILES / "server.key")
    context.verify_mode = ssl.CERT_REQUIRED
    server.get_request = lambda: (context.wrap_socket(server.socket.accept()[0], server_side=True), ("", 0))
    return server, request.param


@pytest.mark.parametrize(
    "change", [{}, {"server_name": NAME}, {"ca": "", "verify": False}, {"key": {"variable": "pem"}}]
)
def test_a_client_with_the_right_certificates_is_answered(secured, change):
    VALUES["pem"] = (FILES / "client.key").read_text()
    describe(*secured, tls=TLS | change)
    assert send(WRITE)[0].type == "ok"


def test_tls_also_works_on_the_event_loop_of_the_generators(secured, monkeypatch):
    monkeypatch.setattr("asyncio.run", functools.partial(asyncio.run, loop_factory=uvloop.new_event_loop))
    describe(*secured, tls=TLS)
    assert send(WRITE)[0].type == "ok"


@pytest.mark.parametrize("change", [{"ca": "stranger.pem"}, {"ca": ""}, {"server_name": "other.test"}])
def test_nothing_is_sent_to_a_server_with_the_wrong_certificate(secured, change):
    describe(*secured, tls=TLS | change)
    (done,) = send(WRITE)
    assert (done.type, secured[0].received) == ("fail", []) and "certificate verify failed" in done.error


def test_the_trial_recognises_a_tls_port(secured):
    describe(*secured)
    with pytest.raises(InputError, match="which speaks TLS; give the client"):
        find_server("127.0.0.1", read_system("own"), 60)


def test_the_trial_takes_a_url_and_names_what_it_leaves_out(http):
    describe(http)
    port = http.ports["client"]
    server = find_server(f" http://me:{SECRET}#@127.0.0.1:{port}/v1 ", read_system("own"), 0.5)
    assert server == ("127.0.0.1", port, ["login", "path"])


@pytest.mark.parametrize(
    ("keys", "words"),
    [
        ({"tls": {"ca": "none.pem"}}, "client.tls.ca: given 'none.pem'; allowed: a path in roles/own/files/"),
        ({"tls": {"ca": "../system.yml"}}, "client.tls.ca: given"),
        ({"tls": {"ca": {"var": "x"}}}, "client.tls.ca: given another mapping"),
        ({"tls": {"key": "/k"}}, "client.tls.certificate: is required but missing"),
        ({"tls": {"ca": "/c", "verify": False}}, "client.tls.ca: given with `verify: false`"),
        ({"login": LOGIN | {"header": "X-Token"}}, "client.login.header: given 'X-Token'"),
    ],
)
def test_wrong_access_is_refused_by_its_key(http, keys, words):
    describe(http, **keys)
    with pytest.raises(InputError, match=words):
        read_system("own")


@pytest.fixture
def guarded(http):
    """A server that accepts only its newest token."""

    def respond(request):
        if request.line != "POST /login":
            return 200 if request.headers[
                "Authorization"
            ] == f"Bearer token{http.token}" else 401, http.answer
        http.token += 1
        return 200 if SECRET in request.body else 403, json.dumps({"token": f"token{http.token}"})

    http.token, http.respond, VALUES["secret"] = 0, respond, SECRET
    describe(http, login=LOGIN, headers={"X-Test": str(Path.cwd())})
    return http


def test_all_clients_of_a_server_share_one_login(guarded):
    async def together():
        clients = [client_module().Client({"n1": "127.0.0.1"}, 60, {}) for _ in range(4)]
        return await asyncio.gather(*(client.invoke(*WRITE) for client in clients))

    assert {done.type for done in (*asyncio.run(together()), *send(WRITE))} == {"ok"}
    assert guarded.token == 1


def test_an_expired_token_is_renewed_without_failing_the_operation(guarded):
    send(WRITE)
    guarded.token += 1
    assert send(WRITE)[0].type == "ok"
    assert [each.line for each in guarded.received[2:]] == ["GET /k", "POST /login", "GET /k"]


def test_an_operation_has_certainly_failed_if_its_login_has(guarded):
    VALUES["secret"] = "wrong"
    (done,) = send(WRITE)
    assert done.type == "fail" and done.error.startswith("login: status 403 (POST ")


def test_a_token_that_the_server_repeats_is_hidden(guarded):
    guarded.answer = "bad token1"
    assert "'bad (hidden)' (GET " in send(WRITE)[0].error


def test_an_answer_with_the_token_in_another_place_is_not_repeated(guarded):
    describe(guarded, login=LOGIN | {"value": ".jwt"})
    assert send(WRITE)[0].error.startswith("login: the answer has no token at .jwt (POST ")


def test_a_secret_reaches_the_server_but_no_error_plan_or_agent(redis):
    VALUES["secret"], redis.answer = SECRET, f"-ERR wrong password {SECRET}"
    describe(redis, "redis", {"client_variables": ["secret"]})
    options = {"password": {"variable": "secret"}}
    plan = compile_scenario(workload={"rate": 1, "clients": [{"to": "any", "options": options}]})
    (done,) = send(WRITE, **plan.plan.load[0].clients[0].options)
    assert redis.received == [["AUTH", SECRET]]
    assert done.error.endswith("wrong password (hidden)")
    assert SECRET not in plan.text + repr(agent_files(loaded_cluster().systems))


@pytest.mark.parametrize(
    ("options", "words"),
    [
        ({"password": {"variable": "ansible_password"}}, "client_variables"),
        ({"tls": {"ca": "x"}}, "client_files"),
    ],
)
def test_a_scenario_can_use_only_what_the_system_gives_to_its_hosts(redis, options, words):
    describe(redis, "redis")
    with pytest.raises(InputError, match=f"allowed: one of the {words}"):
        compile_scenario(workload={"rate": 1, "clients": [{"to": "any", "options": options}]})


def test_a_variable_without_a_value_is_refused(guarded):
    with pytest.raises(InputError, match="variable secret: given none that n1 can use"):
        require_client_values(read_inventory())


def test_only_root_can_read_the_values_on_a_host(tmp_path, monkeypatch):
    monkeypatch.setattr(client_variables, "CLIENT_VARIABLES", tmp_path / "private/values.json")
    client_variables.store({"secret": SECRET})
    assert (client_variables.variable("secret"), (tmp_path / "private").stat().st_mode & 0o077) == (SECRET, 0)


@given(st.text())
def test_data_that_looks_like_a_variable_is_sent_as_written(name):
    like_one = {"variable": name}
    data = {"headers": like_one, "queue_arguments": like_one, "operations": {"read": {"body": like_one}}}
    assert with_values(data | {"user": like_one}, len) == data | {"user": len(name)}


@pytest.mark.parametrize(("pattern", "value"), [("a:1", True), ("b", False), (r"a:(\d+)", 12), ("(b)", None)])
def test_a_pattern_gives_its_group_or_whether_it_occurs(redis, pattern, value):
    redis.answer = "+a:12"
    describe(
        redis, "redis", operations={f: {"command": "INFO", "pattern": pattern} for f in ("read", "health")}
    )
    read, health = send(("read", "k", None), ("health", "k", None))
    assert (read.type, read.value, health.type) == ("ok", value, "ok" if value else "fail")
