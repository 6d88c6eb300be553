# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.verify`."""

from __future__ import annotations

import os
import subprocess
import sys
from functools import partial
from pathlib import Path

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.ansible_adapter.main_process import is_quiet
from ..plugin_utils.inputs.exit_status import ExitStatus
from ..plugin_utils.system.systems import all_systems, roles_path
from ..plugin_utils.twin.role_tests import run_sealed

TIMEOUT_S = 600
PLUGIN = f"{__package__.rpartition('.')[0]}.plugin_utils.ansible_adapter.verify_plugin"
COLLECTIONS = Path(__file__).parents[5]
ROLES = Path(__file__).resolve().parents[2] / "roles"


class ActionModule(ActionBase):
    """Run the testinfra checks of the network and of the systems' roles."""

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec(
            {
                "systems": {"type": "list", "elements": "str", "required": True},
                "inventory": {"type": "list", "elements": "path", "required": True},
                "junit_dir": {"type": "path", "required": True},
            }
        )
        if not options["systems"]:
            return {**result, "changed": False, "msg": "no node runs a system, so there is nothing to verify"}
        own = [all_systems()[name] / "tests" for name in options["systems"]]
        folders = list(filter(Path.is_dir, own))
        junit = Path(options["junit_dir"]) / "verify.xml"
        junit.unlink(missing_ok=True)
        environment = checks_environment(options["inventory"])
        if not (task_vars.get("testbed_is_twin") or task_vars.get("testbed_attached")):
            folders.insert(0, ROLES / "network/tests")
        if not folders:
            return {**result, "changed": False, "msg": "no system of the site has checks"}
        if task_vars.get("testbed_is_twin"):
            command_for = partial(verify_command, folders)
            twin = loaded_cluster().require_twin(task_vars)
            complaint = _shown_complaint(
                run_sealed(twin, command_for, junit, environment, task_vars, TIMEOUT_S)
            )
        else:
            complaint = complaint_of(verify_command(folders, junit), environment)
        if complaint:
            names = ", ".join(options["systems"])
            return {
                **result,
                "failed": True,
                "junit": str(junit),
                "testbed_exit": int(ExitStatus.CLUSTER_NOT_HEALTHY),
                "msg": f"the cluster is not healthy: the checks of {names} {complaint}",
            }
        return {**result, "changed": False, "junit": str(junit)}


def complaint_of(command: list[str], environment: dict[str, str]) -> str:
    """Run the checks and show their output; returns what is wrong, or an empty string if all passed."""
    try:
        done = subprocess.run(
            command, env=environment, capture_output=True, text=True, check=False, timeout=TIMEOUT_S
        )
    except subprocess.TimeoutExpired:
        return f"did not finish within {TIMEOUT_S:g} s"
    return _shown_complaint(done)


def _shown_complaint(done: subprocess.CompletedProcess[str]) -> str:
    if done.returncode != 0 or not is_quiet():
        Display().display(done.stdout.rstrip())
    return f"failed: {_last_line(done)}" if done.returncode != 0 else ""


def checks_environment(sources: list[str]) -> dict[str, str]:
    """Return the environment in which the checks find the inventory, Ansible and their shared code.

    Testinfra's own option accepts only one source. Host lists (`-i n7,n8`) are left out: they assign no host
    to a system, and a comma separates sources here.
    """
    path = os.pathsep.join([str(Path(sys.executable).parent), os.environ.get("PATH", os.defpath)])
    inventory = ",".join(source for source in sources if "," not in source)
    folders = [str(ROLES / "service/tests"), str(COLLECTIONS), os.environ.get("PYTHONPATH")]
    shared = os.pathsep.join(filter(None, folders))
    return {
        **os.environ,
        "PATH": path,
        "ANSIBLE_INVENTORY": inventory,
        "PYTHONPATH": shared,
        "ANSIBLE_ROLES_PATH": os.pathsep.join(map(str, roles_path())),
    }


def verify_command(folders: list[Path], junit: Path) -> list[str]:
    """Return the pytest command; other plugins take seconds to load, or conflict with testinfra."""
    return [
        sys.executable,
        "-m",
        "pytest",
        "-q",
        "--no-header",
        "--import-mode=importlib",  # several systems may have test files of the same name
        "-p",
        "no:cacheprovider",
        "-p",
        "testinfra.plugin",
        "-p",
        PLUGIN,
        "--disable-plugin-autoload",
        "-c",
        "/dev/null",
        "--rootdir",
        os.path.commonpath([folder.parent for folder in folders]),
        f"--junit-xml={junit}",
        *map(str, folders),
    ]


def _last_line(done: subprocess.CompletedProcess[str]) -> str:
    return next(
        (line for line in reversed((done.stdout + done.stderr).splitlines()) if line.strip()), "no output"
    )
