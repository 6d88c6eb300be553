# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Classic BPF programs, by which the kernel drops the packets that a socket does not want."""

from __future__ import annotations

import array
import socket
import struct
from collections.abc import Sequence
from typing import NamedTuple

SO_ATTACH_FILTER = 26
# The operations of linux/filter.h. The payload of an IPv4 packet starts where `FIND_PAYLOAD` has found it.
LOAD_WORD = 0x20
LOAD_BYTE = 0x30
FIND_PAYLOAD = 0xB1
LOAD_PAYLOAD_SHORT = 0x48
LOAD_PAYLOAD_BYTE = 0x50
JUMP_IF_EQUAL = 0x15
JUMP_IF_ANY_BIT = 0x45
RETURN = 0x06
# Offsets at which the kernel offers what it knows about a packet.
LINK_PROTOCOL = 0xFFFFF000
DIRECTION = 0xFFFFF004


class Instruction(NamedTuple):
    """A `sock_filter`. A jump skips `if_true` or `if_false` instructions."""

    operation: int
    value: int = 0
    if_true: int = 0
    if_false: int = 0


DROP = Instruction(RETURN, 0)


def drop_if(value: int) -> list[Instruction]:
    """Return the instructions that drop a packet if this value was loaded."""
    return [Instruction(JUMP_IF_EQUAL, value, if_false=1), DROP]


def drop_unless(value: int, test: int = JUMP_IF_EQUAL) -> list[Instruction]:
    """Return the instructions that drop a packet unless what was loaded passes a test."""
    return [Instruction(test, value, if_true=1), DROP]


def attach(target: socket.socket, program: Sequence[Instruction]) -> None:
    """Replace the filter of a socket; raises OSError."""
    code = array.array("B")
    for step in program:
        code.frombytes(struct.pack("HBBI", step.operation, step.if_true, step.if_false, step.value))
    address, _length = code.buffer_info()
    target.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", len(program), address))
