# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Name a request of HTTP, Redis, PostgreSQL or MySQL from its first bytes. Pure.

A connection may have been open for long, so each request is recognised by its own framing.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Optional

from .names import LOGIN, MAX_LENGTH, principal
from .sql_names import MYSQL, POSTGRESQL, statement_names

MAX_STATEMENTS = 1000
"""The most prepared statements that are remembered for one connection."""
MAX_PATH_PARTS = 6
FULL_SEGMENT = 500
"""A message is taken to go on in the next segment only if this one has so many bytes."""

_HTTP = re.compile(rb"(GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS) (?:https?://[^/ ]*)?/([^ ?#]*)")
_INTERIM = re.compile(rb"HTTP/1\.[01] 10[023][^\r]*\r\n(?:[^\r]+\r\n)*\r\n")
_PREFIX = re.compile(r"api|rest|internal|v\d{1,2}")
_WORD = re.compile(r"_?[A-Za-z][a-z]{0,15}(?:[-_.A-Z][a-z]{2,15}){0,3}")
_ID = re.compile(r"\d+|[0-9a-f-]{32,36}")
_OPERATION = re.compile(r"_?(?:add|bulk|cancel|create|delete|get|list|login|put|range|search|txn|update)")
_REDIS = re.compile(rb"\*(\d{1,6})\r\n\$\d\d?\r\n([A-Za-z][A-Za-z._]{1,29})\r\n")
_REDIS_ARGUMENT = re.compile(rb"\$(\d{1,9})\r\n")
_PG_START = re.compile(rb"\0\0..(?:\0\x03\0.|\x04\xd2\x16[\x2f\x30])", re.S)
_PG_MESSAGE = re.compile(rb"([QPBEDCSHXp])(\0...)", re.S)
_PG_NOTICE = re.compile(rb"[NA](\0...)", re.S)
_MYSQL_QUERY = 0x03
_MYSQL_PING = 0x0E
_MYSQL_PREPARE = 0x16
_MYSQL_EXECUTE = 0x17
_MYSQL_UNANSWERED = (0x01, 0x18, 0x19)
"""Quit, send long data, and close a statement."""


def is_interim(reply: bytes) -> bool:
    """Return whether some bytes only precede a reply, as `100 Continue` and PostgreSQL's notices do."""
    at = 0
    while notice := _PG_NOTICE.match(reply, at):
        at += 1 + int.from_bytes(notice[1], "big")
    return at == len(reply) or bool(_INTERIM.fullmatch(reply))


def has_no_reply(request: bytes) -> bool:
    """Return whether some bytes are only messages that their server never answers."""
    return request == b"X\0\0\0\x04" or not _without_unanswered(request)


def _without_unanswered(request: bytes) -> bytes:
    """Return a request without the packets at its start that MySQL does not answer."""
    while 0 < (length := int.from_bytes(request[:4], "little")) <= len(request) - 4:
        if request[4] not in _MYSQL_UNANSWERED:
            break
        request = request[4 + length :]
    return request


class Namer:
    """Names the requests of one connection, and remembers the statements that it has seen prepared."""

    def __init__(self) -> None:
        self._prepared: dict[bytes, str] = {}
        self._awaits_id: Optional[str] = None
        """The statement that MySQL is preparing; its id comes with the reply."""

    def name(self, request: bytes) -> str:
        """Return the name of a request; empty if it is not understood."""
        return _http(request) or _redis(request) or self._mysql(request) or self._postgresql(request)

    def see_reply(self, reply: bytes) -> None:
        """Take the start of the reply to the last request."""
        if self._awaits_id is not None and reply[3:5] == b"\x01\x00":
            self._remember(reply[5:9], self._awaits_id)
        self._awaits_id = None

    def _remember(self, key: bytes, name: str) -> None:
        self._prepared[key] = name
        if len(self._prepared) > MAX_STATEMENTS:
            del self._prepared[next(iter(self._prepared))]

    def _mysql(self, request: bytes) -> str:
        request = _without_unanswered(request)
        length = int.from_bytes(request[:3], "little")
        body = request[4:]
        goes_on = len(request) >= FULL_SEGMENT and len(body) < length < 2**16
        if not body or not (length == len(body) or goes_on):
            return ""
        if request[3] == 1 and body[9:28] == bytes(19):
            return LOGIN
        if request[3] != 0:
            return ""
        if body[0] == _MYSQL_QUERY:
            return _sql(body[1:].removeprefix(b"\x00\x01"), MYSQL)  # MySQL 8 first says "no attributes"
        if body[0] == _MYSQL_PREPARE:
            self._awaits_id = _sql(body[1:], MYSQL)
            return _preparing(self._awaits_id)
        if body[0] == _MYSQL_EXECUTE:
            return self._prepared.get(body[1:5], "")
        return "PING" if body == bytes([_MYSQL_PING]) else ""

    def _postgresql(self, request: bytes) -> str:
        if _PG_START.match(request):
            return LOGIN
        executed = []
        only_prepared = ""
        for kind, body in _postgresql_messages(request):
            first, second, *_rest = (body + b"\0").split(b"\0", 2)
            if kind == b"p":
                return LOGIN
            if kind == b"Q":
                executed.append(_sql(first, POSTGRESQL))
            elif kind == b"P":
                name = _sql(second, POSTGRESQL)
                self._remember(first, name)
                only_prepared = _preparing(name)
            elif kind == b"B":
                executed.append(self._prepared.get(second, ""))
        return principal(executed) if executed else only_prepared


def _postgresql_messages(request: bytes) -> Iterator[tuple[bytes, bytes]]:
    at = 0
    while header := _PG_MESSAGE.match(request, at):
        at += 1 + int.from_bytes(header[2], "big")
        if at < header.end() or len(request) < min(at, FULL_SEGMENT):
            return
        yield header[1], request[header.end() : at]


def _sql(text: bytes, dialect: re.Pattern[str]) -> str:
    names = statement_names(text.decode(errors="replace"), dialect)
    return principal(["SET SESSION" if name == "SET" else name for name in names])  # Redis's SET writes


def _preparing(statement: str) -> str:
    return f"PREPARE {statement}"[:MAX_LENGTH].strip()


def _http(request: bytes) -> str:
    """Return the method and the path, with `*` for each part that may be a value."""
    line = _HTTP.match(request)
    if not line:
        return ""
    parts = []
    expects_word = True
    for part in line[2].decode(errors="replace").split("/")[:MAX_PATH_PARTS]:
        is_prefix = expects_word and bool(_PREFIX.fullmatch(part))
        is_word = expects_word and bool(_WORD.fullmatch(part))
        parts.append(part if is_prefix or is_word or not part or _OPERATION.fullmatch(part) else "*")
        expects_word = is_prefix or bool(_ID.fullmatch(part))
    return f"{line[1].decode()} /{'/'.join(parts)}"[:MAX_LENGTH]


def _redis(request: bytes) -> str:
    """Return the principal command. Keys are left out, as they often contain values."""
    commands = []
    at = 0
    while command := _REDIS.match(request, at):
        commands.append(command[2].decode().upper())
        at = command.end()
        for _ in range(int(command[1]) - 1):
            argument = _REDIS_ARGUMENT.match(request, at)
            if not argument:
                break
            at = argument.end() + int(argument[1]) + len(b"\r\n")
    return principal([name for name in commands if name != "EXEC"] or commands)
