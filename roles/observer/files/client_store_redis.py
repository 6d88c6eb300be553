# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Redis as the load, at its own address or through Sentinel."""

from __future__ import annotations

import contextlib

import hiredis

from ....plugins.module_utils.stores.connection import Store, StoreConnection, password_of, tls_settings
from .client_described import Failed
from .client_redis import Session


def _session(store: Store, host: str, port: int, timeout_s: float) -> Session:
    return Session({**tls_settings(store, host), "value_size": 0, "password": ""}, host, port, timeout_s)


def _log_in(session: Session, store: Store) -> None:
    if password := password_of(store):
        session.ask(["AUTH", store["user"], password] if store["user"] else ["AUTH", password])


def _ask_sentinel(store: Store, host: str, port: int, timeout_s: float) -> tuple[str, int]:
    """Return the address of the master. A Sentinel gets the login only if it asks for one."""
    question = ["SENTINEL", "get-master-addr-by-name", store["master"]]
    with contextlib.closing(_session(store, host, port, timeout_s)) as sentinel:
        try:
            answer = sentinel.ask(question)
        except Failed:
            _log_in(sentinel, store)
            answer = sentinel.ask(question)
    if not answer:
        raise LookupError(f"the Sentinel at {host} knows no master called {store['master']}")
    return answer[0].decode(), int(answer[1])


class Connection(StoreConnection):
    """Each value is a member of one set. With a `master`, the host is a Sentinel that names the server."""

    def __init__(self, store: Store, host: str, port: int, timeout_s: float):
        super().__init__(store, host, port, timeout_s)
        if store["master"]:
            host, port = _ask_sentinel(store, host, port, timeout_s)
        self._session = _session(store, host, port, timeout_s)
        try:
            _log_in(self._session, store)
            if store["database"]:
                self._session.ask(["SELECT", store["database"]])
            self._session.ask(["PING"])  # the kernel accepts connections for a server that is paused
        except (Failed, OSError, hiredis.ReplyError):
            self._session.close()
            raise
        self._session.socket.settimeout(None)
        self.watch(self._session.socket.fileno())

    def log_out(self) -> None:
        """Close the connection."""
        self._session.close()

    def create(self) -> None:
        """Do nothing: the first member creates the set."""

    def write(self, value: str) -> None:
        """Add a member."""
        self._session.ask(["SADD", self.place, value])

    def read(self) -> list[str]:
        """Return all members."""
        return [member.decode(errors="replace") for member in self._session.ask(["SMEMBERS", self.place])]

    def remove(self) -> None:
        """Delete the set."""
        self._session.ask(["DEL", self.place])
