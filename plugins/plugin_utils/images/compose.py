# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that a resolved Compose file can run with one node for each replica. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator
from graphlib import CycleError, TopologicalSorter
from itertools import combinations
from typing import Annotated, Any, Literal

from pydantic import BaseModel, BeforeValidator, Field, model_validator

from ...module_utils.mistake import Mistake, Mistakes
from ...module_utils.values import not_among, quoted, text
from ...module_utils.words import listed
from ..inputs.fields import Strict
from .compose_keys import unsupported, used_keys
from .compose_service import GATEWAY, Service
from .service import HostName


class FileSource(BaseModel):
    """Where a secret or a config comes from. Its other keys, a name and labels, matter only in a swarm."""

    file: str = ""
    environment: Annotated[str, BeforeValidator(text(r"\w*", "the name of a variable"))] = ""
    content: str = ""
    external: Any = None
    driver: str = ""
    template_driver: str = ""


class Project(Strict):
    """The output of `docker compose config`."""

    services: Annotated[dict[HostName, Service], Field(min_length=1, max_length=250)]
    networks: dict[str, dict[str, Any] | None] = Field(default={})
    volumes: dict[str, dict[str, Any] | None] = Field(default={})
    secrets: dict[str, FileSource] = Field(default={})
    configs: dict[str, FileSource] = Field(default={})
    name: Annotated[str, BeforeValidator(text(r"[\w.-]*", "the name of a project"))] = ""
    separator: Literal["-", "_"] = "-"
    ignored_keys: list[str] = Field(default=[])

    @model_validator(mode="before")
    @classmethod
    def _only_supported_keys(cls, given: dict[str, Any]) -> dict[str, Any]:
        parts = {key: given[key] for key in cls.model_fields if given.get(key)}
        if isinstance(services := parts.get("services"), dict) and all(
            isinstance(each, dict) for each in services.values()
        ):
            prefix = f"{parts.get('name', '')}{parts.get('separator', '-')}"
            parts["services"], parts["ignored_keys"] = {}, []
            for name, service in services.items():
                keys, ignored = used_keys(service)
                if "build" in keys and "image" not in keys:  # in a registry, this name is a stranger's
                    keys |= {"image": f"{prefix}{name}", "pull_policy": "build"}
                parts["services"][name] = keys
                parts["ignored_keys"] += ignored
            if problems := list(unsupported(parts["services"])):
                raise Mistakes(problems)
        return parts

    @model_validator(mode="after")
    def _consistent(self) -> Project:
        problems = [*self._dependency_problems(), *self._address_problems(), *self._volume_problems()]
        if problems:
            raise Mistakes(problems)
        return self

    def _dependency_problems(self) -> Iterator[Mistake]:
        for name, service in self.services.items():
            for other, how in service.depends_on.items():
                if how.required and other not in self.services:
                    yield not_among(f"services.{name}.depends_on", other, self.services)
        try:
            TopologicalSorter({name: each.depends_on for name, each in self.services.items()}).prepare()
        except CycleError as error:
            cycle = error.args[1]
            yield Mistake(
                f"services.{cycle[0]}.depends_on", given=f"a cycle, {' -> '.join(cycle)}", allowed="none"
            )

    def _address_problems(self) -> Iterator[Mistake]:
        for name, service in self.services.items():
            for alias in service.aliases:
                if alias in self.services.keys() - {name} or re.fullmatch(r"(?i)localhost|observer\d", alias):
                    key = {service.container_name: "container_name", service.hostname: "hostname"}.get(
                        alias, "networks"
                    )
                    yield Mistake(
                        f"services.{name}.{key}", given=repr(alias), allowed="a name that no other host has"
                    )
            if len(service.addresses) > 1:
                yield Mistake(
                    f"services.{name}.networks", given=listed(service.addresses), allowed="one address"
                )
        for (name, one), (other, two) in combinations(self.services.items(), 2):
            if one.addresses and one.addresses == two.addresses:
                yield Mistake(
                    f"services.{other}.networks", given=f"the address of {name}", allowed="one of its own"
                )

    def _volume_problems(self) -> Iterator[Mistake]:
        for name, service in self.services.items():
            for volume in (each.source for each in service.volumes if each.type == "volume"):
                own = self.volumes.get(volume) or {}
                if own.get("external") or own.get("driver_opts") or own.get("driver", "local") != "local":
                    given = f"{quoted(volume)}, which is external or has a driver"
                    yield Mistake(
                        f"services.{name}.volumes", given=given, allowed="a plain volume, or a bind mount"
                    )

    @property
    def ignored(self) -> list[str]:
        """What the file sets, but the testbed does not use."""
        services = self.services.values()
        networks = [set(each.networks or ["default"]) for each in services]
        parts = {
            **{key: any(getattr(each, key) for each in services) for key in ("ports", "expose", "tty")},
            **dict.fromkeys(sorted(self.ignored_keys), True),
            **{
                f"the service {name} with 0 replicas": not each.replicas
                for name, each in self.services.items()
            },
            f"{GATEWAY} in extra_hosts": any(
                GATEWAY in pair for each in services for pair in each.extra_hosts
            ),
            "the owner and mode of secrets and configs from files": any(
                file.content is None and file.model_fields_set & {"uid", "gid", "mode"}
                for each in services
                for file in (*each.secrets, *each.configs)
            ),
            "`required` and `restart` of depends_on": any(
                (how.restart and other not in dict(each.linked)) or not how.required
                for each in services
                for other, how in each.depends_on.items()
            ),
            "the separation of networks": any(not one & other for one, other in combinations(networks, 2)),
        }
        return [name for name, is_set in parts.items() if is_set]

    @property
    def volume_names(self) -> dict[str, str]:
        """Docker's name of each volume; two keys with the same name are one volume."""
        return {
            key: str((own or {}).get("name") or f"{self.name}_{key}") for key, own in self.volumes.items()
        }

    @property
    def file_variables(self) -> set[str]:
        """The variables that secrets and configs come from."""
        return {each.environment for each in (*self.secrets.values(), *self.configs.values())} - {""}

    def awaited(self, condition: str) -> set[str]:
        """Return the services that others wait for with this condition."""
        pairs = (pair for each in self.services.values() for pair in each.depends_on.items())
        return {name for name, how in pairs if how.condition == condition and name in self.services}


def node_name(service: str, system: str) -> str:
    """Return the name of a service's node: the same, if a node may have it."""
    name = re.sub(r"[^a-z0-9]", "-", service.lower())[-31:].strip("-")
    is_taken = re.fullmatch(rf"|\d.*|all|ungrouped|localhost|nodes|observer(s|\d)|hypervisor|{system}", name)
    return f"node-{name[-26:]}".strip("-") if is_taken else name
