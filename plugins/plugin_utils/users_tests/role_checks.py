# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The call of pytest for the checks in the folder `tests` of roles, which see the testbed's inventory."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from pathlib import Path

from ..system.systems import ROLES_DIR, roles_path
from .runner import JUNIT, PytestCall, pytest_program

FRAMING_PLUGIN = f"{__package__}.pytest_framing"
COLLECTIONS = Path(__file__).parents[6]


def role_checks(folders: Sequence[Path], sources: Sequence[str], limit_s: float) -> PytestCall:
    """Return the call for these folders of checks, with an inventory of these `sources`."""
    arguments = [
        "--no-header",
        "--import-mode=importlib",  # several systems may have test files of the same name
        *("-p", FRAMING_PLUGIN),
        *("-c", os.devnull),
        *("--rootdir", os.path.commonpath([folder.parent for folder in folders])),
        *map(str, folders),
    ]
    return PytestCall(pytest_program(), arguments, JUNIT, limit_s, _settings(sources))


def _settings(sources: Sequence[str]) -> dict[str, str]:
    """Return the variables by which the checks find the inventory, Ansible and their shared code.

    Testinfra's own option accepts only one source. Host lists (`-i n7,n8`) are left out: they assign no host
    to a system, and a comma separates sources here.
    """
    modules = [str(ROLES_DIR / "service/tests"), str(COLLECTIONS), os.environ.get("PYTHONPATH")]
    return {
        "PATH": os.pathsep.join([str(Path(sys.executable).parent), os.environ.get("PATH", os.defpath)]),
        "ANSIBLE_INVENTORY": ",".join(source for source in sources if "," not in source),
        "PYTHONPATH": os.pathsep.join(filter(None, modules)),
        "ANSIBLE_ROLES_PATH": os.pathsep.join(map(str, roles_path())),
    }
