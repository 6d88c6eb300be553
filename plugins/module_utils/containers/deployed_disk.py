# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A copy of what one container had written when its deployment ended, and the way back to that copy.

The copy is that of the overlay's upper folder, with its whiteouts and attributes. It lies beside the node's
disk, where the node cannot reach it. A restore that was cut short is finished before the node boots again.
The stores of Docker and Podman have a second copy, without the layers of their images (`image_layers.py`).
"""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Optional

from ..lab.command import LabError, run
from ..lab.paths import NodePaths
from ..lab.root_files import is_plain
from ..lab.site_node import NETWORK_UNIT
from ..paths import AGENT, ENROLMENT, RUNS, STATE
from . import image_layers
from .changed_files import copy_attributes, find_changes
from .copy_program import COPY

STAYING = (AGENT.parent, RUNS, ENROLMENT.with_name("lock.json"))
"""What does not go back: the agent, the records of runs, and the operator's lock.

The record of the deployment and the undo journal describe the disk, so they go back with it.
"""
STAYING_ON_NEW_DISK = (AGENT.parent, STATE, ENROLMENT.parent, Path("/", NETWORK_UNIT))
"""What a new disk takes over from the old one: all that makes the host part of its lab and of its run."""
BLANK = "blank"
APT_CACHE = Path("var/cache/apt/pkgcache.bin")
"""A quarter of a small server's copy; apt rebuilds it in a moment from the `srcpkgcache.bin` beside it."""
# A command that outlived a killed testbed would disturb the next one.
_TIED = ("setpriv", "--pdeathsig", "KILL")
MAX_PATHS = 2000
"""If more have changed, a restore replaces all files."""
BOOT_ID = Path("/proc/sys/kernel/random/boot_id")


