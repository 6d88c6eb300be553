# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which of the places that monitors send to are in a twin, and which have a stand-in. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass
from ipaddress import ip_address

from ...cluster.site import Site
from ..stand_in_server.messages import is_host_name
from ..stand_in_server.settings import ENCRYPTED_MAIL_PORT, MAIL_PORTS, WEB_PORTS, is_among
from .alertmanager import Destination


@dataclass(frozen=True)
class Reach:
    """A twin's `site`, with the names for which it has `ordered` certificates."""

    site: Site
    ordered: Collection[str] = ()

    def is_inside(self, host: str) -> bool:
        """Return whether a name or an address is the twin's own, as is a container's name without a dot."""
        try:
            address = ip_address(host)
        except ValueError:
            names = {word.lower() for line in self.site.host_lines() for word in line.split()}
            return host in names or is_among(host, self.ordered) or (bool(host) and "." not in host)
        if address.is_loopback or address.is_unspecified or address in self.site.twin.floating_addresses:
            return True
        return any(address == own.ip for one in self.site.hosts.values() for own in one.interfaces.values())

    def has_stand_in(self, destination: Destination) -> bool:
        """Return whether a stand-in would get the messages to a place."""
        ports = (ENCRYPTED_MAIL_PORT, *MAIL_PORTS) if destination.is_mail else WEB_PORTS
        return destination.port in ports and is_among(
            destination.host, self.site.twin.stand_ins.notifications
        )

    def lacking(self, hosts: Iterable[str]) -> list[str]:
        """Return those of some names that could have a stand-in, but have none."""
        taken = [*self.site.twin.stand_ins.notifications, *self.site.twin.open_hosts.values()]
        names = dict.fromkeys(filter(is_host_name, hosts))
        return [name for name in names if not (self.is_inside(name) or is_among(name, taken))]
