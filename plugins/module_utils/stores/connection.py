# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One connection to a store. The drivers are in `roles/observer/files/client_store_KIND.py`."""

from __future__ import annotations

import contextlib
import importlib
import os
import random
import select
import socket
import threading
from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, Callable

from ..linux.keepalive import probe_every_second
from ..load.client_variables import variable, without_values
from ..paths import AGENT, STORE_PLACES
from ..workload import COLLECTION
from .relay import Relay

Store = Mapping[str, Any]
"""A `store` as in the plan, with the name of its `system`, and of the `place` that the load writes to."""
DRIVER_PACKAGES = {
    "postgresql": "python3-psycopg2",
    "mysql": "python3-pymysql",
    "redis": "python3-hiredis",
    "amqp": "python3-pika",
}
FOR_MYSQL_8 = "python3-cryptography"
"""MySQL 8 asks for an encrypted password after each restart; MariaDB does not."""
ENCRYPTED = ("require", "verify-ca", "verify-full")
CLOSING_S = 1.0
MAX_ERROR = 200
_FIRST_HOST: dict[str, int] = {}
"""By a store's hosts, the one that this process tries first."""


class MissingDriver(RuntimeError):
    """This host lacks the library for a store."""


class ReadOnlyHost(ConnectionError):
    """A host has taken the login, but it is a replica."""

    def __init__(self, host: str):
        super().__init__(f"{host} is read-only")


class StoreConnection(ABC):
    """A logged-in connection whose methods block, and raise the driver's own errors.

    A subclass connects to one host in its constructor, and raises an error if that host is a replica. It
    calls `watch` as soon as it has a socket. Not every driver can wait for an answer with a timeout, so
    `within` ends a wait by shutting that socket down.
    """

    _socket: socket.socket

    @abstractmethod
    def __init__(self, store: Store, host: str, port: int, timeout_s: float):
        self.store = store
        self.place: str = store["place"]
        self.host = host
        self._host_number = 0

    @classmethod
    def open(cls, store: Store, timeout_s: float) -> StoreConnection:
        """Try each host for the timeout, starting at the last good one, until one takes the login."""
        hosts = store["hosts"]
        first = _FIRST_HOST.get(repr(hosts), 0)
        numbers = [(first + step) % len(hosts) for step in range(len(hosts))]
        if store["options"].get("load_balance_hosts") == "random":
            random.shuffle(numbers)
        for number in numbers[:-1]:
            with contextlib.suppress(Exception):
                return cls._open_at(store, number, timeout_s)
        return cls._open_at(store, numbers[-1], timeout_s)

    @classmethod
    def _open_at(cls, store: Store, number: int, timeout_s: float) -> StoreConnection:
        host, port = store["hosts"][number]
        if store.get("through"):
            host = Relay.of(store).address
        connection = cls(store, host, port, timeout_s)
        connection._host_number = number
        _FIRST_HOST[repr(store["hosts"])] = number
        return connection

    def leave_host(self) -> None:
        """Let new connections begin with the next host, as this one has failed."""
        hosts = self.store["hosts"]
        if _FIRST_HOST.get(repr(hosts)) == self._host_number:
            _FIRST_HOST[repr(hosts)] = (self._host_number + 1) % len(hosts)

    def watch(self, descriptor: int) -> None:
        """Take a copy of the driver's socket, which stays valid whatever the driver closes."""
        self._socket = socket.socket(fileno=os.dup(descriptor))
        if not any(name.startswith("keepalives") for name in self.store["options"]):
            probe_every_second(self._socket)

    @property
    def was_closed_by_server(self) -> bool:
        """Whether an idle connection has something to read: its end, or the reason for that."""
        poll = select.poll()
        poll.register(self._socket, select.POLLIN)
        return bool(poll.poll(0))

    def cut(self) -> None:
        """End any wait of another thread."""
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)

    @contextlib.contextmanager
    def within(self, seconds: float) -> Iterator[None]:
        """Cut the connection if the block takes too long, and raise TimeoutError."""
        is_overdue = threading.Event()

        def give_up() -> None:
            is_overdue.set()
            self.cut()

        timer = threading.Timer(seconds, give_up)
        timer.start()
        try:
            yield
        except Exception:
            if is_overdue.is_set():
                raise TimeoutError(f"no answer within {seconds:g} s") from None
            raise
        finally:
            timer.cancel()

    @contextlib.contextmanager
    def ending_login(self, seconds: float) -> Iterator[None]:
        """Give the last steps of a constructor some time, and close the connection if they fail."""
        try:
            with self.within(seconds):
                yield
        except Exception:
            self.close()
            raise

    def close(self) -> None:
        """Log out if that is quick, and close the connection."""
        with contextlib.suppress(Exception), self.within(CLOSING_S):
            self.log_out()
        self._socket.close()

    @abstractmethod
    def log_out(self) -> None:
        """Close the driver's connection."""

    @abstractmethod
    def ping(self) -> None:
        """Wait for any answer of the server, and change nothing."""

    @abstractmethod
    def create(self) -> None:
        """Create the place, unless it exists."""

    def create_again(self) -> None:
        """Create a place that the store has lost, unless a restore is to bring it back.

        Most restores fail if a table of their backup exists already.
        """
        if not restore_marker(self.place).exists():
            self.create()

    @abstractmethod
    def write(self, value: str) -> None:
        """Send a value once, and return when the store has acknowledged it."""

    @abstractmethod
    def read(self) -> list[str]:
        """Return all values of the place, and leave them there."""

    @abstractmethod
    def remove(self) -> None:
        """Remove the place, if it exists."""

    def count_waiting_writes(self, seconds: float) -> int:
        """Return how many sessions of the server have been writing to the place for some seconds.

        Only a server that lets few clients in needs to count them.
        """
        return 0

    @abstractmethod
    def settings(self) -> dict[str, str]:
        """Return the settings that decide what the server may lose, as far as the user may see them.

        `identity` is the same for all connections that write to the same data.
        """

    def describe_eviction(self) -> str:
        """Return a clause on the values that the server has removed to free memory; empty if it has not."""
        return ""


