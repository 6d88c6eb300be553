# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An inventory plugin for the user's own Ansible. As the last source, it records what the others have parsed.

The JSON of `ansible-inventory` would sort mappings, turn keys and dates into text, and omit each host's
source. `inventory_replay.py` reads the record. This file is copied into a folder of plugins, so it imports
nothing of the testbed.
"""

from __future__ import annotations

import datetime
import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any, ClassVar

from ansible import template
from ansible.plugins.inventory import BaseInventoryPlugin

NAME = "testbed_inventory_probe"
RECORD = "parsed.testbed-inventory"
"""The name of the source, an empty file into which the record is written."""
DEFAULT_PRIORITY = 1


class InventoryModule(BaseInventoryPlugin):  # type: ignore[misc]
    """Must be the first enabled plugin, so that Ansible offers it every source."""

    NAME = NAME
    offered: ClassVar[list[str]] = []

    def verify_file(self, path: str) -> bool:
        """Note a source, and return whether it is the record."""
        is_record = Path(path).name == RECORD
        if not is_record:
            self.offered.append(path)
        return is_record

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        """Write the hosts and groups in Ansible's order. No vars plugin has run yet."""
        record = {
            "hosts": {name: encode(host.vars) for name, host in inventory.hosts.items()},
            "groups": {name: _describe(group) for name, group in inventory.groups.items()},
            "parsed_sources": inventory.processed_sources,
            "unparsed_sources": [
                source for source in self.offered if source not in inventory.processed_sources
            ],
        }
        Path(path).write_text(json.dumps(record), encoding="utf-8")


def _describe(group: Any) -> dict[str, Any]:
    variables = dict(group.vars)
    if group.priority != DEFAULT_PRIORITY:
        variables["ansible_group_priority"] = group.priority
    return {
        "hosts": [host.name for host in group.hosts],
        "children": [child.name for child in group.child_groups],
        "vars": encode(variables),
    }


def encode(value: Any) -> Any:
    """Return a value as JSON that keeps its types and order. What is in a vault stays encrypted."""
    if ciphertext := getattr(value, "_ciphertext", None):
        return {"__ansible_vault": ciphertext.decode() if isinstance(ciphertext, bytes) else ciphertext}
    if isinstance(value, str):
        return value if _may_be_template(value) else {"__ansible_unsafe": value}
    if isinstance(value, Mapping):
        if all(isinstance(key, str) and not key.startswith("__") for key in value):
            return {key: encode(item) for key, item in value.items()}
        return _typed("dict", [[encode(key), encode(item)] for key, item in value.items()])
    if isinstance(value, list):
        return [encode(item) for item in value]
    for collection in (tuple, set):
        if isinstance(value, collection):
            return _typed(collection.__name__, [encode(item) for item in value])
    for moment in (datetime.datetime, datetime.date, datetime.time):  # a datetime is also a date
        if isinstance(value, moment):
            return _typed(moment.__name__, value.isoformat())
    return value


def _typed(type_name: str, value: Any) -> dict[str, Any]:
    return {"__testbed_type": type_name, "value": value}


def _may_be_template(text: str) -> bool:
    """Return whether Ansible would render a text. Since 2.19 it marks trusted texts; before, unsafe ones."""
    if hasattr(template, "is_trusted_as_template"):
        return bool(template.is_trusted_as_template(text))
    return not getattr(text, "__UNSAFE__", False)
