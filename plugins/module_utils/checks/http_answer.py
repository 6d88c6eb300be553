# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the answer to an HTTP request as it arrives, and keep only the size of its body. Pure."""

from __future__ import annotations

import re
from collections.abc import Generator
from typing import TypeVar

WITHOUT_BODY = (204, 304)
LONGEST_LINE = 2**16
MOST_HEADERS = 100
_STATUS_LINE = re.compile(rb"HTTP/1\.([01]) ([1-9][0-9][0-9])\b")

Result = TypeVar("Result")
Reading = Generator[None, None, Result]
"""A step of the parser, which yields whenever it needs more bytes."""


class HttpAnswer:
    """The answer to one request. Once it is whole, it has its `status`, and `headers` by lowercase name.

    The body passes through: it is counted, and searched for a `wanted` text.
    """

    def __init__(self, method: str, wanted: bytes = b"", keeps_connection: bool = False):
        self.status = 0
        self.size = 0
        self.has_begun = False
        self.has_wanted_text = not wanted
        self._wanted = wanted
        self._keeps_connection = keeps_connection
        self._tail = b""
        self._is_old_http = False
        self.headers: dict[str, str] = {}
        self._unread = bytearray()
        self._is_closed = False
        self._parser = self._read(method)

    @property
    def ends_connection(self) -> bool:
        """Whether the server takes no further request on this connection."""
        if self._is_closed or not self._keeps_connection:
            return True
        wishes = self.headers.get("connection", "").lower()
        return "close" in wishes or (self._is_old_http and "keep-alive" not in wishes)

    def feed(self, data: bytes) -> bool:
        """Take the next bytes, or none at the end of the connection; returns whether the answer is whole.

        Raises EOFError if it was cut short, and ValueError if it is not HTTP.
        """
        self._unread += data
        self.has_begun |= bool(data)
        self._is_closed = not data
        try:
            next(self._parser)
        except StopIteration:
            return True
        if self._is_closed:
            raise EOFError
        return False

    def _read(self, method: str) -> Reading[None]:
        yield from self._read_head()
        while self.status // 100 == 1:
            yield from self._read_head()
        if method != "HEAD" and self.status not in WITHOUT_BODY:
            yield from self._skip_body()

    def _read_head(self) -> Reading[None]:
        status = _STATUS_LINE.match((yield from self._read_line()))
        if not status:
            raise ValueError("no status line")
        self._is_old_http = status[1] == b"0"
        self.status = int(status[2])
        self.headers = {}
        for _header in range(MOST_HEADERS):
            line = yield from self._read_line()
            if not line.strip():
                return
            name, _colon, value = line.decode("latin-1").partition(":")
            self.headers.setdefault(name.lower(), value.strip())
        raise ValueError("too many headers")

    def _skip_body(self) -> Reading[None]:
        if "chunked" in self.headers.get("transfer-encoding", "").lower():
            while size := int((yield from self._read_line()).partition(b";")[0], 16):
                yield from self._skip(size)
                yield from self._read_line()
            # The next answer on a kept connection begins after the trailer.
            while not self.ends_connection and (yield from self._read_line()).strip():
                pass
        elif "content-length" in self.headers:
            yield from self._skip(int(self.headers["content-length"]))
        else:
            while not self._is_closed:
                self._pass(len(self._unread))
                yield

    def _read_line(self) -> Reading[bytes]:
        while (end := self._unread.find(b"\n", 0, LONGEST_LINE)) < 0:
            if len(self._unread) >= LONGEST_LINE:
                raise ValueError("a line is too long")
            yield
        line = bytes(self._unread[:end])
        del self._unread[: end + 1]
        return line

    def _skip(self, size: int) -> Reading[None]:
        while size > len(self._unread):
            size -= len(self._unread)
            self._pass(len(self._unread))
            yield
        self._pass(max(size, 0))

    def _pass(self, size: int) -> None:
        """Take so many unread bytes as a part of the body."""
        self.size += size
        if not self.has_wanted_text:
            text = self._tail + self._unread[:size]
            self.has_wanted_text = self._wanted in text
            self._tail = text[-len(self._wanted) :]
        del self._unread[:size]
