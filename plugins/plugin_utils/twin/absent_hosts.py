# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The hosts of the user's inventory that a twin lacks, and what to say if the site needs one. Pure.

The sentences go into logs. So they have no address, which may come from a vault.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

from ..cluster.inventory_names import usable_groups
from ..cluster.twin_hosts import TwinLab
from ..inputs.printable import printable
from ..inputs.yaml_text import flow_list, scalar
from .inventory import SiteInventory
from .logins import names_of
from .survey import addresses
from .survey.hosts import describe_hosts
from .survey.obstacles import few

MAX_SENTENCES = 5
_WORD = re.compile(r"\w[\w.-]*\w")
# Ansible's words for a fact that a host of `hostvars` lacks, before and since 2.19.
_MISSING_FACT = re.compile(r"HostVarsVars[^\n]{0,20} has no attribute 'ansible_")


@dataclass(frozen=True)
class AbsentHosts:
    """The inventory's hosts that are no nodes, whether or not the playbooks see them."""

    lab: TwinLab
    inventory: SiteInventory

    @cached_property
    def names(self) -> list[str]:
        """Their names, in the inventory's order."""
        nodes = {node.name for node in self.lab.cluster.nodes}  # an idle node may have a host's name
        return [name for name in self.inventory.hosts if name not in nodes]

    @cached_property
    def visible(self) -> list[str]:
        """Those that `twin.other_hosts` shows to the playbooks."""
        selected = self.inventory.matching(self.lab.site.twin.other_hosts)
        return [name for name in self.names if name in selected]

    @cached_property
    def by_target(self) -> dict[str, str]:
        """The host of each name and address, in lower case, that nothing in the twin has."""
        if not self.names:
            return {}
        site = self.lab.site
        taken = {target.lower() for name in site.hosts for target in names_of(name, site)}
        taken.update(word.lower() for line in site.host_lines() for word in line.split())
        taken.update(site.twin.floating_addresses, (str(gateway.ip) for gateway in site.gateways))
        hosts = describe_hosts(self.inventory, [])
        own = addresses.own_addresses(list(hosts.values()), [])
        by_target = {name.lower(): name for name in self.names}
        for name in self.names:
            certain = [str(candidate.address) for candidate in own[name] if not candidate.is_guess]
            for target in (*addresses.names_of(hosts[name]), *certain):
                by_target.setdefault(target.lower(), name)
        return {target: name for target, name in by_target.items() if target not in taken}

    def needed_by(self, hosts: Collection[str], message: str) -> list[str]:
        """Return those among the `hosts` on which a task has failed, and those in its `message`."""
        needed = [name if name in self.names else self.by_target.get(name.lower()) for name in hosts]
        # A short name, such as `mail`, may be any word of a message.
        targets = (word for word in _WORD.findall(message.lower()) if re.search(r"[.\d]", word))
        needed += map(self.by_target.get, targets)
        return list(dict.fromkeys(filter(None, needed)))

    def explain_task(self, hosts: Collection[str], message: str) -> Iterator[str]:
        """Yield a sentence if a task may have failed because the twin lacks a host."""
        if needed := self.needed_by(hosts, message):
            yield printable(f"A task needs {few(needed)}, which the twin lacks. {self._how_to_add(needed)}")
        elif self.visible and _MISSING_FACT.search(message):
            yield printable(
                f"The task reads a fact of another host. The twin has none of {few(self.visible)}, which are "
                f"only in twin.other_hosts. Add the host to nodes in {self.lab.file}, and gather its facts."
            )

    def explain_calls(self, targets_by_node: Mapping[str, Collection[str]]) -> Iterator[str]:
        """Yield sentences on the names that the nodes have looked up, and the addresses that they called."""
        callers: dict[tuple[str, str], list[str]] = {}
        for node, targets in targets_by_node.items():
            for target in filter(self.by_target.__contains__, targets):
                verb = "called" if addresses.as_address(target) else "looked up"
                callers.setdefault((verb, self.by_target[target]), []).append(node)
        needed: dict[tuple[str, str], list[str]] = {}
        for (verb, name), nodes in sorted(callers.items()):
            needed.setdefault((few(sorted(nodes)), verb), []).append(name)
        for (nodes_text, verb), names in list(needed.items())[:MAX_SENTENCES]:
            yield printable(f"{nodes_text} {verb} {few(names)}, which the twin lacks.")
        if rest := [name for names in list(needed.values())[MAX_SENTENCES:] for name in names]:
            yield printable(f"The site also asked for {few(rest)}.")
        if needed:
            names = list(dict.fromkeys(name for names in needed.values() for name in names))
            yield printable(f"That is no finding, and the site may not need it. {self._how_to_add(names)}")

    def _how_to_add(self, names: Sequence[str]) -> str:
        name = names[0]
        node = f"name: {scalar(name)}"
        if groups := usable_groups(self.inventory.groups_of(name)):
            node += f", groups: {flow_list(groups)}"
        sentence = f"To add {name}, put `- {{{node}}}` under nodes in {self.lab.file}"
        own_targets = [target for target, owner in self.by_target.items() if owner == name]
        if any(map(addresses.as_address, own_targets)):
            return f"{sentence}, with its address under interfaces."
        return f"{sentence}."
