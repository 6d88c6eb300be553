# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the names that the web servers of a running host answer to. The host is not trusted. Pure."""

from __future__ import annotations

import re
import shlex
from collections.abc import Collection

from ...module_utils.agent.port_probes import MAX_NAMES, names_in

SETTINGS = {
    "nginx": ("nginx/nginx.conf", "nginx/conf.d/*.conf", "nginx/sites-enabled"),
    "apache2": ("apache2/sites-enabled",),
    "httpd": ("httpd/conf/httpd.conf", "httpd/conf.d/*.conf", "httpd/sites-enabled"),
    "haproxy": ("haproxy/haproxy.cfg", "haproxy/conf.d"),
    "caddy": ("caddy/Caddyfile",),
}
"""For each service, the settings that it reads, from /etc."""
# The directives of nginx and Apache, a rule of HAProxy, and the address before a block of Caddy.
_NAMING = (
    r"^[^#]*\b(server_name|ServerName|ServerAlias)[[:space:]]|^[^#]*hdr[a-z_]*\(host\)"
    r"|^[a-z0-9:/-]+\.[^#]*\{"
)


def search_command(folder: str = "/etc") -> str:
    """Return a shell command that prints the lines of the settings that name a site. It always succeeds."""
    searches = [
        f"grep -RhiE {shlex.quote(_NAMING)} {' '.join(paths)} | head -n 50 | sed 's/^/site of {service}: /'"
        for service, paths in SETTINGS.items()
    ]
    return f"(cd {shlex.quote(folder)} || exit 0; {'; '.join(searches)}) 2>/dev/null"


def read_names(output: str, services: Collection[str]) -> list[str]:
    """Return the names in the output of `search_command` that belong to some running services."""
    names: list[str] = []
    for service, line in re.findall(r"^site of (\w+): (.{0,500})", output, re.MULTILINE):
        if service in services:
            names += names_in("host " + re.sub(r"\bhttps?://(?=[^;]*\{)", "", line))  # Caddy allows a scheme
    return list(dict.fromkeys(names))[:MAX_NAMES]
