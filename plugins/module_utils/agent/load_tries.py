# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send a system's load outside a run: once, to see whether the site serves, or for a while, for the map."""

from __future__ import annotations

import asyncio
import contextlib
import secrets
import time
from collections.abc import Iterator, Mapping
from typing import Any, Callable, Optional

from ..checks.executing import execute, password_environment
from ..checks.http_request import request_error
from ..load import client_variables
from ..stores import places
from ..stores.connection import MissingDriver, Store, connected, error_words

Load = Mapping[str, Any]
"""The `task` of a `LoadTry`."""
LOAD_S = 10.0
PERIOD_S = 0.02
"""The least time between two requests that are sent for the map."""


def load_error(load: Load) -> str:
    """Send a load once, and return how it has failed. A command that takes long has not failed."""
    try:
        with _sender(load) as send:
            return client_variables.without_values(send(LOAD_S) or "")
    except MissingDriver:  # a run names the driver
        return ""


def send_load(load: Optional[Load], seconds: float) -> int:
    """Spend some seconds on a system's load, one request at a time; returns how many have succeeded."""
    deadline_s = time.monotonic() + seconds
    succeeded = 0
    if load:
        with contextlib.suppress(MissingDriver), _sender(load) as send:
            while (left_s := deadline_s - time.monotonic()) > 0:
                due_s = time.monotonic() + max(PERIOD_S, load["period_s"])
                if send(left_s) == "":
                    succeeded += 1
                time.sleep(max(min(due_s, deadline_s) - time.monotonic(), 0.0))
    time.sleep(max(deadline_s - time.monotonic(), 0.0))
    return succeeded


@contextlib.contextmanager
def _sender(load: Load) -> Iterator[Callable[[float], Optional[str]]]:
    """Yield a function that sends one request, and returns its error; None if a command did not end."""
    client_variables.VALUES.update(load.get("values", {}))
    if load["request"]:
        yield lambda timeout_s: asyncio.run(request_error(load["request"], _new_id(), timeout_s))
    elif not load.get("store"):
        yield lambda _timeout_s: _command_error(load)
    elif load.get("only_connects"):
        yield lambda _timeout_s: _knock(load["store"])
    else:
        store = {**load["store"], "place": f"testbed_{secrets.token_hex(6)}"}
        try:
            error = places.create(store)
            yield lambda timeout_s: error or _write_error(store, timeout_s)
        finally:
            places.remove(store)


def _new_id() -> str:
    return f"{secrets.token_hex(4)}-0"


def _command_error(load: Load) -> Optional[str]:
    variables = {**load["variables"], **password_environment(load), "TESTBED_ID": _new_id()}
    ended = execute(load["name"], load["command"], variables, LOAD_S)
    if ended.status is None:
        return None
    return ended.words if ended.status else ""


def _write_error(store: Store, timeout_s: float) -> str:
    try:
        with connected(store, places.CONNECT_S, timeout_s) as connection:
            connection.write(_new_id())
    except Exception as error:
        return error_words(error)
    return ""


def _knock(store: Store) -> str:
    """Try to log in. Even a login that is refused shows the way of a request."""
    with contextlib.suppress(Exception), connected({**store, "place": ""}, places.CONNECT_S, LOAD_S):
        pass
    return ""
