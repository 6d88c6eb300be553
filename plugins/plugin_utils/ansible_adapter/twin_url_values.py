# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the values of the variables in the loads' URLs, for a twin."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ...module_utils.lab.paths import LabPaths
from ..cluster.twin_hosts import TwinLab
from ..system.filled_loads import UrlValues
from ..twin.inputs import read_inputs, stored
from ..twin.plain_values import plain_values
from ..twin.site_values import look_up_values
from ..users_ansible.installation import find_ansible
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
