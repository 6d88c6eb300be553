# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""All generators of a host note the place of their store when the load has ended."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor

from ansible_collections.foundation.testbed.plugins.module_utils.stores import places


def test_many_writers_can_note_one_place_at_once(tmp_path, monkeypatch):
    monkeypatch.setattr(places, "STORE_PLACES", tmp_path)
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(places.note, [{"place": "testbed_1"}] * 400))
    assert [path.name for path in tmp_path.iterdir()] == ["testbed_1.json"]
