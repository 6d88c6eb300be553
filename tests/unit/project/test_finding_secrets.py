# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A finding has variables in place of the secrets among its client options, and still reaches the server."""

from __future__ import annotations

import json
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.load import client_variables
from ansible_collections.foundation.testbed.plugins.module_utils.load.clients import make_client
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.finding_secrets import (
    with_secret_variables,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.merging import merge
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.view import cluster_view
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.hosts import Settings
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import Importing, compiled
from ansible_collections.foundation.testbed.tests.support.own_files import (
    SYSTEM,
    client_module,
    read_inventory,
    run_generators,
    write_system,
)
from ansible_collections.foundation.testbed.tests.support.stored_campaigns import ARCHIVES, unpack
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
TOKEN = "Bearer sesame"
READ = {"method": "POST", "path": "/$key", "value": ".value"}


def scenario_with(*options):
    clients = [{"to": f"n{number}", "options": each} for number, each in enumerate(options, 1)]
    workload = {"rate": 100, "mix": {"read": 1}, "operation_timeout": "60s", "clients": clients}
    return {"name": "s", "system": SYSTEM, "duration": "50ms", "workload": workload}


def replaced(*options, declared=()):
    cleaned = with_secret_variables(scenario_with(*options), "s", declared)
    return [each["options"] for each in cleaned.scenario["workload"]["clients"]], cleaned.advice


def variable(name):
    return {"variable": f"testbed_secret_s_{name}"}


def merge_with(options):
    """Return the output and the files in `findings/` of a merge whose shards have these client options."""
    for path in unpack(ARCHIVES[0], Path()).glob("shards/*/records/*/scenario.yml"):
        scenario = yaml.safe_load(path.read_text())
        scenario["workload"]["clients"] = [{"to": "any", "options": options}]
        path.write_text(yaml.safe_dump(scenario))
    shown = []
    merge(["shards"], Path("merged"), Path("new"), shown.append)
    return shown[-1], {path.suffix: path.read_text() for path in Path("new").glob("*")}


def test_no_file_in_findings_has_the_token_and_each_output_says_how_to_set_it():
    shown, files = merge_with(
        {"headers": {"Authorization": TOKEN}, "environment": {"DSN": "password=sesame"}}
    )
    advice = "set testbed_secret_minikv_early_commit_authorization to your scenario's workload.clients[0]"
    assert advice in shown and advice in files[".yml"]
    assert "sesame" not in shown + files[".yml"] + files[".html"]


def test_a_page_that_would_repeat_a_secret_is_not_copied():
    shown, files = merge_with({"command": ["kv", "--token", "sesame"]})
    assert "options.command[2] may be one" in shown and list(files) == [".yml"]


@pytest.mark.parametrize(
    ("options", "wanted"),
    [
        ({"password": 1234, "user": "me"}, {"password": variable("password"), "user": "me"}),
        ({"environment": {"URL": "pg://me:pw@db"}}, {"environment": {"URL": variable("url")}}),
        (
            {"login": {"body": {"pass": "p"}, "value": ".token"}},
            {"login": {"body": {"pass": variable("pass")}, "value": ".token"}},
        ),
        (
            {"tls": {"certificate": "-----BEGIN PRIVATE KEY-----"}},
            {"tls": {"certificate": variable("certificate")}},
        ),
        ({"dsn": "host=db password=p"}, {"dsn": variable("dsn")}),
        ({"headers": {"X-Tenant": "f81d4fae7dec11d0a765"}}, {"headers": {"X-Tenant": variable("x_tenant")}}),
        (
            {"operations": {"a": {"body": {"token": "pa$$value"}}}},
            {"operations": {"a": {"body": {"token": variable("token")}}}},
        ),
        ({"login": {"body": '{"password": "p"}'}}, {"login": {"body": variable("body")}}),
        ({"api_tokens": ["a", "b"]}, {"api_tokens": [variable("api_tokens"), variable("api_tokens_2")]}),
    ],
)
def test_a_secret_becomes_a_variable_wherever_one_can_stand(options, wanted):
    assert replaced(options)[0] == [wanted]


@pytest.mark.parametrize(
    "options",
    [
        {"password": {"variable": "db_password"}, "headers": {"Authorization": None, "Accept": "text/plain"}},
        {"tls": {"key": "client.key", "certificate": "client.pem"}, "password": ""},
        {"operations": {"sign_up": {"path": "/a?key=$key", "body": {"key": "$key", "mode": "fast"}}}},
        {"session": "sticky", "use_auth": True},
    ],
)
def test_what_is_no_secret_stays(options):
    assert replaced(options, declared=["session"]) == ([options], [])


@pytest.mark.parametrize(
    "options",
    [
        {"command": ["kv", "--token", "abc"]},
        {"command": "kv --password abc"},
        {"command": ["kv", "--token=abc"]},
        {"operations": {"read": {"path": "/$key?api_key=abc"}}},
        {"login": {"body": {"password": 1234}}},
        {"operations": {"a": {"command": ["AUTH", "abc"]}}},
        {"headers": {"Content-Type": "application/x-amz-json-1.1"}},
        {"database": "testbed_db_2024_orders"},
        {"operations": {"read": {"body": {"key": "Zm9v"}}}},
        *({name: "basic"} for name in ("session_timeout", "partition_key", "bypass", "auth_type")),
    ],
)
def test_what_may_be_no_secret_or_cannot_be_a_variable_stays_and_is_pointed_out(options):
    kept, (advice,) = replaced(options)
    assert kept == [options] and "check it before you commit" in advice and "abc" not in advice


def test_clients_share_a_variable_only_if_they_share_its_value():
    options, advice = replaced({"password": "a"}, {"password": "b"}, {"password": "a"})
    assert [each["password"] for each in options] == list(
        map(variable, ["password", "password_2", "password"])
    )
    assert len(advice) == 2


NAMES = st.sampled_from(
    ["password", "headers", "login", "body", "operations", "tls", "token", "variable", "a", 1]
)
VALUES = st.recursive(
    st.none() | st.integers() | st.text(max_size=3) | st.just(TOKEN),
    lambda inner: st.lists(inner, max_size=2) | st.dictionaries(NAMES, inner, max_size=3),
    max_leaves=6,
)


@given(st.dictionaries(NAMES, VALUES, max_size=3))
def test_any_options_are_replaced_once_and_no_advice_has_a_value(options):
    (once,), advice = replaced(options)
    assert replaced(once)[0] == [once] and not any(TOKEN in line for line in advice)


def compile_finding(options, **variables):
    """Return the plan of a finding with these options, and the variables that its observer gets."""
    Path("f.yml").write_text(yaml.safe_dump(with_secret_variables(scenario_with(options), "s", ()).scenario))
    inventory = read_inventory()
    for host in inventory["hostvars"].values():
        host.update(variables)
    view = replace(cluster_view(inventory), nodes=dict.fromkeys(("n1", "n2"), "127.0.0.1"))
    return compiled(Path("f.yml"), view, Importing()), Settings.of(
        inventory["hostvars"]["observer1"]
    ).client_values


def test_the_server_gets_the_values_and_the_plan_has_only_their_names(http, monkeypatch):
    write_system(client={"type": "http", "operations": {"read": READ}}, ports=http.ports)
    options = {"headers": {"Authorization": TOKEN}, "operations": {"read": READ | {"body": {"token": "t0"}}}}
    plan, values = compile_finding(
        options, testbed_secret_s_authorization=TOKEN, testbed_secret_s_token="t0", other="o"
    )
    monkeypatch.setattr(client_variables, "VALUES", values)
    run_generators(plan.text, client_module())
    assert {(each.headers["Authorization"], each.body) for each in http.received} == {
        (TOKEN, json.dumps({"token": "t0"}))
    }
    assert TOKEN not in plan.text and "other" not in values and not plan.warnings


def test_a_python_client_gets_the_value(monkeypatch):
    monkeypatch.setattr(client_variables, "VALUES", {"testbed_secret_s_token": TOKEN})

    async def invoke():
        pass

    module = SimpleNamespace(
        Client=lambda _endpoints, _timeout_s, options: SimpleNamespace(invoke=invoke, **options)
    )
    assert make_client(module, {}, 1, replaced({"token": TOKEN})[0][0]).token == TOKEN


@pytest.mark.parametrize("variables", [{}, {"testbed_secret_s_authorization": ""}])
def test_a_variable_that_is_not_set_is_one_error_before_the_run(variables):
    write_system(client={"type": "http", "operations": {"read": READ}})
    key, given = r"^f.yml:\d+: workload.clients\[0\].options.headers", "testbed_secret_s_authorization"
    with pytest.raises(InputError, match=f"{key}: given the variable {given}, which is not set.*-e @FILE.*$"):
        compile_finding({"headers": {"Authorization": TOKEN}}, **variables)
