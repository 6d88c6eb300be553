# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What one host reports after watching its sockets (`module_utils/agent/site_look.py`)."""

from __future__ import annotations

from typing import Annotated, TypeVar

from pydantic import BaseModel, Field

from ...module_utils.packets.flow_counters import MAX_FLOWS
from ..records.site_map import Figure, PortRange, Text, UnitPrograms

Item = TypeVar("Item")
Bounded = Annotated[list[Item], Field(max_length=MAX_FLOWS)]


class Listening(BaseModel):
    """A listener of the host, on one `address` or else on all."""

    unit: Text
    program: Text
    port: Text
    address: Text = ""
    is_local: bool = False
    is_named: bool = False
    parent: Text = ""


class Outgoing(BaseModel):
    """Calls of one of the host's programs, which may be unknown. A Unix socket has no `address`."""

    unit: Text = ""
    program: Text = ""
    address: Text = ""
    port: Text
    count: Figure = 0.0


class Incoming(BaseModel):
    """Calls from the address `source` to one of the host's addresses."""

    source: Text
    address: Text
    port: Text
    count: Figure = 0.0


class Look(BaseModel):
    """One host's sockets. `dialed` and `accepted` are the connections that have lasted throughout."""

    seconds: Figure = 0.0
    requests: Figure = 0.0
    """How many requests of the load this host has sent with success."""
    addresses: Bounded[Text] = []
    announced: Bounded[Text] = []
    """Those of the `addresses` for which it answers on the network."""
    port_range: PortRange | None = None
    running: Bounded[Text] = []
    abandoned: Bounded[Text] = []
    programs: Annotated[dict[Text, UnitPrograms], Field(max_length=MAX_FLOWS)] = {}
    listeners: Bounded[Listening] = []
    dialed: Bounded[Outgoing] = []
    accepted: Bounded[Incoming] = []
    sent: Bounded[Outgoing] = []
    received: Bounded[Incoming] = []
    forwarded: Bounded[Incoming] = []
    """The calls of other hosts that its kernel has passed on, as they have left it."""
    local_calls: Bounded[Outgoing] = []
