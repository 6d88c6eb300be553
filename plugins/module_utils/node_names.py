# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Forms of a node's name for places that allow less than an inventory does.

A node may be called `Web-1.Example.com` or `10.0.0.12`. Folders, records and reports use that name.
"""

from __future__ import annotations

import hashlib
import ipaddress
import re

_PLAIN = re.compile(r"[a-z]([a-z0-9-]{0,29}[a-z0-9])?")
MAX_HOST_NAME = 63


def node_label(name: str) -> str:
    """Return at most 31 lower-case letters, digits and hyphens that stand for a node in other names.

    Machines, units, control groups and the ids of faults use it. A name of that form is its own label. Any
    other ends in a hash, so that `db.a` and `db_a` differ.
    """
    if _PLAIN.fullmatch(name):
        return name
    readable = re.sub(r"[^a-z0-9]+", "-", name.lower())[:22].strip("-") or "node"
    return f"{readable}-{hashlib.sha256(name.encode()).hexdigest()[:8]}"


def is_address(name: str) -> bool:
    """Return whether a name is an IPv4 address."""
    try:
        ipaddress.IPv4Address(name)
    except ValueError:
        return False
    return True


def kernel_host_name(name: str) -> str:
    """Return what `hostname` prints on a node: the first part of its name, or a name for its address."""
    if is_address(name):
        return "host-" + name.replace(".", "-")
    first_part = name.partition(".")[0].replace("_", "-")
    return first_part[:MAX_HOST_NAME].strip("-") or node_label(name)
