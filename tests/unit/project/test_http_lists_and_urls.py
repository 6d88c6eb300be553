# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The HTTP client on an application's API: lists of objects, keys in paths, and errors that name a URL."""

from __future__ import annotations

import json

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.trial import try_client
from ansible_collections.foundation.testbed.roles.observer.files.client_http import error_in, value_at
from ansible_collections.foundation.testbed.tests.support.own_files import SYSTEM, send, write_system
from hypothesis import given
from hypothesis import strategies as st

ORDERS = '{"orders": [{"id": 1}, {"id": "2"}]}'
READ = ("elements", "run/set/k", None)
NAMES = st.text("abc_*", min_size=1)


def describe(http, value=".orders.*.id", path="/orders/$key", **keys):
    operations = {
        "add": {"method": "POST", "path": path},
        "elements": {"path": path, "value": value},
        "health": {"path": "/", "value": "."},
    }
    write_system(
        ports=http.ports, workloads=["set"], client={"type": "http", "operations": operations, **keys}
    )
    return f"http://127.0.0.1:{http.ports['client']}"


def test_a_star_picks_a_field_from_each_entry(http):
    http.answer = ORDERS
    describe(http)
    assert send(READ)[0][:2] == ("ok", [1, 2])


@given(NAMES, NAMES, st.lists(st.lists(st.none() | st.integers() | st.text())))
def test_stars_return_all_fields_in_one_list_and_in_order(outer, inner, pages):
    text = json.dumps([{outer: [{inner: value} for value in page]} for page in pages])
    assert value_at(f".*.{outer}.*.{inner}", text) == [value for page in pages for value in page]


def test_a_star_is_still_a_name_in_an_object():
    assert value_at(".*.id", '{"*": {"id": 1}}') == 1


@pytest.mark.parametrize("text", ['[{"id": 1}, {}]', '[{"id": 1}, 2]', '{"a": {"id": 1}}', '"text"'])
def test_an_entry_without_the_field_is_an_error_and_not_a_lost_element(text):
    with pytest.raises(ValueError, match=r"no JSON value at \.\*\.id"):
        value_at(".*.id", text)


def test_null_is_an_empty_list_as_servers_in_go_send_it():
    assert value_at(".orders.*.id", '{"orders": null}') == []


@given(st.lists(st.sampled_from([{}, {"error": None}, {"error": "full"}, 3])))
def test_an_error_is_found_in_any_entry(results):
    assert bool(error_in(json.dumps(results), [".*.error"])) == ({"error": "full"} in results)


@pytest.mark.parametrize(
    ("answer", "problem"),
    [
        (ORDERS, "a list of objects; pick a field, as in `value: .orders.*.id`"),
        ('{"orders": 3}', "wrong form"),
    ],
)
def test_a_trial_explains_a_result_of_the_wrong_form(http, answer, problem):
    http.answer, lines = answer, []
    assert try_client(SYSTEM, describe(http, ".orders"), 1.0, lines.append)["failed"]
    assert problem in lines[-1]


def test_a_health_check_may_return_a_list_of_objects(http):
    http.answer = '[{"id": 1}]'
    describe(http)
    assert send(("health", "k", None))[0].type == "ok"


def test_a_flat_key_has_no_slash(http):
    describe(http, path="/$flat_key/$key")
    send(READ)
    assert http.received[0].line == "GET /run_set_k/run%2Fset%2Fk"


def test_an_error_names_the_url_without_its_query_and_is_the_same_for_all_keys(http):
    http.status = 500
    server = describe(http, path="/orders/$key?token=secret")
    errors = {done.error for done in send(("add", "a", 1), ("add", "b", 2))}
    assert errors == {f"status 500 (POST {server}/orders/$key)"}


@pytest.mark.parametrize(("path", "suggests"), [("/$key", True), ("/$flat_key", False), ("/?k=$key", False)])
def test_a_404_for_a_key_in_the_path_suggests_the_flat_key(http, path, suggests):
    http.status = 404
    describe(http, path=path)
    assert ("or $flat_key" in send(READ)[0].error) == suggests


def test_a_failed_login_names_its_own_url(http):
    http.status = 403
    server = describe(http, login={"path": "/login", "value": ".token"})
    assert send(READ)[0].error == f"login: status 403 (POST {server}/login)"


def test_a_closed_port_is_named_and_the_write_has_failed(http):
    server = describe(http)
    http.shutdown()
    http.server_close()
    assert send(("add", "k", 1))[0][::2] == ("fail", f"connection refused (POST {server}/orders/$key)")
