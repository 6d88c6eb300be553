# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The container's file system: a writable layer over its image, in which volumes are folders."""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from ..linux import mounts
from ..linux.files import write_json
from . import groups, hosts, voidstar
from .installed import ASSERTIONS, ASSERTIONS_INSIDE, CONFIG, COPIES, IMAGES, LAYER, ROOT, WITHOUT_SDK, Spec
from .runtime_config import Accounts, process, runtime_config

MOST_LINKS = 40


def resolve(path: str, root: Path = ROOT) -> Path:
    """Return where a path of the container lies; links never lead out of `root`. Raises RuntimeError."""
    place, rest, links = root, path.split("/"), 0
    while rest:
        name = rest.pop(0)
        if name == "..":
            place = place if place == root else place.parent
        elif not (place / name).is_symlink():
            place /= name
        elif (links := links + 1) > MOST_LINKS:
            raise RuntimeError(f"{path} has too many levels of links")
        else:
            target = (place / name).readlink()
            place, rest = root if target.is_absolute() else place, [*str(target).split("/"), *rest]
    return place


def run(*command: object) -> None:
    """Run a command; raises RuntimeError."""
    done = subprocess.run(
        list(map(str, command)), capture_output=True, errors="replace", check=False, umask=0o022
    )
    if done.returncode:
        raise RuntimeError(f"{command[0]}: {(done.stderr or done.stdout).strip()[-500:]}")


def remove(path: Path) -> None:
    """Remove a file or a folder, if it exists."""
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    path.unlink(missing_ok=True)


def _mount_layer(spec: Spec) -> None:
    folders = f"lowerdir={IMAGES / spec['image_id']},upperdir={LAYER}/upper,workdir={LAYER}/work"
    # With redirect_dir, a folder of the image can be renamed, as it can in a volume.
    run("mount", "-t", "overlay", "overlay", "-o", f"nodev,redirect_dir=on,{folders}", ROOT)


def _protect(spec: Spec) -> None:
    """Mount the read-only volumes, and the writable ones below them or in a read-only container."""
    protected: list[Path] = []
    for volume in spec["volumes"]:
        path = resolve(volume["target"])
        if path.name == voidstar.NAME and not path.exists():  # it was moved aside
            continue
        if volume["read_only"] or spec.get("read_only") or any(map(path.is_relative_to, protected)):
            mounts.bind(str(path), str(path))
            mounts.remount(str(path), volume["read_only"])
            protected.append(path)


def mount(spec: Spec) -> bool:
    """Mount the file system after a boot, if it has been created; returns whether it did."""
    if not CONFIG.exists() or os.path.ismount(ROOT):
        return False
    _mount_layer(spec)
    _protect(spec)
    return True


def erase() -> None:
    """Remove the file system of a container that has stopped."""
    CONFIG.unlink(missing_ok=True)
    while os.path.ismount(ROOT):
        mounts.unmount(str(ROOT))
    remove(LAYER)


def create(spec: Spec) -> None:
    """Create the file system and crun's files, so that they survive a power cut."""
    for folder in (ROOT, LAYER / "upper", LAYER / "work"):
        folder.mkdir(parents=True, exist_ok=True)
    _mount_layer(spec)
    _vacated("/etc/hostname").write_text(f"{spec['hostname']}\n", encoding="utf-8")
    for name in ("/etc/hosts", "/etc/resolv.conf", "/.dockerenv"):
        _vacated(name).touch()
    hosts.create(spec)
    # Without this, glibc gives only the first address of a name that replicas share.
    settings = _text("/etc/host.conf")
    _vacated("/etc/host.conf").write_text(f"{settings}\nmulti on\n", encoding="utf-8")
    for volume in spec["volumes"]:
        _create_volume(volume)
    for file in spec.get("files", ()):
        _create_file(file)
    resolve(spec["working_dir"]).mkdir(parents=True, exist_ok=True)
    binds = [*groups.binds(spec), *_binds_over_tmpfs(spec)]
    accounts, resolver = Accounts(_text("/etc/passwd"), _text("/etc/group")), Path("/etc/resolv.conf")
    if spec.get("assertions"):
        voidstar.move_aside(resolve, spec["environment"])
        binds.append(_create_assertions(spec["assertions"], process(spec, accounts)["user"]))
    _protect(spec)
    for name, own in spec["commands"].items():
        write_json(LAYER / f"{name}.json", process({**spec, **own}, accounts))
    write_json(
        CONFIG, runtime_config(spec, accounts, str(resolver) if resolver.exists() else "/dev/null", binds)
    )
    if spec["sync"]:
        run("sync", "--file-system", LAYER)


def _create_assertions(name: str, user: Spec) -> groups.Bind:
    """Create the files for Antithesis's assertions, which any user of the container can write to.

    The C++ SDK reports only if it can change a file's mode, so they belong to the container's user. The
    folder is not sticky, or `fs.protected_regular` would then keep all other users out.
    """
    ASSERTIONS.mkdir()
    ASSERTIONS.chmod(0o777)
    for file in (ASSERTIONS / name, ASSERTIONS / WITHOUT_SDK):
        file.touch()
        file.chmod(0o666)
        os.chown(file, user["uid"], user["gid"])
    return ASSERTIONS_INSIDE, str(ASSERTIONS), "bind,nosuid,nodev,noexec"


def _create_volume(volume: Spec) -> None:
    if volume["copy"]:
        run("cp", "--archive", "--no-target-directory", COPIES / volume["copy"], _vacated(volume["target"]))
    else:
        (_vacated if volume["empty"] else resolve)(volume["target"]).mkdir(parents=True, exist_ok=True)


def _create_file(file: Spec) -> None:
    (path := _vacated(file["target"])).write_text(file["content"], encoding="utf-8")
    os.chown(path, file["uid"], file["gid"])
    path.chmod(file["mode"])


def _binds_over_tmpfs(spec: Spec) -> Iterator[groups.Bind]:
    """Copy what a tmpfs would hide, such as /run/secrets, and yield the mounts that show it again."""
    hiding = set(map(resolve, spec["tmpfs"]))
    given = [*(each for each in spec["volumes"] if each["empty"] or "shared" in each), *spec.get("files", ())]
    for number, each in enumerate(given):
        if hiding.intersection((path := resolve(each["target"])).parents):
            if "shared" in each:
                raise RuntimeError(f"a tmpfs hides the shared volume at {each['target']}")
            run("cp", "--archive", "--no-target-directory", path, copy := LAYER / f"mount{number}")
            yield each["target"], str(copy), "bind,nodev" + ",ro" * each.get("read_only", False)


def _vacated(target: str) -> Path:
    """Return where a path of the container lies, with its parent created and itself removed."""
    path = resolve(target)
    if path == ROOT:
        raise RuntimeError(f"{target} is a link to the image's root")
    path.parent.mkdir(parents=True, exist_ok=True)
    remove(path)
    return path


def _text(name: str) -> str:
    path = resolve(name)
    return path.read_text(encoding="utf-8", errors="replace") if path.is_file() else ""
