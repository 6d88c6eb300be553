# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Answer the DNS queries that the site's name server forwards (RFC 1035). Pure."""

from __future__ import annotations

import struct
from collections.abc import Callable
from ipaddress import IPv4Address

HEADER = struct.Struct("!HHHHHH")
TYPE_AND_CLASS_OF_ADDRESS = struct.pack("!HH", 1, 1)
# An authoritative answer without an error, from a server that recurses if it is asked to.
ANSWER_FLAGS = 0x8480
RECURSION_DESIRED = 0x0100
POINTER_TO_QUESTION = struct.pack("!H", 0xC000 | HEADER.size)
MAX_LABEL_BYTES = 63


def answer_query(query: bytes, address_of: Callable[[str], str]) -> bytes:
    """Return the answer to a query; nothing if it is malformed. A name's only record is its address."""
    labels = []
    place = HEADER.size
    while place < len(query) and 0 < query[place] <= MAX_LABEL_BYTES:
        end = place + 1 + query[place]
        labels.append(query[place + 1 : end].decode("ascii", "replace").lower())
        place = end
    question = query[HEADER.size : place + 5]
    if len(query) < place + 5 or query[place]:
        return b""
    records = []
    if question.endswith(TYPE_AND_CLASS_OF_ADDRESS):
        address = IPv4Address(address_of(".".join(labels))).packed
        never_cached = struct.pack("!IH", 0, len(address))
        records.append(POINTER_TO_QUESTION + TYPE_AND_CLASS_OF_ADDRESS + never_cached + address)
    number, flags, *_counts = HEADER.unpack_from(query)
    header = HEADER.pack(number, ANSWER_FLAGS | flags & RECURSION_DESIRED, 1, len(records), 0, 0)
    return b"".join([header, question, *records])
