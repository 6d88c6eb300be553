# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""No shared code refers to a workload, a fault type or a system by name."""

from __future__ import annotations

import ast
from functools import cache
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.fault import fault_kinds
from ansible_collections.foundation.testbed.plugins.module_utils.workload import all_workloads
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import all_systems

PLUGINS = Path(__file__).resolve().parents[3] / "plugins"
DEFAULTS = {"scenario/workload.py": "register"}
KEYS_OF_OTHER_TOOLS = {
    "molecule_lab/description.py": "registry",
    "remedies/tasks.py": "register",
    "remedies/program_tasks.py": "register",
    "remedies/user_tasks.py": "register",
    "remedies/container_tasks.py": "register",
}
# Here the name is a protocol: of the sql client, or of a store as the load.
OF_THE_CLIENT = ("system/clients.py", "project/server_address.py", "project/trial.py")
OF_THE_LOAD = (
    "system/store_url.py", "records/plan_load.py", "stores/connection.py", "cluster/attached_terms.py",
    "agent/port_probes.py", "twin/load_proposal.py", "system/store_parameters.py", "twin/store_logins.py",
    "twin/store_losses.py", "twin/store_proposal.py", "agent/store_accounts.py", "twin/local_stores.py",
)  # fmt: skip
PROTOCOLS = dict.fromkeys((*OF_THE_CLIENT, *OF_THE_LOAD), "postgresql")
SCHEMES_OF_URLS = {"sentinel"}
# Names that are also common words.
OTHER_MEANINGS = {
    "action",
    "call",
    "events",
    "set",
    "queue",
    "counter",
    "lock",
    "clock",
    "disk",
    "interface",
    "link",
    "power",
    "process",
}
# Helpers of the faults, and translators from other vocabularies.
EXCEPT = (
    "module_utils/faults/_",
    "scenario/short_forms.py",
    "scripting/short_forms.py",
    "chaos_toolkit/",
    "histories/",
    "twin/survey/",
    "migrations/",
)


@cache
def named_in(path: Path) -> set[str]:
    """Return every string in a module."""
    tree = ast.parse(path.read_text(encoding="utf-8"))
    return {
        node.value
        for node in ast.walk(tree)
        if isinstance(node, ast.Constant) and isinstance(node.value, str)
    }


@pytest.mark.parametrize("names", [all_workloads, all_systems, fault_kinds])
def test_a_name_is_used_in_its_own_place_only(names):
    own = set(names()) - OTHER_MEANINGS
    for path in PLUGINS.rglob("*.py"):
        if any(word in str(path) for word in EXCEPT):
            continue
        default = {
            name
            for end, name in (DEFAULTS | KEYS_OF_OTHER_TOOLS | PROTOCOLS).items()
            if str(path).endswith(end)
        }
        if path.name == "store_url.py":
            default |= SCHEMES_OF_URLS
        assert not (named_in(path) & own) - default - {path.stem}, path
