# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""ZooKeeper's client, with the library kazoo: each register is a znode."""

from __future__ import annotations

import contextlib
import logging
import re
import socket
import threading
import time
from typing import Any
from urllib.parse import quote

from ansible_collections.foundation.testbed.plugins.module_utils.load.filler import filler
from ansible_collections.foundation.testbed.roles.observer.files.client_connection import Completion, place_of
from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, NodeExistsError, NoNodeError

PORT = 2181
OPTIONS_IN_FINAL_READ = True

logging.getLogger("kazoo").setLevel(logging.CRITICAL)


class Mismatch(Exception):
    """A register does not hold the expected value."""


class Client:
    """One session with one node. After an error, the next node gets a new session."""

    def __init__(self, endpoints: dict[str, str], timeout_s: float, options: dict[str, Any]) -> None:
        self._endpoints, self._nodes, self._timeout_s = endpoints, list(endpoints), timeout_s
        self._sync, self._until_s, self._last_zxid = options.get("sync"), 0.0, 0
        self._value_size = options.get("value_size", 0)
        self._session: Any = None

    @property
    def node(self) -> str:
        """The node that gets the next operation."""
        return self._nodes[0]

    def invoke(self, f: str, key: str, value: Any) -> Completion:
        """Send one operation."""
        node, self._until_s, outcome = self.node, time.monotonic() + self._timeout_s, "fail"
        if f == "leader":
            return Completion("ok", status(self._endpoints[node])["leader"], None, node)
        operation: Any = {"read": self._read, "write": self._write, "cas": self._cas}[f]
        try:
            self._connect()
            outcome = "fail" if f == "read" else "info"
            while True:
                with contextlib.suppress(BadVersionError, NodeExistsError):  # another client was faster
                    return Completion("ok", operation(f"/{quote(key, safe='')}", value), None, node)
        except Mismatch:
            return Completion("fail", value, "mismatch", node)
        except Exception as error:
            self.close()
            self._nodes.append(self._nodes.pop(0))
            return Completion(outcome, value, type(error).__name__, node)

    def _connect(self) -> None:
        if self._session is None:
            host, port = place_of(self._endpoints[self.node], PORT)
            self._session = KazooClient(f"{host}:{port}", connection_retry={"max_tries": 0})
            self._session.last_zxid = self._last_zxid  # a node that is behind refuses the session
            self._session.start_async().wait(self._timeout_s)
        if not self._session.connected:
            raise ConnectionError

    def _answer(self, request: Any) -> Any:
        answer = request.get(timeout=max(0.0, self._until_s - time.monotonic()))
        self._last_zxid = max(self._last_zxid, self._session.last_zxid)
        return answer

    def _encoded(self, value: int) -> bytes:
        return f"{value} {filler(self._value_size)}".strip().encode()

    def _read(self, path: str, _value: None) -> int | None:
        if self._sync:
            self._answer(self._session.sync_async(path))
        with contextlib.suppress(NoNodeError):
            return _decoded(self._answer(self._session.get_async(path))[0])
        return None

    def _write(self, path: str, value: int) -> None:
        try:
            self._answer(self._session.set_async(path, self._encoded(value)))
        except NoNodeError:
            self._answer(self._session.create_async(path, self._encoded(value)))

    def _cas(self, path: str, value: list[Any]) -> None:
        """Compare and set. The read may be stale, so a mismatch writes the same data again."""
        try:
            data, stat = self._answer(self._session.get_async(path))
        except NoNodeError:
            data, stat = b"", None
        matches = _decoded(data) == value[0]
        data = self._encoded(value[1]) if matches else data
        session = self._session
        self._answer(
            session.set_async(path, data, stat.version) if stat else session.create_async(path, data)
        )
        if not matches:
            raise Mismatch

    def close(self) -> None:
        """End the session in the background, as that waits for the server."""
        session, self._session = self._session, None
        if session:
            threading.Thread(target=lambda: (session.stop(), session.close()), daemon=True).start()


def _decoded(data: bytes) -> int | None:
    return int(data.partition(b" ")[0]) if data else None


def _about(address: str) -> str:
    try:
        with socket.create_connection(place_of(address, PORT), 0.9) as connection:
            connection.sendall(b"srvr")
            return connection.makefile().read()
    except OSError as error:
        return str(error)


def status(address: str = "127.0.0.1") -> dict[str, Any]:
    """Return whether a server is part of a quorum, and whether it leads."""
    about = _about(address)
    healthy = "Mode: " in about
    return {
        "healthy": healthy,
        "leader": "Mode: leader" in about,
        "error": None if healthy else about.strip(),
    }


def version() -> str:
    """Return the version of this node's server."""
    return "".join(re.findall(r"version: ([\d.]+)", _about("127.0.0.1"))) or "unknown"
