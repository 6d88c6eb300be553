# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Redis as the load, at its own address or through Sentinel."""

from __future__ import annotations

import contextlib
from typing import Any

import hiredis

from ....plugins.module_utils.stores.connection import Store, StoreConnection, password_of, tls_settings
from .client_described import Failed
from .client_redis import Session

FULL_SHARE = 0.75
SHOWN_BY_INFO = ("aof_enabled", "connected_slaves", "cluster_enabled")


def _session(store: Store, host: str, port: int, timeout_s: float) -> Session:
    return Session({**tls_settings(store, host), "value_size": 0, "password": ""}, host, port, timeout_s)


def _log_in(session: Session, store: Store) -> None:
    if password := password_of(store):
        session.ask(["AUTH", store["user"], password] if store["user"] else ["AUTH", password])


def _ask_sentinel(store: Store, host: str, port: int, timeout_s: float) -> tuple[str, int]:
    """Return the address of the master. A Sentinel gets a login only if it asks for one."""
    question = ["SENTINEL", "get-master-addr-by-name", store["master"]]
    with contextlib.closing(_session(store, host, port, timeout_s)) as sentinel:
        try:
            answer = sentinel.ask(question)
        except Failed:
            if own_password := password_of(store, "sentinel_password_variable"):
                sentinel.ask(["AUTH", own_password])
            else:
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
        self._session.socket.settimeout(None)
        self.watch(self._session.socket.fileno())
        with self.ending_login(timeout_s):
            _log_in(self._session, store)
            if int(store["database"] or 0):  # many users may not select any database, not even the first
                self._session.ask(["SELECT", store["database"]])
            # A replica refuses this write, which changes nothing.
            self._ask_if_permitted(["SREM", self.place, "no value of the testbed"])

    def _ask_if_permitted(self, command: list[str]) -> Any:
        """Return the answer to a command; None if the user may not send it."""
        try:
            return self._session.ask(command)
        except hiredis.ReplyError as error:
            if str(error).startswith("NOPERM"):
                return None
            raise

    def log_out(self) -> None:
        """Close the connection."""
        self._session.close()

    def ping(self) -> None:
        """Send a ping; a refusal is an answer too."""
        self._ask_if_permitted(["PING"])

    def create(self) -> None:
        """Do nothing: the first member creates the set."""

    def write(self, value: str) -> None:
        """Add a member."""
        self._session.ask(["SADD", self.place, value])

    def read(self) -> list[str]:
        """Return all members."""
        return [member.decode(errors="replace") for member in self._session.ask(["SMEMBERS", self.place])]

    def _info(self) -> dict[str, str]:
        try:
            report = self._session.ask(["INFO"]).decode(errors="replace")
        except hiredis.ReplyError:  # for example, the user may not ask
            return {}
        return dict(line.split(":", 1) for line in report.splitlines() if ":" in line)

    def settings(self) -> dict[str, str]:
        """Return how it syncs and replicates. Many sites disable CONFIG."""
        info = self._info()
        settings = {name: info[name] for name in SHOWN_BY_INFO if name in info}
        for pattern in ("*appendfsync*", "min-replicas-*"):
            with contextlib.suppress(hiredis.ReplyError):
                words = [
                    word.decode(errors="replace") for word in self._session.ask(["CONFIG", "GET", pattern])
                ]
                settings.update(zip(words[::2], words[1::2]))
        return settings | {"identity": info.get("run_id", "")}

    def describe_eviction(self) -> str:
        """Name the evictions of a server that is full, if its policy can hit keys that never expire."""
        fields = self._info()
        policy = fields.get("maxmemory_policy", "")
        evicted = int(fields.get("evicted_keys", 0))
        limit = int(fields.get("maxmemory", 0))
        # The count is since the server's start. One that has lost its data in another way is no longer full.
        is_full = limit > 0 and int(fields.get("used_memory", 0)) >= FULL_SHARE * limit
        if not (policy.startswith("allkeys") and evicted and is_full):
            return ""
        return f"Redis is full, and evicts keys by its maxmemory-policy {policy} (evicted_keys: {evicted})"

    def remove(self) -> None:
        """Delete the set."""
        self._session.ask(["DEL", self.place])
