# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The course of `testbed doctor`: first this machine's programs, then all that needs the inventory."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import NoReturn

from ....module_utils.linux.tools import missing_packages
from ....module_utils.mistake import Mistake
from ....module_utils.shortfall import INSTALL
from ...cluster.folder import NAMES
from ...images.compose_program import missing_compose
from ...inputs.exit_status import ExitStatus
from ...inputs.printable import Terminal
from ...inputs.validation import InputError
from ..node_access import environment
from .examination import (
    CHECKED_LATER,
    THIS_MACHINE,
    Examination,
    exit_status,
    project_examination,
    report_lines,
)
from .needs import SSH_TOOLS, Needs, needs_of

WARNING = "[WARNING]: "
ERROR = "[ERROR]: "
FURTHER_USES = {
    "A Compose application": Needs(has_images=True, has_compose_file=True),
    "A twin": Needs(is_twin=True),
}


def examine_without_project() -> list[Examination]:
    """Examine this machine for a lab of containers, and note what other uses would need."""
    notes = [
        "There is no project here, so this is what a lab of containers needs. Run it again in a project."
    ]
    basic = set(Needs().missing_packages())
    for use, needs in FURTHER_USES.items():
        if further := sorted(set(needs.missing_packages()) - basic):
            notes.append(f"{use} also needs: {INSTALL} {' '.join(further)}")
    return [Examination(subject=THIS_MACHINE, shortfalls=Needs().shortfalls(), notes=notes)]


def examine_project(inventory: Path, variables: Sequence[str]) -> list[Examination]:
    """Examine this machine, the project's files, and the hosts that already exist."""
    try:
        needs = needs_of(_cluster_file(inventory))
    except InputError as error:
        return [project_examination(error.problems)]
    machine = Examination(subject=THIS_MACHINE, shortfalls=needs.shortfalls())
    cannot_read = needs.has_compose_file and missing_compose()
    cannot_log_in = not needs.has_local_lab and missing_packages(SSH_TOOLS)
    if cannot_read or cannot_log_in:
        machine.notes.append("The project and its hosts are checked once these packages are installed.")
        return [machine]
    examinations = [machine]
    for examination in _run_playbook(inventory, variables):
        if examination.subject == THIS_MACHINE:
            machine.shortfalls += examination.shortfalls
            machine.notes += examination.notes
        else:
            examinations.append(examination)
    return examinations


def show(examinations: Sequence[Examination]) -> NoReturn:
    """Print the results, and exit with 0 only if nothing is missing."""
    Terminal.install()
    print("\n".join(report_lines(examinations, is_root=os.geteuid() == 0)))
    sys.exit(exit_status(examinations))


def _cluster_file(inventory: Path) -> Path:
    for path in (inventory, *(inventory / name for name in NAMES)):
        if path.name in NAMES and os.path.lexists(path):
            return path
    raise InputError(Mistake("-i", given=str(inventory), allowed="a cluster.yml, or its folder"))


def _run_playbook(inventory: Path, variables: Sequence[str]) -> list[Examination]:
    """Return what `examine.yml` has written, and Ansible's errors and warnings."""
    with tempfile.TemporaryDirectory() as folder:
        own = json.dumps({"testbed_answers_folder": folder})
        command = ["ansible-playbook", "-i", str(inventory), "foundation.testbed.examine"]
        command += [f"--extra-vars={variable}" for variable in (*variables, own)]
        quiet = {
            "ANSIBLE_STDOUT_CALLBACK": "foundation.testbed.quiet",
            "ANSIBLE_FORCE_COLOR": "false",
            "TESTBED_LOG": f"{folder}/log",
        }
        done = subprocess.run(
            command, env=environment(inventory) | quiet, capture_output=True, errors="replace", check=False
        )
        files = sorted(Path(folder).glob("*.json"))
        examinations = [Examination.model_validate_json(file.read_bytes()) for file in files]
    # The line that names the log is useless, as the log is gone.
    messages = [line for line in done.stderr.splitlines() if line.strip() and folder not in line]
    warnings = [line.removeprefix(WARNING) for line in messages if line.startswith(WARNING)]
    errors = [line.removeprefix(ERROR) for line in messages if not line.startswith(WARNING)]
    if done.returncode == 0 and examinations:
        examinations[0].notes += warnings + errors
        return examinations
    failure = project_examination(errors or [f"Ansible has ended with the status {done.returncode}"])
    failure.notes = [*warnings, CHECKED_LATER]
    if done.returncode != ExitStatus.BAD_INPUT:
        failure.subject = "Ansible"
        failure.status = ExitStatus.TESTBED_FAILED
    return [*examinations, failure]
