# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Replace the user's ways to log in with the lab's, inside the seal.

Ansible's logins go to addresses on the loopback interface, from which the controller relays them to the lab's
ssh server on each node. So a playbook keeps working after it has changed keys, ports or the firewall. Any
other ssh command of a task reaches the node's own server, over the site's network.
"""

from __future__ import annotations

import json
import pwd
import shlex
import socket
from collections import Counter
from collections.abc import Mapping
from functools import partial
from ipaddress import IPv4Address
from pathlib import Path
from typing import Any

from ..cluster.site import Site
from .inventory import SiteInventory
from .seal import Seal
from .serving import Handler, relay

FIRST_RELAY = IPv4Address("127.77.0.1")
CONNECT_S = 10
ASKING_OPTIONS = ("-k", "--ask-pass", "-K", "--ask-become-pass")
"""The options of ansible-playbook for passwords that a twin does not need."""
CLEARED_VARIABLES = (
    "ansible_ssh_common_args", "ansible_ssh_extra_args", "ansible_scp_extra_args", "ansible_sftp_extra_args",
    "ansible_password", "ansible_ssh_pass", "ansible_ssh_password", "ansible_ssh_private_key",
    "ansible_private_key", "ansible_ssh_pkcs11_provider",
)  # fmt: skip
ENVIRONMENT = {
    "ANSIBLE_TRANSPORT": "ssh",
    "ANSIBLE_ASK_PASS": "false",
    "ANSIBLE_BECOME_ASK_PASS": "false",
    "ANSIBLE_SSH_AGENT": "none",
}


def host_overrides(site: Site, inventory: SiteInventory) -> dict[str, dict[str, str]]:
    """Return variables for the hosts that the user does not reach by ssh at an address of their own. Pure."""
    hosts = [name for name in inventory.hosts if name in site.hosts]
    targets = {name: _target(name, inventory) for name in hosts}
    sharing = Counter(targets.values())
    overrides = {}
    for name, target in targets.items():
        connection = str(inventory.variables.get(name, {}).get("ansible_connection", "ssh"))
        own = {}
        if connection.rpartition(".")[2] != "ssh":
            own["ansible_connection"] = "ssh"
        is_template = "{{" in target
        if not is_template and (sharing[target] > 1 or target not in names_of(name, site)):
            own |= dict.fromkeys(("ansible_host", "ansible_ssh_host"), site.hosts[name].address)
        if own:
            overrides[name] = own
    return overrides


def _target(name: str, inventory: SiteInventory) -> str:
    variables = inventory.variables.get(name, {})
    return str(variables.get("ansible_ssh_host") or variables.get("ansible_host") or name)


def names_of(name: str, site: Site) -> list[str]:
    """Return all names and addresses of a host in the site."""
    host = site.hosts[name]
    return [name, *host.aliases, *(str(address.ip) for address in host.interfaces.values())]


def replace_logins(
    seal: Seal, site: Site, lab_addresses: Mapping[str, str]
) -> tuple[Path, dict[socket.socket, Handler]]:
    """Give the seal the lab's key and settings of ssh.

    Returns a file of variables that override all of the user's, and the relays that must be served.
    """
    key = seal.add_file("id_ed25519", (seal.lab.ssh / "id_ed25519").read_text(encoding="utf-8"))
    host_keys = (
        (seal.lab.ssh / "hosts" / f"{name}.pub").read_text(encoding="utf-8") for name in lab_addresses
    )
    known_hosts = seal.add_file("known_hosts", "".join(f"* {line}" for line in host_keys))
    for_all = f"Host *\n  IdentityFile {key}\n  UserKnownHostsFile {known_hosts}\n  CheckHostIP no\n"
    seal.replace_file("/etc/ssh/ssh_config", for_all)
    seal.replace_file(Path(pwd.getpwuid(0).pw_dir, ".ssh/config"), "")

    relays: dict[socket.socket, Handler] = {}
    by_host = []
    for number, (name, lab_address) in enumerate(lab_addresses.items()):
        address = str(FIRST_RELAY + number)
        relays[seal.listen(address, 22)] = partial(_relay_to, lab_address)
        patterns = dict.fromkeys(form for one in names_of(name, site) for form in (one, one.lower()))
        by_host.append(f"Host {' '.join(patterns)}\n  HostName {address}\n")
    config = seal.add_file("ssh_config", "".join([*by_host, for_all]))
    return seal.add_file("logins.json", json.dumps(_variables(config, key))), relays


def _variables(config: Path, key: Path) -> dict[str, Any]:
    """Return the variables of all logins. Ansible gives ssh these options first, and ssh takes the first."""
    options = {
        "Port": 22,
        "ControlMaster": "auto",
        "ControlPersist": "60s",
        "ControlPath": config.with_name("%C"),
        "ServerAliveInterval": 5,  # a node that reboots may not close its connections
        "ServerAliveCountMax": 12,
        "KexAlgorithms": "curve25519-sha256",
    }
    arguments = ["-F", str(config), *(f"-o{name}={value}" for name, value in options.items())]
    return {
        **dict.fromkeys(CLEARED_VARIABLES, ""),
        "ansible_ssh_args": shlex.join(arguments),
        "ansible_ssh_executable": "ssh",
        "ansible_ssh_private_key_file": str(key),
        "ansible_private_key_file": str(key),
    }


def _relay_to(lab_address: str, connection: socket.socket) -> None:
    with socket.create_connection((lab_address, 22), CONNECT_S) as node:
        relay(connection, node)
