# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Look for Antithesis's `setup_complete` in the files that a container's SDK writes."""

from __future__ import annotations

import contextlib
import os
import re
from pathlib import Path

from .installed import ASSERTIONS, WITHOUT_SDK, Spec

MAX_BYTES = 32 * 2**20
_STATUS = re.compile(rb'"status"\s*:\s*"complete"')


def has_arrived(spec: Spec) -> bool:
    """Whether the container has sent the message since its reset."""
    lines = (
        line
        for name in (spec["assertions"], WITHOUT_SDK)
        for line in _start_of(ASSERTIONS / name).splitlines()
    )
    return any(b'"antithesis_setup"' in line and _STATUS.search(line) for line in lines)


def _start_of(path: Path) -> bytes:
    """Return the start of a file, which the container may have replaced with a link or a pipe."""
    flags = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK
    with contextlib.suppress(OSError), os.fdopen(os.open(path, flags), "rb") as file:
        return file.read(MAX_BYTES) or b""
    return b""
