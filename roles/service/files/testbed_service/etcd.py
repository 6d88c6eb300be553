# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Client for the JSON gateway of the node's own etcd member. One call is one request; nothing is retried."""

from __future__ import annotations

import base64
import json
from collections.abc import AsyncGenerator
from typing import Any

import aiohttp
from etcd_errors import CERTAIN, error_of_message

LEASE_NOT_FOUND = "etcdserver: requested lease not found"
COMPACTED = "etcdserver: mvcc: required revision has been compacted"
compact_json = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode
"""Encodes without spaces, as every member keeps the values of its latest 5,000 transactions in memory."""


class StoreError(Exception):
    """A request to the store failed; the message is a short reason."""


class Refused(StoreError):
    """The request certainly had no effect."""


class LeaseNotFound(Refused):
    """The request had no effect, because the lease does not exist."""


class Compacted(Refused):
    """The request had no effect, because its revision is no longer in the history."""


class Indeterminate(StoreError):
    """The request may have taken effect, or may still do so."""


def encoded(key: str) -> str:
    """Encode a key or value for the gateway."""
    return base64.b64encode(key.encode()).decode()


def decoded(text: str) -> str:
    """Decode a key or value from the gateway."""
    return base64.b64decode(text).decode()


def after_prefix(prefix: str) -> str:
    """Return the end of the range of all keys with a prefix."""
    return prefix[:-1] + chr(ord(prefix[-1]) + 1)


def failure(word: str, writes: bool) -> StoreError:
    """Return the error for a request that failed with `word`; a read never has an effect."""
    return Refused(word) if not writes or word in CERTAIN else Indeterminate(word)


def word_of(error: BaseException) -> str:
    """Return a short name for an exception of aiohttp, which shows whether the request can have been sent."""
    if isinstance(error, aiohttp.ClientConnectorError):
        return "refused" if isinstance(error.os_error, ConnectionRefusedError) else "unreachable"
    return "timeout" if isinstance(error, TimeoutError) else "connection-lost"


def failure_of(message: str, writes: bool) -> StoreError:
    """Return the error for a message of etcd."""
    if message == LEASE_NOT_FOUND:
        return LeaseNotFound("lease-not-found")
    if message == COMPACTED:
        return Compacted("compacted")
    return failure(error_of_message(message), writes)


class Gateway:
    """A client of one member."""

    def __init__(self, url: str) -> None:
        self._url = url
        self._session: aiohttp.ClientSession | None = None

    async def __aenter__(self) -> Gateway:
        connector = aiohttp.TCPConnector(limit=0)
        self._session = aiohttp.ClientSession(connector=connector, cookie_jar=aiohttp.DummyCookieJar())
        return self

    async def __aexit__(self, *_: object) -> None:
        if self._session is not None:
            await self._session.close()

    @property
    def session(self) -> aiohttp.ClientSession:
        """The open session."""
        if self._session is None:
            raise RuntimeError("the gateway is not open")
        return self._session

    async def ask(self, path: str, body: dict[str, Any], timeout_s: float, writes: bool) -> dict[str, Any]:
        """Send one request; return the answer, or raise Refused or Indeterminate."""
        timeout, url = aiohttp.ClientTimeout(total=timeout_s), self._url + path
        try:
            async with self.session.post(url, data=compact_json(body), timeout=timeout) as response:
                status, text = response.status, await response.text()
        except (TimeoutError, aiohttp.ClientError, OSError) as error:
            raise failure(word_of(error), writes) from error
        try:
            answer: dict[str, Any] = json.loads(text)
            if status == 200 and "error" not in answer:
                return answer
            message = str(answer.get("message") or answer.get("error"))
        except (ValueError, AttributeError):
            message = "bad answer"
        raise failure_of(message, writes)

    async def stream(self, path: str, body: dict[str, Any]) -> AsyncGenerator[dict[str, Any], None]:
        """Send one request with a streamed answer; yield its parts until the member ends it."""
        timeout = aiohttp.ClientTimeout(total=None, sock_connect=1.0)
        async with self.session.post(self._url + path, data=json.dumps(body), timeout=timeout) as response:
            parts: list[bytes] = []  # of one line, which may have megabytes after a backlog
            async for chunk in response.content.iter_any():
                parts.append(chunk)
                if b"\n" not in chunk:
                    continue
                *lines, rest = b"".join(parts).split(b"\n")
                parts = [rest]
                for line in lines:
                    if line.strip():
                        yield json.loads(line)
