# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the public addresses that a cloud translates, so that no interface of the host has them. Pure."""

from __future__ import annotations

import re
from ipaddress import IPv4Address, IPv4Network

from .hosts import Host

# Python's `is_private` also covers the networks for documentation, which stand for public ones.
PRIVATE_NETWORKS = tuple(map(IPv4Network, ("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10")))
_SIGNS_OF_TRANSLATION = {
    "EC2": (r"(instance_id|ec2_id)$", r"i-[0-9a-f]{8,17}$"),
    "Azure": (r"(^|_)id$", r"/subscriptions/"),
    "Google Cloud": (r"natIP$", r"\d"),
    "Oracle Cloud": (r"(^|_)id$", r"ocid1\.instance\."),
    "OpenStack": (r"OS-EXT-IPS:type$", r"floating$"),
}
"""For each cloud that translates addresses, the name and value of a variable from its inventory plugin."""


def is_private(address: IPv4Address) -> bool:
    """Return whether an address is one for private networks."""
    return any(address in network for network in PRIVATE_NETWORKS)


def translates_public_addresses(host: Host) -> bool:
    """Return whether a host is known to run in such a cloud. Others put the public address on eth0."""
    for name, value in _SIGNS_OF_TRANSLATION.values():
        if any(re.match(value, text) for _path, text in host.variables.leaves(re.compile(name))):
            return True
    return False
