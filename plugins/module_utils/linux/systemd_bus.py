# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The little of D-Bus that it takes to read units' properties from systemd's private socket.

`systemctl show` sends the same request to the same socket, but starting it costs far more than the answer.
"""

from __future__ import annotations

import os
import re
import socket
import struct
import sys
from collections.abc import Sequence
from typing import Any, BinaryIO, Optional

SOCKET = "/run/systemd/private"
TIMEOUT_S = 5.0
NATIVE_ORDER = b"l" if sys.byteorder == "little" else b"B"
# A message's byte order, type, flags, version, the length of its body, its serial, the length of its fields.
HEADER = struct.Struct("=cBBBIII")
METHOD_CALL = 1
METHOD_RETURN = 2
SIGNAL = 4
# The codes of a header's fields.
PATH = 1
INTERFACE = 2
MEMBER = 3
SIGNATURE = 8


def login() -> bytes:
    """Return the first bytes of a client; systemd answers with a line that starts with OK."""
    return f"\0AUTH EXTERNAL {str(os.geteuid()).encode().hex()}\r\nBEGIN\r\n".encode()


def all_properties(units: Sequence[str]) -> list[bytes]:
    """Return a message with all properties of each unit; raises OSError or struct.error."""
    with socket.socket(socket.AF_UNIX) as connection, connection.makefile("rb") as stream:
        connection.settimeout(TIMEOUT_S)
        connection.connect(SOCKET)
        connection.sendall(login())
        if not stream.readline().startswith(b"OK "):
            raise OSError("systemd has refused the login")
        connection.sendall(b"".join(get_all(unit, serial) for serial, unit in enumerate(units, 1)))
        return [read_reply(stream) for _unit in units]


def get_all(unit: str, serial: int) -> bytes:
    """Return the call for the properties of all interfaces of a unit. Pure."""
    label = re.sub(rb"^[0-9]|[^A-Za-z0-9]", lambda match: b"_%02x" % match[0][0], unit.encode())
    fields = b""
    for code, signature, content in (
        (PATH, b"o", _string(b"/org/freedesktop/systemd1/unit/" + label)),
        (INTERFACE, b"s", _string(b"org.freedesktop.DBus.Properties")),
        (MEMBER, b"s", _string(b"GetAll")),
        (SIGNATURE, b"g", b"\x01s\0"),
    ):
        fields = _padded(fields) + bytes([code, 1]) + signature + b"\0" + content
    body = _string(b"")
    return (
        HEADER.pack(NATIVE_ORDER, METHOD_CALL, 0, 1, len(body), serial, len(fields)) + _padded(fields) + body
    )


def read_reply(stream: BinaryIO) -> bytes:
    """Return the next message that is no signal; raises OSError or struct.error unless it is a result."""
    while True:
        header = stream.read(HEADER.size)
        order, kind, *_rest = HEADER.unpack(header)
        if order != NATIVE_ORDER or kind not in (METHOD_RETURN, SIGNAL):
            raise OSError("systemd has sent no result")
        rest = stream.read(bytes_after(header))
        if len(rest) < bytes_after(header):
            raise OSError("systemd has closed the connection")
        if kind == METHOD_RETURN:
            return header + rest


def bytes_after(header: bytes) -> int:
    """Return the length of the rest of a message. Pure."""
    *_start, body_bytes, _serial, fields_bytes = HEADER.unpack(header)
    return _aligned(fields_bytes, 8) + int(body_bytes)


def value(message: bytes, name: str, signature: str, layout: str) -> Optional[tuple[Any, ...]]:
    """Return a property as `struct` reads it by a layout, or None; raises struct.error. Pure."""
    offset = _find(message, name, signature)
    if offset is None:
        return None
    alignment = 8 if signature.startswith("(") else struct.calcsize(f"={layout[0]}")
    return struct.unpack_from(f"={layout}", message, _aligned(offset, alignment))


def content(message: bytes, name: str, signature: str = "s") -> bytes:
    """Return a property that is a string or an array of bytes; raises struct.error if it is missing. Pure."""
    offset = _find(message, name, signature)
    if offset is None:
        raise struct.error(f"there is no {name}")
    offset = _aligned(offset, 4)
    (length,) = struct.unpack_from("=I", message, offset)
    return message[offset + 4 : offset + 4 + length]


def strings(message: bytes, name: str) -> tuple[str, ...]:
    """Return a property that is an array of strings; none if it is missing. Raises struct.error. Pure."""
    rest = b"" if _find(message, name, "as") is None else content(message, name, "as")
    found = []
    while rest:
        (length,) = struct.unpack_from("=I", rest)
        found.append(rest[4 : 4 + length].decode(errors="replace"))
        rest = rest[_aligned(4 + length + 1, 4) :]
    return tuple(found)


def _find(message: bytes, name: str, signature: str) -> Optional[int]:
    """Return where a property's key ends. A server's status text cannot forge one: it has no zero bytes."""
    key = _string(name.encode()) + f"{chr(len(signature))}{signature}\0".encode()
    start = message.find(key)
    return None if start < 0 else start + len(key)


def _string(text: bytes) -> bytes:
    return struct.pack("=I", len(text)) + text + b"\0"


def _padded(data: bytes) -> bytes:
    return data.ljust(_aligned(len(data), 8), b"\0")


def _aligned(offset: int, size: int) -> int:
    return offset + -offset % size
