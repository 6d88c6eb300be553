# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Apply a node's Ansible variables, which include a scenario's options, to the containers of its system."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.errors import AnsibleError
from ansible.template import trust_as_template

from ...module_utils.checks.assertions import FOLDER_VARIABLE, SHARED, VARIABLE
from ...module_utils.mistake import Mistake, mistakes_in
from ...module_utils.oci.installed import ASSERTIONS_INSIDE, Spec
from ..images.containers import Containers
from ..images.reading import of_container
from ..images.service import Container
from ..inputs.source_file import read_source
from ..inputs.validation import parse_model
from ..system.image_system import TEMPLATED, read_compose
from ..system.systems import all_systems, read_system


def containers_for(name: str, task_vars: Mapping[str, Any], templar: Any, loader: Any) -> Containers:
    """Return a system's containers as this node must have them; raises InputError."""
    system, role = read_system(name), all_systems()[name]
    data, source = read_source(role / "system.yml")
    if not system.containers:
        raise source.refused(Mistake("container", "is required but missing"))
    variables = {
        each.variable: each.default for each in system.options.values() if not (each.words or system.compose)
    }
    for path in role.glob("defaults/main.y*ml"):
        variables |= loader.load_from_file(str(path), trusted_as_template=True) or {}
    templar = templar.copy_with_new_env(available_variables=(variables := variables | dict(task_vars)))
    if not system.compose:
        own = dict(data["container"])
        for key in (key for key in TEMPLATED if key in own):
            try:
                own[key] = templar.template(_trusted(own[key]))
            except AnsibleError as error:
                raise source.refused(mistakes_in(error, f"container.{key}")) from None
        return of_container(parse_model(Container, own, source), role, source)
    chosen = (each.variable for each in system.options.values() if each.variable in variables)
    environment = {each.upper(): _text(templar.template(variables[each])) for each in chosen}
    containers = read_compose(system.compose, role, source, environment)
    if _layout(containers) != _layout(system.containers):
        raise source.refused(
            Mistake(
                "options",
                given="one that changes names, addresses, limits, shared volumes or depends_on",
                allowed="others",
            )
        )
    return containers


def node_part(system: str, variables: Mapping[str, Any]) -> Spec:
    """Return the part of a spec that comes from the inventory."""
    return {
        "system": system,
        "address": variables["testbed_address"],
        "hosts": variables["testbed_host_lines"],  # a container keeps the /etc/hosts that it started with
        "names": variables["testbed_container_names"],
        "node_memory": variables["testbed_memory_bytes"]
        if variables["testbed_provider"] == "container"
        else None,
        "opens_low_ports": variables["testbed_provider"] != "baremetal",
        # A node without a disk of its own loses nothing in a power cut, and would sync that of this machine.
        "sync": variables["testbed_provider"] != "container"
        or bool(variables["testbed_disk_bytes"] or variables.get("testbed_default_disk_bytes")),
    }


def with_assertions(spec: Spec, system: str) -> Spec:
    """Return a spec in which Antithesis's SDKs write to the testbed's file, if `system.yml` asks for that."""
    if read_system(system).antithesis is None:
        return spec
    environment = {
        **spec["environment"],
        VARIABLE: f"{ASSERTIONS_INSIDE}/{SHARED}",
        FOLDER_VARIABLE: ASSERTIONS_INSIDE,
    }
    return {**spec, "assertions": SHARED, "environment": environment}


def _trusted(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _trusted(each) for key, each in value.items()}
    if isinstance(value, list):
        return list(map(_trusted, value))
    return trust_as_template(value) if isinstance(value, str) else value


def _text(value: Any) -> str:
    return ",".join(value) if isinstance(value, list) else str(value)


def _layout(containers: Containers) -> list[Any]:
    return [
        (
            each.key,
            each.planned,
            each.address,
            each.needs,
            each.container.resources,
            each.domain,
            each.extra_hosts,
        )
        for each in containers.members.values()
    ]
