# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Look up variables of a twin's site inside the seal, and keep them until the repository changes."""

from __future__ import annotations

import contextlib
import fcntl
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from ...module_utils.lab.command import LabError
from ...module_utils.linux.files import read_json, write_json
from ..cluster.twin_hosts import TwinLab
from ..inputs.validation import InputError
from .playbooks import running_twin


def look_up_values(
    names: Sequence[str], path: Path, twin: TwinLab, task_vars: Mapping[str, Any]
) -> dict[str, str]:
    """Return the values in a file, once it has those of some names that the site has; raises InputError."""
    with _locked(path):
        values = _current_values(path, twin)
        if missing := [name for name in names if name not in values]:
            try:
                values |= running_twin(twin, task_vars).look_up(missing)
            except LabError as error:
                raise InputError([f"the variable {missing[0]} cannot be looked up: {error}"]) from None
            write_json(path, {"checksum": twin.checksum, "values": values})
        return values


def forget_outdated(path: Path, twin: TwinLab) -> None:
    """Remove a file with values from before a change of the repository."""
    if path.exists():
        with _locked(path):
            if not _current_values(path, twin):
                path.unlink(missing_ok=True)


def _current_values(path: Path, twin: TwinLab) -> dict[str, str]:
    kept = read_json(path)
    return dict(kept["values"]) if kept and kept["checksum"] == twin.checksum else {}


@contextlib.contextmanager
def _locked(path: Path) -> Iterator[None]:
    """Hold the lock of a file, as each host's task may come for it at the same time."""
    with path.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
