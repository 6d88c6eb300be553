# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""All generators of a host note the place of their store when the load has ended."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from ansible_collections.foundation.testbed.plugins.module_utils.agent import store_tasks
from ansible_collections.foundation.testbed.plugins.module_utils.stores import connection, places


def test_many_writers_can_note_one_place_at_once(tmp_path, monkeypatch):
    monkeypatch.setattr(places, "STORE_PLACES", tmp_path)
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(places.note, [{"place": "testbed_1"}] * 400))
    assert [path.name for path in tmp_path.iterdir()] == ["testbed_1.json"]


def test_a_load_removes_what_an_earlier_run_has_left_but_not_the_place_of_another_load(tmp_path, monkeypatch):
    removed = []
    store = {"kind": "mysql", "hosts": [["db", 3306]], "database": "shop"}
    monkeypatch.setattr(places, "STORE_PLACES", tmp_path)
    monkeypatch.setattr(places, "remove", lambda earlier: removed.append(earlier["place"]))
    for place in ("earlier", "orders", "carts"):
        places.note(store | {"place": place})
    places.remove_earlier(store | {"place": "carts"}, ["orders", "carts"])
    assert removed == ["earlier"]


def test_a_load_creates_a_lost_place_again_unless_its_restore_is_due(tmp_path, monkeypatch):
    monkeypatch.setattr(connection, "STORE_PLACES", tmp_path)

    def is_created_again(place):
        session = mock.Mock(place=place)
        connection.StoreConnection.create_again(session)
        return session.create.called

    store_tasks.expect_restore(False, "orders", is_due=True)
    assert (is_created_again("orders"), is_created_again("carts")) == (False, True)
    store_tasks.expect_restore(False, "orders", is_due=False)
    assert is_created_again("orders")
