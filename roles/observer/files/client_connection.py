# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""HTTP for load clients: each request is sent at most once, and an error shows whether it can have been sent.

It uses asyncio connections and the parser of python3-httptools, which halves the generator's CPU time
compared to aiohttp. The parser is imported when a client is created. HTTP/1.1 only, with one request at a
time per connection, and without redirects or cookies. An answer must have a length or be chunked; one
that ends with its connection counts as lost.
"""

from __future__ import annotations

import asyncio
import functools
import json
import math
import urllib.parse
from collections.abc import Mapping
from typing import Any, NamedTuple, Optional

CONNECT_SHARE = 0.8
"""Share of the timeout within which the connection must be established; otherwise no request is sent."""
IDLE_S = 15.0
"""Seconds after which an idle connection is closed: it may be dead, and would lose the next request."""
NEVER_SENT = frozenset({"refused", "unreachable"})
"""Reasons of NoAnswer that guarantee that the request was not sent."""


def event_loop_policy() -> Any:
    """Return uvloop's policy, which needs less CPU time, or asyncio's if uvloop is not installed."""
    try:
        import uvloop
    except ImportError:
        return asyncio.DefaultEventLoopPolicy()
    return uvloop.EventLoopPolicy()


class Completion(NamedTuple):
    """Outcome of one operation: `type` is `ok`, `fail` (certainly no effect) or `info` (indeterminate)."""

    type: str
    value: Any
    error: Optional[str]
    node: str


class NoAnswer(Exception):
    """A request got no valid answer.

    `word` is the reason: `refused` or `unreachable` (in both cases nothing was sent), `timeout`,
    `connection-lost` or `bad-answer`.
    """

    def __init__(self, word: str) -> None:
        super().__init__(word)
        self.word = word


class Connection(asyncio.Protocol):
    """One connection to a server."""

    def __init__(self, parser_of: Any) -> None:
        self._parser, self._body = parser_of(self), []  # type: Any, list[bytes]
        self._answer: Any = None
        self._transport: Any = None
        self._keeps_alive = True
        self._loop = asyncio.get_running_loop()
        self._timer: Optional[asyncio.TimerHandle] = None
        self._until_s = self._timer_s = math.inf

    @property
    def usable(self) -> bool:
        """Whether the connection can be used for another request."""
        return self._keeps_alive and not self._transport.is_closing()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Store the transport."""
        self._transport = transport

    def _end_at(self, until_s: float) -> None:
        """Set the deadline of a request, or of an idle connection. A timer for each would be slow."""
        self._until_s = until_s
        if until_s < self._timer_s:
            if self._timer is not None:
                self._timer.cancel()
            self._timer, self._timer_s = self._loop.call_at(until_s, self._ring), until_s

    def _ring(self) -> None:
        postponed, self._timer_s = self._until_s > self._timer_s, math.inf
        if postponed:
            self._end_at(self._until_s)
        else:
            self._end("timeout")

    async def ask(self, request: bytes, until_s: float) -> tuple[int, bytes]:
        """Send a request; return status and body of the answer. Raises NoAnswer, by loop time `until_s`."""
        self._answer, self._body = self._loop.create_future(), []
        self._end_at(until_s)
        self._transport.write(request)
        try:
            status, body = await self._answer
        except BaseException:  # also if cancelled: a late answer would go to the next request
            self.close()
            raise
        finally:
            self._answer = None
        self._end_at(self._loop.time() + IDLE_S)
        return status, body

    def data_received(self, data: bytes) -> None:
        """Parse a part of an answer."""
        try:
            self._parser.feed_data(data)
        except Exception:  # of many classes, most of them from the parser
            self._end("bad-answer")

    def on_message_begin(self) -> None:
        """Parser callback: reject an unsolicited answer, which the next request would take for its own."""
        if not self._waits():
            raise ValueError("an answer without a request")

    def on_body(self, part: bytes) -> None:
        """Parser callback: store a part of the body."""
        self._body.append(part)

    def on_message_complete(self) -> None:
        """Parser callback: pass the answer to the waiting request."""
        status = self._parser.get_status_code()
        if status >= 200 and self._waits():  # 1xx only announces the real answer
            self._keeps_alive = self._parser.should_keep_alive()
            self._answer.set_result((status, b"".join(self._body)))

    def _waits(self) -> bool:
        return self._answer is not None and not self._answer.done()

    def connection_lost(self, _error: Optional[Exception]) -> None:
        """Fail the waiting request."""
        if self._timer is not None:
            self._timer.cancel()
        self._end("connection-lost")

    def _end(self, word: str) -> None:
        if self._waits():
            self._answer.set_exception(NoAnswer(word))
        self.close()

    def close(self) -> None:
        """Close the connection immediately."""
        self._transport.abort()


