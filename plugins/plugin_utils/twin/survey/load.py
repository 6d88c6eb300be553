# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Guess a load for a site from its web servers and balancers. Pure."""

from __future__ import annotations

import re
from collections.abc import Sequence
from ipaddress import IPv4Address

from .hosts import Host
from .layout import Layout

# Those that stand in front of the others come first.
WEB_SERVERS = ("haproxy", "traefik", "varnish", "caddy", "nginx", "apache2", "lighttpd")
WEB_PORTS = (443, 80)  # beside 443, port 80 often only redirects
OTHER_WEB_PORTS = (8080, 8000)
INSTALLING_MODULES = ("apt", "package", "service", "systemd", "systemd_service")
_LISTENING = re.compile(r"^[ \t]*(?:bind|listen)[ \t]+(.+)$", re.MULTILINE | re.IGNORECASE)
_STATISTICS = re.compile(r"\bstats[ \t]+(enable|uri)\b")
_PORT = re.compile(r"(?:^|:)(\d{2,5})(?![\d.])")


def guess_load(hosts: Sequence[Host], layout: Layout) -> tuple[str, Host] | None:
    """Return a request to the site's front, and a host that serves it; None if it has no web server."""
    software = {host: _software(host) for host in hosts}
    for server in WEB_SERVERS:
        for host in hosts:
            if server in software[host] and (port := _web_port(host)):
                has_floating = layout.floating and software[host] & {"keepalived", "pacemaker"}
                addresses = layout.floating if has_floating else list(layout.interfaces[host.name].values())
                return _request(addresses[0], port), host
    return None


def _software(host: Host) -> set[str]:
    tasks = (task for task in host.tasks if task.module in INSTALLING_MODULES)
    names = " ".join(host.words_in(task, "name", "pkg", "package") for task in tasks)
    return set(re.findall(r"[a-z][a-z0-9]+", names))


def _web_port(host: Host) -> int | None:
    """Return the usual web port on which a host listens; a package's default is 80."""
    lines = (host.variables.render(line) for text in host.texts.values() for line in _LISTENING.findall(text))
    ports = {int(port) for line in lines for port in _PORT.findall(line)}
    if not ports:
        return 80
    # A page of statistics answers while the site is down, so a load on it would pass every run.
    has_statistics = any(map(_STATISTICS.search, host.texts.values()))
    allowed = WEB_PORTS if has_statistics else (*WEB_PORTS, *OTHER_WEB_PORTS)
    return next((port for port in allowed if port in ports), None)


def _request(address: IPv4Address, port: int) -> str:
    if port == 443:
        return f"https://{address}/"
    return f"http://{address}{'' if port == 80 else f':{port}'}/"
