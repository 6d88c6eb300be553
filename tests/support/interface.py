# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""List the public interface, one entry for each line. As a script, add new entries to docs/interface.txt."""

from __future__ import annotations

import dataclasses
import importlib
import re
import warnings
from pathlib import Path

import click
import yaml
from ansible_collections.foundation.testbed.plugins.filter.hosts import FilterModule
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster import hosts
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import (
    Cluster,
    parse_cluster,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.contracts.schema import contract_schema
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.exit_status import ExitStatus
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.source_file import read_source
from ansible_collections.foundation.testbed.plugins.plugin_utils.pipeline.file import pipeline_schema
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.command import testbed
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.schema import scenario_schema
from ansible_collections.foundation.testbed.plugins.plugin_utils.system import clients, system_model, systems
from pydantic.json_schema import GenerateJsonSchema

ROOT = Path(__file__).resolve().parents[2]
LISTING = ROOT / "docs/interface.txt"
COLLECTION = "ansible_collections.foundation.testbed"
HEAD = "# The public interface (upgrading.md). `make docs` adds entries; none is ever removed.\n"

PARSERS = (
    "MAX_DURATION_S Parameter choice closest described flag many name names not_allowed number parse_bytes "
    "parse_duration parse_offset parse_rate parse_size parse_speed percentage read_parameters text whole"
)
FAULT = "ClusterView Context Fault Row Targets fault_class fault_kinds"
HTTP = "NEVER_SENT Completion NoAnswer StickyClient event_loop_policy place_of request_of"
# Python names for users' own faults, workloads and clients, by module; classes come with their members.
PYTHON = {
    "plugins.module_utils.fault": FAULT,
    "plugins.module_utils.model": "IMPOSSIBLE Effect Model ValueModel",
    "plugins.module_utils.values": f"{PARSERS} MAX_FAULT_S parse_fault_duration quoted",
    "plugins.module_utils.workload": "Promise Refusal Workload",
    "plugins.plugin_utils.inputs.exit_status": "ExitStatus",
    "roles.observer.files.client_connection": HTTP,
}
DEPRECATED_PYTHON = {
    "plugins.module_utils.agent.fault": FAULT,
    "plugins.module_utils.agent.values": f"{PARSERS} MAX_LEASE_S parse_lease shown",
    "plugins.plugin_utils.criteria": "COMPARISONS CRITERIA Criterion",
    "plugins.plugin_utils.exit_status": "ExitStatus",
    "plugins.plugin_utils.fault_action": "FaultAction",
    "plugins.plugin_utils.run.fault_action": "FaultAction",
    "roles.etcd.files.client_http": HTTP,
}


def present() -> set[str]:
    """Return the entries that the code has today."""
    parts = (playbooks, roles, plugins, file_keys, host_variables, commands, make, shipped, python_names)
    statuses = {f"exit-status {status.value} {status.name}" for status in ExitStatus}
    return statuses.union(*(part() for part in parts))


def listed() -> set[str]:
    """Return the entries of the checked-in listing."""
    return {line for line in LISTING.read_text().splitlines() if not line.startswith("#")}


def playbooks():
    for path in (ROOT / "playbooks").glob("*.yml"):
        yield f"playbook {path.stem}"
        text = "".join(each.read_text() for each in _imported(path, set()))
        own = set(re.findall(r"register: (\w+)", text)) | {"ansible_limit", "testbed_folder"}
        read = set(re.findall(r"(?<![\w.])([a-z_]+) (?:\| default|is defined|is not defined)", text))
        yield from (f"playbook {path.stem} variable {name}" for name in read - own)


def _imported(path, seen):
    """Return a playbook with those that it imports."""
    seen.add(path)
    for play in yaml.safe_load(path.read_text()):
        for name in re.findall(r"\w+\.yml", play.get("ansible.builtin.import_playbook", "")):
            if path.with_name(name) not in seen:
                _imported(path.with_name(name), seen)
    return seen


def roles():
    for folder in (ROOT / "roles").glob("*/tasks"):
        yield f"role {folder.parent.name}"
        for path in folder.parent.glob("defaults/main.yml"):
            yield from (f"role {folder.parent.name} variable {name}" for name in _yaml(path.read_text()))


def plugins():
    yield from (f"filter {name}" for name in FilterModule().filters())
    for folder, kind in (("modules", "module"), ("callback", "callback"), ("inventory", "inventory-plugin")):
        for path in (ROOT / "plugins" / folder).glob("*.py"):
            about, prefix = _block(path, "DOCUMENTATION"), f"{kind} {path.stem}"
            yield prefix
            for part in (about, *_fragments(about)):
                yield from _options(f"{prefix} argument ", part.get("options") or {})
            if not about["short_description"].endswith("(internal)"):
                yield from (f"{prefix} returns {name}" for name in _block(path, "RETURN"))


def _yaml(text):
    return yaml.safe_load(text) or {}


def _block(path, name):
    """Return the YAML that a plugin's file assigns to a name."""
    match = re.search(rf'^ *{name} = r?"""(.*?)"""', path.read_text(), re.M | re.S)
    return _yaml(match[1]) if match else {}


def _fragments(about):
    names = about.get("extends_documentation_fragment", [])
    for name in [names] if isinstance(names, str) else names:
        if name.startswith("foundation.testbed."):
            file, _, part = name.removeprefix("foundation.testbed.").partition(".")
            yield _block(ROOT / f"plugins/doc_fragments/{file}.py", part.upper() or "DOCUMENTATION")


def _options(prefix, options):
    for name, option in options.items():
        for each in (name, *option.get("aliases", ())):
            yield f"{prefix}{each}"
        yield from (f"{prefix}{name} = {choice}" for choice in option.get("choices", ()))
        yield from _options(f"{prefix}{name}.", option.get("suboptions", {}))


class _Lenient(GenerateJsonSchema):
    """Leaves out the values of types that have no schema; their keys are still listed."""

    ignored_warning_kinds = frozenset({"skipped-choice", "non-serializable-default"})

    def handle_invalid_for_json_schema(self, schema, error_info):
        return {}


def file_keys():
    schemas = {
        "cluster.yml": Cluster.model_json_schema(schema_generator=_Lenient),
        "system.yml": system_model.System.model_json_schema(schema_generator=_Lenient),
        **{
            f"system.yml client<{name}>": client.model_json_schema(schema_generator=_Lenient)
            for name, client in clients.TYPES.items()
        },
        "scenario": scenario_schema(),
        "contract": contract_schema(),
        "pipeline": pipeline_schema(),
    }
    yield from (f"key system.yml {key}" for key in systems.DEPRECATED_KEYS)
    for file, schema in schemas.items():
        yield from (f"key {file} {key.lstrip('.')}" for key in _keys(schema, "", schema.get("$defs", {})))


def _keys(schema, path, definitions):
    """Yield the path of every key, and every word that a key allows; `<x>` is the variant of type x."""
    if not isinstance(schema, dict):
        return
    if name := schema.get("$ref", "").rpartition("/")[2]:
        rest = {
            other: each for other, each in definitions.items() if other != name
        }  # some contain themselves
        yield from _keys(definitions.get(name), path, rest)
    if variant := schema.get("if", schema).get("properties", {}).get("type", {}).get("const"):
        path += f"<{variant}>" * (not path.endswith(">"))
    yield from (f"{path} = {word}" for word in schema.get("enum", ()))
    for key, inner in schema.get("properties", {}).items():
        yield f"{path}.{key}"
        yield from _keys(inner, f"{path}.{key}", definitions)
    for inner in (schema.get("additionalProperties"), *schema.get("patternProperties", {}).values()):
        yield from _keys(inner, f"{path}.*", definitions)
    alternatives = (inner for word in ("allOf", "anyOf", "oneOf") for inner in schema.get(word, ()))
    for inner in (*alternatives, *map(schema.get, ("items", "then", "else"))):
        yield from _keys(inner, path, definitions)


def host_variables():
    """Yield the variables of the inventory that the docs name."""
    folder = ROOT / "inventories/local"
    cluster = parse_cluster(*read_source(folder / "cluster.yml"), {"etcd"}, folder)
    node = hosts.expand(cluster, {"etcd": systems.read_system("etcd")})[-1]
    docs = "".join(path.read_text() for path in (ROOT / "docs").rglob("*.md"))
    documented = set(re.findall(r"testbed_\w+", docs))
    yield from (f"host-variable {name}" for name in documented & {*node["vars"], *hosts.lab_vars(cluster)})


def commands():
    for name, command in {"": testbed, **testbed.commands}.items():
        prefix = f"command testbed {name}".strip()
        yield prefix
        for parameter in command.params:
            words = parameter.opts if isinstance(parameter, click.Option) else [parameter.name.upper()]
            yield from (f"{prefix} {word}" for word in words)


def make():
    text = (ROOT / "Makefile").read_text()
    yield from (f"make {target}" for target in re.findall(r"^([a-z-]+):", text, re.M))
    yield from (f"make variable {name}" for name in re.findall(r"^([A-Z_]+) \?=", text, re.M))


def shipped():
    yield from (f"scenario {path.stem}" for path in ROOT.glob("scenarios/*.yml"))
    yield from (f"inventory {path.parent.name}" for path in ROOT.glob("inventories/*/cluster.yml"))
    for folder in ("molecule", "extensions/molecule"):
        yield from (f"{folder} {path.parent.name}" for path in ROOT.glob(f"{folder}/*/molecule.yml"))


def python_names():
    for module, names in (PYTHON | DEPRECATED_PYTHON).items():
        for name in names.split():
            with warnings.catch_warnings(action="ignore", category=FutureWarning):
                value = getattr(importlib.import_module(f"{COLLECTION}.{module}"), name)
            yield f"python {module} {name}"
            if isinstance(value, type) and module in PYTHON:
                yield from (f"python {module} {name}.{member}" for member in _members(value))


def _members(cls):
    fields = [field.name for field in dataclasses.fields(cls)] if dataclasses.is_dataclass(cls) else []
    return {name for name in (*vars(cls), *fields) if not name.startswith("_")}


if __name__ == "__main__":
    entries = present() | (listed() if LISTING.exists() else set())
    LISTING.write_text(HEAD + "".join(f"{entry}\n" for entry in sorted(entries)))
