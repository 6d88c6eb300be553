# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make text from nodes, which may be hostile, safe to print on a terminal."""

from __future__ import annotations

import re
import sys
from typing import Any, TextIO

from ...module_utils.words import printable

__all__ = ["Terminal", "printable"]

# Group 1 is kept: colours, and what starts a frame of the live view. Other control characters are removed.
_CONTROLS = re.compile(r"(\A\x1b\[\d+F\x1b\[J|\x1b\[[0-9;]*m)|[\x00-\x08\x0b-\x1f\x7f-\x9f]")


class Terminal:
    """An output stream that keeps line breaks and colours, but removes other control characters.

    Ansible itself prints the results of modules unfiltered.
    """

    def __init__(self, stream: TextIO):
        self._stream, self._has_status, self.writes = stream, False, 0

    @classmethod
    def install(cls) -> Terminal:
        """Filter both outputs of this process; returns the standard output."""
        if not isinstance(sys.stdout, cls):
            sys.stdout, sys.stderr = cls(sys.stdout), cls(sys.stderr)
        return sys.stdout

    def status(self, line: str) -> None:
        """Show a line until the next one, or any other output, replaces it."""
        if line or self._has_status:
            self._stream.write(f"\r\x1b[K{printable(line)}\r")
            self._stream.flush()
        self._has_status = bool(line)

    def write(self, text: str) -> int:
        """Write text without its control characters."""
        if isinstance(sys.stdout, Terminal):
            sys.stdout.status("")
        self.writes += 1
        return self._stream.write(_CONTROLS.sub(lambda match: match[1] or "", text))

    def __getattr__(self, name: str) -> Any:
        """Return any other attribute of the stream itself."""
        return getattr(self._stream, name)
