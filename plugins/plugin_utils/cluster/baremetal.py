# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Bare-metal settings of a cluster description: addresses, ssh and power switches."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Annotated, Any, Literal

import netaddr
from pydantic import BeforeValidator, Field, model_validator

from ...module_utils.mistake import Mistake, Mistakes
from ...module_utils.power.redfish_tls import parse_fingerprint
from ...module_utils.values import quoted
from ..inputs.forms import allows
from ..inputs.hand_written import HandWritten

# Keys of a node that only provider baremetal allows.
OWN_KEYS = ("address", "host_key", "power", "ssh")
# A reference to a variable, which ansible-vault can encrypt.
_VARIABLE = re.compile(r"\{\{.*\}\}", re.DOTALL)
NOTHING_LIMITED = "no limits with provider baremetal; set them in the systems' units on the host"


@allows("IPv4 address")
def _address(value: object) -> str:
    try:
        address = netaddr.IPAddress(value if isinstance(value, str) else "")
    except netaddr.AddrFormatError, ValueError:
        address = None
    if address is None or address.version != 4 or str(address) != value or not _is_host(address):
        raise Mistake(given=quoted(value), allowed="the IPv4 address of a host, such as 192.0.2.11")
    return str(address)


def _is_host(address: netaddr.IPAddress) -> bool:
    """Whether a host can have this address: not in 0/8, loopback, multicast, class E or broadcast."""
    return 2**24 <= int(address) < 224 * 2**24 and not address.is_loopback()


@allows("`SHA256:...`, from `ssh-keygen -l`")
def _fingerprint(value: object) -> str:
    if not isinstance(value, str) or not re.fullmatch(r"SHA256:[A-Za-z0-9+/]{43}", value):
        raise Mistake(
            given=quoted(value), allowed="a fingerprint of ssh-keygen -l: SHA256: and 43 characters"
        )
    return value


@allows("Ansible variable")
def _secret(value: object) -> str:
    # the error must not repeat the given value, which may be a secret
    if not isinstance(value, str) or not _VARIABLE.fullmatch(value.strip()):
        raise Mistake(
            given="something other than a variable",
            allowed='a variable encrypted with ansible-vault, such as "{{ vault_bmc_password }}"',
        )
    return value


Address = Annotated[str, BeforeValidator(_address)]
Fingerprint = Annotated[str, BeforeValidator(_fingerprint)]
Secret = Annotated[str, BeforeValidator(_secret)]
Port = Annotated[int, Field(ge=1, le=65535)]


class Ssh(HandWritten):
    """The ssh settings of a host; missing ones come from the group or the inventory's own variables."""

    user: Annotated[str, Field(pattern=r"^[a-z_][a-z0-9_.-]{0,31}$")] | None = None
    """The user who logs in.
    Default: ssh's own; `root` on a hypervisor
    """
    port: Port | None = None
    """The port of the ssh server.
    Default: ssh's own
    """
    key: str | None = None
    """The path of the private key.
    Default: ssh's own
    """
    become: bool | None = None
    """Whether the user becomes root after the login.
    Default: `true` for any `user` but root
    """

    def variables(self) -> dict[str, Any]:
        """Return Ansible's variables; a user other than root becomes root unless `become` is false."""
        become = self.become if self.become is not None else (self.user != "root" if self.user else None)
        variables = {
            "ansible_user": self.user,
            "ansible_port": self.port,
            "ansible_ssh_private_key_file": str(Path(self.key).expanduser()) if self.key else None,
            "ansible_become": become,
        }
        return {name: value for name, value in variables.items() if value is not None}


