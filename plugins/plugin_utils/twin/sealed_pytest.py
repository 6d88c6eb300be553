# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run pytest inside a twin's seal, where testinfra has the user's inventory and the lab's logins."""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from ..users_ansible.output import never
from . import logins
from .playbooks import Deployment
from .seal import Seal

LOGINS_PLUGIN = "foundation_testbed_logins"


@dataclass(frozen=True)
class SealedPytest:
    """An open seal with the environment for pytest, which can import modules from the shared `python/`."""

    seal: Seal
    folder: Path
    environment: Mapping[str, str]
    show: Callable[[str], None]

    def run(self, command: Sequence[str], must_stop: Callable[[], bool] = never) -> int:
        """Run a command that ends with pytest's arguments, and return its exit status; raises LabError."""
        return self.seal.run(
            [*command, "-p", LOGINS_PLUGIN], self.folder, self.environment, self.show, must_stop
        )


@contextlib.contextmanager
def sealed_pytest(twin: Deployment, show: Callable[[str], None]) -> Iterator[SealedPytest]:
    """Open a twin's seal for pytest; raises LabError or OSError.

    Testinfra takes no extra variables, so the logins are a further inventory.
    """
    with twin.opened_for_program(show) as (seal, inventories, environment):
        variables = seal.read_file(logins.write_login_variables(seal, twin.lab.site, twin.lab_addresses).name)
        for name in twin.lab_addresses:
            seal.add_file(f"logins/host_vars/{name}.json", variables)
        with_logins = [*inventories, seal.add_file("logins/hosts.json", json.dumps({"all": {}}))]
        source = Path(__file__).with_name("testinfra_logins.py").read_text(encoding="utf-8")
        plugin = seal.add_file(f"python/{LOGINS_PLUGIN}.py", source)
        environment.setdefault("MOLECULE_INVENTORY_FILE", str(inventories[0]))  # many tests list hosts by it
        environment |= {
            "ANSIBLE_INVENTORY": ",".join(map(str, with_logins)),
            "ANSIBLE_SSH_COMMON_ARGS": json.loads(variables)["ansible_ssh_args"],
            "ANSIBLE_SSH_EXTRA_ARGS": "",
            "PYTHONPATH": os.pathsep.join(filter(None, [environment.get("PYTHONPATH"), str(plugin.parent)])),
        }
        yield SealedPytest(seal, twin.lab.folder, environment, show)
