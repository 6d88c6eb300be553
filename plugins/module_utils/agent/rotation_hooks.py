# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The scripts that logrotate runs around a rotation. Of their text, only a signal and unit names are kept."""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any

MAIN_FILE = Path("/etc/logrotate.conf")
FOLDER = Path("/etc/logrotate.d")
MAX_HOOKS = 200
_HOOK = re.compile(
    r"(?ms)^[ \t]*(postrotate|prerotate|firstaction|lastaction|preremove)[ \t]*$(.*?)^[ \t]*endscript\b"
)
_SIGNAL = re.compile(r"(?:\s-|\s-s *|--signal[= ])(?:SIG)?(HUP|INT|QUIT|KILL|TERM|USR1|USR2|WINCH)\b")


def rotation_files() -> list[Path]:
    """Return the files that may have hooks."""
    return [MAIN_FILE, *sorted(FOLDER.glob("*"))]


def hooks_in(file: str, text: str, units: Sequence[str]) -> list[dict[str, Any]]:
    """Return each hook of a file, with the signal that it sends and the `units` that it names. Pure."""
    hooks = []
    for keyword, script in _HOOK.findall(text):
        commands = re.sub(r"(?m)(^|\s)#.*", "", script)
        signal = _SIGNAL.search(commands)
        named = [unit for unit in units if _is_named(unit, commands)]
        hooks.append(
            {"file": file, "keyword": keyword, "signal": signal[1] if signal else "", "units": named}
        )
    return hooks


def _is_named(unit: str, commands: str) -> bool:
    """Return whether commands name a unit, also in a path such as /run/NAME.pid, or as a container."""
    name = re.sub(r"(\.docker|\.podman)?\.service$", "", unit)
    return bool(re.search(rf"(?<![\w-]){re.escape(name)}(?![\w-])", commands))
