# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read text as editors save it: in any Unicode encoding, with any line ends, and with tabs."""

from __future__ import annotations

import json
import re
from pathlib import Path

import yaml

from .validation import InputError


def read_text(path: Path, name: str) -> str:
    """Return a file's text without a byte order mark and with Unix line ends; raises InputError."""
    try:
        saved = path.read_bytes()
        return re.sub(r"\r\n?", "\n", saved.decode(json.detect_encoding(saved)))
    except OSError as error:
        raise InputError([f"{name}: cannot be read: {error.strerror}"]) from error
    except UnicodeDecodeError as error:
        line = error.object.count(b"\n", 0, error.start) + 1
        raise InputError([f"{name}:{line}: is not UTF-8 text; save it as UTF-8"]) from error


class TabLoader(yaml.SafeLoader):
    """PyYAML's safe loader, which also takes tabs where YAML allows them: anywhere but in indentation."""

    def scan_to_next_token(self) -> None:
        """Skip spaces, tabs and comments; raises MarkedYAMLError at indentation that only looks right."""
        super().scan_to_next_token()
        while self.peek() == "\t" and not self._indents():
            self.forward()
            super().scan_to_next_token()
        if (blank := {"\t": "a tab", "\u00a0": "a no-break space"}.get(self.peek())) and self._indents():
            problem = f"{blank} indents this line; use spaces"
            raise yaml.MarkedYAMLError(problem=problem, problem_mark=self.get_mark())

    def _indents(self) -> bool:
        """Whether the next character is part of the indentation of a block."""
        before = self.buffer[self.pointer - self.column : self.pointer]
        is_blank = not self.flow_level and not before.strip()
        return is_blank and not re.compile(r"[ \t]*[#\n\0{]").match(self.buffer, self.pointer)
