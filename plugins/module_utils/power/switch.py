# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The interface of a node's power switch; `switches.py` lists the implementations."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import Any, Callable, ClassVar, Optional

from ..lab.command import LabError
from ..lab.paths import LabPaths
from .witness import Witness

Record = dict[str, Any]


class NoSuchNode(LabError):
    """The provider does not have this node, or no longer has it."""


class Switch:
    """Power of one node. Methods raise LabError for whatever fails or gets no answer.

    `settings` come from the inventory and may contain a password: keep them out of logs and records.
    """

    provider: ClassVar[str]
    # Factor for all timeouts of the node, relative to a container.
    patience: float = 1.0
    # Seconds before a fault when the node is checked, and between two checks while the fault is active.
    check_ahead_s: float = 1.0
    look_every_s: float = 0.25
    # Seconds for which a node may still appear to be on after the order to go down.
    settle_s: float = 0.0

    def __init__(self, lab: LabPaths, name: str, settings: Record):
        self.lab, self.name, self.settings = lab, name, settings

    def refuses(self, action: str, lose_unsynced: bool) -> list[str]:
        """Return why the node cannot do this now; called before a fault."""
        return []

    def running(self) -> bool:
        """Return whether the node has power."""
        raise NotImplementedError

    def answers(self) -> bool:
        """Return whether an ssh server greets at the node's address."""
        raise NotImplementedError

    def boot_id(self) -> Optional[str]:
        """Return the boot id of the node's kernel, or None while the node does not answer."""
        raise NotImplementedError

    def note(self) -> Record:
        """Return what `on` needs to restore the running node as it is now."""
        return {}

    def processes(self) -> set[int]:
        """Return the node's processes, if they run on this machine."""
        return set()

    def cut(self) -> Optional[int]:
        """Cut the power at once; returns how many processes that ended, or None if unknown."""
        raise NotImplementedError

    def cut_together(self, await_others: Callable[[], None], lose_unsynced: bool) -> Optional[int]:
        """Like `cut`, but call `await_others` at the last moment; `lose_unsynced` discards unsynced data."""
        await_others()
        return self.cut()

    def recover_disk(self) -> None:
        """After a cut that lost unsynced data, make the node's disk readable again."""

    def on(self, note: Record) -> None:
        """Switch the power on; does nothing if it is on."""
        raise NotImplementedError

    def reboot(self) -> None:
        """Make the node's own systemd reboot it."""
        raise NotImplementedError

    def panic(self) -> None:
        """Make the node's own kernel panic; it reboots by itself."""
        raise LabError(f"{self.name} shares this machine's kernel: a panic would take down this machine")

    def witness(self, name: str) -> Witness:
        """Return the test files on the node's disk that show whether a cut lost data not fsynced."""
        raise NotImplementedError

    @contextlib.contextmanager
    def exclusively(self) -> Iterator[None]:
        """Prevent other processes from switching the node on or off meanwhile."""
        yield

    @contextlib.contextmanager
    def cutting(self) -> Iterator[None]:
        """Like `exclusively`, but other nodes can lose their power at the same time."""
        yield
