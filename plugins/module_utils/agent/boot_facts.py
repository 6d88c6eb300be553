# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What may explain why units of this host are down after a boot: their journals, and the names it knows."""

from __future__ import annotations

import contextlib
from collections import deque
from collections.abc import Sequence
from itertools import starmap
from pathlib import Path
from typing import Any

from ..linux import hosted_units, journal
from ..linux.container_units import booted_wall_s
from .container_watch import as_in_journal
from .site_survey import addresses

HOSTS_FILE = Path("/etc/hosts")
MAX_LINES = 200
MAX_LINE_LENGTH = 1000
MAX_NAMES = 1000


def after_boot(check: bool, units: Sequence[str]) -> dict[str, Any]:
    """Return the last lines of some units since the boot, and the host's names and addresses."""
    return {
        "journals": {unit: _journal_of(unit) for unit in units},
        "names": [*addresses(), *_names_in_hosts_file()][:MAX_NAMES],
    }


def _journal_of(unit: str) -> list[str]:
    with contextlib.suppress(OSError):
        if hosted := hosted_units.named([unit]).get(unit):
            lines = hosted.last_lines(round(booted_wall_s() * 1e9))
            text = b"".join(starmap(as_in_journal, deque(lines, MAX_LINES)))
        else:
            text = b"".join(journal.text_blocks(["--boot", f"--unit={unit}", f"--lines={MAX_LINES}"]))
        return [line[:MAX_LINE_LENGTH] for line in text.decode(errors="replace").splitlines()[-MAX_LINES:]]
    return []


def _names_in_hosts_file() -> list[str]:
    names = []
    with contextlib.suppress(OSError):
        for line in HOSTS_FILE.read_text(encoding="utf-8", errors="replace").splitlines():
            _address, *own = line.partition("#")[0].split() or [""]
            names += [name[:MAX_LINE_LENGTH] for name in own]
    return names