class DeployedDisk:
    """The copy of one node.

    A restore has two steps. `mark` is instant, so that all nodes of a lab can commit to it together. `finish`
    does the work, and can be repeated after a kill at any point. The first restore replaces all files, and
    each later one only those that have changed.
    """

    def __init__(self, paths: NodePaths):
        self._paths = paths
        self._copy = paths.home / "deployed"
        self._stores = paths.home / "deployed-stores"
        self._blank = paths.home / BLANK
        self._unused = paths.home / "unused"
        self._mark = paths.home / "restoring"
        self._restored = paths.home / "restored"
        self._scratch = paths.home / "scratch"

    def exists(self) -> bool:
        """Return whether there is a complete copy."""
        return self._copy.is_dir()

    def discard(self) -> None:
        """Remove the copy, and what a kill has left of one; raises LabError or OSError."""
        self.forget_restore()
        self._drop(self._copy)
        self._drop(self._stores)

    def keep(self) -> None:
        """Copy the files of a node that is frozen and has no copy; raises LabError or OSError."""
        if self._paths.stores.exists():
            self._keep_stores()
        _copy(self._paths.upper, self._scratch)
        if is_plain(self._scratch, APT_CACHE):
            _remove(self._scratch / APT_CACHE)
        self._scratch.rename(self._copy)

    def note_unused(self) -> None:
        """Record that the node is new, and that no playbook has run on it."""
        self._unused.touch()

    def is_unused(self) -> bool:
        """Return whether `keep_blank` is still to come."""
        return self._unused.exists()

    def keep_blank(self) -> None:
        """Copy the files of a node just before its first playbook; raises LabError or OSError."""
        self._drop(self._blank)
        _copy(self._paths.upper, self._scratch)
        self._scratch.rename(self._blank)
        self._unused.unlink()

    def has_blank(self) -> bool:
        """Return whether the node can get a new disk. Releases up to 0.31 kept no copy for that."""
        return self._blank.is_dir()

    def make_blank(self) -> None:
        """Undo all that the playbooks did to a node, whose root is not mounted; raises LabError or OSError.

        If this is cut short, the node returns to its deployed state instead.
        """
        self.mark()
        self.forget_restore()
        _remove(self._paths.stores, self._paths.work)
        self._paths.work.mkdir()
        _restore(
            self._blank, self._paths.upper, None, [path.relative_to("/") for path in STAYING_ON_NEW_DISK]
        )
        self._mark.unlink()

    def _keep_stores(self) -> None:
        """Copy the stores with a link in the place of each layer. Only a new layer is copied."""
        stores = self._paths.stores
        layers = self._paths.layers
        own = image_layers.own_layers(stores)
        in_use = {*own, *image_layers.linked_layers(stores)}
        layers.mkdir(exist_ok=True)
        for unused in [path for path in layers.iterdir() if path.name not in in_use]:
            self._drop(unused)
        for name, folder in own.items():
            if not (layers / name).exists():
                _copy(stores / folder, self._scratch)
                self._scratch.rename(layers / name)
        self._scratch.mkdir()
        _copy_paths(stores, list(_all_but(stores, set(own.values()))), self._scratch)
        for name, folder in own.items():
            (self._scratch / folder).parent.mkdir(parents=True, exist_ok=True)
            (self._scratch / folder).symlink_to(image_layers.LAYERS_IN_NODE / name)
        self._scratch.rename(self._stores)

    def share_with(self, other: NodePaths) -> None:
        """Give another node the same copy. Hard links save the space, as no copy is changed in place."""
        target = DeployedDisk(other)
        # No link leads from one mount to another, and a lab's folder may be a mount of itself.
        common = os.path.commonpath([self._copy.resolve(), other.home.resolve()])
        on_one_mount = ["unshare", "--mount", "sh", "-ec", 'mount --bind "$0" "$0"; exec "$@"', common]
        of_containers = [self._paths.layers, self._stores] if self._stores.exists() else []
        blank = [self._blank] if self.has_blank() else []
        for folder in (*of_containers, *blank, self._copy):
            try:
                _copy(folder, target._scratch, "--link", within=on_one_mount)
            except LabError:  # they lie on different file systems
                _remove(target._scratch)
                _copy(folder, target._scratch)
            target._scratch.rename(other.home / folder.name)

    def replace_files(self, files: Mapping[str, Optional[str]]) -> None:
        """Give files of the copy other texts, or remove those with None; raises LabError or OSError."""
        for name, text in files.items():
            if is_plain(self._copy, Path(name).parent):
                (self._copy / name).unlink(missing_ok=True)
            elif text is not None:
                raise LabError(f"/{Path(name).parent} is no folder on {self._paths.home.name}")
            if text is not None:
                (self._copy / name).write_text(text, encoding="utf-8")

    def mark(self) -> None:
        """Decide that a node which is off returns to its copy."""
        self._mark.touch()

    def is_marked(self) -> bool:
        """Return whether a restore waits to be finished."""
        return self._mark.exists()

    def forget_restore(self) -> None:
        """Let the next restore replace all files: a failed disk may have lost the times of writes."""
        self._restored.unlink(missing_ok=True)

    def finish(self) -> None:
        """Undo the changes of a node, whose root must not be mounted; raises LabError or OSError.

        A node that has never been deployed returns to its disk from before the first playbook.
        """
        if self.has_blank() and not self.exists():
            self.make_blank()
            return
        upper = self._paths.upper
        since_ns = self._last_restore_ns()
        if self._stores.exists():
            _restore(self._stores, self._paths.stores, since_ns)
        _restore(self._copy, upper, since_ns, [path.relative_to("/") for path in STAYING])
        _remove(self._paths.work)
        self._paths.work.mkdir()
        if self._paths.disk_image.exists():  # or a power cut in the next run could lose deployed files
            run(["sync", "--file-system", str(upper)])
        self._restored.write_text(BOOT_ID.read_text(encoding="ascii"), encoding="ascii")
        self._mark.unlink()

    def _last_restore_ns(self) -> Optional[int]:
        """Return when the files were last equal to the copy; None if this machine has booted since."""
        if not self._restored.exists() or self._restored.read_bytes() != BOOT_ID.read_bytes():
            return None
        return self._restored.stat().st_mtime_ns

    def _drop(self, folder: Path) -> None:
        """Remove a folder, so that it is either complete or gone."""
        _remove(self._scratch)
        if folder.exists():
            folder.rename(self._scratch)
            _remove(self._scratch)


def _restore(copy: Path, root: Path, since_ns: Optional[int], staying: Sequence[Path] = ()) -> None:
    """Make a tree equal to its copy again."""
    root.mkdir(exist_ok=True)
    changes = find_changes(copy, root, since_ns, staying)
    if len(changes.stale) + len(changes.missing) > MAX_PATHS:
        since_ns = None
        changes = find_changes(copy, root, since_ns, staying)
    _remove(*(root / path for path in changes.stale))
    _copy_paths(copy, changes.missing, root)
    for folder in changes.folders:
        if (root / folder).lstat().st_ctime_ns >= (since_ns or 0):
            copy_attributes(copy / folder, root / folder)


def _all_but(root: Path, left_out: Collection[Path]) -> Iterator[Path]:
    """Yield as few paths below a root as have all of its files, apart from some folders."""
    above = {parent for path in left_out for parent in path.parents}
    for folder in above | {Path()}:
        paths = (path.relative_to(root) for path in (root / folder).iterdir())
        yield from (path for path in paths if path not in above and path not in left_out)


def _copy_paths(source: Path, paths: Sequence[Path], target: Path) -> None:
    """Copy some paths in one command, which keeps their hard links."""
    if paths:
        run([*_TIED, "env", f"--chdir={source}", *COPY, "--parents", "--", *map(str, paths), str(target)])


def _copy(source: Path, target: Path, *options: str, within: Sequence[str] = ()) -> None:
    run([*_TIED, *within, *COPY, *options, "--no-target-directory", "--", str(source), str(target)])


def _remove(*paths: Path) -> None:
    run([*_TIED, "rm", "--recursive", "--force", "--one-file-system", "--", *map(str, paths)])
