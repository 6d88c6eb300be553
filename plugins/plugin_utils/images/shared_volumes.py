# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What users are told about shared volumes: where they cannot work, and which faults miss them. Pure."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted
from ...module_utils.words import listed
from ..inputs.printable import printable
from .containers import Containers


def share_problems(containers: Containers) -> Iterator[Mistake]:
    """Yield a problem for each shared volume that no provider can give."""
    for member in containers.members.values():
        for share in member.shares:
            key = f"{member.key}.volumes"
            name = quoted(share.name)
            if not containers.nodes:
                yield Mistake(key, given=f"{name} for two mounts", allowed="one source for each")
            elif any(map(Path(share.target).is_relative_to, member.container.in_memory)):
                yield Mistake(
                    key, given=f"{name}, which is shared, in a tmpfs", allowed="a path outside of any tmpfs"
                )


def provider_problems(containers: Containers, provider: str) -> Iterator[Mistake]:
    """Yield why a provider cannot run these containers, with the override that avoids it."""
    names = _names(containers)
    if names and provider != "container":
        yield Mistake(
            "provider",
            given=f"{provider}, whose nodes cannot share {names}",
            allowed="container. If the services do not need each other's files, give each a volume "
            "of its own: save this as an override, and add it to compose.files in "
            f"system.yml: {_override(containers)}",
        )


def sharing_notes(containers: Containers) -> Iterator[str]:
    """Yield what a verdict must state about the shared volumes, if there are any."""
    if names := _names(containers):
        yield f"Disk, power and network faults do not reach what services share: {names}."


def _names(containers: Containers) -> str:
    names = {share.name for member in containers.members.values() for share in member.shares}
    return printable(listed(sorted(names)), 500) if names else ""


def _override(containers: Containers) -> str:
    """Return a Compose file of one line. Compose merges volumes by their targets."""
    services = {
        member.service: {"volumes": [share.target.replace("$", "$$") for share in member.shares]}
        for member in containers.members.values()
        if member.shares
    }
    return json.dumps({"services": services}, ensure_ascii=False)
