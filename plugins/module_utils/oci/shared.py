# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The volumes that a container shares with those of other nodes.

Such a volume has the key `shared`, its path below `SHARED_VOLUMES`. A reset takes three steps once all
containers are gone: one node calls `empty`, the services call `fill` in the order in which they start, and
then all of them call `finish_reset`.
"""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

from ..paths import SHARED_VOLUMES
from . import root
from .installed import COPIES, IMAGES, LAYER, ROOT, Spec

MOUNTED = LAYER / "shared"
"""Exists once a reset has taken all three steps."""


def _volumes(spec: Spec) -> list[Spec]:
    return [volume for volume in spec["volumes"] if "shared" in volume]


def require_disk(spec: Spec) -> None:
    """Raise ValueError if the container shares a volume, but its node has booted without the shared disk."""
    if _volumes(spec) and not os.path.ismount(SHARED_VOLUMES):
        raise ValueError(
            "volumes: given a shared one, but an earlier release has started this node; "
            "`testbed down && testbed up` recreates the lab, and erases its data"
        )


def is_complete(spec: Spec) -> bool:
    """Whether the last reset has given the container all its shared volumes."""
    return MOUNTED.exists() or not _volumes(spec)


def empty(_spec: Spec) -> None:
    """Empty all shared volumes of the lab.

    Their folders stay: if the controller dies, nodes finish the reset in any order, and may have mounted one.
    """
    root.run("find", SHARED_VOLUMES, "-mindepth", "2", "-delete")
    for folder in SHARED_VOLUMES.iterdir():
        os.chown(folder, 0, 0)
        folder.chmod(0o755)


def fill(spec: Spec) -> None:
    """Give each volume its first content and owner: as in Docker, an empty one gets those in the image."""
    for volume in _volumes(spec):
        folder = _folder(volume)
        if volume["copy"]:
            source = COPIES / volume["copy"]
        elif volume["empty"] or any(folder.iterdir()):
            continue
        else:
            source = root.resolve(volume["target"], IMAGES / spec["image_id"])
        if source.is_dir():
            root.run("cp", "--archive", "--no-target-directory", source, folder)


def mount(spec: Spec) -> None:
    """Mount the shared volumes, and on top of them the container's own volumes and files that they hide."""
    covered = {root.resolve(volume["target"]) for volume in _volumes(spec)}
    with contextlib.ExitStack() as stack:
        sources = []
        for entry in sorted([*spec["volumes"], *spec.get("files", ())], key=lambda each: each["target"]):
            if "shared" in entry:
                sources.append((entry, _folder(entry)))
            elif covered.intersection((own := root.resolve(entry["target"])).parents):
                handle = os.open(own, os.O_PATH | os.O_NOFOLLOW)  # it still leads there once that is hidden
                stack.callback(os.close, handle)
                sources.append((entry, Path(f"/proc/{os.getpid()}/fd/{handle}")))
        points = [(entry, _bind(source, entry["target"])) for entry, source in sources]
    for entry, point in points:
        root.run("mount", "-o", f"remount,bind,nodev,{'ro' if entry.get('read_only') else 'rw'}", point)


def finish_reset(spec: Spec) -> None:
    """Mount the shared volumes of a new container, and record that."""
    mount(spec)
    root.resolve(spec["working_dir"]).mkdir(parents=True, exist_ok=True)
    MOUNTED.touch()
    if spec["sync"]:
        root.run("sync", "--file-system", LAYER)


def _folder(volume: Spec) -> Path:
    """Return the folder of a volume, which is created if it is missing; no link leads out of the volume."""
    name, _, inner = volume["shared"].partition("/")
    folder = root.resolve(inner, SHARED_VOLUMES / name)
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def _bind(source: Path, target: str) -> Path:
    """Mount a file or a folder at a path of the container, and return the mount point."""
    point = root.resolve(target)
    if point == ROOT:
        raise RuntimeError(f"{target} is a link to the image's root")
    if source.is_dir():
        point.mkdir(parents=True, exist_ok=True)
    elif not point.exists():
        point.parent.mkdir(parents=True, exist_ok=True)
        point.touch()
    # Without --make-private, the mounts on top of this one would also appear in the source.
    root.run("mount", "--no-canonicalize", "--bind", "--make-private", source, point)
    return point
