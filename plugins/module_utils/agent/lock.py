# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The operator's lock: a locked host refuses runs and faults from every controller."""

from __future__ import annotations

from pathlib import Path
from typing import Any, Optional

from ..linux.files import read_json
from ..paths import ENROLMENT

LOCK = ENROLMENT.with_name("lock.json")


class Locked(Exception):
    """An operator has locked this host."""


def read_lock(path: Path = LOCK) -> Optional[dict[str, Any]]:
    """Return who locked this host, when and why; None if it is not locked."""
    try:
        lock = read_json(path)
    except (OSError, ValueError):
        lock = {}  # a damaged lock still locks
    return lock if lock is None or isinstance(lock, dict) else {}


def require_unlocked(path: Path = LOCK) -> None:
    """Raise Locked if an operator has locked this host."""
    lock = read_lock(path)
    if lock is not None:
        since, by, reason = (lock.get(key) or "unknown" for key in ("since", "by", "reason"))
        raise Locked(f"this host is locked since {since} by {by} ({reason}); `testbed unlock` unlocks it")
