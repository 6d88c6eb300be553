# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The user's inventory, read outside the seal, and the copy of it that the playbooks get inside.

The copy has the hosts, groups and variables of the inventory's own files or plugins. `group_vars` and
`host_vars` are not in it: inside the seal, the user's Ansible reads them from their places.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..inputs.validation import InputError
from ..users_ansible.installation import UsersAnsible
from ..users_ansible.vault import VaultPassword, vault_environment

LOCAL_NAMES = ("localhost", "127.0.0.1", "::1")
Listing = Mapping[str, Any]
"""The output of `ansible-inventory --list`."""


@dataclass(frozen=True)
class SiteInventory:
    """A user's inventory.

    `listing` has each variable where the inventory sets it. `variables` has, for each host, all that apply
    to it, also from `group_vars` and `host_vars`; templates in them are not resolved.
    """

    listing: Listing
    variables: Mapping[str, Mapping[str, Any]]

    @property
    def hosts(self) -> list[str]:
        """The names of all hosts, in the inventory's order, without those that stand for the controller."""
        return [name for name in self.members("all") if not self.is_controller(name)]

    def is_controller(self, name: str) -> bool:
        """Return whether a host is the machine on which Ansible runs."""
        variables = self.variables.get(name, {})
        connection = str(variables.get("ansible_connection", "")).rpartition(".")[2]
        is_plain_localhost = name in LOCAL_NAMES and not {"ansible_host", "ansible_port"} & set(variables)
        return connection == "local" or is_plain_localhost

    def members(self, group: str) -> list[str]:
        """Return the hosts of a group and of the groups in it."""
        entry = self.listing.get(group, {})
        inner = (host for child in entry.get("children", ()) for host in self.members(child))
        return list(dict.fromkeys([*entry.get("hosts", ()), *inner]))

    def groups_of(self, name: str) -> list[str]:
        """Return the groups that a host is in, without `all` and `ungrouped`."""
        groups = (group for group in self.listing if group not in ("_meta", "all", "ungrouped"))
        return [group for group in groups if name in self.members(group)]

    def copy_for(self, hosts: Collection[str]) -> dict[str, Any]:
        """Return an inventory in Ansible's YAML form, with only these hosts and the controller. Pure."""
        host_variables = self.listing.get("_meta", {}).get("hostvars", {})
        described: set[str] = set()

        def copy_group(group: str) -> dict[str, Any]:
            if group in described:  # it has several parents
                return {}
            described.add(group)
            entry = self.listing.get(group, {})
            kept = [name for name in entry.get("hosts", ()) if name in hosts or self.is_controller(name)]
            return {
                "hosts": {name: host_variables.get(name, {}) for name in kept},
                "vars": entry.get("vars", {}),
                "children": {child: copy_group(child) for child in entry.get("children", ())},
            }

        return {"all": copy_group("all")}


def read_inventory(
    ansible: UsersAnsible,
    sources: Sequence[str],
    passwords: Sequence[VaultPassword],
    playbook: str = "site.yml",
) -> SiteInventory:
    """Read inventories with the user's Ansible, and the variables beside a playbook; raises InputError."""
    if problems := list(_missing_sources(ansible, sources)):
        raise InputError(problems)
    command = [
        ansible.beside("ansible-inventory"),
        *(f"--inventory={source}" for source in sources),
        "--list",
    ]
    with ansible.private_folder() as folder:
        environment = vault_environment(passwords, folder, folder)
        environment["ANSIBLE_INVENTORY_UNPARSED_FAILED"] = "true"
        merged = _parse(ansible.output([*command, f"--playbook-dir={Path(playbook).parent}"], environment))
        listing = _parse(ansible.output([*command, "--export"], environment | {"ANSIBLE_VARS_ENABLED": ","}))
    return SiteInventory(listing, merged.get("_meta", {}).get("hostvars", {}))


def _missing_sources(ansible: UsersAnsible, sources: Sequence[str]) -> Iterator[str]:
    for source in sources:
        is_list_of_hosts = "," in source
        if not (is_list_of_hosts or (ansible.folder / source).exists()):
            yield f"inventory: given {source}; allowed: a file or folder, from {ansible.folder}"


def _parse(output: str) -> Listing:
    """Return the listing in the output of ansible-inventory, before which a plugin may have printed."""
    start = 0 if output.startswith("{\n") else output.rfind("\n{\n")
    try:
        return dict(json.loads(output[start:]))
    except ValueError:
        raise InputError(["ansible-inventory has not listed the inventory as JSON"]) from None
