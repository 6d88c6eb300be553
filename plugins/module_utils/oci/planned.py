# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node's container as the planner sees it."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from ..mistake import Mistake
from .installed import ROOT

PROVIDED = ("/dev", "/proc", "/sys", "/etc/hosts", "/etc/resolv.conf")


@dataclass(frozen=True)
class PlannedContainer:
    """Clients talk to a container that `serves`. A job has ended before any run."""

    serves: bool = True
    is_job: bool = False
    aliases: Sequence[str] = ()
    in_memory: Sequence[str] = ()
    service: str = ""
    """The name of the Compose service, which its replicas share; empty without a Compose file."""
    numbered: Sequence[str] = ()
    """The names that Compose gives the container, such as shop-api-1."""
    links: Sequence[tuple[str, str]] = ()
    """Names that only this container knows, each with a node."""
    shared: Sequence[str] = ()
    """The paths of the volumes that it shares with other containers."""

    def on_node(self, key: str, path: str) -> str:
        """Return the node's path for one in the container; raises ValueError if that is not on the disk."""
        for other in filter(Path(path).is_relative_to, (*self.in_memory, *PROVIDED)):
            raise Mistake(key, given=repr(path), allowed=f"a path on the container's disk, unlike {other}")
        return f"{ROOT}{path}".rstrip("/")

    def on_own_disk(self, key: str, path: str) -> str:
        """Return the same for the path of a disk fault, which cannot reach a shared volume."""
        for volume in filter(Path(path).is_relative_to, self.shared):
            raise Mistake(key, given=repr(path), allowed=f"a path outside the shared volume {volume}")
        return self.on_node(key, path)

    def for_mount(self, key: str, path: str) -> str:
        """Return the same for a path that is covered or damaged, which must contain no other mount."""
        mounts = (*self.in_memory, *self.shared, *PROVIDED)
        for other in (each for each in mounts if Path(path) in Path(each).parents):
            raise Mistake(key, given=repr(path), allowed=f"a path that does not contain {other}")
        return self.on_own_disk(key, path)
