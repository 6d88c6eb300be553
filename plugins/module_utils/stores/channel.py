# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A store's connection in a generator's event loop."""

from __future__ import annotations

import asyncio
import contextlib
import threading
import time
from typing import Optional

from .connection import Store, StoreConnection, driver_of, error_words

PING_AFTER_S = 0.9
MAX_WAITING_WRITES = 10
_UNANSWERED_SINCE_S: dict[str, float] = {}
"""By place, when this process sent its first write after the last acknowledgement."""


class StoreChannel:
    """Connects with its first write, and works in the loop's threads. The caller closes it after an error."""

    def __init__(self, store: Store, connect_timeout_s: float):
        self._store = store
        self._connect_timeout_s = connect_timeout_s
        self._connection: Optional[StoreConnection] = None
        self._in_use = threading.Lock()
        self._is_closed = False
        self._idle_since_s = 0.0

    @property
    def was_closed_by_server(self) -> bool:
        """Whether the server has closed the connection while it was idle."""
        return bool(self._connection and self._connection.was_closed_by_server)

    async def send(self, testbed_id: str, timeout_s: float) -> str:
        """Write one value; returns what went wrong, or nothing."""
        return await asyncio.to_thread(self._write, testbed_id, timeout_s)

    def _write(self, value: str, timeout_s: float) -> str:
        with self._in_use:
            try:
                self._drop_if_closed(timeout_s)
            except TimeoutError as error:
                return error_words(error)
            try:
                connection = self._connection or driver_of(self._store).open(
                    self._store, self._connect_timeout_s
                )
            except Exception as error:
                return f"not connected: {error_words(error)}"
            self._connection = connection
            if self._is_closed:
                return "it was abandoned"
            try:
                with connection.within(timeout_s):
                    self._write_unless_blocked(connection, value)
            except Exception as error:
                connection.leave_host()
                return error_words(error)
            self._idle_since_s = time.monotonic()
            return ""

    def _drop_if_closed(self, timeout_s: float) -> None:
        """Ping a connection that has been idle for long, as pools do; raises TimeoutError.

        Some servers close such a connection at their next tick, which no pool can foresee.
        """
        connection = self._connection
        if connection is None or time.monotonic() - self._idle_since_s < PING_AFTER_S:
            return
        try:
            with connection.within(timeout_s):
                connection.ping()
        except TimeoutError:
            connection.leave_host()
            raise
        except Exception:
            self._connection = None
            connection.close()

    def _write_unless_blocked(self, connection: StoreConnection, value: str) -> None:
        """Write a value, unless the server is still busy with many earlier ones; raises an error then.

        A write that waits, as for a synchronous standby, keeps its session even after the client has left.
        More of those would lock all other clients out. Only the server can count them: a balancer may have
        sent the earlier writes to another one.
        """
        now_s = time.monotonic()
        silent_s = now_s - _UNANSWERED_SINCE_S.setdefault(connection.place, now_s)
        if silent_s > self._connect_timeout_s:
            waiting = 0
            with contextlib.suppress(Exception):  # a proxy may not know the query
                waiting = connection.count_waiting_writes(self._connect_timeout_s)
            if waiting >= MAX_WAITING_WRITES:
                raise TimeoutError(f"not sent, as the server has not finished {waiting} earlier writes")
        connection.write(value)
        _UNANSWERED_SINCE_S.pop(connection.place, None)

    def close(self) -> None:
        """End any write, and close the connection without waiting for that."""
        self._is_closed = True
        if self._connection and self._in_use.locked():
            self._connection.cut()
        asyncio.get_running_loop().run_in_executor(None, self._log_out)

    def _log_out(self) -> None:
        with self._in_use:
            if self._connection:
                self._connection.close()
