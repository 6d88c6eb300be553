# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The controller's SSH key and known_hosts for a lab on a remote hypervisor."""

from __future__ import annotations

import contextlib
import shutil
import socket
from collections.abc import Sequence
from typing import Optional

from ..linux.files import text_of
from . import owner
from .keys import ensure_key, public_key, write_known_hosts
from .lock import locked
from .paths import LabPaths


class KeysElsewhere:
    """Keys of the lab on the hypervisor at `address`."""

    def __init__(self, paths: LabPaths, address: str):
        self.paths, self.owner = paths, f"vm on {address}"
        self.key = paths.ssh / "id_ed25519"

    def ensure(self, known_hosts: Optional[Sequence[str]], check_mode: bool) -> tuple[bool, str]:
        """Create the key, and known_hosts if given; returns whether anything changed, and the public key.

        Raises LabError if the lab has nodes on another machine.
        """
        with locked(self.paths):
            owner.require(self.paths, self.owner)
            changed = not self.key.exists() or self._differs(known_hosts)
            if check_mode:
                return changed, public_key(self.key) if self.key.exists() else ""
            owner.write(self.paths, self.owner)
            comment = f"foundation-testbed-{self.paths.testbed_id}@{socket.gethostname()}"
            public = ensure_key(self.key, comment)
            if known_hosts is not None:
                write_known_hosts(self.paths.ssh / "known_hosts", list(known_hosts))
            return changed, public

    def remove(self, check_mode: bool) -> bool:
        """Remove the lab's files from this machine; returns whether there were any. Raises LabError."""
        with locked(self.paths):
            owner.require(self.paths, self.owner)
            there = self.paths.home.exists()
            if there and not check_mode:
                shutil.rmtree(self.paths.home)
                with contextlib.suppress(OSError):
                    self.paths.home.parent.rmdir()
            return there

    def _differs(self, known_hosts: Optional[Sequence[str]]) -> bool:
        if known_hosts is None:
            return False
        return text_of(self.paths.ssh / "known_hosts").splitlines() != sorted(known_hosts)
