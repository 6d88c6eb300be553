# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the testinfra checks of a twin's systems inside the seal, as they may use the site's addresses."""

from __future__ import annotations

import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from ...module_utils.lab.paths import LabPaths
from ..cluster.twin_hosts import TwinLab
from ..inputs.environment import WITHOUT_USERS_FILES
from . import entering, logins
from .seal import open_seal
from .serving import serving


def run_sealed(
    lab: TwinLab,
    command_for: Callable[[Path], Sequence[str]],
    junit: Path,
    environment: Mapping[str, str],
    variables: Mapping[str, Any],
    timeout_s: float,
) -> subprocess.CompletedProcess[str]:
    """Run the command for a JUnit file, and copy that file out of the seal; raises LabError or OSError."""
    paths = LabPaths(Path(variables["testbed_state_dir"]), str(variables["testbed_id"]))
    addresses = [str(variables["hostvars"][name]["testbed_lab_address"]) for name in lab.site.hosts]
    command = ["timeout", "--verbose", f"{timeout_s:g}", *command_for(entering.INSIDE / junit.name)]
    lines: list[str] = []
    with open_seal(paths, lab.site) as seal, serving(logins.open_logins(seal, addresses)):
        status = seal.run(command, Path.cwd(), {**environment, **WITHOUT_USERS_FILES}, lines.append)
        junit.parent.mkdir(parents=True, exist_ok=True)
        junit.write_text(seal.read_file(junit.name), encoding="utf-8")
    return subprocess.CompletedProcess(command, status, "\n".join(lines), "")
