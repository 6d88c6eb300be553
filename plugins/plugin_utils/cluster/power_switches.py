# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read nodes' power switches from Ansible's variables: names for the plan, settings for the program."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError

from ...module_utils.faults._switches import NONE

# Providers that are themselves the power switch of their nodes.
OWN_SWITCH = ("container", "vm")
# Variables with ssh arguments.
SSH_ARGUMENTS = ("ansible_ssh_common_args", "ansible_ssh_extra_args")

Record = dict[str, Any]


def switch_name(variables: Mapping[str, Any]) -> str:
    """Return the name of a node's switch, as listed in `faults/_switches.py`."""
    provider = str(variables.get("testbed_provider", "baremetal"))
    if provider in OWN_SWITCH:
        return provider
    return str(variables.get("testbed_power_switch") or NONE)


def switch_settings(variables: Mapping[str, Any]) -> Record:
    """Return the settings of a node's switch for the power program, including the password."""
    provider = str(variables.get("testbed_provider", "baremetal"))
    return {"provider": provider, **_OF_PROVIDER.get(provider, lambda _variables: {})(variables)}


def unreadable_settings(nodes: Iterable[str], hostvars: Mapping[str, Any]) -> list[str]:
    """Return a line for each node whose switch settings cannot be read, such as an encrypted password."""
    problems = []
    for node in nodes:
        try:
            switch_settings(hostvars[node])
        except AnsibleError as error:
            reason = " ".join(str(error).split())
            problems.append(
                f"power: {node}: given a value that cannot be read: {reason}; allowed: defined variables"
            )
    return problems


def _of_host(variables: Mapping[str, Any]) -> Record:
    power = {str(key): value for key, value in (variables.get("testbed_power") or {}).items()}
    if power.get("ca"):  # the program does not run in the inventory's folder
        folder = Path(str(variables.get("inventory_dir") or "."))
        power["ca"] = str((folder / Path(str(power["ca"])).expanduser()).absolute())
    return {"power": {key: _plain(value) for key, value in power.items()}, "host": ssh_settings(variables)}


def _of_vm(variables: Mapping[str, Any]) -> Record:
    vm = {
        "uri": str(variables.get("testbed_hypervisor") or ""),
        "domain": str(variables.get("testbed_domain") or ""),
    }
    # the program runs on the remote hypervisor itself; the extra arguments would jump through it
    ways = SSH_ARGUMENTS[:1] if variables.get("testbed_hypervisor_host") else SSH_ARGUMENTS
    return {"vm": vm, "host": ssh_settings(variables, ways)}


_OF_PROVIDER = {"baremetal": _of_host, "vm": _of_vm}


def ssh_settings(variables: Mapping[str, Any], ways: Iterable[str] = SSH_ARGUMENTS) -> Record:
    """Return the settings to open a root shell with ssh, as Ansible's own connection would."""
    key = variables.get("ansible_ssh_private_key_file")
    words = (str(variables.get(name) or "") for name in ways)
    user = variables.get("ansible_user")
    return {
        "address": str(variables.get("ansible_host") or variables["testbed_address"]),
        "port": int(variables.get("ansible_port") or 22),
        "user": str(user) if user else None,
        "key": str(Path(str(key)).expanduser()) if key else None,
        "become": bool(variables.get("ansible_become", False)),
        "options": shlex.split(" ".join(words)),
        # The user's own settings of ssh may give the name another address, or a jump host.
        **({"may_be_alias": True} if variables.get("testbed_attached") else {}),
    }


def _plain(value: Any) -> Any:
    """Return a value without Ansible's tags."""
    return int(value) if isinstance(value, int) else str(value)
