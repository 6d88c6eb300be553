# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tell apt on a twin's host to go around a proxy that is not part of the twin.

The controller's proxy and a company's are out of reach, and the site's router stands in for them. A proxy
that the playbooks have set up is used, as their firewall may allow no other way. This file runs by itself.
"""

from __future__ import annotations

import socket
import subprocess
import sys
from urllib.parse import urlsplit

CONNECT_S = 2.0
DEFAULT_PORTS = {"http": 80, "https": 443, "socks5h": 1080}


def configured_proxy(scheme: str) -> str:
    """Return apt's setting for the URLs of a scheme. That of http also holds for https."""
    for name in (scheme, "http"):
        command = ["apt-config", "dump", "--format=%v%n", f"Acquire::{name}::Proxy"]
        lines = subprocess.run(command, capture_output=True, text=True, check=False).stdout.splitlines()
        if lines and lines[0]:
            return lines[0]
    return ""


def accepts_connections(proxy: str) -> bool:
    """Return whether a text is the URL of a server that listens on this host or in its networks."""
    try:
        url = urlsplit(proxy)
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_DONTROUTE, 1)  # the router answers for any address
            probe.settimeout(CONNECT_S)
            probe.connect((url.hostname or "", url.port or DEFAULT_PORTS[url.scheme]))
    except (KeyError, OSError, ValueError):
        return False
    return True


if __name__ == "__main__" and not accepts_connections(configured_proxy(urlsplit(sys.argv[1]).scheme)):
    sys.stdout.write("DIRECT\n")
