# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a project needs on this machine.

The files are read without checking them. The full check needs Docker Compose, and stops at a mistake;
neither may hide what else is missing.
"""

from __future__ import annotations

import contextlib
import platform
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ....module_utils.lab.image import TOOLS
from ....module_utils.lab.privileges import privilege_shortfalls
from ....module_utils.lab.site_network import TWIN_TOOLS
from ....module_utils.linux.tools import missing_packages
from ....module_utils.shortfall import Shortfall, package_shortfalls
from ...cluster.service_nodes import named_systems
from ...images.compose_program import missing_compose
from ...images.resolving import is_resolved
from ...inputs.hand_written import as_declared
from ...inputs.source_file import read_source
from ...inputs.validation import InputError
from ...system.systems import all_systems

SSH_TOOLS = dict.fromkeys(("ssh", "ssh-keygen", "ssh-keyscan"), "openssh-client")


@dataclass(frozen=True)
class Needs:
    """The parts of the testbed that a project uses; by default, a lab of containers."""

    provider: str = "container"
    has_local_lab: bool = True
    is_twin: bool = False
    has_images: bool = False
    has_compose_file: bool = False

    def missing_packages(self) -> list[str]:
        """Return the Debian packages that this machine still needs."""
        tools = dict(SSH_TOOLS)
        if self.provider == "container" or self.is_twin:
            tools |= TOOLS
        if self.is_twin:
            tools |= TWIN_TOOLS
        if self.has_images:
            tools["skopeo"] = "skopeo"
        if self.has_images and self.provider == "container":  # other nodes unpack their images themselves
            tools["umoci"] = "umoci"
        return missing_packages(tools) + (missing_compose() if self.has_compose_file else [])

    def shortfalls(self) -> list[Shortfall]:
        """Return the privileges and the packages that are missing."""
        if self.has_local_lab and platform.system() != "Linux":
            return [Shortfall("a lab needs Linux; allowed here: bare metal and attached hosts")]
        privileges = privilege_shortfalls() if self.has_local_lab else []
        return privileges + package_shortfalls(self.missing_packages())


def needs_of(cluster_file: Path) -> Needs:
    """Return what a cluster and its systems need; raises InputError if its file cannot be read at all."""
    cluster = _mapping(read_source(cluster_file)[0])
    provider = "baremetal" if cluster.get("attach") else str(cluster.get("provider") or "container").lower()
    has_local_vms = provider == "vm" and not _mapping(cluster.get("vm")).get("hypervisor")
    systems = _systems(cluster)
    return Needs(
        provider=provider,
        has_local_lab=provider == "container" or has_local_vms,
        is_twin=bool(cluster.get("twin")),
        has_images=_has_own_images(cluster)
        or any(system.get("container") or system.get("compose") for system in systems),
        has_compose_file=any(map(_has_compose_file, systems)),
    )


def _has_own_images(cluster: dict[str, Any]) -> bool:
    nodes = cluster["nodes"] if isinstance(cluster.get("nodes"), list) else []
    images = [_mapping(part).get("image") for part in (cluster, *nodes)]
    return any(
        _mapping(image).get("from") for image in (*images, *_mapping(cluster.get("group_image")).values())
    )


def _systems(cluster: dict[str, Any]) -> list[dict[str, Any]]:
    nodes = cluster["nodes"] if isinstance(cluster.get("nodes"), list) else []
    names = {name for part in (cluster, *nodes) for name in named_systems(part)}
    roles = all_systems()
    systems = []
    for name in names & roles.keys():
        with contextlib.suppress(InputError):  # the inventory plugin reports it
            systems.append(_mapping(read_source(roles[name] / "system.yml")[0]))
    return systems


def _has_compose_file(system: dict[str, Any]) -> bool:
    files = as_declared(_mapping(system.get("compose")).get("files"), list[str])
    return isinstance(files, list) and not is_resolved([Path(str(name)) for name in files])


def _mapping(value: object) -> dict[str, Any]:
    return value if isinstance(value, dict) else {}
