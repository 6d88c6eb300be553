# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep the deployed state of a twin when its lab is removed. The state holds the site's secrets."""

from __future__ import annotations

import contextlib
from pathlib import Path

from ..lab.command import remove_tree, run
from ..lab.paths import LabPaths
from .twin_state import TwinState


def keep_state(lab: LabPaths) -> None:
    """Replace the kept state of a lab with its present one; raises LabError or OSError."""
    fresh = _unfinished(lab)
    lab.kept.parent.mkdir(0o700, exist_ok=True)
    remove_tree(fresh)
    fresh.mkdir(0o700)
    TwinState(lab.home).share_with(TwinState(fresh))
    run(["sync", "--file-system", str(fresh)])
    remove_tree(lab.kept)
    fresh.rename(lab.kept)


def remove_kept_state(lab: LabPaths) -> bool:
    """Remove the kept state of a lab; returns whether there was one. Raises LabError."""
    was_there = lab.kept.exists() or _unfinished(lab).exists()
    if was_there:
        remove_tree(lab.kept)
        remove_tree(_unfinished(lab))
    with contextlib.suppress(OSError):  # other labs may have theirs there
        lab.kept.parent.rmdir()
    return was_there


def _unfinished(lab: LabPaths) -> Path:
    return lab.kept.with_name(f".{lab.testbed_id}")
