# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make sure that each host's load, checks and clients have their variables, also those of a twin's site."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ...module_utils.load.client_variables import VALUES
from ..cluster.twin_hosts import TwinLab
from ..inputs.validation import InputError
from ..system.client_values import SITE_VALUES, hide_client_values, missing_names, require_client_values
from ..system.passwords import VARIABLE
from .loaded_cluster import loaded_cluster
lazy from ..twin.site_values import forget_outdated, look_up_values


def provide_values(task_vars: Mapping[str, Any], only_checks: bool = False) -> None:
    """Look up what a twin's hosts lack; raises InputError if any host still lacks a variable.

    Only a twin that is up can look its variables up, so a command that `only_checks` does without them.
    """
    twin = loaded_cluster().twin
    if twin and only_checks:
        return
    if twin and SITE_VALUES in task_vars:
        _refresh(Path(task_vars[SITE_VALUES]), twin, task_vars)
    require_client_values(task_vars)


def hide_secrets(task_vars: Mapping[str, Any]) -> None:
    """Add the variables of the loads, checks and clients to the secrets that this process hides."""
    hide_client_values(task_vars)
    for host in task_vars.get("groups", {}).get("all", ()):
        VALUES.update(loaded_cluster().sender_values(host, task_vars["hostvars"]))


def _refresh(path: Path, twin: TwinLab, task_vars: Mapping[str, Any]) -> None:
    forget_outdated(path, twin)
    names = [name for name in missing_names(task_vars) if VARIABLE.fullmatch(name)]
    if names and not path.parent.exists():
        reason = f"the twin {twin.original_id} is not up; run `testbed up`"
        raise InputError([f"the variable {names[0]} cannot be looked up: {reason}"])
    if names:
        look_up_values(names, path, twin, task_vars)
