# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Docs, modules and the nodes' code agree on every fault type."""

from __future__ import annotations

import importlib
import re
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.doc_fragments.fault_module import ModuleDocFragment
from ansible_collections.foundation.testbed.plugins.module_utils.fault import (
    fault_class,
    fault_kinds,
)
from ansible_collections.foundation.testbed.plugins.module_utils.faults._switches import why_not
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.fault_action import (
    allowed_keys,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.catalogue import GENERATED, PROVIDERS, ROOT

PLUGINS = "ansible_collections.foundation.testbed.plugins"
SHARED = set(yaml.safe_load(ModuleDocFragment.DOCUMENTATION)["options"])


def module(kind):
    return importlib.import_module(f"{PLUGINS}.modules.{kind}")


@pytest.mark.parametrize("path", GENERATED)
def test_every_generated_file_is_what_the_code_says(path):
    assert (ROOT / path).read_text(encoding="utf-8") == GENERATED[path](), "run make docs"


def test_what_a_row_says_of_power_is_what_the_switches_can_do():
    """Plans are checked against the switches' table, so the catalogue must match it."""
    for row in fault_class("power").catalogue:
        action = row.example.removeprefix("action: ").split(",")[0].strip("'")
        assert ("container" in row.refused) is bool(why_not(action, "container"))
        assert not why_not(action, "vm") and "vm" not in row.refused
        named = [name for name in ("redfish", "ipmi", "sysrq") if name in row.needs["baremetal"]]
        assert named == [name for name in ("redfish", "ipmi", "sysrq") if not why_not(action, name)]


@pytest.mark.parametrize("kind", fault_kinds())
def test_every_kind_has_a_module_an_action_and_rows(kind):
    routing = yaml.safe_load((ROOT / "meta/runtime.yml").read_text(encoding="utf-8"))["plugin_routing"]
    assert routing["modules"][kind] == {"action_plugin": "foundation.testbed.fault"}
    rows = fault_class(kind).catalogue
    assert rows and all(row.fault and row.example for row in rows)
    assert all({*row.refused, *row.needs} <= set(PROVIDERS) for row in rows)


@pytest.mark.parametrize("kind", fault_kinds())
def test_a_modules_options_are_the_kinds_parameters(kind):
    documentation = yaml.safe_load(module(kind).DOCUMENTATION)
    options = documentation["options"]
    if "foundation.testbed.fault_module.max_down" in documentation["extends_documentation_fragment"]:
        options.update(yaml.safe_load(ModuleDocFragment.MAX_DOWN)["options"])
    assert set(options) == set(allowed_keys(fault_class(kind))) - SHARED
    assert not set(options) & SHARED
    for name, parameter in fault_class(kind).parameters.items():
        # No option is required outright, because state=absent needs none.
        assert "required" not in options[name], name
        assert ("O(state=present)" in str(options[name]["description"])) is parameter.required, name
        if "default" in options[name]:
            assert parameter.parse(options[name]["default"]) == parameter.default, name
        for word in options[name].get("choices", []):
            assert parameter.parse(word) == word


def modules():
    folder = Path(importlib.import_module(f"{PLUGINS}.modules.heal").__file__).parent
    return {path.stem: module(path.stem) for path in sorted(folder.glob("*.py"))}


def takes_testbed_id(documentation):
    fragments = documentation.get("extends_documentation_fragment", "")
    shared = any(name in str(fragments) for name in ("node_module", "fault_module"))
    return shared or "testbed_id" in documentation.get("options", {})


def test_the_action_group_names_every_module_that_takes_testbed_id():
    """The group's module_defaults would silently skip a module that is not listed."""
    runtime = yaml.safe_load((ROOT / "meta/runtime.yml").read_text(encoding="utf-8"))
    takers = [
        name for name, code in modules().items() if takes_testbed_id(yaml.safe_load(code.DOCUMENTATION))
    ]
    assert runtime["action_groups"]["testbed"] == takers


def test_examples_name_inventories_that_exist():
    for name, code in modules().items():
        for inventory in re.findall(r"-i (inventories/\S+)", code.EXAMPLES):
            assert (ROOT / inventory).is_dir(), name


@pytest.mark.parametrize("kind", fault_kinds())
def test_every_kind_has_a_page_that_explains_all_it_may_be_told(kind):
    page = (ROOT / "docs/reference/faults" / f"{kind}.md").read_text(encoding="utf-8")
    assert [key for key in fault_class(kind).parameters if f"`{key}`" not in page] == []


@pytest.mark.parametrize("kind", fault_kinds())
def test_a_module_shows_a_task_and_an_ad_hoc_command(kind):
    examples = module(kind).EXAMPLES
    tasks = yaml.safe_load(examples)
    assert any(f"foundation.testbed.{kind}" in task for task in tasks)
    assert f"-m foundation.testbed.{kind} -a" in examples
    assert yaml.safe_load(module(kind).RETURN)
