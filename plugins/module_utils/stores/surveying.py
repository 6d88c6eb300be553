# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find out which login a store takes, and how each of its servers keeps its data."""

from __future__ import annotations

import contextlib
import secrets
import time
from collections.abc import Mapping, Sequence
from typing import Any, Optional

from ..load import client_variables
from . import places
from .connection import Store, connected

LOGINS_S = 20.0
"""The time for all logins at one store."""


def survey(store: Store, logins: Sequence[Mapping[str, str]], values: Mapping[str, str]) -> dict[str, Any]:
    """Return the number of the first login that may write, and with it the settings of each of the hosts.

    A login has the keys of a store that it replaces, and `values` has the passwords. A host that takes no
    write has None.
    """
    client_variables.VALUES.update(values)
    deadline_s = time.monotonic() + LOGINS_S
    for number, login in enumerate(logins):
        if time.monotonic() >= deadline_s:
            break
        own = {**store, **login}
        if _settings_if_writable(own) is not None:
            servers = [_settings_if_writable({**own, "hosts": [host]}) for host in store["hosts"]]
            return {"login": number, "servers": servers}
    return {"login": None, "servers": []}


def _settings_if_writable(store: Store) -> Optional[dict[str, str]]:
    """Do all that a load does, and return the server's settings; None if any of that fails."""
    store = {**store, "place": f"testbed_{secrets.token_hex(6)}"}
    with contextlib.suppress(Exception), connected(store, places.CONNECT_S, places.WORK_S) as connection:
        connection.create()
        places.note(store)
        try:
            connection.write("trial")
            connection.read()
        finally:
            error = places.remove(store)
        return None if error else connection.settings()
    return None
