# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A copy of what one container had written when its deployment ended, and the way back to that copy.

The copy is that of the overlay's upper folder, with its whiteouts and attributes. It lies beside the node's
disk, where the node cannot reach it. A restore that was cut short is finished before the node boots again.
"""

from __future__ import annotations

from pathlib import Path

from ..lab.command import run
from ..lab.paths import NodePaths
from ..paths import AGENT, ENROLMENT, RUNS

STAYING = (AGENT.parent, RUNS, ENROLMENT.with_name("lock.json"))
"""What does not go back: the agent, the records of runs, and the operator's lock.

The record of the deployment and the undo journal describe the disk, so they go back with it.
"""
APT_CACHES = (Path("var/cache/apt/pkgcache.bin"), Path("var/cache/apt/srcpkgcache.bin"))
"""They are half of a small server's copy, and apt builds them again when it needs them."""
# A command that outlived a killed testbed would disturb the next one.
_TIED = ("setpriv", "--pdeathsig", "KILL")


class DeployedDisk:
    """The copy of one node.

    A restore has two steps. `mark` is instant, so that all nodes of a lab can commit to it together. `finish`
    does the work, and can be repeated after a kill at any point.
    """

    def __init__(self, paths: NodePaths):
        self._paths = paths
        self._copy = paths.home / "deployed"
        self._mark = paths.home / "restoring"
        self._staying = paths.home / "staying"
        self._scratch = paths.home / "scratch"

    def exists(self) -> bool:
        """Return whether there is a complete copy."""
        return self._copy.is_dir()

    def discard(self) -> None:
        """Remove the copy, and what a kill has left of one; raises LabError or OSError."""
        self._drop(self._copy)

    def keep(self) -> None:
        """Copy the files of a node that is frozen and has no copy; raises LabError or OSError."""
        _copy(self._paths.upper, self._scratch)
        for cache in APT_CACHES:
            if _is_plain(self._scratch, cache):
                _remove(self._scratch / cache)
        self._scratch.rename(self._copy)

    def mark(self) -> None:
        """Decide that a node which is off returns to its copy."""
        self._mark.touch()

    def is_marked(self) -> bool:
        """Return whether a restore waits to be finished."""
        return self._mark.exists()

    def finish(self) -> None:
        """Replace the files of a node, whose root must not be mounted; raises LabError or OSError."""
        upper = self._paths.upper
        if not self._staying.exists():
            _remove(self._scratch)
            self._scratch.mkdir()
            _carry_over(upper, self._scratch, creating_folders=True)
            self._scratch.rename(self._staying)
        _remove(upper, self._paths.work)
        _copy(self._copy, upper)
        self._paths.work.mkdir()
        _carry_over(self._staying, upper, creating_folders=False)
        if self._paths.disk_image.exists():  # or a power cut in the next run could lose deployed files
            run(["sync", "--file-system", str(upper)])
        self._drop(self._staying)
        self._mark.unlink()

    def _drop(self, folder: Path) -> None:
        """Remove a folder, so that it is either complete or gone."""
        _remove(self._scratch)
        if folder.exists():
            folder.rename(self._scratch)
            _remove(self._scratch)


def _carry_over(source: Path, target: Path, creating_folders: bool) -> None:
    """Copy the paths that stay from one root to another. A node's symbolic links are never followed."""
    for path in STAYING:
        relative = path.relative_to("/")
        if creating_folders:
            (target / relative).parent.mkdir(parents=True, exist_ok=True)
        is_there = (source / relative).is_dir() or (source / relative).is_file()
        if _is_plain(source, relative) and is_there and _is_plain(target, relative.parent):
            _remove(target / relative)
            _copy(source / relative, target / relative)


def _is_plain(root: Path, relative: Path) -> bool:
    """Return whether a path exists below a root, without a symbolic link on the way."""
    steps = [root / step for step in (*reversed(relative.parents), relative)]
    return all(not step.is_symlink() and step.exists() for step in steps)


def _copy(source: Path, target: Path) -> None:
    """Copy with holes and hard links. Only `--preserve` makes the loss of an extended attribute an error."""
    options = ["--archive", "--preserve=xattr", "--reflink=auto", "--no-target-directory"]
    run([*_TIED, "cp", *options, "--", str(source), str(target)])


def _remove(*paths: Path) -> None:
    run([*_TIED, "rm", "--recursive", "--force", "--one-file-system", "--", *map(str, paths)])
