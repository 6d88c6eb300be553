# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The user's inventory, read outside the seal, and the copy of it that the playbooks get inside.

The copy has the hosts, groups and variables of the inventory's own files or plugins, in Ansible's order
and with its types. `group_vars` and `host_vars` are not in it: inside the seal, the user's Ansible reads
them from their places.
"""

from __future__ import annotations

import json
import os
import re
import shlex
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from ...module_utils.mistake import Mistake
from ..inputs.printable import printable
from ..inputs.validation import InputError
from ..users_ansible import inventory_probe
from ..users_ansible.installation import AnsibleFailed, UsersAnsible
from ..users_ansible.vault import VaultPassword, vault_environment
from .host_patterns import HostPatterns
from .inventory_errors import unknown_plugin, without_noise

LOCAL_NAMES = ("localhost", "127.0.0.1", "::1")
Listing = Mapping[str, Any]
"""The output of `ansible-inventory --list`."""
MAX_WARNINGS = 10
# Ansible's YAML plugin goes on after a misspelt key. Before 2.19, it wraps the lines of a warning.
_SKIPPING = re.compile(r"^\[WARNING\]: (Skipping .*(?:\n(?!\[|Origin: ).+)*)", re.MULTILINE)


@dataclass(frozen=True)
class SiteInventory:
    """A user's inventory.

    `listing` has the hosts and children of each group. `variables` has, for each host, all that apply to it,
    also from `group_vars` and `host_vars`; templates in them are not resolved. Only `record` is exact.
    """

    listing: Listing
    variables: Mapping[str, Mapping[str, Any]]
    record: Mapping[str, Any] | None = None
    """What `inventory_probe` has written. A lab of release 0.27 or earlier has all this in `listing`."""
    warnings: Sequence[str] = ()
    """A sentence on each part of the inventory that Ansible has skipped."""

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
        """Return the hosts of a group and of the groups in it, level by level as Ansible does."""
        groups = [group]
        for name in groups:  # the list grows
            groups += [
                child for child in self.listing.get(name, {}).get("children", ()) if child not in groups
            ]
        return list(
            dict.fromkeys(host for name in groups for host in self.listing.get(name, {}).get("hosts", ()))
        )

    def groups_of(self, name: str) -> list[str]:
        """Return the groups that a host is in, without `all` and `ungrouped`."""
        groups = (group for group in self.listing if group not in ("_meta", "all", "ungrouped"))
        return [group for group in groups if name in self.members(group)]

    def patterns(self) -> HostPatterns:
        """Return what selects hosts of this inventory as Ansible does."""
        groups = dict.fromkeys(["all", *self.listing])
        return HostPatterns({group: self.members(group) for group in groups if group != "_meta"})

    def matching(self, patterns: Sequence[str]) -> set[str]:
        """Return the hosts that a list of Ansible's patterns selects; none for an empty list."""
        selector = self.patterns()
        return selector.select(selector.terms(patterns))

    def copy_for(self, hosts: Collection[str]) -> dict[str, Any]:
        """Return the record for `inventory_replay`, with only these hosts and the controller. Pure."""
        record = self.record or self._record_from_listing()
        kept = {
            name: variables
            for name, variables in record["hosts"].items()
            if name in hosts or self.is_controller(name)
        }
        groups = {
            name: {**group, "hosts": [host for host in group.get("hosts", ()) if host in kept]}
            for name, group in record["groups"].items()
        }
        return {"hosts": kept, "groups": groups}

    def _record_from_listing(self) -> dict[str, Any]:
        host_variables = self.listing.get("_meta", {}).get("hostvars", {})
        return {
            "hosts": {name: host_variables.get(name, {}) for name in self.members("all")},
            "groups": {name: group for name, group in self.listing.items() if name != "_meta"},
        }


