# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make sure that each host's load, checks and clients have their variables, also those of a twin's site."""

from __future__ import annotations

import fcntl
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ...module_utils.lab.command import LabError
from ...module_utils.lab.paths import LabPaths
from ...module_utils.linux.files import read_json, write_json
from ..cluster.repository_checksum import source_files
from ..cluster.twin_hosts import TwinLab
from ..inputs.secrets import hide_everywhere
from ..inputs.validation import InputError
from ..system.client_values import SITE_VALUES, hide_client_values, missing_names, require_client_values
from ..system.passwords import VARIABLE
from ..twin.inputs import stored
from ..twin.playbooks import running_twin
from ..twin.secrets import known_secrets
from .loaded_cluster import loaded_cluster


def provide_values(task_vars: Mapping[str, Any]) -> None:
    """Look up what a twin's hosts lack; raises InputError if any host still lacks a variable."""
    twin = loaded_cluster().twin
    if twin and SITE_VALUES in task_vars and Path(task_vars[SITE_VALUES]).parent.exists():
        _refresh(Path(task_vars[SITE_VALUES]), twin, task_vars)
    require_client_values(task_vars)


def hide_secrets(task_vars: Mapping[str, Any]) -> None:
    """Keep the clients' variables and a twin's secrets out of the log lines that this process shows."""
    hide_client_values(task_vars)
    twin = loaded_cluster().twin
    if twin and "testbed_state_dir" in task_vars:
        inputs = stored(LabPaths(Path(task_vars["testbed_state_dir"]), twin.original_id).secrets)
        if inputs:
            hide_everywhere(known_secrets(inputs, source_files(twin.folder, twin.site.twin)))


def _refresh(path: Path, twin: TwinLab, task_vars: Mapping[str, Any]) -> None:
    """Keep the values until the repository changes. Each host's task may come here at the same time."""
    with path.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        kept = read_json(path)
        if kept and kept["checksum"] != twin.checksum:
            path.unlink()
            kept = None
        if names := [name for name in missing_names(task_vars) if VARIABLE.fullmatch(name)]:
            try:
                values = running_twin(twin, task_vars).look_up(names)
            except LabError as error:
                raise InputError([f"the variable {names[0]} cannot be looked up: {error}"]) from None
            write_json(path, {"checksum": twin.checksum, "values": (kept["values"] if kept else {}) | values})
