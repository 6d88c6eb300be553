# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What may explain a failure on this host: the settings of its units, and which files name an address.

`plugin_utils/records/host_facts.py` describes the answer. Of the content of files, it has only the
settings on restarts that packages ship, and what the hooks of logrotate do to the units.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ..linux import engine_containers, service_units, supervisor_programs, user_units
from ..linux.engine_containers import STARTERS, Container
from ..linux.supervisor_programs import Program
from .rotation_hooks import MAX_HOOKS, hooks_in, rotation_files
from .start_lines import start_lines

PROPERTIES = (
    "Id", "Restart", "RestartPreventExitStatus", "StartLimitBurst", "StartLimitIntervalUSec", "UnitFileState",
    "InactiveExitTimestampMonotonic", "TriggeredBy", "Requires", "BindsTo", "PartOf", "FragmentPath",
    "DropInPaths", "RestartUSec",
)  # fmt: skip
STARTER_PROPERTIES = ("Id", "UnitFileState", "InactiveExitTimestampMonotonic")
PACKAGE_FOLDERS = ("/lib/systemd/system/", "/usr/lib/systemd/system/")
MAX_SHIPPED_LINES = 20
MAX_LINE_LENGTH = 100
# The settings that a remedy can override, and a `Restart=` that is commented out.
_SHIPPED_LINE = re.compile(
    r"(?:#\s*Restart|Restart|RestartSec|RestartPreventExitStatus|StartLimit\w+|RuntimeDirectoryPreserve)\s*=.*"
)
MAX_FILE_BYTES = 2**20
MAX_RUN_FOLDERS = 500


def describe(
    check: bool,
    units: Sequence[str],
    files: Sequence[str],
    words: Sequence[str],
    troubled: Sequence[str],
    began_s: float,
) -> dict[str, Any]:
    """Return the properties of some units, the folders in /run, and the `files` that have each word.

    The `troubled` units have logged errors since the run began, and get the lines of their start before that.
    """
    hooks = [hook for file in rotation_files() for hook in hooks_in(str(file), _text_of(file), units)]
    return {
        "units": {unit: describe_unit(unit) for unit in units},
        "run_folders": sorted(path.name for path in Path("/run").iterdir())[:MAX_RUN_FOLDERS],
        "mentions": mentions(files, words),
        "hooks": hooks[:MAX_HOOKS],
        "start_lines": {unit: start_lines(unit, began_s) for unit in troubled},
    }


def describe_unit(unit: str) -> dict[str, Any]:
    """Return the settings of a unit, a container or a program under supervisor."""
    properties = service_units.properties(unit, PROPERTIES)
    files = [properties.get("FragmentPath", ""), *properties.get("DropInPaths", "").split()]
    shipped = {name: shipped_lines(Path(name)) for name in files if name.startswith(PACKAGE_FOLDERS)}
    container = engine_containers.named([unit]).get(unit)
    program = supervisor_programs.named([unit]).get(unit)
    of_user = user_units.named([unit]).get(unit)
    return {
        **properties,
        "of_user": of_user and {"user": of_user.user.name, "unit": of_user.own_name},
        "shipped": shipped,
        "container": container and _describe_container(container),
        "program": program and _describe_program(program),
    }


def _describe_program(program: Program) -> dict[str, Any]:
    definition = program.definition
    return {
        "section": definition.section,
        "group": definition.group,
        "state": program.state,
        "autorestart": definition.autorestart,
        "start_retries": definition.start_retries,
        "start_s": definition.start_s,
        "user": definition.user,
        "client": definition.daemon.client,
        "main_file": definition.daemon.file,
        "includes": definition.daemon.includes,
        "starter": service_units.properties(definition.daemon.unit, STARTER_PROPERTIES),
    }


def _describe_container(container: Container) -> dict[str, Any]:
    compose = container.compose or {}
    return {
        "name": container.name,
        "policy": container.policy,
        "max_retries": container.max_retries,
        "restarts": container.restarts,
        "status": container.status,
        "compose_service": compose.get("service", ""),
        "compose_folder": compose.get("project.working_dir", ""),
        "compose_files": container.compose_files,
        "starter": service_units.properties(STARTERS[container.engine], STARTER_PROPERTIES),
    }


def shipped_lines(unit_file: Path) -> list[str]:
    """Return the lines of a unit file that are about restarts. systemd cannot tell them from its defaults."""
    lines = (line.strip() for line in _text_of(unit_file).splitlines())
    return [line[:MAX_LINE_LENGTH] for line in lines if _SHIPPED_LINE.fullmatch(line)][:MAX_SHIPPED_LINES]


def mentions(files: Sequence[str], words: Sequence[str]) -> dict[str, list[str]]:
    """Return the files that have each word, such as an address, and not merely as a part of a longer one."""
    patterns = {word: re.compile(rf"(?<![\w.-]){re.escape(word)}(?![\w-]|\.\w)") for word in words}
    having: dict[str, list[str]] = {}
    for name in files:
        text = _text_of(Path(name))
        for word, pattern in patterns.items():
            if word in text and pattern.search(text):
                having.setdefault(word, []).append(name)
    return having


def _text_of(path: Path) -> str:
    with contextlib.suppress(OSError, ValueError):
        if path.is_file() and 0 < path.stat().st_size <= MAX_FILE_BYTES:
            return path.read_text(encoding="utf-8", errors="replace")
    return ""
