# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Generate the Ansible module of each fault type from its class; the module is only documentation."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from ..module_utils.agent.tasks import TASKS
from ..module_utils.fault import Fault, fault_class, fault_kinds
from ..module_utils.values import Parameter, schema_of
from .inputs.key_descriptions import without_links

Entry = dict[str, Any]
MODULES = Path(__file__).resolve().parents[1] / "modules"

TEMPLATE = '''#!/usr/bin/python
# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)

# Written by `make docs` from plugins/module_utils/faults/{kind}.py.

from __future__ import annotations

DOCUMENTATION = r"""
{documentation}"""

EXAMPLES = r"""
{examples}"""

RETURN = r"""
run:
  description: Name of the run that the fault belongs to.
  returned: when the host takes part
  type: str
until:
  description: Time when it ends by itself, ISO 8601.
  returned: when the host takes part
  type: str
evidence:
  description: First evidence of the fault, with C(present), C(effective) and measurements.
  returned: when the fault was started
  type: dict
"""
'''
FRAGMENT = "foundation.testbed.fault_module"


def fault_module(kind: str) -> str:
    """Return the text of `plugins/modules/<kind>.py`."""
    fault = fault_class(kind)
    options = {name: _option(parameter) for name, parameter in fault.parameters.items()}
    documentation = {
        "module": kind,
        "short_description": fault.title,
        "description": list(fault.about),
        "extends_documentation_fragment": [FRAGMENT, f"{FRAGMENT}.max_down"]
        if fault.may_take_down()
        else FRAGMENT,
        "options": options,
    }
    return TEMPLATE.format(kind=kind, documentation=_yaml(documentation), examples=_examples(kind, fault))


def runtime() -> str:
    """Return meta/runtime.yml: the modules that take testbed_id, and those that share an action plugin."""
    modules = {path.stem: path.read_text(encoding="utf-8") for path in sorted(MODULES.glob("[a-z]*.py"))}
    actions = {
        **{kind: {"action_plugin": "foundation.testbed.fault"} for kind in fault_kinds()},
        **{
            name: {"action_plugin": "foundation.testbed.heal"}
            for name in modules
            if name in TASKS and not _has_action(name)
        },
    }
    content = {
        "requires_ansible": ">=2.22.0",
        # with this group, module_defaults can set testbed_id once for all modules
        "action_groups": {"testbed": [name for name, text in modules.items() if _takes_testbed_id(text)]},
        "plugin_routing": {"modules": dict(sorted(actions.items()))},
    }
    return f"---\n# Written by `make docs`.\n{_yaml(content)}"


def _has_action(module: str) -> bool:
    return (MODULES.with_name("action") / f"{module}.py").exists()


def _takes_testbed_id(module: str) -> bool:
    marks = ("\n  testbed_id:\n", "foundation.testbed.node_module", FRAGMENT)
    return any(mark in module for mark in marks)


def _option(parameter: Parameter) -> Entry:
    about = re.sub(r"`(.+?)`", r"C(\1)", without_links(parameter.about))
    about = f"{about[:1].upper()}{about[1:].removesuffix('.')}."
    needed = ["Required with O(state=present)."] if parameter.required else []
    default = {} if parameter.default is None else {"default": parameter.default}
    return {"description": [about, *needed], **_type(schema_of(parameter.parse)), **default}


def _type(schema: Mapping[str, Any]) -> Entry:
    """Return an option's Ansible type, from the JSON Schema of its parser."""
    if "enum" in schema:
        return {"type": "str", "choices": schema["enum"]}
    if "anyOf" in schema:
        return {"type": "list", "elements": _type(schema["anyOf"][0]["items"])["type"]}
    names = schema.get("type", "string")
    if names == "object":
        return {"type": "dict"}
    if "boolean" in names:
        return {"type": "bool"}
    if "number" in names and "pattern" in schema:
        return {"type": "int" if "multipleOf" in schema else "float"}
    return {"type": "str"}


def _examples(kind: str, fault: type[Fault]) -> str:
    """Return up to four tasks from the fault's catalogue, and a simple one as an ad hoc command."""
    module = f"foundation.testbed.{kind}"
    tasks = [(row.fault, arguments) for row in fault.catalogue if (arguments := _arguments(row.example))]
    simple = next(each for _, each in tasks if not any(isinstance(value, dict) for value in each.values()))
    ad_hoc = " ".join(f"{key}={value}" for key, value in simple.items())
    return "\n".join(
        [
            *(_yaml([{"name": f"{name[:1].upper()}{name[1:]}", module: each}]) for name, each in tasks[:4]),
            f"# ansible n1 -i INVENTORY -m {module} -a '{ad_hoc}'",
            f"# ansible n1 -i INVENTORY -m {module} -a 'state=absent'\n",
        ]
    )


def _arguments(example: str) -> Entry:
    """Return a task's arguments for a scenario's example; empty if it only works in a scenario."""
    condition = yaml.safe_load(f"{{{example}}}")
    if "every" in condition or isinstance(condition.pop("nodes", []), str):
        return {}
    return {"for": "30s", **condition}


class _Dumper(yaml.SafeDumper):
    """A YAML dumper that indents lists, as the linters require."""

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        """Ignore `indentless`."""
        super().increase_indent(flow, False)


def _yaml(value: Any) -> str:
    return yaml.dump(value, Dumper=_Dumper, sort_keys=False, allow_unicode=True, width=95)