class Power(HandWritten):
    """The power switch of a host: its management controller, its own kernel (sysrq), or a login (ssh)."""

    switch: Literal["redfish", "ipmi", "sysrq", "ssh"]
    """What switches the host: its management controller (`redfish`, `ipmi`), its own kernel (`sysrq`) or a
    login (`ssh`). The last two take no other key.
    """
    address: Address | None = None
    """The address of the management controller.
    Required for `redfish` and `ipmi`
    """
    port: Port | None = None
    """The port of the management controller.
    Default: `443` for `redfish`, `623` for `ipmi`
    """
    user: str | None = None
    """The account on the management controller.
    Required for `redfish` and `ipmi`
    """
    password: Secret | None = None
    """The password of that account, such as `"{{ vault_bmc_password }}"`.
    Required for `redfish` and `ipmi`
    """
    system: str | None = None
    """Only for `redfish`: the name of the system, if the management controller has several."""
    ca: str | None = None
    """Only for `redfish`: the file of the authority that signed the certificate.
    Default: this machine's authorities
    """
    fingerprint: Annotated[str, BeforeValidator(parse_fingerprint)] | None = None
    """Only for `redfish`: the SHA-256 fingerprint of the certificate, instead of `ca`."""
    privilege: Literal["administrator", "operator"] | None = None
    """Only for `ipmi`: the level of the account.
    Default: `administrator`
    """
    cipher_suite: Annotated[int, Field(ge=1, le=17)] | None = None
    """Only for `ipmi`: as for `ipmitool -C`. It saves ten seconds per command if the management controller
    does not report its suites.
    """

    @model_validator(mode="after")
    def _whole(self) -> Power:
        needed = () if self.switch in ("ssh", "sysrq") else ("address", "user", "password")
        missing = [name for name in needed if getattr(self, name) is None]
        if missing:
            raise Mistake(missing[0], f"is required but missing for the switch {self.switch}")
        foreign = [name for name in self.model_fields_set - {"switch"} if name not in self._own_keys()]
        if foreign:
            allowed = ", ".join(self._own_keys()) or "nothing"
            raise Mistake(min(foreign), given=f"for the switch {self.switch}", allowed=allowed)
        if self.ca is not None and self.fingerprint is not None:
            raise Mistake("fingerprint", given="together with ca", allowed="one of them")
        return self

    def variables(self) -> dict[str, Any]:
        """Return the switch, and its name separately, so that a plan can be compiled without the password."""
        return {"testbed_power": self.model_dump(exclude_none=True), "testbed_power_switch": self.switch}

    def _own_keys(self) -> tuple[str, ...]:
        controller = ("address", "password", "port", "user")
        own = {"ipmi": ("cipher_suite", "privilege"), "redfish": ("ca", "fingerprint", "system")}
        return (*controller, *own[self.switch]) if self.switch in own else ()


class ExistingHost(HandWritten):
    """Settings of one bare-metal host."""

    address: Address | None = None
    """The address at which all other hosts reach this one.
    Required on bare metal
    """
    host_key: Fingerprint | None = None
    """The fingerprint of the host's ssh key. Any other key is refused."""
    ssh: Ssh | None = None
    """How to log in to this host.
    Default: `baremetal.ssh`
    """
    power: Power | None = None
    """How to switch this host off and on."""

    def own_variables(self) -> dict[str, Any]:
        """Return the variables that are specific to this host."""
        return {
            **(self.ssh.variables() if self.ssh else {}),
            **({"testbed_host_key": self.host_key} if self.host_key else {}),
            **(self.power.variables() if self.power else {}),
        }


class Observer(ExistingHost):
    """Settings of one bare-metal observer."""

    address: Address
    """The address at which all other hosts reach this one."""


class BareMetal(HandWritten):
    """Settings of provider baremetal: those that all hosts share, and the observers."""

    ssh: Ssh = Ssh()
    """How to log in to all hosts."""
    known_hosts: Annotated[str, Field(min_length=1)] = "known_hosts"
    """The file with the hosts' keys."""
    observers: list[Observer] = Field(default=[])
    """One entry for each observer.
    Required
    """
    allow_erase: bool = False
    """Lets the commands that [erase data](../concepts/safety.md#erasing-data) do so without asking.
    """


