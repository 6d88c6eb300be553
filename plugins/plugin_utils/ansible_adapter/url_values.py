# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the values of the variables in the loads' URLs, for a twin or for a cluster of the testbed's own."""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible import context
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar, trust_as_template
from ansible.utils.display import Display
from ansible.vars.hostvars import HostVars

from ...module_utils.lab.paths import LabPaths
from ..cluster.twin_hosts import TwinLab
from ..system.filled_loads import UrlValues
from ..twin.inputs import read_inputs, stored
from ..twin.plain_values import plain_values
from ..twin.site_values import look_up_values
from ..users_ansible.installation import find_ansible
from ..users_ansible.variables import agreed_values
from ..users_ansible.vault import VaultPassword
from ..users_ansible.vault_texts import texts_in_vaults, variable_files
from .vault_prompt import ask_password

OF_A_TWIN = "text from your inventory, its group_vars or its vault, or from -e in twin.arguments"
BEFORE_UP = (
    "plain text in your inventory, its group_vars or its vault; "
    "for a lookup, a filter or -e in twin.arguments, run `testbed up` first"
)


def is_up(twin: TwinLab, hostvars: Mapping[str, Any]) -> bool:
    """Return whether a twin has its hosts and its inputs, and so can look variables up."""
    lab = _original_lab(twin, hostvars)
    return lab.home.exists() and lab.secrets.exists()


def _original_lab(twin: TwinLab, hostvars: Mapping[str, Any]) -> LabPaths:
    return LabPaths(Path(hostvars[twin.cluster.nodes[0].name]["testbed_state_dir"]), twin.original_id)


def values_of_twin(
    names: Sequence[str], optional: Collection[str], twin: TwinLab, hostvars: Mapping[str, Any]
) -> UrlValues:
    """Return the values that a twin's playbooks get; raises InputError.

    Templates may be resolved only inside the seal. A twin that is not up has none, and so only plain values.
    """
    repository = twin.site.twin
    lab = _original_lab(twin, hostvars)
    inputs = stored(lab.secrets)
    if inputs and is_up(twin, hostvars):
        variables = {"testbed_state_dir": lab.state_dir, "testbed_id": twin.cluster.testbed_id}
        path = lab.secrets / "url_values.json"
        values = look_up_values(names, path, twin, {**variables, "hostvars": hostvars}, optional)
        origin = OF_A_TWIN
    else:
        ansible = find_ansible(twin.folder, repository.ansible_playbook)
        inputs = read_inputs(twin, ansible, ask_password, Display().warning)
        values = plain_values(names, twin, inputs)
        origin = BEFORE_UP
    sources = [*repository.inventories, *repository.playbooks]
    files = variable_files(twin.folder, sources, repository.arguments)
    return UrlValues(values, texts_in_vaults(files, inputs.passwords), origin)


def values_of_hosts(
    names: Sequence[str], hostvars: Mapping[str, Any], in_vaults: Collection[str]
) -> UrlValues:
    """Return the values in the testbed's own inventory; raises InputError if hosts disagree."""
    found: list[tuple[str, str]] = []
    for host in hostvars:
        # The templates in `hostvars[host]` cannot see other hosts, and a pipeline's are not resolved at all.
        own = hostvars.raw_get(host) if isinstance(hostvars, HostVars) else hostvars[host]
        templar = Templar(DataLoader(), {**own, "hostvars": hostvars})
        for name in names:
            with contextlib.suppress(AnsibleError):  # undefined here, or encrypted with another password
                value = templar.template(trust_as_template(f"{{{{ {name} }}}}"))
                if isinstance(value, (str, int, float)) and not isinstance(value, bool):
                    found.append((name, str(value)))
    return UrlValues(agreed_values(found), in_vaults, "text from the inventory, its unlocked vault, or -e")


def texts_in_own_vaults(inventory: Path, loader: DataLoader) -> set[str]:
    """Return what is encrypted in the variables of the Ansible that is loading an inventory."""
    given = context.CLIARGS
    sources = [str(inventory), *(given.get("inventory") or ()), *(given.get("args") or ())]
    arguments = [f"--extra-vars={each}" for each in given.get("extra_vars") or ()]
    passwords = [
        VaultPassword(label, secret.bytes.decode(errors="surrogateescape"))
        for label, secret in loader._vault.secrets or ()
    ]
    return texts_in_vaults(variable_files(Path.cwd(), sources, arguments), passwords)
