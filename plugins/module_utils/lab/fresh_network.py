# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The kernel's defaults for the settings that a new network namespace copies from this machine.

Otherwise, a twin's hosts would forward packets on a controller with Docker, and not on one without.
The values are those of `ipv4_devconf` and `tcp_init` in Linux's net/ipv4.
"""

from __future__ import annotations

# Forwarding comes first, as a change of it also changes `accept_redirects`.
_OFF = (
    "forwarding", "accept_local", "arp_accept", "arp_announce", "arp_filter", "arp_ignore", "arp_notify",
    "bc_forwarding", "bootp_relay", "disable_policy", "disable_xfrm", "drop_gratuitous_arp",
    "drop_unicast_in_l2_multicast", "force_igmp_version", "ignore_routes_with_linkdown", "log_martians",
    "promote_secondaries", "proxy_arp", "proxy_arp_pvlan", "route_localnet", "rp_filter", "src_valid_mark",
)  # fmt: skip
_ON = ("accept_redirects", "arp_evict_nocarrier", "secure_redirects", "send_redirects", "shared_media")
_OTHERS = {
    "net.ipv4.conf.all.accept_source_route": "0",
    "net.ipv4.conf.default.accept_source_route": "1",
    "net.ipv4.tcp_rmem": "4096 131072 6291456",
    "net.ipv4.tcp_wmem": "4096 16384 4194304",
}
CONGESTION_CONTROL = ("sysctl", "--quiet", "--write", "net.ipv4.tcp_congestion_control=cubic")
"""This command fails if the machine does not offer Debian's default to a namespace."""


def reset_command() -> list[str]:
    """Return the command that gives a new namespace the defaults, before it gets its interfaces. Pure."""
    settings = {}
    for names, value in ((_OFF, "0"), (_ON, "1")):
        for name in names:
            settings.update({f"net.ipv4.conf.{place}.{name}": value for place in ("all", "default")})
    assignments = [f"{key}={value}" for key, value in {**settings, **_OTHERS}.items()]
    return ["sysctl", "--quiet", "--ignore", "--write", *assignments]