class StickyClient:
    """HTTP client for several nodes: it stays with one node until `leave` is called."""

    connection = Connection

    def __init__(self, endpoints: Mapping[str, str], port: int, timeout_s: float) -> None:
        """Create a client; `endpoints` has the address of each node, optionally with its own port."""
        from httptools import HttpResponseParser  # type: ignore[import-not-found, unused-ignore]

        self._nodes, self._timeout_s = list(endpoints), timeout_s
        self._places = {node: place_of(address, port) for node, address in endpoints.items()}
        self.hosts = {node: "{}:{}".format(*place) for node, place in self._places.items()}
        self._new_connection = functools.partial(self.connection, HttpResponseParser)
        self._idle: dict[str, list[Connection]] = {node: [] for node in endpoints}

    @property
    def node(self) -> str:
        """The node that gets the next request."""
        return self._nodes[0]

    async def exchange(
        self,
        node: str,
        method: str,
        path: str,
        body: Any = None,
        query: Optional[Mapping[str, str]] = None,
        until_s: Optional[float] = None,
    ) -> tuple[int, str]:
        """Send one request with `body` as JSON; return status and text of the answer, or raise NoAnswer.

        The timeout ends at the loop time `until_s`, if that is given.
        """
        return await self.send(node, request_of(self.hosts[node], method, path, body, query), until_s)

    async def send(self, node: str, request: bytes, until_s: Optional[float] = None) -> tuple[int, str]:
        """Send the bytes of a request; otherwise like `exchange`."""
        if until_s is None:
            until_s = asyncio.get_running_loop().time() + self._timeout_s
        idle = self._idle[node]
        while idle and not idle[-1].usable:
            idle.pop()
        connection = idle.pop() if idle else await self._connected(*self._places[node])
        status, text = await connection.ask(request, until_s)
        if connection.usable:
            idle.append(connection)
        else:
            connection.close()
        try:
            return status, text.decode()
        except UnicodeDecodeError:
            raise NoAnswer("bad-answer") from None

    async def _connected(self, host: str, port: int) -> Connection:
        connecting = self._connect(host, port)
        try:
            connection = (await asyncio.wait_for(connecting, self._timeout_s * CONNECT_SHARE))[1]
        except ConnectionRefusedError:
            raise NoAnswer("refused") from None
        except (OSError, asyncio.TimeoutError):
            raise NoAnswer("unreachable") from None
        if not connection.usable:  # closed before anything was sent
            raise NoAnswer("unreachable")
        return connection

    async def _connect(self, host: str, port: int, **options: Any) -> tuple[Any, Connection]:
        return await asyncio.get_running_loop().create_connection(self._new_connection, host, port, **options)

    def leave(self, node: str) -> None:
        """Send the next request to another node, unless the client has already left this one."""
        if node == self._nodes[0]:
            self._nodes.append(self._nodes.pop(0))

    async def close(self) -> None:
        """Close all idle connections."""
        for idle in self._idle.values():
            while idle:
                idle.pop().close()


def place_of(address: str, port: int) -> tuple[str, int]:
    """Split an address into host and port; `port` is the default."""
    host, _, own_port = address.partition(":")
    return host, int(own_port or port)


def request_of(
    host: str, method: str, path: str, body: Any = None, query: Optional[Mapping[str, str]] = None
) -> bytes:
    """Return the bytes of an HTTP request."""
    target = _quoted(path) if query is None else f"{_quoted(path)}?{urllib.parse.urlencode(query)}"
    return message_of(method, target, f"Host: {host}\r\n", body)


def message_of(method: str, target: str, headers: str, body: Any, typed: bool = False) -> bytes:
    """Return the bytes of a request whose target is already quoted; `typed` headers have a Content-Type."""
    head = f"{method} {target} HTTP/1.1\r\n{headers}"
    if body is None:
        return f"{head}\r\n".encode() if method == "GET" else f"{head}Content-Length: 0\r\n\r\n".encode()
    data = json.dumps(body)  # ASCII, so it has as many bytes as characters
    content_type = "" if typed else "Content-Type: application/json\r\n"
    return f"{head}{content_type}Content-Length: {len(data)}\r\n\r\n{data}".encode()


@functools.lru_cache(maxsize=4096)
def _quoted(path: str) -> str:
    return urllib.parse.quote(path, safe="/:@")