def read_inventory(
    ansible: UsersAnsible,
    sources: Sequence[str],
    passwords: Sequence[VaultPassword],
    playbook: str = "site.yml",
) -> SiteInventory:
    """Read inventories with the user's Ansible, and the variables beside a playbook; raises InputError."""
    if problems := list(_missing_sources(ansible, sources)):
        raise InputError(problems)
    program = ansible.beside("ansible-inventory")
    with ansible.private_folder() as folder:
        record_file = _place_probe(folder, ansible)
        listing_file = folder / "listing.json"
        command = [
            program,
            *(f"--inventory={source}" for source in (*sources, record_file)),
            f"--playbook-dir={Path(playbook).parent}",
            "--list",
            f"--output={listing_file}",  # on its standard output, a newer Ansible masks what is in a vault
        ]
        environment = vault_environment(passwords, folder, folder)
        environment |= ansible.with_inventory_plugin(inventory_probe.NAME, folder)
        done = ansible.run(command, environment)
        record = json.loads(record_file.read_text(encoding="utf-8") or "{}")
        if done.returncode or not record.get("parsed_sources"):
            unparsed = record.get("unparsed_sources", ())
            unknown = _unknown_plugins(unparsed, done.stderr, ansible.folder)
            if unknown and len(unknown) == len(unparsed):
                raise AnsibleFailed(Path(program).name, ansible.folder, list(map(str, unknown.values())))
            done.stderr = without_noise(done.stderr)
            raise ansible.failure(program, done)
        listing = json.loads(listing_file.read_text(encoding="utf-8"))
    variables = listing.pop("_meta", {}).get("hostvars", {})
    # The listing leaves out the hosts that stand directly under `all`, although they come first.
    listing["all"]["hosts"] = record["groups"]["all"]["hosts"]
    warnings = list(_warnings(record["unparsed_sources"], done.stderr, ansible.folder))
    if len(warnings) > MAX_WARNINGS:
        warnings[MAX_WARNINGS:] = ["Ansible skips further parts of the inventory."]
    return SiteInventory(listing, variables, record, warnings)


def _place_probe(folder: Path, ansible: UsersAnsible) -> Path:
    """Copy the plugin into a private folder, and return the empty file that it fills."""
    plugin = folder / f"{inventory_probe.NAME}.py"
    plugin.write_bytes(Path(inventory_probe.__file__).read_bytes())
    record_file = folder / inventory_probe.RECORD
    record_file.touch()
    if ansible.owner:
        for path in (plugin, record_file):
            os.chown(path, ansible.owner.pw_uid, ansible.owner.pw_gid, follow_symlinks=False)
    return record_file


def _unknown_plugins(unparsed_sources: Sequence[str], stderr: str, folder: Path) -> dict[str, Mistake]:
    """Return a mistake for each source that names a plugin which the user's Ansible lacks."""
    mistakes = {}
    for source in unparsed_sources:
        if mistake := unknown_plugin(source, stderr):
            mistakes[source] = replace(mistake, file=_short_path(source, folder))
    return mistakes


def _short_path(source: str, folder: Path) -> str:
    return printable(source.removeprefix(f"{folder.resolve()}/"))


def _warnings(unparsed_sources: Sequence[str], stderr: str, folder: Path) -> Iterator[str]:
    """Yield a sentence on each skipped part. Ansible's reason for a whole file may quote a secret in it."""
    unknown = _unknown_plugins(unparsed_sources, stderr, folder)
    for source in unparsed_sources:
        name = _short_path(source, folder)
        why = unknown.get(
            source, f"To see why, run: ansible-inventory --graph --inventory {shlex.quote(name)}"
        )
        yield f"Ansible cannot parse {name} as an inventory, so its hosts and variables may be missing. {why}"
    for warning in _SKIPPING.findall(stderr):
        yield f"Ansible warns about the inventory: {printable(' '.join(warning.split()))}"


def is_list_of_hosts(source: str, folder: Path) -> bool:
    """Return whether a source names its hosts itself, as `web1,web2` does."""
    return "," in source and not os.path.lexists(folder / source)


def _missing_sources(ansible: UsersAnsible, sources: Sequence[str]) -> Iterator[str]:
    for source in sources:
        if not (is_list_of_hosts(source, ansible.folder) or (ansible.folder / source).exists()):
            yield f"inventory: given {source}; allowed: a file or folder, from {ansible.folder}"
