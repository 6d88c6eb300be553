# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What has changed since a twin was deployed, for a start from its kept state."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Mapping, Sequence
from hashlib import sha256
from pathlib import Path

from ...module_utils.words import listed
from ..cluster.twin_hosts import TwinLab
from ..inputs.printable import printable
from ..inputs.validation import InputError
from ..users_ansible.installation import find_ansible
from .deployed_state import DeployedState
from .survey.asking import installed_collections

OWN_COLLECTION = "foundation.testbed"
MAX_NAMED = 5


def collection_checksums(lab: TwinLab) -> dict[str, str] | None:
    """Return a checksum of each collection that the user's Ansible has; None if it cannot list them."""
    twin = lab.site.twin
    try:
        ansible = find_ansible(lab.folder, twin.ansible_playbook)
        places = installed_collections(ansible, [(lab.folder / name).parent for name in twin.playbooks])
    except InputError:
        return None
    if places is None:
        return None
    places.pop(OWN_COLLECTION, None)
    return {name: _checksum(place.joinpath(*name.split("."))) for name, place in places.items()}


def _checksum(folder: Path) -> str:
    """Return a checksum of the names, sizes and times of a folder's files, which are too many to read."""
    digest = sha256()
    for parent, inner, names in os.walk(folder):
        inner[:] = sorted(name for name in inner if name != "__pycache__" and not name.startswith("."))
        for name in sorted(names):
            with contextlib.suppress(OSError):  # a link may lead nowhere
                status = Path(parent, name).stat()
                digest.update(os.fsencode(f"{parent}/{name} {status.st_size} {status.st_mtime_ns}\n"))
    return digest.hexdigest()[:16]


def changes_since(
    state: DeployedState, checksum: str, collections: Mapping[str, str] | None, other_images: Sequence[str]
) -> dict[str, str]:
    """Return a sentence on each thing that has changed since a deployment, by its name. Pure.

    `other_images` are the hosts that would now get another image.
    """
    changes = {}
    if checksum != state.checksum:
        changes["repository"] = "The repository has changed since, so the next run deploys it."
    if collections is None or state.collections is None:
        changes["collections"] = "It is not known whether the collections have changed."
    elif names := sorted({name for name, _sum in collections.items() ^ state.collections.items()}):
        changes["collections"] = (
            f"These collections have changed since: {_some(names)}. `testbed up` uses them."
        )
    if other_images:
        changes["image"] = (
            f"The image of {_some(other_images)} has changed since; `testbed down && testbed up` uses it."
        )
    return changes


def _some(names: Sequence[str]) -> str:
    if len(names) > MAX_NAMED:
        names = [*names[:MAX_NAMED], f"{len(names) - MAX_NAMED} more"]
    return printable(listed(names))
