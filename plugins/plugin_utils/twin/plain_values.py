# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read variables of a twin's site without its seal, so that `--check` works before `testbed up`.

A template may have a lookup that reaches the real site, so none is run. A value is known only if it is text,
or refers to other variables by name, as `{{ vault_db_password }}` does.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Mapping, Sequence
from typing import Any

from ..cluster.twin_hosts import TwinLab
from ..system.client_values import part_of
from ..system.passwords import VARIABLE
from ..users_ansible.variables import agreed_values
from ..users_ansible.vault import VaultPassword
from ..users_ansible.vault_texts import decrypt, extra_variables
from .inputs import Inputs

MAX_DEPTH = 10
_REFERENCE = re.compile(rf"\{{\{{\s*({VARIABLE.pattern})\s*\}}\}}", re.ASCII)


def plain_values(names: Sequence[str], twin: TwinLab, inputs: Inputs) -> dict[str, str]:
    """Return those of some variables that need no template; raises InputError if hosts disagree."""
    if extra_variables(twin.site.twin.arguments):
        return {}  # they go before the inventory's
    inventory = inputs.inventory
    groups = {group: inventory.members(group) for group in inventory.listing}
    shared = {"hostvars": inventory.variables, "groups": groups}
    found = []
    for host in twin.site.hosts:
        variables = {**inventory.variables.get(host, {}), **shared}
        for name in names:
            with contextlib.suppress(LookupError, TypeError):
                found.append((name, _plain_value(name, variables, inputs.passwords)))
    return agreed_values(found)


def _plain_value(
    name: str, variables: Mapping[str, Any], passwords: Sequence[VaultPassword], depth: int = 0
) -> str:
    """Return the text of one host's variable; raises LookupError or TypeError."""
    value = part_of(name, variables)
    if isinstance(value, dict) and "__ansible_vault" in value:
        value = decrypt(value["__ansible_vault"].encode(), passwords)
    if type(value) not in (str, int, float) or depth > MAX_DEPTH:
        raise LookupError(name)
    text = str(value)
    # A template in another host's variable means that host's variables.
    unresolved = text if name.startswith("hostvars") else _REFERENCE.sub("", text)
    if re.search(r"\{[{%#]", unresolved):
        raise LookupError(name)
    return _REFERENCE.sub(lambda other: _plain_value(other[1], variables, passwords, depth + 1), text)
