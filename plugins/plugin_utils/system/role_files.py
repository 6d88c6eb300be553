# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Whether a role reads a variable, as far as its own files show."""

from __future__ import annotations

import re
from pathlib import Path

# Other roles and files may read any variable, and a lookup can build any name.
_ELSEWHERE = re.compile(rb"(include|import)_role|dependencies:\s*(-|\[\s*[^\s\]])|\bvars['\"\[]|\.\./")


def never_reads(role: Path, variable: str) -> bool:
    """Whether it is certain that a role does not read a variable."""
    name = re.compile(rb"\b%s\b" % re.escape(variable.encode()))
    # A line that only defines the variable does not read it.
    definition = re.compile(rb"(?m)^\s*%s:" % name.pattern)
    folders = ("defaults", "handlers", "meta", "tasks", "templates", "vars")
    files = (path for folder in folders for path in (role / folder).rglob("*") if path.is_file())
    texts = (definition.sub(b"", path.read_bytes()) for path in files)
    try:
        for own in (path.read_bytes() for path in role.glob("system.yml")):
            if re.search(rb"(?s)\{[{%%][^}]*%s" % name.pattern, own) or (
                b"compose:" in own and name.search(own)
            ):
                return False
        return not any(name.search(text) or _ELSEWHERE.search(text) for text in texts)
    except OSError:
        return False
