# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the cache of images holds, which labs need each part, and the removal of the rest."""

from __future__ import annotations

import contextlib
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from ..linux.files import lock_file, read_json
from .command import LabError, remove_tree
from .command_lock import all_holders, deciding_alone

ROOT_FILE_SYSTEMS = "root file systems"
CONTAINER_IMAGES = "container images"
PACKAGES = "packages of twins"
MACHINE_DISKS = "disks of virtual machines"
_FOLDER_KINDS = {"oci": CONTAINER_IMAGES, "oci-unpacked": CONTAINER_IMAGES, "packages": PACKAGES}
_ROOT_FILE_SYSTEM = re.compile(r"[0-9a-f]{16}(\.building)?")
_OF_MACHINES = re.compile(r"kernels|.*\.(ext4|kernel|making)")
LOCK = "lock"


@dataclass(frozen=True)
class Entry:
    """A file or a folder of the cache, with the ids of the labs that need it."""

    path: Path
    kind: str
    users: list[str]


def entries(state_dir: Path) -> list[Entry]:
    """Return the parts of the cache; raises LabError. Call this while `deciding_alone`."""
    needs = {name: {PACKAGES} for name in all_holders(state_dir)}  # their playbooks may be downloading
    for folder in (*state_dir.glob("labs/*"), *state_dir.glob("kept/*")):
        needs.setdefault(folder.name, set()).update(_needs_of(folder))
    found = []
    for path in sorted(state_dir.glob("images/*")):
        if kind := _kind_of(path.name):
            users = sorted(lab for lab, needed in needs.items() if needed & {kind, path.name})
            found.append(Entry(path, kind, users))
    return found


def _kind_of(name: str) -> str:
    """Return what a name in the cache is; empty for a lock, a mount point, or a later release's file."""
    if _ROOT_FILE_SYSTEM.fullmatch(name):
        return ROOT_FILE_SYSTEMS
    return MACHINE_DISKS if _OF_MACHINES.fullmatch(name) else _FOLDER_KINDS.get(name, "")


def _needs_of(lab_folder: Path) -> Iterator[str]:
    """Yield the root file systems of a lab, and each kind of which it may need any part."""
    provider = lab_folder / "provider"
    if provider.exists() and provider.read_text(encoding="utf-8").strip() == "vm":
        yield MACHINE_DISKS
    try:
        requests = list((read_json(lab_folder / "lab.json") or {}).get("nodes", {}).values())
        specs = [read_json(path) for path in lab_folder.glob("nodes/*/spec.json")]
        nodes = [*requests, *(spec.get("identity", spec) for spec in specs if spec)]
        images = [Path(image) for node in nodes for image in node["images"]]
    except (AttributeError, KeyError, TypeError, ValueError):  # a damaged record may have named any
        yield from (ROOT_FILE_SYSTEMS, CONTAINER_IMAGES)
        return
    yield from (image.name for image in images)
    runs_containers = any((image / "usr/bin/crun").exists() for image in images)
    if runs_containers or any("image.from" in request.get("declared", {}) for request in requests):
        yield CONTAINER_IMAGES


def bytes_on_disk(*paths: Path) -> int:
    """Return the space that some files or folders take, without what is mounted in them."""
    # A running node removes files while `du` counts, which then fails, but still prints its sum.
    command = ["du", "--summarize", "--one-file-system", "--block-size=1", "--null", "--", *map(str, paths)]
    output = subprocess.run(command, capture_output=True, check=False).stdout
    return sum(int(line.split()[0]) for line in output.split(b"\0") if line)


def free_unused(state_dir: Path, check_mode: bool = False) -> tuple[int, list[str]]:
    """Remove what no lab needs; returns its bytes, and the labs that need the rest. Raises LabError."""
    with deciding_alone(state_dir), contextlib.ExitStack() as stack:
        for holder in all_holders(state_dir).values():
            if holder.creates_nodes and not holder.has_started_this_process:
                raise LabError(f"Nothing was removed, as {holder} may need any image. Try again after it.")
        for folder in filter(Path.is_dir, (state_dir / "images", state_dir / "images/oci")):
            stack.enter_context(lock_file(folder / LOCK))  # awaits a build
        found = entries(state_dir)
        unused = [entry for entry in found if not entry.users]
        freed = sum(bytes_on_disk(entry.path) for entry in unused)
        if not check_mode:
            for entry in unused:
                _remove(entry.path)
    return freed, sorted({lab for entry in found for lab in entry.users})


def _remove(path: Path) -> None:
    """Remove a part of the cache. A folder loses its name first, so that a kill leaves no half image."""
    if path.is_dir() and path.suffix != ".building":
        unfinished = path.with_name(f"{0:016x}.building")  # the next build removes such a folder, too
        _remove(unfinished)
        path = path.rename(unfinished)
    remove_tree(path)
