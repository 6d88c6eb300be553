# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The places where pytest runs: on the controller under a guard, or in a twin's seal.

In each, testinfra has either the testbed's inventory or that of the user's playbooks.
Opening a place may raise LabError or OSError.
"""

from __future__ import annotations

import contextlib
import json
import math
import os
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from ...module_utils.lab.paths import LabPaths
from ..cluster.site import Site
from ..inputs.arguments import INVENTORY_OPTIONS, split_option
from ..inputs.environment import WITHOUT_USERS_FILES
from ..twin import entering, logins
from ..twin.playbooks import Deployment
from ..twin.seal import Seal, open_seal
from ..twin.serving import serving
from ..users_ansible.lab_ansible import lab_ansible
from ..users_ansible.plain import PlainLauncher
from .runner import MustStop, Place, Show

LOGINS_PLUGIN = {"foundation_testbed_logins": Path(__file__).with_name("pytest_logins.py")}
# Testinfra has no command line of Ansible, so these options reach it as settings.
LAST_VALUES = {
    "ANSIBLE_REMOTE_USER": ("-u", "--user"),
    "ANSIBLE_PRIVATE_KEY_FILE": ("--private-key", "--key-file"),
    "ANSIBLE_SSH_COMMON_ARGS": ("--ssh-common-args",),
    "ANSIBLE_SSH_EXTRA_ARGS": ("--ssh-extra-args",),
}
ALL_VALUES = {
    "ANSIBLE_INVENTORY": INVENTORY_OPTIONS,
    "ANSIBLE_VAULT_IDENTITY_LIST": ("--vault-id", "--vault-password-file", "--vault-pass-file"),
}


@contextlib.contextmanager
def guarded_as_testbed() -> Iterator[Place]:
    """Yield a place on the controller with the folder and the environment of this process."""
    ansible = replace(lab_ansible(), environment=dict(os.environ))
    with _guarded(PlainLauncher(ansible, []), {}, []) as place:
        yield place


@contextlib.contextmanager
def guarded_as_user(launcher: PlainLauncher) -> Iterator[Place]:
    """Yield a place on the controller with the inventory and the logins of the user's playbooks."""
    ansible = launcher.ansible
    settings = settings_of(launcher.arguments)
    settings["PATH"] = os.pathsep.join(
        [str(ansible.program.parent), ansible.environment.get("PATH", os.defpath)]
    )
    settings["MOLECULE_INVENTORY_FILE"] = settings.get("ANSIBLE_INVENTORY", "").partition(",")[0]
    key = settings.get("ANSIBLE_PRIVATE_KEY_FILE")
    with _guarded(launcher, settings, [f"--ssh-identity-file={key}"] if key else []) as place:
        yield place


@contextlib.contextmanager
def sealed_as_testbed(paths: LabPaths, site: Site, lab_addresses: Iterable[str]) -> Iterator[Place]:
    """Yield a place in a twin's seal with the testbed's own logins, and none of the user's settings."""
    with open_seal(paths, site) as seal, serving(logins.open_logins(seal, lab_addresses)):
        yield _sealed(seal, Path.cwd(), {**os.environ, **WITHOUT_USERS_FILES}, {})


@contextlib.contextmanager
def sealed_as_user(twin: Deployment, show: Show) -> Iterator[Place]:
    """Yield a place in a twin's seal with the user's inventory and the lab's logins.

    Testinfra takes no extra variables, so the logins are a further inventory.
    """
    with twin.opened_for_program(show) as (seal, inventories, environment):
        variables = seal.read_file(twin.write_login_variables(seal).name)
        for name in twin.lab_addresses:
            seal.add_file(f"logins/host_vars/{name}.json", variables)
        with_logins = [*inventories, seal.add_file("logins/hosts.json", json.dumps({"all": {}}))]
        environment.setdefault("MOLECULE_INVENTORY_FILE", str(inventories[0]))  # many tests list hosts by it
        environment |= {
            "ANSIBLE_INVENTORY": ",".join(map(str, with_logins)),
            "ANSIBLE_SSH_COMMON_ARGS": json.loads(variables)["ansible_ssh_args"],
            "ANSIBLE_SSH_EXTRA_ARGS": "",
        }
        yield _sealed(seal, twin.lab.folder, environment, LOGINS_PLUGIN)


def settings_of(arguments: Sequence[str]) -> dict[str, str]:
    """Return the environment variables that stand for arguments of ansible-playbook. Pure."""
    settings = {}
    for name, options in (LAST_VALUES | ALL_VALUES).items():
        values, _others = split_option(arguments, *options)
        if values:
            settings[name] = ",".join(values) if name in ALL_VALUES else values[-1]
    if "-b" in arguments or "--become" in arguments:
        settings["ANSIBLE_BECOME"] = "true"
    return settings


@contextlib.contextmanager
def _guarded(
    launcher: PlainLauncher, settings: Mapping[str, str], arguments: Sequence[str]
) -> Iterator[Place]:
    # The launcher supplies the rest of the environment; the runner adds to this variable.
    environment = {"PYTHONPATH": launcher.ansible.environment.get("PYTHONPATH", ""), **settings}
    with launcher.ansible.private_folder() as private:

        def read_file(name: str) -> str:
            file = private / name
            return file.read_text(encoding="utf-8", errors="replace") if file.exists() else ""

        yield Place(private, private, read_file, launcher.run_guarded, environment, arguments)


def _sealed(seal: Seal, folder: Path, environment: Mapping[str, str], plugins: Mapping[str, Path]) -> Place:
    def run(
        command: Sequence[str], variables: Mapping[str, str], limit_s: float, must_stop: MustStop, show: Show
    ) -> int:
        if math.isfinite(limit_s):  # the limit also holds while this process is suspended
            command = ["timeout", "--signal=KILL", f"{limit_s:.3f}", *command]
        return seal.run(command, folder, variables, show, must_stop)

    return Place(seal.shared, entering.INSIDE, seal.read_file, run, environment, plugins=plugins)
