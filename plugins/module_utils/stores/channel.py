# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A store's connection in a generator's event loop."""

from __future__ import annotations

import asyncio
import threading
from typing import Optional

from .connection import Store, StoreConnection, driver_of, error_words


class StoreChannel:
    """Connects with its first write, and works in the loop's threads. The caller closes it after an error."""

    def __init__(self, store: Store, connect_timeout_s: float):
        self._store = store
        self._connect_timeout_s = connect_timeout_s
        self._connection: Optional[StoreConnection] = None
        self._in_use = threading.Lock()
        self._is_closed = False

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
                self._connection = self._connection or driver_of(self._store).open(
                    self._store, self._connect_timeout_s
                )
            except Exception as error:
                return f"not connected: {error_words(error)}"
            if self._is_closed:
                return "it was abandoned"
            try:
                with self._connection.within(timeout_s):
                    self._connection.write(value)
            except Exception as error:
                self._connection.leave_host()
                return error_words(error)
            return ""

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
