# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A folder in /run that a task has created is gone after a boot."""

from __future__ import annotations

import re

from ...records.host_facts import HostFacts
from ...records.log_lines import LogLine
from .. import places
from ..diagnosis import Diagnosis, Topic
from ..down_unit import DownUnit
from ..scene import is_trouble

_FOLDER = re.compile(r"(?<![\w/])(?:/var)?/run/([A-Za-z0-9_][A-Za-z0-9_.-]{0,99})/")
_IS_MISSING = re.compile(r"No such file|Directory nonexistent")


def missing_folder(down: DownUnit) -> str | None:
    """Return the name of a folder in /run that a unit's log names after a boot, and that its host lacks."""
    present = down.scene.facts.get(down.node, HostFacts()).run_folders
    if down.booted_s is None or not present:
        return None
    errors = [line.text for line in down.lines if _tells_of_trouble(line)]
    return next((name for text in errors for name in _FOLDER.findall(text) if name not in present), None)


def _tells_of_trouble(line: LogLine) -> bool:
    return is_trouble(line) or _IS_MISSING.search(line.text) is not None


def diagnose(down: DownUnit) -> Diagnosis | None:
    """Explain a unit that fails after a boot, and whose log names a folder that its host lacks."""
    name = missing_folder(down)
    if name is None:
        return None
    folder = f"/run/{name}"
    naming = next(line for line in down.lines if f"{folder}/" in line.text and _tells_of_trouble(line))
    return Diagnosis(
        title=f"{down.name} lacks {folder} after a boot",
        cause=f"{down.name} lacks {folder}",
        why=[f"{down.name_and_host} failed after the boot. Its log names {folder}, which no longer exists."],
        log=down.scene.quote(down.node, down.unit, naming.at_s, naming.text),
        where=places.of_folder(down.scene, down.node, folder)
        or places.of_settings(down.scene, down.node, down.unit),
        topic=Topic.RUN_FOLDER,
        remedy=down.remedy(
            "run-folder", of_service=[f"RuntimeDirectory={name}", "RuntimeDirectoryPreserve=yes"]
        ),
    )
