# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Reading a store back, and removing only what the load has created."""

from __future__ import annotations

import contextlib
from unittest.mock import MagicMock

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.store_tasks import remove_places
from ansible_collections.foundation.testbed.plugins.module_utils.stores import connection as connecting
from ansible_collections.foundation.testbed.plugins.module_utils.stores import places, reading_back
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.read_back import is_among
from hypothesis import given
from hypothesis import strategies as st

A, B, C = (f"0123abcd-{number}" for number in range(3))
STORE = {"kind": "redis", "hosts": [["db", 1]], "database": "", "place": "testbed_1"}
LAGS = object()
"""Stands for a read that has all values but its own marker."""


def read_back(monkeypatch, *answers, patience_s=60, kind="redis", eviction=""):
    """Return the result of reads that give these values or errors, when A, B and C were acknowledged."""
    remaining = list(answers)
    markers = []

    @contextlib.contextmanager
    def connected(*_arguments):
        answer = remaining.pop(0)
        if isinstance(answer, Exception):
            raise answer
        connection = MagicMock()
        connection.write = markers.append
        connection.read = lambda: [A, B, C] if answer is LAGS else [*answer, *markers]
        connection.describe_eviction = lambda: eviction
        yield connection

    monkeypatch.setattr(reading_back, "connected", connected)
    monkeypatch.setattr(reading_back.time, "sleep", lambda _seconds: None)
    result = reading_back.read_back(STORE | {"kind": kind}, {A, B, C}, patience_s)
    assert remaining == []
    return result


def test_one_complete_read_is_enough_if_nothing_is_missing(monkeypatch):
    assert read_back(monkeypatch, OSError("refused"), LAGS, [A, B, C]) == {"found": {"0123abcd": [[0, 2]]}}


def test_a_loss_needs_two_reads_in_a_row_that_miss_the_same_values(monkeypatch):
    assert read_back(monkeypatch, [A], [A, C], [A, C])["found"] == {"0123abcd": [[0, 0], [2, 2]]}
    assert read_back(monkeypatch, [A], [A, B, C]) == {"found": {"0123abcd": [[0, 2]]}}


def test_a_read_says_when_the_store_removes_values_by_itself(monkeypatch):
    assert read_back(monkeypatch, [C], [C], eviction="it evicts")["drops"] == "it evicts"
    assert read_back(monkeypatch, [C], [C])["drops"] == ""
    expiring = read_back(monkeypatch, [B, C], [C], kind="amqp")
    assert expiring == {"found": {"0123abcd": [[1, 2]]}, "drops": reading_back.EXPIRY}
    assert read_back(monkeypatch, [C], [C], kind="amqp")["drops"] == ""


@pytest.mark.parametrize("answers", [[LAGS], [[A], OSError("gone")], [[A], [B]] * 5])
def test_reads_that_are_incomplete_or_never_agree_give_an_error_and_no_values(monkeypatch, answers):
    assert list(read_back(monkeypatch, *answers, patience_s=0)) == ["error"]


@given(st.sets(st.integers(0, 40)), st.sets(st.integers(0, 40)))
def test_the_short_form_has_exactly_the_values_that_were_read(first, second):
    values = {f"0123abcd-{number}" for number in first} | {f"ffffffff-{number}" for number in second}
    found = reading_back.as_ranges([*values, "marker-1"])
    every = (f"{prefix}-{number}" for prefix in ("0123abcd", "ffffffff") for number in range(42))
    assert {value for value in every if is_among(value, found)} == values


def test_a_place_stays_noted_until_it_is_removed_and_no_other_is_touched(monkeypatch, tmp_path):
    removed = []
    connection = MagicMock()

    @contextlib.contextmanager
    def connected(store, *_times):
        connection.remove = lambda: removed.append(store["place"])
        yield connection

    monkeypatch.setattr(places, "STORE_PLACES", tmp_path)
    monkeypatch.setattr(connecting, "connected", connected)
    assert places.create(STORE) == ""
    assert places.remove({**STORE, "place": "orders"}) == ""
    with monkeypatch.context() as down:
        down.setattr(connecting, "connected", MagicMock(side_effect=OSError("refused")))
        assert remove_places(check=False)["left"] == {"testbed_1": "refused"}
    assert remove_places(check=False)["left"] == {}
    assert (removed, list(places.noted_places())) == (["testbed_1"], [])


@pytest.mark.parametrize(("refusals", "error"), [(2, ""), (3, "no majority")])
def test_one_call_tries_each_host_that_takes_the_login_and_refuses_the_work(
    monkeypatch, tmp_path, refusals, error
):
    connection = MagicMock()
    connection.create.side_effect = [*[OSError("no majority")] * refusals, None]
    monkeypatch.setattr(places, "STORE_PLACES", tmp_path)
    monkeypatch.setattr(connecting, "connected", lambda *_arguments: contextlib.nullcontext(connection))
    assert places.create(STORE | {"hosts": [["a", 1], ["b", 1], ["c", 1]]}) == error
    assert connection.create.call_count == 3
