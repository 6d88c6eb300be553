# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run Ansible with fake modules in place of the collection's, which only record that they were called."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).parents[2]
ARGUMENTS = ("testbed_id", "state_dir", "state", "files", "enabled", "stopped")
MODULE = """\
from ansible.module_utils.basic import AnsibleModule
module = AnsibleModule({{name: {{"type": "raw"}} for name in {arguments!r}}})
with open({called!r}, "a") as file:
    file.write({name!r} + "\\n")
module.fail_json(msg="it failed") if {fails} else module.exit_json()
"""


def run_ansible(
    folder: Path, inventory: str, command: list[str | Path], fakes: dict[str, bool]
) -> tuple[subprocess.CompletedProcess[str], list[str]]:
    """Run a command on an inventory; return its result, and the names of the modules that were called.

    `fakes` has the names of the modules, and whether each fails.
    """
    called, collection = folder / "called", folder / "ansible_collections" / "foundation" / "testbed"
    modules = collection / "plugins" / "modules"
    modules.mkdir(parents=True)
    (collection / "roles").symlink_to(ROOT / "roles")
    for name, fails in fakes.items():
        text = MODULE.format(arguments=ARGUMENTS, called=str(called), name=name, fails=fails)
        (modules / f"{name}.py").write_text(text)
    (folder / "ansible.cfg").touch()
    (folder / "inventory").write_text(
        f"{inventory}\n[all:vars]\nansible_connection=local\nansible_python_interpreter={sys.executable}\n"
    )
    program, *arguments = command
    done = subprocess.run(
        [Path(sys.executable).with_name(str(program)), "-i", folder / "inventory", *arguments],
        env={
            **os.environ,
            "ANSIBLE_COLLECTIONS_PATH": str(folder),
            "ANSIBLE_CONFIG": str(folder / "ansible.cfg"),
        },
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )
    return done, called.read_text().split() if called.exists() else []
