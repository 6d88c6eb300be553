# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Whether a twin has been used since it was deployed or reset, and whether a campaign owes it a reset."""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterable, Iterator
from pathlib import Path

from ...module_utils.containers.node import Node
from ...module_utils.lab.paths import LabPaths
from ...module_utils.paths import RUNS, UNDO

UNTOUCHED = "untouched"
"""A file of the lab, from the moment at which it last was in its deployed state."""
WITHOUT_RUN = "without-run"
"""A file of the lab, from the moment at which its hosts last had nothing that a run has left."""
RESET_IS_DUE = "reset-is-due"
"""A file of the lab, from the first episode of a campaign until the next complete reset."""


def note_deployed_state(lab: LabPaths) -> None:
    """Record that a twin is in its deployed state now."""
    (lab.home / UNTOUCHED).touch()
    note_good_state(lab)


def note_good_state(lab: LabPaths) -> None:
    """Record that the hosts of a twin have nothing that a run has left."""
    (lab.home / WITHOUT_RUN).touch()
    (lab.home / RESET_IS_DUE).unlink(missing_ok=True)


def note_repair(lab: LabPaths) -> None:
    """Record that a reset has made a twin healthy with the help of its playbooks."""
    (lab.home / RESET_IS_DUE).unlink(missing_ok=True)


def note_use(lab: LabPaths) -> None:
    """Record that a twin may be changed from now on."""
    with contextlib.suppress(OSError):  # the lab may be down
        (lab.home / UNTOUCHED).unlink()


def note_campaign(lab: LabPaths) -> None:
    """Record that a campaign may leave damage behind, even if it is killed."""
    (lab.home / RESET_IS_DUE).touch()
    (lab.home / WITHOUT_RUN).unlink(missing_ok=True)
    note_use(lab)


def is_reset_due(lab: LabPaths) -> bool:
    """Return whether a campaign has ended without its last reset, or is still running."""
    return (lab.home / RESET_IS_DUE).exists()


def is_untouched(lab: LabPaths, names: Iterable[str]) -> bool:
    """Return whether nothing has used a twin of containers since it was in its deployed state.

    A login with `testbed ssh` is recorded. Runs, faults and other playbooks show in the hosts' files.
    """
    try:
        since_ns = (lab.home / UNTOUCHED).stat().st_mtime_ns
        files = (path for name in names for path in _telling_files(Node(lab, name).paths.upper))
        return all(path.lstat().st_ctime_ns <= since_ns for path in files)
    except OSError:
        return False


def has_had_run(lab: LabPaths, names: Iterable[str]) -> bool:
    """Return whether a run or a fault may have left something on a twin of containers."""
    try:
        since_ns = (lab.home / WITHOUT_RUN).stat().st_mtime_ns
        folders = (path for name in names for path in _run_folders(Node(lab, name).paths.upper))
        return any(path.lstat().st_mtime_ns > since_ns for path in folders)
    except OSError:
        return True


def _run_folders(upper: Path) -> Iterator[Path]:
    """Yield the folders in which a host's runs and faults appear."""
    for folder in (RUNS, UNDO):
        if os.path.lexists(own := upper / folder.relative_to("/")):
            yield own


def _telling_files(upper: Path) -> Iterator[Path]:
    """Yield the folders of a host's runs and faults, and all that it has written in /etc."""
    yield from _run_folders(upper)
    if not (upper / "etc").is_symlink():  # a host's link could lead anywhere on this machine
        for parent, _folders, names in os.walk(upper / "etc"):
            yield Path(parent)
            yield from (Path(parent, name) for name in names)
