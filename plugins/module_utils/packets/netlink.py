# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Netlink messages for netfilter: binding to a queue, verdicts, tables, and rules that nft cannot express."""

from __future__ import annotations

import errno
import os
import socket
import struct
from collections.abc import Iterable, Iterator, Mapping

NETLINK_NETFILTER = 12
_REQUEST, _ACK, _CREATE, _APPEND = 0x1, 0x4, 0x400, 0x800
_DUMP, _DUMP_DISTURBED = 0x300, 0x10
_ERROR, _DONE = 2, 3
_NESTED = 0x8000
# Subsystems and their messages.
_QUEUE, _NFTABLES, _COMPAT = 3 << 8, 10 << 8, 11 << 8
PACKET, _VERDICT, _CONFIG = _QUEUE | 0, _QUEUE | 1, _QUEUE | 2
_GET_TABLE, _NEW_RULE, _BATCH_BEGIN, _BATCH_END = _NFTABLES | 1, _NFTABLES | 6, 0x10, 0x11
_AF_INET = socket.AF_INET
# Verdicts.
DROP, ACCEPT = 0, 1
_TO_QUEUE = 3
# Attributes of a queued packet.
PACKET_HEADER, OUT_DEVICE, PAYLOAD = 1, 6, 10
_BYPASS = 1


def attribute(kind: int, value: bytes) -> bytes:
    """Return one attribute, padded."""
    return struct.pack("=HH", 4 + len(value), kind) + value + b"\0" * (-len(value) % 4)


def nested(kind: int, parts: Iterable[bytes]) -> bytes:
    """Return an attribute that contains other attributes."""
    return attribute(kind | _NESTED, b"".join(parts))


def text(kind: int, value: str) -> bytes:
    """Return an attribute that contains a string."""
    return attribute(kind, value.encode() + b"\0")


def message(kind: int, flags: int, body: bytes, family: int = 0, resource: int = 0) -> bytes:
    """Return one message with netfilter's header."""
    header = struct.pack("=BBH", family, 0, socket.htons(resource))
    return struct.pack("=IHHII", 20 + len(body), kind, flags, 1, 0) + header + body


def verdict(queue: int, packet_id: int, what: int, payload: bytes = b"") -> bytes:
    """Return the message that accepts or drops a packet; `payload` replaces its content."""
    body = attribute(2, struct.pack("!II", what, packet_id))
    if payload:
        body += attribute(PAYLOAD, payload)
    return message(_VERDICT, _REQUEST, body, resource=queue)


def to_queue(queue: int) -> int:
    """Return the verdict that sends a packet to a queue, from its present place among the chains."""
    return queue << 16 | _TO_QUEUE


def attributes(body: bytes) -> dict[int, bytes]:
    """Read the attributes of a message."""
    attributes, at = {}, 0
    while at + 4 <= len(body):
        length, kind = struct.unpack_from("=HH", body, at)
        if length < 4:
            break
        attributes[kind & 0x3FFF] = body[at + 4 : at + length]
        at += (length + 3) & ~3
    return attributes


def open_socket() -> socket.socket:
    """Return a socket to netfilter; using it requires CAP_NET_ADMIN."""
    opened = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)
    opened.bind((0, 0))
    return opened


def ask(connection: socket.socket, messages: bytes) -> None:
    """Send messages and wait for the kernel's answer; raises OSError if it refuses."""
    connection.send(messages)
    list(answers_in(connection.recv(65536)))


def answers_in(data: bytes) -> Iterator[tuple[int, bytes]]:
    """Yield the type and the attributes of each message; raises OSError for one that reports an error."""
    at = 0
    while at + 20 <= len(data):
        length, kind, flags = struct.unpack_from("=IHH", data, at)
        error = -struct.unpack_from("=i", data, at + 16)[0] if kind in (_ERROR, _DONE) else 0
        if error := error or (errno.EAGAIN if flags & _DUMP_DISTURBED else 0):
            raise OSError(error, os.strerror(error))
        yield kind, data[at + 20 : at + length]
        at += (length + 3) & ~3


def table_names(family: int) -> list[str]:
    """Return the names of a family's nftables tables; raises OSError, also if they change meanwhile."""
    names: list[str] = []
    with open_socket() as connection:
        connection.settimeout(1)
        connection.send(message(_GET_TABLE, _REQUEST | _DUMP, b"", family))
        while True:
            for kind, body in answers_in(connection.recv(65536)):
                if kind == _DONE:
                    return names
                names.append(attributes(body)[1].rstrip(b"\0").decode(errors="replace"))


def bind_queue(connection: socket.socket, queue: int, copy_bytes: int, limit: int) -> None:
    """Bind to a queue to receive its packets; raises OSError, also if another process is bound to it."""
    command = attribute(1, struct.pack("!BBH", 1, 0, _AF_INET))
    ask(connection, message(_CONFIG, _REQUEST | _ACK, command, resource=queue))
    params = attribute(2, struct.pack("!IB", copy_bytes, 2 if copy_bytes else 1))
    length = attribute(3, struct.pack("!I", limit))
    ask(connection, message(_CONFIG, _REQUEST | _ACK, params + length, resource=queue))


def expression(name: str, parts: Iterable[bytes]) -> bytes:
    """Return one expression of an nftables rule."""
    return nested(1, [text(1, name), nested(2, parts)])


def rules(family: int, table: str, expressions: Mapping[str, Iterable[bytes]]) -> bytes:
    """Return the batch that appends one rule to each chain, given the rule's expressions by chain.

    Only the last rule is acknowledged, so the kernel's first answer is an error if there was any.
    """
    batch = message(_BATCH_BEGIN, _REQUEST, b"", resource=_NFTABLES >> 8)
    for number, (chain, parts) in enumerate(expressions.items(), 1):
        flags = _REQUEST | _CREATE | _APPEND | (_ACK if number == len(expressions) else 0)
        batch += message(_NEW_RULE, flags, text(1, table) + text(2, chain) + nested(4, parts), family)
    return batch + message(_BATCH_END, _REQUEST, b"", resource=_NFTABLES >> 8)


def queue_rule(table: str, chain: str, queue: int, family: int = _AF_INET) -> bytes:
    """Return the batch that adds `-j NFQUEUE --queue-num QUEUE --queue-bypass` to a chain.

    For kernels whose nftables has no `queue` statement but accepts the xtables target.
    """
    target = [
        attribute(1, b"NFQUEUE\0"),
        attribute(2, struct.pack("!I", 3)),
        attribute(3, struct.pack("=HHHH", queue, 1, _BYPASS, 0)),
    ]
    return rules(family, table, {chain: [expression("target", target)]})


def add_queue_rule(table: str, chain: str, queue: int, family: int = _AF_INET) -> None:
    """Add a rule that sends a chain's packets to a queue; raises OSError."""
    with open_socket() as connection:
        ask(connection, queue_rule(table, chain, queue, family))


def knows_queue_target() -> bool:
    """Whether nftables accepts the NFQUEUE target of xtables; changes nothing."""
    body = (
        attribute(1, b"NFQUEUE\0") + attribute(2, struct.pack("!I", 3)) + attribute(3, struct.pack("!I", 1))
    )
    with open_socket() as connection:
        connection.settimeout(1)
        try:
            ask(connection, message(_COMPAT, _REQUEST, body, family=_AF_INET))
        except OSError:
            return False
    return True
