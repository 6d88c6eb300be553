# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a controller asks of the host whose load writes to a store: before the load, and after it."""

from __future__ import annotations

from typing import Any

from ..load.hidden_parts import with_hidden_parts
from ..paths import run_dir
from ..stores import places, reading_back, surveying
from ..stores.connection import MissingDriver, Store, error_words, restore_marker
from .lock import require_unlocked


def create_place(check: bool, store: Store, places_of_run: list[str]) -> dict[str, Any]:
    """Create the table, key or queue of a run, and show that it takes a write."""
    require_unlocked()
    store = with_hidden_parts(store)
    try:
        error = places.create(store)
    except MissingDriver as missing:
        return {"error": str(missing), "lacks_driver": True}
    if not error:
        places.remove_earlier(store, places_of_run)
    return {"changed": True, "error": error}


def survey_store(
    check: bool, store: Store, logins: list[dict[str, str]], values: dict[str, str]
) -> dict[str, Any]:
    """Return which of some logins may write to a store of a twin, and the settings of its servers."""
    require_unlocked()
    return surveying.survey(store, logins, values)


def read_back(check: bool, run: str, store: Store, generators: list[str], wait_s: float) -> dict[str, Any]:
    """Return what a store has of the values that some generators of a run have written."""
    require_unlocked()
    try:
        acknowledged = reading_back.acknowledged_values(run_dir(run), generators)
    except (OSError, ValueError):
        return {"error": "the history of its load cannot be read"}
    return reading_back.read_back(with_hidden_parts(store), acknowledged, wait_s)


def ask_server(check: bool, run: str, store: Store, generators: list[str], address: str) -> dict[str, Any]:
    """Ask one server of a store whether it takes a write, and has the first one of a run."""
    require_unlocked()
    store = with_hidden_parts(store)
    port = dict(store["hosts"]).get(address, store["hosts"][0][1])  # a balancer often has its servers' port
    try:
        acknowledged = reading_back.acknowledged_values(run_dir(run), generators)
        read = reading_back.read_once({**store, "hosts": [[address, port]]}, acknowledged)
    except Exception as error:  # each driver has its own
        return {"error": error_words(error)}
    first = min(acknowledged, key=lambda value: int(value.rpartition("-")[2]), default=None)
    return {"has_first": first in read.values}


def expect_restore(check: bool, place: str, is_due: bool) -> dict[str, Any]:
    """Tell this host's load whether a restore is still to bring its place back."""
    require_unlocked()
    if is_due:
        restore_marker(place).touch()
    else:
        restore_marker(place).unlink(missing_ok=True)
    return {"changed": True}


def remove_places(check: bool) -> dict[str, Any]:
    """Remove all that this host's loads have created; `left` has the error for each place that stays."""
    left: dict[str, str] = {}
    errors: dict[str, str] = {}
    for store in places.noted_places():
        hosts = repr((store["hosts"], store.get("through")))  # one wait for a store that is down is enough
        errors[hosts] = errors.get(hosts) or places.remove(store)
        if errors[hosts]:
            left[store["place"]] = errors[hosts]
    return {"changed": True, "left": left}
