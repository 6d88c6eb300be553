# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Show the note on what the testbed ignores once, and again when it changes."""

from __future__ import annotations

import contextlib
from hashlib import sha256
from pathlib import Path

from ...module_utils.linux.files import read_json, write_json
from ...module_utils.words import listed
from .containers import Containers
from .store import user_cache


def new_notes(containers: Containers, role: Path, again: bool = False) -> list[str]:
    """Return the note unless this user has seen it, or it is wanted `again`; it then counts as seen."""
    if not containers.ignored:
        return []
    record = user_cache() / f"ignored-{sha256(bytes(role.resolve())).hexdigest()[:16]}.json"
    with contextlib.suppress(OSError, ValueError):  # then it is shown every time
        if not again and read_json(record) == list(containers.ignored):
            return []
        record.parent.mkdir(parents=True, exist_ok=True)
        write_json(record, containers.ignored)
    return [f"{containers.source.name}: the testbed ignores {listed(list(containers.ignored))}"]
