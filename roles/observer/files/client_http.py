# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The ready-made client for JSON over HTTP."""

from __future__ import annotations

import json
import urllib.parse
from typing import Any

from ....plugins.module_utils.load.client_settings import FRAMING_HEADERS
from .client_connection import NEVER_SENT, Connection, NoAnswer, StickyClient, message_of
from .client_described import Data, Described, Failed, Refused, arguments_of, filled

ACCEPTED = 202
"""The status of a request that the server may carry out later, or never."""


class _Connection(Connection):
    """Also accepts an answer that ends with its connection, as simple servers send."""

    _has_length = _in_body = False

    def on_message_begin(self) -> None:
        super().on_message_begin()
        self._has_length = self._in_body = False

    def on_header(self, name: bytes, _value: bytes) -> None:
        self._has_length |= name.lower() in (b"content-length", b"transfer-encoding")

    def on_headers_complete(self) -> None:
        self._in_body = True

    def on_message_complete(self) -> None:
        self._in_body = False
        super().on_message_complete()

    def eof_received(self) -> None:
        if self._in_body and not self._has_length:
            self.on_message_complete()


class _Pool(StickyClient):
    connection = _Connection


def value_at(path: str, text: str) -> Any:
    """Return a part of a JSON text, such as `.items.0.value`; raises ValueError if it has none."""
    try:
        part = json.loads(text)
        for name in filter(None, path.split(".")):
            part = part[int(name) if isinstance(part, list) else name]
        return part
    except (ValueError, LookupError, TypeError):
        raise ValueError(f"no JSON value at {path} in the answer {text[:60]!r}") from None


class Client(Described):
    """One request for each operation."""

    def __init__(self, endpoints: dict[str, str], timeout_s: float, options: Data) -> None:
        super().__init__(endpoints, timeout_s, options)
        self._pool = _Pool(endpoints, self.description["port"], timeout_s)
        self._headers = {
            name.lower(): f"{name}: {text}\r\n"
            for name, text in self.description["headers"].items()
            if name.lower() not in FRAMING_HEADERS
        }

    async def perform(self, operation: Data, key: str, value: Any) -> Any:
        """Send the request, and interpret its answer."""
        try:
            status, text = await self._pool.send(
                self.node, self._request(operation, arguments_of(key, value))
            )
        except NoAnswer as error:
            raise Failed(error.word) if error.word in NEVER_SENT else error from None
        if str(status) in operation["refusals"]:
            raise Refused(operation["refusals"][str(status)])
        if status in operation["missing"]:
            return None
        if status in self.description["failures"]:
            raise Failed(f"status {status}")
        if (status >= 300 or status == ACCEPTED) and status not in self.description["successes"]:
            raise OSError(f"status {status}")
        return operation["value"] and value_at(operation["value"], text)

    def _request(self, operation: Data, arguments: Data) -> bytes:
        target = filled(operation["path"], arguments, lambda text: urllib.parse.quote(text, safe=""))
        headers = {"host": f"Host: {self._pool.hosts[self.node]}\r\n", **self._headers}
        body, typed = filled(operation["body"], arguments), "content-type" in headers
        return message_of(operation["method"], target, "".join(headers.values()), body, typed)

    async def close(self) -> None:
        """Close all connections."""
        await self._pool.close()
