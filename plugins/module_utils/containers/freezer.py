# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Hold all processes of some nodes still, with the freezer of cgroup v2. No process gets a signal."""

from __future__ import annotations

import contextlib
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path

from ..lab.command import LabError
from ..waiting import wait_until

FREEZE_S = 10.0
# Thaws the groups once its input closes, and so also if the testbed is killed.
_GUARD = 'read -r _; for group; do echo 0 > "$group/cgroup.freeze"; done'


@contextlib.contextmanager
def frozen(groups: Sequence[Path]) -> Iterator[None]:
    """Freeze control groups for the time of a block; raises LabError or OSError."""
    guard = ["sh", "-c", _GUARD, "thaw", *map(str, groups)]
    quiet = subprocess.DEVNULL
    with subprocess.Popen(guard, stdin=subprocess.PIPE, stdout=quiet, stderr=quiet, start_new_session=True):
        for group in groups:
            (group / "cgroup.freeze").write_text("1", encoding="ascii")
        if not wait_until(lambda: all(map(_is_frozen, groups)), FREEZE_S, 0.005):
            raise LabError(f"the nodes have not come to rest within {FREEZE_S:g} s")
        yield


def _is_frozen(group: Path) -> bool:
    return "frozen 1" in (group / "cgroup.events").read_text(encoding="ascii")


def thaw(group: Path) -> None:
    """Let a group go on, if a kill has left it frozen."""
    with contextlib.suppress(OSError):
        (group / "cgroup.freeze").write_text("0", encoding="ascii")
