# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn the root of a user's image into that of a server. Every function raises LabError or OSError."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path

from ....module_utils.lab.command import LabError
from ....module_utils.lab.image import MASKED_UNITS, RESOLVER_UNIT, Recipe, customise
from ....module_utils.lab.image_layer import INSTALL_S, START_POLICY, UNITS, Layer
from ....module_utils.lab.root_files import path_below, vacate_below, write_below
from ....module_utils.lab.site_node import APT_SETTINGS
from ....module_utils.linux.dpkg import package_name

NO_PROXY = 'Acquire::http::Proxy "DIRECT";\nAcquire::https::Proxy "DIRECT";\n'
# Images for Docker start no service, keep no lists or manuals, and do not sync what they install.
CONTAINER_HABITS = (
    ".dockerenv", START_POLICY, "etc/apt/apt.conf.d/docker-*", "etc/dpkg/dpkg.cfg.d/docker*",
    "etc/dpkg/dpkg.cfg.d/excludes", "run/systemd/container",
)  # fmt: skip
REFUSAL = re.compile(r"not in twin\.downloads|access was denied|TLS fatal alert", re.IGNORECASE)
"""How apt reports that the proxy has refused a request, over HTTP and over TLS."""
SSH_UNITS = ("ssh.service", "sshd.service")
NEW_SUDO = "sudo-rs"
DNF_TIMER = "dnf-makecache.timer"
"""Like apt's timers, it would only ask for repositories that are closed."""


def complete_with_apt(layer: Layer, packages: Sequence[str]) -> None:
    """Build the base: the image without its habits, and with those `packages` that its archives have."""
    with layer.mounted() as root:
        for pattern in CONTAINER_HABITS:
            folder, _slash, name = pattern.rpartition("/")
            for path in path_below(root, folder).glob(name):
                vacate_below(root, f"{folder}/{path.name}")
        write_below(root, APT_SETTINGS, NO_PROXY)
        _update(layer)
        layer.install(_available(layer, packages))
        layer.remove_downloads()
        _finish_base(root)


def add_with_apt(layer: Layer, wanted: Recipe, of_testbed: Sequence[str]) -> None:
    """Build the layer on such a base. Of the packages `of_testbed`, a distribution may lack some."""
    files = wanted.get("files", {})
    with layer.mounted():
        layer.add_sources(wanted.get("sources", ()), files)
        _update(layer)
        lacking = set(of_testbed) - set(_available(layer, of_testbed))
        default_sudo = _default_sudo(layer)
    packages = [package for package in wanted["packages"] if package not in lacking]
    layer.install_all([*packages, *default_sudo], wanted.get("enabling", ()), files)


def take_as_it_is(layer: Layer, wanted: Recipe) -> None:
    """Build the only layer of an image without apt: a node's settings, and the user's files."""
    with layer.mounted() as root:
        vacate_below(root, ".dockerenv")
        layer.copy_files(wanted.get("files", {}))
        _finish_base(root)


def _update(layer: Layer) -> None:
    """Fetch the lists of the open archives. Any other failure than the proxy's refusal is an error."""
    output = layer.run("sh", "-c", "LC_ALL=C apt-get -q update 2>&1 || true", timeout_s=INSTALL_S)
    failures = [line for line in output.splitlines() if "Failed to fetch" in line]
    if unexpected := [line for line in failures if not REFUSAL.search(line)]:
        raise LabError(unexpected[0])


def _available(layer: Layer, packages: Sequence[str]) -> list[str]:
    known = set(layer.run("apt-cache", "pkgnames").split())
    return [package for package in packages if package_name(package) in known]


def _default_sudo(layer: Layer) -> list[str]:
    """Return sudo-rs if it is the `sudo` of this release's servers. It refuses some rules of the original."""
    needs = layer.run("sh", "-c", "LC_ALL=C apt-cache depends --important ubuntu-minimal || true")
    return [NEW_SUDO] if NEW_SUDO in needs.split() else []


def _finish_base(root: Path) -> None:
    """Give the root a node's settings, and let its own ssh server start at boot."""
    # Playbooks for Ubuntu restart its resolver.
    customise(root, [unit for unit in (*MASKED_UNITS, DNF_TIMER) if unit != RESOLVER_UNIT])
    wants = f"{UNITS}/multi-user.target.wants"
    is_socket_enabled = path_below(root, f"{UNITS}/sockets.target.wants/ssh.socket").is_file()
    units = [unit for unit in SSH_UNITS if path_below(root, f"lib/systemd/system/{unit}").is_file()]
    if units and not is_socket_enabled:
        path_below(root, wants).mkdir(exist_ok=True)
        vacate_below(root, f"{wants}/{units[0]}").symlink_to(f"/lib/systemd/system/{units[0]}")
