# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Create and remove the table, key or queue of a load. A host notes each such place until it is gone."""

from __future__ import annotations

import secrets
from collections.abc import Collection, Iterator

from ..linux.files import lock_folder, read_json, write_json
from ..paths import STORE_PLACES
from .connection import MissingDriver, Store, StoreConnection, error_words, on_any_host, restore_marker

CONNECT_S = 2.0
WORK_S = 10.0


def note(store: Store) -> None:
    """Note a place before anything is sent to it, so that it is removed even if this process dies."""
    STORE_PLACES.mkdir(mode=0o700, parents=True, exist_ok=True)
    with lock_folder(STORE_PLACES):  # the generators of a host note the same place
        write_json(STORE_PLACES / f"{store['place']}.json", store)


def create(store: Store) -> str:
    """Create a place, and show that it takes a write; returns the error, if any. Raises MissingDriver."""

    def create_and_write(connection: StoreConnection) -> None:
        note(store)
        connection.create()
        connection.write(f"first-{secrets.token_hex(8)}")  # an earlier try may have written its value

    try:
        on_any_host(store, CONNECT_S, WORK_S, create_and_write)
    except MissingDriver:
        raise
    except Exception as error:
        return error_words(error)
    return ""


def remove(store: Store) -> str:
    """Remove a place that this host has noted; returns the error, if any."""
    noted = STORE_PLACES / f"{store['place']}.json"
    if not noted.exists():
        return ""
    try:
        on_any_host(store, CONNECT_S, WORK_S, lambda connection: connection.remove())
    except Exception as error:
        return error_words(error)
    restore_marker(store["place"]).unlink(missing_ok=True)
    noted.unlink()
    return ""


def noted_places() -> Iterator[Store]:
    """Yield the places that this host has created, and not removed."""
    return filter(None, map(read_json, sorted(STORE_PLACES.glob("*.json"))))


def remove_earlier(store: Store, places_of_run: Collection[str]) -> None:
    """Remove what earlier runs have left in the same store, until the first error."""
    for earlier in noted_places():
        is_in_store = all(
            earlier.get(key) == store.get(key) for key in ("kind", "hosts", "through", "database")
        )
        if (
            is_in_store
            and earlier["place"] not in places_of_run
            and remove({**store, "place": earlier["place"]})
        ):
            return
