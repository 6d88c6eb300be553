# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A watch of etcd's gateway that stays open between the operations of a session.

The gateway answers a watch with an endless body, which has one line of JSON for each response. Events are
passed on as they came: sorting them or dropping repeated ones would hide the server's mistakes.
"""

from __future__ import annotations

import asyncio
import base64
import contextlib
import json
import socket
from typing import Any, Optional

from ansible_collections.foundation.testbed.plugins.module_utils.workloads.stream import position_after
from ansible_collections.foundation.testbed.roles.etcd.files.client_steps import members
from ansible_collections.foundation.testbed.roles.observer.files.client_connection import NoAnswer, request_of

IDLE_S = 60.0
"""A watch that no operation has used for so long is closed."""
KEEPALIVE = {socket.TCP_KEEPIDLE: 1, socket.TCP_KEEPINTVL: 1, socket.TCP_KEEPCNT: 3}
"""A watch sends nothing, so without these probes it would never notice that its node has lost power."""


class Watch(asyncio.Protocol):
    """The connection of one session to one member. `position` is where its last answer has ended."""

    def __init__(self, node: str, position: int) -> None:
        from httptools import HttpResponseParser  # type: ignore[import-not-found, unused-ignore]

        self.node = node
        self.position = position
        self.is_closed = False
        self._parser = HttpResponseParser(self)
        self._transport: Any = None
        self._idle_timer: Optional[asyncio.TimerHandle] = None
        self._unparsed = b""
        self._events: list[list[Any]] = []
        self._compacted = 0
        self._changed = asyncio.Event()

    @property
    def has_news(self) -> bool:
        """Whether anything has arrived that no answer has had."""
        return bool(self._events or self._compacted)

    async def open(self, host: str, port: int, key: str, timeout_s: float) -> None:
        """Ask for the events of a stream after `position`; raises NoAnswer."""
        connecting = asyncio.get_running_loop().create_connection(lambda: self, host, port)
        try:
            await asyncio.wait_for(connecting, timeout_s)
        except ConnectionRefusedError:
            raise NoAnswer("refused") from None
        except (OSError, asyncio.TimeoutError):
            raise NoAnswer("unreachable") from None
        if self._transport.is_closing():
            raise NoAnswer("connection-lost")
        body = {"create_request": {**members(key), "start_revision": str(self.position + 1)}}
        self._transport.write(request_of(f"{host}:{port}", "POST", "/v3/watch", body))
        self.keep_open()

    def keep_open(self) -> None:
        """Note that the session is still in use."""
        if self._idle_timer:
            self._idle_timer.cancel()
        self._idle_timer = asyncio.get_running_loop().call_later(IDLE_S, self.close)

    async def await_first_news(self, timeout_s: float) -> None:
        """Wait until something has arrived, the connection has ended, or the time is up."""
        with contextlib.suppress(asyncio.TimeoutError):
            await asyncio.wait_for(self._changed.wait(), timeout_s)

    def answer(self, request: dict[str, Any]) -> dict[str, Any]:
        """Return what has arrived. A compaction gets an answer of its own, after the events before it."""
        answer = {**request, "events": self._events}
        if self._compacted and not self._events:
            answer["compacted"] = self._compacted
            self._compacted = 0
        self._events = []
        self.position = position_after(answer)
        return answer

    def close(self) -> None:
        """End the watch; what has arrived can still be taken."""
        self.is_closed = True
        self._changed.set()
        if self._idle_timer:
            self._idle_timer.cancel()
        self._transport.abort()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Store the transport, and let the kernel probe the connection."""
        self._transport = transport
        connection = transport.get_extra_info("socket")
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in KEEPALIVE.items():
            connection.setsockopt(socket.IPPROTO_TCP, option, value)

    def connection_lost(self, _error: Optional[Exception]) -> None:
        """End the watch."""
        self.close()

    def data_received(self, data: bytes) -> None:
        """Parse a part of the answer."""
        try:
            self._parser.feed_data(data)
        except Exception:  # of many classes; also for a line that has an error instead of a result
            self.close()

    def on_body(self, part: bytes) -> None:
        """Parser callback: take the responses that are complete."""
        *lines, self._unparsed = (self._unparsed + part).split(b"\n")
        for line in lines:
            self._take(json.loads(line)["result"])

    def on_message_complete(self) -> None:
        """Parser callback: the member has ended the watch."""
        self.close()

    def _take(self, response: dict[str, Any]) -> None:
        self._events += [_event(event) for event in response.get("events", ())]
        if oldest_kept := int(response.get("compact_revision", 0)):
            self._compacted = oldest_kept - 1
        if oldest_kept or response.get("canceled"):
            self.close()
        elif self._events:
            self._changed.set()


def _event(event: dict[str, Any]) -> list[Any]:
    item = int(base64.b64decode(event["kv"]["key"]).rpartition(b"/")[2])
    return [int(event["kv"]["mod_revision"]), "delete" if event.get("type") == "DELETE" else "append", item]