def restore_marker(place: str) -> Path:
    """Return the file that exists while a place waits for the restore of a backup."""
    return STORE_PLACES / f"{place}.restoring"


def driver_of(store: Store) -> type[StoreConnection]:
    """Return the class of a store's connections; raises MissingDriver."""
    kind = store["kind"]
    try:
        module = importlib.import_module(f"{COLLECTION}.roles.observer.files.client_store_{kind}")
    except ModuleNotFoundError as error:
        raise MissingDriver(
            f"its Python lacks the module {error.name}, which Debian has in {DRIVER_PACKAGES[kind]}"
        ) from None
    driver: type[StoreConnection] = module.Connection
    return driver


@contextlib.contextmanager
def connected(store: Store, timeout_s: float, work_s: float) -> Iterator[StoreConnection]:
    """Yield a new connection for some work that must end within `work_s`."""
    with contextlib.closing(driver_of(store).open(store, timeout_s)) as connection:
        try:
            with connection.within(work_s):
                yield connection
        except Exception:
            connection.leave_host()
            raise


def on_any_host(
    store: Store, timeout_s: float, work_s: float, work: Callable[[StoreConnection], None]
) -> None:
    """Do some work that can be repeated, on one host after the other; raises the last error.

    A host may take the login and refuse the work, as a member without a majority does.
    """
    for hosts_left in reversed(range(len(store["hosts"]))):
        has_logged_in = False
        try:
            with connected(store, timeout_s, work_s) as connection:
                has_logged_in = True
                work(connection)
        except Exception:
            if not (has_logged_in and hosts_left):  # a failed login has tried every host
                raise
        else:
            return


def password_of(store: Store, key: str = "password_variable") -> str:
    """Return a password of a store, which may be empty; raises LookupError."""
    return variable(store[key]) if store.get(key) else ""


def tls_settings(store: Store, host: str) -> dict[str, Any]:
    """Return the `tls` and the `folder` of a ready-made client that connects to one of a store's hosts."""
    mode = store["tls_mode"]
    files = store["tls_files"]
    tls = {name: files.get(name, "") for name in ("ca", "certificate", "key")}
    tls["server_name"] = host if mode == "verify-full" else ""
    tls["verify"] = mode.startswith("verify") or "ca" in files
    folder = AGENT.joinpath(*COLLECTION.split("."), "roles", store["system"], "files")
    return {"tls": tls if mode in ENCRYPTED else None, "folder": str(folder)}


def error_words(error: BaseException) -> str:
    """Return a driver's error on one line, without any password. Some drivers' errors have only a `repr`."""
    return " ".join(without_values(str(error) or repr(error)).split())[:MAX_ERROR]
