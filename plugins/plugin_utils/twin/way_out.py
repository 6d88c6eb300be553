# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Set up a twin's proxy from this machine's own sources and proxies."""

from __future__ import annotations

import contextlib
import re
import socket
import urllib.request
from collections.abc import Callable
from pathlib import Path

from ...module_utils.lab import apt_sources as own_sources
from ...module_utils.lab.command import LabError, run
from ..cluster.twin_hosts import TwinLab
from .downloads import DEFAULT_SOURCES, AptSource, DownloadRules, apt_sources
from .inventory import SiteInventory
from .proxy import Proxy
from .seal import Seal
from .serving import Handler

CACHE = "images/packages"


def open_proxy(
    seal: Seal, lab: TwinLab, inventory: SiteInventory, on_blocked: Callable[[str], None]
) -> dict[socket.socket, Handler]:
    """Return the sockets of the proxy on the site's router, each with its handler."""
    proxy = proxy_of(lab, inventory, seal.lab.state_dir, on_blocked)
    return {seal.listen("0.0.0.0", port): proxy.handle for port in proxy.rules.ports}


def proxy_of(
    lab: TwinLab, inventory: SiteInventory, state_dir: Path, on_blocked: Callable[[str], None]
) -> Proxy:
    """Return the proxy with a twin's rules."""
    targets = [
        inventory.variables.get(name, {}).get(variable, name)
        for name in inventory.hosts
        for variable in ("ansible_host", "ansible_ssh_host")
    ]
    original_names = {str(name).lower() for name in (*inventory.hosts, *targets)}
    rules = DownloadRules(_sources(lab), lab.site.twin.downloads, original_names, lab.site.networks)
    return Proxy(rules, state_dir / CACHE, _upstream_proxies(), on_blocked)


def _sources(lab: TwinLab) -> list[AptSource]:
    """Return the archives that the nodes' images name: this machine's, and those of `image.sources`."""
    texts = list(own_sources.for_suite(lab.cluster.image.release).values())
    for name in own_sources.mirror_lists("\n".join(texts)):
        with contextlib.suppress(OSError):
            texts.append(Path("/", name).read_text(encoding="utf-8"))
    images = lab.cluster.images.values()
    return apt_sources([*(texts or [DEFAULT_SOURCES]), *(line for image in images for line in image.sources)])


def _upstream_proxies() -> dict[str, str]:
    """Return the proxies of this machine by scheme: apt's, or else those of the environment."""
    try:
        settings = run(["apt-config", "dump", "Acquire"])
    except LabError:
        settings = ""
    of_apt = re.findall(r'^Acquire::(https?)::Proxy "(http.+)";$', settings, re.MULTILINE | re.IGNORECASE)
    return {**urllib.request.getproxies(), **dict(of_apt)}
