# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the user's playbooks on a twin, inside its seal."""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path

from ...module_utils.lab.command import LabError, run
from ...module_utils.lab.paths import LabPaths
from ..cluster.twin_hosts import TwinLab
from ..inputs.printable import printable
from . import entering, logins, task_events
from .inputs import Inputs
from .seal import Seal, open_seal
from .serving import serving
from .users_ansible import UsersAnsible
from .vault import split_vault_arguments, vault_environment
from .way_out import open_proxy

INVENTORY_COPY = ".twin-hosts.json"
DEFAULT_CALLBACK_FOLDERS = ["~/.ansible/plugins/callback", "/usr/share/ansible/plugins/callback"]
ENVIRONMENT = {
    "ANSIBLE_INVENTORY_ENABLED": "yaml",
    "ANSIBLE_INVENTORY_UNPARSED_FAILED": "true",
    "ANSIBLE_CACHE_PLUGIN": "memory",  # the user's cache has the facts of the original hosts
    "ANSIBLE_NO_TARGET_SYSLOG": "true",  # runs store the nodes' logs, which would have the tasks' arguments
    "PYTHONUNBUFFERED": "1",
}
# The lists then look a day old, so that a task which has added a source does not skip its own update.
REFRESH_APT_LISTS = (
    "stamp=/var/lib/apt/twin-update; find $stamp -mmin -60 2> /dev/null | grep -q . || "
    "{ apt-get update -qq && touch $stamp && touch -d '25 hours ago' /var/lib/apt/lists; }"
)


@dataclass(frozen=True)
class FailedTask:
    """A task that has failed on a host; `place` is its file and line. The `message` may hold secrets."""

    host: str
    name: str
    place: str
    action: str
    message: str = field(repr=False)


@dataclass(frozen=True)
class PlaybookResult:
    """How the playbooks have ended. A task in `failed` may have been rescued, if the `status` is 0."""

    status: int
    failed: list[FailedTask]
    blocked: list[str]
    """The hosts from which a download was refused."""


@dataclass(frozen=True)
class Deployment:
    """A twin that is up, with all that its playbooks need; `lab_addresses` has those of the site's hosts."""

    lab: TwinLab
    paths: LabPaths
    lab_addresses: Mapping[str, str]
    ansible: UsersAnsible
    inputs: Inputs

    def run_playbooks(self, show: Callable[[str], None], in_colour: bool = False) -> PlaybookResult:
        """Run the playbooks, and `show` each line of their output; raises LabError or OSError."""
        blocked: list[str] = []

        def note_blocked(host: str) -> None:
            if host not in blocked:
                blocked.append(host)
                show(f"blocked   a download from {host}, which is not in twin.downloads")

        twin = self.lab.site.twin
        _sources, arguments = split_vault_arguments(twin.arguments, {})
        with open_seal(self.paths, self.lab.site) as seal:
            relays = logins.open_logins(seal, self.lab_addresses.values())
            login_variables = logins.write_login_variables(seal, self.lab.site, self.lab_addresses)
            command = [
                str(self.ansible.program),
                *(f"--inventory={source}" for source in self._place_inventories(seal)),
                *(argument for argument in arguments if argument not in logins.ASKING_OPTIONS),
                f"--extra-vars=@{login_variables}",
                "--",
                *twin.playbooks,
            ]
            environment = self._environment(seal)
            if in_colour:
                environment.setdefault("ANSIBLE_FORCE_COLOR", "true")
            with serving(relays | open_proxy(seal, self.lab, self.inputs.inventory, note_blocked)):
                self._refresh_apt_lists(show)
                status = seal.run(command, self.lab.folder, environment, show)
            return PlaybookResult(status, _failed_tasks(seal), blocked)

    def _place_inventories(self, seal: Seal) -> list[Path]:
        """Put the inventory's copy where the original is, so that Ansible finds the variables beside it.

        Returns the sources for Ansible. Only the first has hosts; the last has the testbed's variables.
        """
        originals = [self.lab.folder / source for source in self.lab.site.twin.inventories]
        folders = [source if source.is_dir() else source.parent for source in originals if source.exists()]
        sources = [
            folder / INVENTORY_COPY for folder in dict.fromkeys(folders or [entering.INSIDE / "listed"])
        ]
        no_hosts = json.dumps({"all": {}})
        seal.replace_file(sources[0], json.dumps(self.inputs.inventory.copy_for(self.lab_addresses)))
        for source in sources[1:]:
            seal.replace_file(source, no_hosts)
        for name, variables in logins.host_overrides(self.lab.site, self.inputs.inventory).items():
            seal.add_file(f"inventory/host_vars/{name}.json", json.dumps(variables))
        return [*sources, seal.add_file("inventory/hosts.json", no_hosts)]

    def _environment(self, seal: Seal) -> dict[str, str]:
        source = Path(task_events.__file__).read_text(encoding="utf-8")
        plugin = seal.add_file(f"callbacks/{task_events.CallbackModule.CALLBACK_NAME}.py", source)
        callbacks = self.ansible.settings.get("DEFAULT_CALLBACK_PLUGIN_PATH", DEFAULT_CALLBACK_FOLDERS)
        return {
            **self.ansible.environment,
            **ENVIRONMENT,
            **logins.ENVIRONMENT,
            **vault_environment(self.inputs.passwords, seal.shared, entering.INSIDE),
            "ANSIBLE_CALLBACK_PLUGINS": os.pathsep.join([*callbacks, str(plugin.parent)]),
        }

    def _refresh_apt_lists(self, show: Callable[[str], None]) -> None:
        def refresh(name: str) -> None:
            try:
                run([*logins.root_login(self.paths, self.lab_addresses[name]), REFRESH_APT_LISTS], stdin="")
            except LabError as error:
                reason = str(error).partition("exit status")[2] or "no answer"
                show(f"{name} keeps its old package lists, as apt-get update has failed: {printable(reason)}")

        with ThreadPoolExecutor(8) as pool:
            list(pool.map(refresh, self.lab_addresses))


def _failed_tasks(seal: Seal) -> list[FailedTask]:
    """Return what the callback plugin has recorded; any task could have written to that file."""
    tasks = []
    for line in seal.read_file(task_events.FILE).splitlines():
        with contextlib.suppress(ValueError, TypeError, AttributeError):
            tasks.append(FailedTask(**{key: str(value) for key, value in json.loads(line).items()}))
    return tasks
