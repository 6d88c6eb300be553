# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The hosts in the URL of a database or a broker, also as JDBC, Go and libpq write them. Pure."""

from __future__ import annotations

import re
from typing import NamedTuple

from .url_request import HOST

MAX_HOSTS = 16
_COMMA_OUTSIDE_PARENTHESES = re.compile(r",(?![^()]*\))")
_OF_GO = re.compile(r"tcp4?\((?P<address>[^()]*)\)")
_OF_JDBC = re.compile(r"(?:address=)?(?:\([^()]*\)\s*)+", re.IGNORECASE)
_ROLES = {"": "", "master": "primary", "primary": "primary", "source": "primary"}
_ROLES |= {"slave": "replica", "replica": "replica"}


class Host(NamedTuple):
    """A server. JDBC may give it the `role` of a `primary` or a `replica`."""

    name: str
    port: int
    role: str = ""


def parse_hosts(text: str, usual_port: int) -> list[Host]:
    """Return the hosts of a URL; none if any is not valid."""
    if text.startswith("[") and text.endswith("]"):  # JDBC's list of hosts that share a login
        text = text[1:-1]
    hosts = []
    for entry in _COMMA_OUTSIDE_PARENTHESES.split(text):
        host = _parse_host(entry.strip(), usual_port)
        if host is None:
            return []
        hosts.append(host)
    return hosts if len(hosts) <= MAX_HOSTS else []


def hosts_of_libpq(names: str, ports: str, usual_port: int) -> list[Host]:
    """Return the hosts of the parameters `host` and `port`: with one port for all, or one for each."""
    name_list = names.split(",")
    port_list = ports.split(",")
    if len(port_list) == 1:
        port_list *= len(name_list)
    if len(port_list) != len(name_list):
        return []
    entries = [f"{name}:{port or usual_port}" for name, port in zip(name_list, port_list, strict=True)]
    return parse_hosts(",".join(entries), usual_port)


def writable_hosts(hosts: list[Host], is_replication: bool) -> list[Host]:
    """Return the hosts to which a JDBC driver sends writes."""
    writable = []
    for place, host in enumerate(hosts):
        # Under `replication:`, a host without a role is the primary only in first place.
        is_replica_by_place = is_replication and place > 0 and not host.role
        if host.role != "replica" and not is_replica_by_place:
            writable.append(host)
    return writable


def _parse_host(entry: str, usual_port: int) -> Host | None:
    if _OF_JDBC.fullmatch(entry):
        return _parse_properties(entry, usual_port)
    if of_go := _OF_GO.fullmatch(entry):
        entry = of_go["address"]
    name, colon, port = entry.partition(":")
    return _valid_host(name, port if colon else str(usual_port))


def _parse_properties(entry: str, usual_port: int) -> Host | None:
    """Return the host of `address=(host=db)(port=3306)` or `(host=db,port=3306)`."""
    properties = {}
    for pair in re.findall(r"[^(),]+", entry[entry.index("(") :].replace(" ", "")):
        key, _equals, value = pair.partition("=")
        properties[key.lower()] = value
    name = properties.pop("host", "")
    port = properties.pop("port", str(usual_port))
    role = _ROLES.get(properties.pop("type", "").lower())
    # Any other property, such as a login or a TLS mode, would hold for this host alone.
    if role is None or properties not in ({}, {"protocol": "tcp"}):
        return None
    return _valid_host(name, port, role)


def _valid_host(name: str, port: str, role: str = "") -> Host | None:
    if HOST.fullmatch(name) and re.fullmatch(r"[0-9]{1,5}", port) and 0 < int(port) < 2**16:
        return Host(name, int(port), role)
    return None
