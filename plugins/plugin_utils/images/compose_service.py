# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A service as Compose has resolved it: a container with names, replicas, secrets and dependencies."""

from __future__ import annotations

import ipaddress
import re
from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field, model_validator

from ...module_utils.mistake import Mistake
from ...module_utils.oci.installed import Spec
from ...module_utils.values import quoted, text
from ..inputs.hand_written import HandWritten
from .limits import Cpus, Memory, Pids
from .service import HOST_NAME, Container, HostName

OCTET = r"(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])"
GATEWAY = "host-gateway"


def parse_extra_hosts(value: Any) -> list[tuple[str, str]]:
    """Return each name with its address, from NAME:ADDRESS, NAME=ADDRESS or a mapping; raises ValueError."""
    if isinstance(value, dict):
        value = [f"{name}={each}" for name, own in value.items() for each in _as_list(own)]
    return [_extra_host(each) for each in _as_list(value)]


def _as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


def _extra_host(given: Any) -> tuple[str, str]:
    match = re.fullmatch(rf"({HOST_NAME})[:=] *\[?([\w.:-]+)\]?", str(given))
    name, address = match.groups() if match else ("", "")
    try:
        return name, address if address == GATEWAY else str(ipaddress.ip_address(address))
    except ValueError:
        raise Mistake(given=quoted(given), allowed="NAME=ADDRESS") from None


def _mode(value: Any) -> Any:
    return int(value, 8) if isinstance(value, str) and re.fullmatch(r"(0o)?[0-7]+", value) else value


Replicas = Annotated[int, Field(ge=0, le=250)]
Link = Annotated[str, BeforeValidator(text(rf"{HOST_NAME}(:{HOST_NAME})?", "SERVICE or SERVICE:ALIAS"))]


class MountedFile(HandWritten):
    """One of a service's `secrets` or `configs`. The testbed adds the `content` of one that is no file."""

    source: str
    target: str = ""
    uid: Annotated[int, Field(ge=0, lt=2**31)] = 0
    gid: Annotated[int, Field(ge=0, lt=2**31)] = 0
    mode: Annotated[int, Field(ge=0, le=0o777), BeforeValidator(_mode)] = 0o444
    content: str | None = None

    @model_validator(mode="before")
    @classmethod
    def _from_short_form(cls, given: Any) -> Any:
        return {"source": given} if isinstance(given, str) else given


class DeployLimits(HandWritten):
    """`deploy.resources.limits`."""

    memory: Memory = 0
    cpus: Cpus = 0
    pids: Pids = 0


class Resources(HandWritten):
    """`deploy.resources`, without the reservations that are ignored."""

    limits: DeployLimits = DeployLimits()
    reservations: dict[Literal["cpus", "memory"], Any] = Field(default={})


class RestartPolicy(HandWritten):
    """`deploy.restart_policy`."""

    condition: Literal["none", "no", "on-failure", "any", "always", "unless-stopped"] = "none"
    max_attempts: Annotated[int, Field(ge=0)] = 0

    @property
    def restart(self) -> str:
        """The same as a value of `restart`."""
        word = {"none": "no", "any": "always"}.get(self.condition, self.condition)
        return f"{word}:{self.max_attempts}" if self.max_attempts else word


class Deploy(HandWritten):
    """The keys of `deploy` that Compose uses without a swarm."""

    replicas: Replicas | None = None
    resources: Resources = Resources()
    restart_policy: RestartPolicy | None = None


class Dependency(HandWritten):
    """One entry of `depends_on`."""

    condition: Literal["service_started", "service_healthy", "service_completed_successfully"]
    required: bool = True
    restart: bool = False


class Network(HandWritten):
    """A service's names and address in one network."""

    aliases: list[HostName] = Field(default=[])
    ipv4_address: Annotated[str, BeforeValidator(text(rf"{OCTET}(\.{OCTET}){{3}}", "an IPv4 address"))] = ""


class Service(Container):
    """A service as Compose has resolved it."""

    hostname: HostName = ""
    container_name: HostName = ""
    depends_on: dict[str, Dependency] = Field(default={})
    networks: dict[str, Network | None] = Field(default={})
    profiles: list[str] = Field(default=[])
    build: Any = None
    ports: list[Any] = Field(default=[])
    expose: list[Any] = Field(default=[])
    domainname: HostName = ""
    links: list[Link] = Field(default=[])
    extra_hosts: Annotated[Any, BeforeValidator(parse_extra_hosts)] = ()
    secrets: list[MountedFile] = Field(default=[])
    configs: list[MountedFile] = Field(default=[])
    tty: bool = False
    stdin_open: bool = False
    scale: Replicas | None = None
    deploy: Deploy = Deploy()

    @model_validator(mode="after")
    def _replicas_fit(self) -> Service:
        if self.deploy.replicas not in (None, self.replicas):
            raise Mistake(
                "scale", given=str(self.scale), allowed=f"{self.deploy.replicas}, as deploy.replicas"
            )
        for key, own in (("container_name", self.container_name), ("networks", "".join(self.addresses))):
            if own and self.replicas > 1:
                raise Mistake(key, given=f"{own!r} for {self.replicas} replicas", allowed="for one")
        return self

    @model_validator(mode="after")
    def _with_implied_keys(self) -> Service:
        """As in Compose, `deploy` overrides the older keys, and a link is a dependency."""
        limits, policy = self.deploy.resources.limits, self.deploy.restart_policy
        self.mem_limit, self.cpus = limits.memory or self.mem_limit, limits.cpus or self.cpus
        self.pids_limit = limits.pids or self.pids_limit
        self.restart = policy.restart if policy else self.restart
        for other, _alias in self.linked:
            self.depends_on.setdefault(other, Dependency(condition="service_started"))
        return self

    @property
    def linked(self) -> list[tuple[str, str]]:
        """The service and the alias of each link."""
        return [(each.partition(":")[0], each.rpartition(":")[2]) for each in self.links]

    @property
    def spec_part(self) -> Spec:
        """The same as of any container, with the files that have no source to copy."""
        files = [each for each in (*self.secrets, *self.configs) if each.content is not None]
        part = {
            "files": [each.model_dump(exclude={"source"}) for each in files],
            "stdin_open": self.stdin_open or self.tty,  # either keeps a shell from ending
        }
        return super().spec_part | {key: value for key, value in part.items() if value}

    @property
    def replicas(self) -> int:
        """How many containers the service has."""
        return next(each for each in (self.scale, self.deploy.replicas, 1) if each is not None)

    @property
    def aliases(self) -> list[str]:
        """The names by which others reach the service, besides its own."""
        own = (name for each in self.networks.values() if each for name in each.aliases)
        return list(filter(None, [self.hostname, self.container_name, *own]))

    @property
    def addresses(self) -> list[str]:
        """The service's fixed addresses."""
        return [each.ipv4_address for each in self.networks.values() if each and each.ipv4_address]