def check(cluster: Any) -> None:
    """Raise Mistakes with one for each setting of a `Cluster` that does not fit its provider."""
    metal = cluster.provider == "baremetal"
    problems = list(_of_hosts(cluster) if metal else _of_others(cluster))
    if problems:
        raise Mistakes(problems)


def _of_others(cluster: Any) -> Iterator[Mistake]:
    if cluster.subnet is None:
        yield Mistake("subnet", "is required but missing")
    if cluster.baremetal is not None:
        yield Mistake(
            "baremetal", given=f"for provider {cluster.provider}", allowed="with provider baremetal"
        )
    for i, node in enumerate(cluster.nodes):
        for key in OWN_KEYS:
            if getattr(node, key) is not None:
                yield Mistake(
                    f"nodes[{i}].{key}",
                    given=f"for provider {cluster.provider}",
                    allowed="with provider baremetal",
                )


def _of_hosts(cluster: Any) -> Iterator[Mistake]:
    if cluster.node_count != len(cluster.nodes):
        yield Mistake(
            "nodes",
            given=f"{len(cluster.nodes)} nodes",
            allowed=f"node_count ({cluster.node_count}), as every bare-metal host needs an entry with "
            "its address",
        )
    observers = cluster.baremetal.observers if cluster.baremetal else []
    if len(observers) != cluster.observer_count and not cluster.attach:
        yield Mistake(
            "baremetal.observers",
            given=f"{len(observers)} observers",
            allowed=f"observer_count ({cluster.observer_count}), each with its address",
        )
    for i, node in enumerate(cluster.nodes):
        if node.address is None:
            yield Mistake(f"nodes[{i}].address", "is required but missing")
        if any(value is not None for value in node.resource_limits.model_dump().values()):
            yield Mistake(f"nodes[{i}].resource_limits", "given", allowed=NOTHING_LIMITED)
    for key in ("resource_limits", "observer_resource_limits"):
        if any(value is not None for value in getattr(cluster, key).model_dump().values()):
            yield Mistake(key, "given", allowed=NOTHING_LIMITED)
    yield from _of_addresses(addresses(cluster), cluster.subnet)


def addresses(cluster: Any) -> dict[str, str]:
    """Return the given addresses, by their key in the description."""
    nodes = {f"nodes[{i}].address": node.address for i, node in enumerate(cluster.nodes) if node.address}
    observers = cluster.baremetal.observers if cluster.baremetal else []
    return {**nodes, **{f"baremetal.observers[{i}].address": one.address for i, one in enumerate(observers)}}


def _of_addresses(given: Mapping[str, str], subnet: netaddr.IPNetwork | None) -> Iterator[Mistake]:
    first: dict[str, str] = {}
    for key, address in given.items():
        if address in first:
            yield Mistake(
                key, given=f"{address}, which {first[address]} already has", allowed="each address once"
            )
        first.setdefault(address, key)
        if subnet is not None and address not in subnet:
            yield Mistake(key, given=str(address), allowed=f"an address in the subnet {subnet}")


def group_variables(metal: BareMetal, folder: Path) -> dict[str, Any]:
    """Return the variables of the provider's group, which group_vars and host_vars override."""
    known_hosts = folder / Path(metal.known_hosts).expanduser()
    # a host that loses power does not close its connections, so ssh needs keepalives
    options = (
        f"-o UserKnownHostsFile={known_hosts} -o StrictHostKeyChecking=yes "
        "-o ServerAliveInterval=5 -o ServerAliveCountMax=3"
    )
    return {
        **metal.ssh.variables(),
        "ansible_python_interpreter": "/usr/bin/python3",
        "testbed_known_hosts": str(known_hosts),
        **({"testbed_allow_erase": True} if metal.allow_erase else {}),
        # ansible_ssh_common_args is left to the inventory, which may set a jump host there
        "ansible_ssh_extra_args": options,
        "ansible_sftp_extra_args": options,
        "ansible_scp_extra_args": options,
    }
