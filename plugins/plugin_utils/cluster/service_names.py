# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The lines of /etc/hosts by which hosts and containers find the services. Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..images.containers import Member

Members = Mapping[str, Member]
Addresses = Mapping[str, str]


def name_vars(host: str, members: Members, addresses: Addresses) -> dict[str, Any]:
    """Return the variables with the names that a host must know, and its container if it has one."""
    lines = [" ".join([addresses[node], node, *each.aliases]) for node, each in members.items()]
    numbered = [
        " ".join([addresses[node], *each.numbered]) for node, each in members.items() if each.numbered
    ]
    shared = {"testbed_host_lines": lines, "testbed_stale_host_line": _stale_line(members, addresses)}
    if host not in members:
        return {**shared, "testbed_host_lines": [*lines, *numbered]}
    member = members[host]
    full_name = ".".join(filter(None, [member.hostname or host, member.domain]))
    names = {
        "own": " ".join(dict.fromkeys([addresses[host], full_name, member.hostname or host])),
        "replacing": [
            *(f"{addresses[node]} {name}" for name, node in member.links if node in addresses),
            *(f"{address} {name}" for name, address in member.extra_hosts),
        ],
        "more": numbered,
    }
    return {**shared, "testbed_container_names": names}


def _stale_line(members: Members, addresses: Addresses) -> str:
    """Return the pattern of a line that gives a service's name the address of a node that has gone."""
    current = "|".join(re.escape(f"{addresses[node]} {node}") for node in members)
    names = sorted({name for node, each in members.items() for name in (node, *each.aliases)})
    return rf"^(?!127\.|({current})$)[\d.]+ ({'|'.join(map(re.escape, names))})$"
