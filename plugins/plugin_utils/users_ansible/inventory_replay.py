# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An inventory plugin for the user's own Ansible in a twin. It stands in for the sources of their inventory.

Ansible gets the same sources as at home, and so finds the same `group_vars`. But it reads no source and
runs no script: this plugin gives it what `inventory_probe.py` has recorded. The file is copied into a folder
of plugins, so it imports nothing of the testbed.
"""

from __future__ import annotations

import datetime
import json
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ansible import template
from ansible.plugins.inventory import BaseInventoryPlugin

NAME = "testbed_inventory_replay"
COPY_VARIABLE = "TESTBED_INVENTORY_COPY"
"""Set in the environment: the file with the hosts and groups. It is a source too."""
SOURCES_VARIABLE = "TESTBED_INVENTORY_SOURCES"
"""Set in the environment: the user's sources that the copy stands in for, as JSON."""
TYPES: dict[str, Callable[[Any], Any]] = {
    "dict": dict,
    "tuple": tuple,
    "set": set,
    "datetime": datetime.datetime.fromisoformat,
    "date": datetime.date.fromisoformat,
    "time": datetime.time.fromisoformat,
}


class InventoryModule(BaseInventoryPlugin):  # type: ignore[misc]
    """Loads the whole copy at the first of its sources, and nothing at the others."""

    NAME = NAME

    def verify_file(self, path: str) -> bool:
        """Return whether the copy stands in for a source."""
        sources = [os.environ[COPY_VARIABLE], *json.loads(os.environ[SOURCES_VARIABLE])]
        return any(Path(path).is_relative_to(source) for source in sources)

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        """Load the copy once. After any other error than an exit, Ansible would go on without hosts."""
        try:
            if not any(map(self.verify_file, inventory.processed_sources)):
                self._replay(inventory, loader)
        except Exception as error:
            raise SystemExit(f"the twin's copy of the inventory cannot be loaded: {error}") from None

    def _replay(self, inventory: Any, loader: Any) -> None:
        """Add the hosts and groups in their recorded order."""
        text = Path(os.environ[COPY_VARIABLE]).read_text(encoding="utf-8")
        if hasattr(template, "trust_as_template"):
            text = template.trust_as_template(text)
        copy = loader.load(text, json_only=True)  # this restores vaults and unsafe texts
        for name, variables in copy["hosts"].items():
            inventory.add_host(name)
            _set_variables(inventory.hosts[name], variables)
        for name in copy["groups"]:
            inventory.add_group(name)
        for name, group in copy["groups"].items():
            _set_variables(inventory.groups[name], group.get("vars", {}))
            for child in group.get("children", ()):
                inventory.add_child(name, inventory.add_group(child))
            for host in group.get("hosts", ()):
                inventory.add_host(host, name)


def _set_variables(host_or_group: Any, variables: Any) -> None:
    for name, value in decode(variables).items():
        host_or_group.set_variable(name, value)


def decode(value: Any) -> Any:
    """Return a value with the types that JSON does not have."""
    if isinstance(value, list):
        return [decode(item) for item in value]
    if not isinstance(value, dict):
        return value
    if "__testbed_type" in value:
        return TYPES[value["__testbed_type"]](decode(value["value"]))
    return {key: decode(item) for key, item in value.items()}
