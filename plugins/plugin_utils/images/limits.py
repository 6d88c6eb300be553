# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The keys that say how much a container may use, and what it may do."""

from __future__ import annotations

import re
from typing import Annotated, Any

from pydantic import AfterValidator, BeforeValidator, Field, model_validator

from ...module_utils.mistake import Mistake
from ...module_utils.oci.installed import Spec
from ...module_utils.oci.runtime_config import CAPABILITIES, MORE_CAPABILITIES
from ...module_utils.values import choice, not_among, quoted, text
from ..inputs.forms import allows, also_takes
from ..inputs.hand_written import HandWritten

ULIMITS = (
    "as", "core", "cpu", "data", "fsize", "locks", "memlock", "msgqueue", "nice", "nofile", "nproc", "rss",
    "rtprio", "rttime", "sigpending", "stack",
)  # fmt: skip
# They apply to the whole node, so none of them may change its routes or filters.
SYSCTLS = (
    "net.core.somaxconn", "net.ipv4.tcp_*", "net.ipv4.ip_local_port_range",
    "net.ipv4.ip_unprivileged_port_start", "net.ipv6.conf.*.disable_ipv6",
)  # fmt: skip
LEAST_MEMORY = 6 * 2**20


@allows("bytes or size", {"type": ["string", "number"]})
def parse_docker_size(value: Any) -> int:
    """Parse a size as Docker does, where 1k, 1kb and 1kib are all 1,024 bytes; -1 is 0. Raises ValueError."""
    match = re.fullmatch(r"-1|([0-9]{1,16}(?:\.[0-9]{1,9})?) ?(?:([kmgt])(?:i?b)?|b)?", str(value).lower())
    size = float(match[1] or 0) * 1024 ** " kmgt".index(match[2] or " ") if match else -1
    if not 0 <= size <= 2**50:
        raise Mistake(given=quoted(value), allowed="a size such as 512m")
    return int(size)


def _memory(size: int) -> int:
    if 0 < size < LEAST_MEMORY:
        raise Mistake(given=f"{size} bytes", allowed="at least 6m, as in Docker")
    return size


def _cpus(count: float) -> float:
    if count and not 0.01 <= count <= 1024:
        raise Mistake(given=f"{count:g}", allowed="0.01 to 1024")
    return count


def _capability(value: Any) -> str:
    return str(text(r"[A-Za-z_]+", "a capability such as NET_RAW")(value)).upper().removeprefix("CAP_")


def _harmless(name: str) -> str:
    if name not in (*CAPABILITIES, *MORE_CAPABILITIES):
        more = ", ".join(MORE_CAPABILITIES)
        raise Mistake(given=repr(name), allowed=f"{more}, and Docker's defaults except MKNOD")
    return name


@allows("mapping or list", {"type": ["object", "array"]})
def _sysctls(value: Any) -> Any:
    if isinstance(value, list):
        value = dict(str(each).partition("=")[::2] for each in value)
    if not isinstance(value, dict):
        return value
    for name in value:
        if not any(re.fullmatch(re.escape(each).replace(r"\*", r"\w+"), str(name)) for each in SYSCTLS):
            raise not_among("", name, SYSCTLS)
    return {name: text(r"[\w -]+", "numbers or a word")(str(each)) for name, each in value.items()}


Size = Annotated[int, BeforeValidator(parse_docker_size)]
Memory = Annotated[Size, AfterValidator(_memory)]
Cpus = Annotated[float, AfterValidator(_cpus)]
Pids = Annotated[int, Field(ge=-1, le=4_000_000)]
Capability = Annotated[str, BeforeValidator(_capability)]
# A container has no profile of its own, so it is unconfined anyway.
_security_option = text(
    r"no-new-privileges([:=](true|false))?|(seccomp|apparmor)[:=]unconfined|label[:=]disable",
    "no-new-privileges, seccomp:unconfined, apparmor:unconfined, label:disable",
)


class Ulimit(HandWritten):
    """One of `ulimits`; -1 is no limit. Compose does not print a zero."""

    soft: Annotated[int, Field(ge=-1, lt=2**63)] = 0
    """The soft limit; -1 is none."""
    hard: Annotated[int, Field(ge=-1, lt=2**63)] = 0
    """The hard limit; -1 is none."""

    @model_validator(mode="before")
    @classmethod
    @also_takes("integer", "string")
    def _from_short_form(cls, given: Any) -> Any:
        return given if isinstance(given, dict) else {"soft": given, "hard": given}

    @model_validator(mode="after")
    def _in_order(self) -> Ulimit:
        if self.soft % 2**64 > self.hard % 2**64:
            raise Mistake("soft", given=str(self.soft), allowed=f"at most the hard limit, {self.hard}")
        return self


class Limits(HandWritten):
    """A limit of zero is none."""

    mem_limit: Memory = 0
    """The container's memory, at least `6m`; 0 is no limit."""
    cpus: Cpus = 0
    """The container's processors, from 0.01 to 1024; 0 is no limit."""
    pids_limit: Pids = 0
    """The container's processes and threads; 0 and -1 are no limit."""
    shm_size: Size = 0
    """The size of `/dev/shm`.
    Default: `64m`
    """
    ulimits: dict[Annotated[str, BeforeValidator(choice(*ULIMITS))], Ulimit] = Field(default={})
    """Limits such as `nofile`, up to what the node has. One number sets both the soft and the hard limit."""
    sysctls: Annotated[dict[str, str], BeforeValidator(_sysctls)] = Field(default={})
    """[Some network settings](images.md#keys-of-a-service) of the kernel. They apply to the whole node, so
    bare metal refuses them.
    """
    read_only: bool = False
    """Whether the image's files are read-only."""
    cap_add: list[Annotated[Capability, AfterValidator(_harmless)]] = Field(default=[])
    """Capabilities to add, of [those that are allowed](images.md#keys-of-a-service)."""
    cap_drop: list[Capability] = Field(default=[])
    """Capabilities to remove."""
    security_opt: list[Annotated[str, BeforeValidator(_security_option)]] = Field(default=[])
    """Docker's security options. A container has no profile anyway."""

    @property
    def resources(self) -> dict[str, float]:
        """The limits that are set, by their names in `resource_limits` of a cluster."""
        limits = {"memory": self.mem_limit, "cpus": self.cpus, "pids": self.pids_limit}
        return {name: each for name, each in limits.items() if each > 0}

    @property
    def spec_part(self) -> Spec:
        """The settings for the node; without defaults, so that the spec of an earlier release is the same."""
        part = {
            **self.model_dump(include={"shm_size", "sysctls", "read_only", "cap_add", "cap_drop"}),
            "limits": self.resources,
            "ulimits": {name: [each.soft, each.hard] for name, each in self.ulimits.items()},
            "no_new_privileges": any(
                re.fullmatch("no-new-privileges(.true)?", each) for each in self.security_opt
            ),
        }
        return {key: value for key, value in part.items() if value}
