# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Do a command's work: in a playbook that replaces this process, or without Ansible."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any, NoReturn

from ...inputs.exit_status import ExitStatus
from ...inputs.ownership import HANDS_OVER
from ...inputs.printable import Terminal
from ..location import RUNS, anchored, runs_with, working_folder
from ..node_access import environment, require_root
from .options import (
    enter_and_name,
)
lazy from ...inputs.validation import InputError


def with_absolute_paths(variables: dict[str, Any], extra: Sequence[str]) -> tuple[dict[str, Any], list[str]]:
    """Return a command's arguments so that they name the same files from any folder."""
    paths: dict[str, Any] = {}
    if scenarios := variables.get("scenario"):
        paths["scenario"] = ",".join(anchored(name, "scenarios") for name in scenarios.split(","))
    if findings := variables.get("findings"):
        paths["findings"] = [anchored(name, "findings") for name in findings]
    if (run := variables.get("run")) and runs_with(run) == RUNS and (RUNS / run).exists():
        paths["testbed_runs_dir"] = str(RUNS.absolute())
    files = [
        f"@{Path(given[1:]).expanduser().absolute()}" if given.startswith("@") else given for given in extra
    ]
    return variables | paths, files


def play(
    *playbooks: str,
    verbose: int,
    extra: Sequence[str],
    inventory: Path | None = None,
    check: bool = False,
    **variables: Any,
) -> NoReturn:
    """Replace this process with playbooks of the collection."""
    if inventory:
        if working_folder(inventory) != Path():
            variables, extra = with_absolute_paths(variables, extra)
        inventory = enter_and_name(inventory)
    if inventory and not check:
        require_root(inventory)
    given = json.dumps({name: value for name, value in variables.items() if value is not None})
    command = [
        "ansible-playbook",
        "-i",
        str(inventory or "localhost,"),
        *(f"--extra-vars={each}" for each in (given, *extra)),
    ]
    command += [
        *["--check"] * check,
        *["-v"] * (verbose - 1),
        *(f"foundation.testbed.{name}" for name in playbooks),
    ]
    quiet = {} if verbose else {"ANSIBLE_STDOUT_CALLBACK": "foundation.testbed.quiet"}
    os.execvpe(command[0], command, environment(inventory) | quiet | {HANDS_OVER: "1"})


def as_text(given: str) -> dict[str, str]:
    """Return a variable's value that Ansible does not take for a template."""
    return {"__ansible_unsafe": given}


def needs_ansible(given: dict[str, Any]) -> bool:
    """Whether options were given that only a playbook has."""
    return bool(given["extra"] or given["verbose"])


def finish(task: Callable[[], dict[str, Any]]) -> NoReturn:
    """Do the work of a playbook's only task in this process, and exit as the playbook would."""
    Terminal.install()
    try:
        result = task()
    except InputError as error:
        result = {"msg": str(error), "testbed_exit": ExitStatus.BAD_INPUT}
    if status := result.get("testbed_exit", 0):
        print(result["msg"], file=sys.stderr)
    sys.exit(int(status))
