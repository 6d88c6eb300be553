# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Replace the user's ways to log in with the lab's, inside the seal.

Ansible's logins end at sockets on the site's router, from which the controller relays them to the lab's ssh
server on each node. So a playbook keeps working after it has changed keys, ports or the firewall. Any
other ssh command of a task reaches the node's own server, over the site's network.
"""

from __future__ import annotations

import json
import os
import pwd
import re
import shlex
import socket
from collections import Counter
from collections.abc import Collection, Iterable, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from ...module_utils.lab.paths import LabPaths
from ...module_utils.lab.site_node import OUTSIDE_ADDRESS
from ..cluster.site import Site
from ..cluster.twin import LOGIN_PORT
from ..users_ansible.secret_stores import store_of
from .inventory import SiteInventory
from .seal import Seal
from .serving import Handler, relay

SYSTEM_CONFIG = "/etc/ssh/ssh_config"
CONNECT_S = 10
PASSWORD_VARIABLES = ("ansible_password", "ansible_ssh_pass", "ansible_ssh_password")
CLEARED_VARIABLES = (
    "ansible_ssh_common_args", "ansible_ssh_extra_args", "ansible_scp_extra_args", "ansible_sftp_extra_args",
    *PASSWORD_VARIABLES, "ansible_ssh_private_key", "ansible_private_key", "ansible_ssh_pkcs11_provider",
)  # fmt: skip
_COMMENT = re.compile(r"^[ \t]*#.*", re.MULTILINE)
# The name of a password, unless a value follows it, as in YAML, JSON or INI.
LOCAL_LOOKUPS = {"dict", "env", "file", "fileglob", "first_found", "ini", "password", "template", "vars"}
"""The lookups that work inside the seal as they do at home."""
_LOOKUP = re.compile(r"\b(?:lookup|query|q)\(\s*\\?[\"']([\w.]+)")
_READ_PASSWORD = re.compile(rf"""\b({"|".join(PASSWORD_VARIABLES)})\b(?!["']?[ \t]*(?::|=[^=]))""")
ENVIRONMENT = {
    "ANSIBLE_TRANSPORT": "ssh",
    "ANSIBLE_ASK_PASS": "false",
    "ANSIBLE_BECOME_ASK_PASS": "false",
    "ANSIBLE_SSH_AGENT": "none",
    "ANSIBLE_TIMEOUT": "60",  # the hosts share this machine, so a login or sudo may take more than 10 s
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


def diversions(site: Site, inventory: SiteInventory, visible: Iterable[str]) -> dict[str, dict[str, str]]:
    """Return variables for the `visible` hosts whose logins would end at a node. Pure.

    Such a host is behind another port of the node's address, or has the name of the twin's idle node.
    """
    nodes = {target.lower(): name for name in site.hosts for target in names_of(name, site)}
    overrides = {}
    for name in visible:
        node = nodes.get(_target(name, inventory).lower())
        if node and (node == name or login_port(name, inventory) != login_port(node, inventory)):
            overrides[name] = {"ansible_ssh_host": OUTSIDE_ADDRESS}
    return overrides


def login_port(name: str, inventory: SiteInventory) -> str:
    """Return the port at which the user's Ansible logs in to a host, as the inventory writes it."""
    variables = inventory.variables.get(name, {})
    return str(variables.get("ansible_ssh_port") or variables.get("ansible_port") or LOGIN_PORT)


def _target(name: str, inventory: SiteInventory) -> str:
    variables = inventory.variables.get(name, {})
    return str(variables.get("ansible_ssh_host") or variables.get("ansible_host") or name)


def names_of(name: str, site: Site) -> list[str]:
    """Return all names and addresses of a host in the site."""
    host = site.hosts[name]
    return [name, *host.aliases, *(str(address.ip) for address in host.interfaces.values())]


def passwords_read_by(texts: Iterable[str], has_secrets_stand_in: bool = False) -> list[str]:
    """Return the variables for a login's password that some text reads, and does not only set. Pure.

    Only these keep their values. Ansible resolves a password for every login, and one that comes from a
    store outside the seal would fail them all. So none is kept if any text has a lookup that may ask one.
    """
    codes = [_COMMENT.sub("", text) for text in texts]
    lookups = {name.rpartition(".")[2] for code in codes for name in _LOOKUP.findall(code)}
    if has_secrets_stand_in:
        lookups = {name for name in lookups if not store_of(name)}
    if lookups - LOCAL_LOOKUPS:
        return []
    return sorted({name for code in codes for name in _READ_PASSWORD.findall(code)})


def root_login(lab: LabPaths, lab_address: str) -> list[str]:
    """Return the ssh command by which the controller logs in to a host, without the user's settings."""
    options = [f"-oUserKnownHostsFile={lab.ssh / 'known_hosts'}", "-oBatchMode=yes", "-oConnectTimeout=30"]
    return ["ssh", "-F", os.devnull, "-i", str(lab.ssh / "id_ed25519"), *options, f"root@{lab_address}"]


def open_logins(seal: Seal, lab_addresses: Iterable[str]) -> dict[socket.socket, Handler]:
    """Let the seal log in at these addresses as the testbed does; returns the relays that must be served."""
    key = seal.lab.ssh / "id_ed25519"
    known_hosts = seal.lab.ssh / "known_hosts"
    host_keys = (path.read_text(encoding="utf-8") for path in sorted(seal.lab.ssh.glob("hosts/*.pub")))
    seal.replace_file(key, key.read_text(encoding="utf-8"), 0o600)
    public_key = key.with_suffix(".pub")  # a playbook may authorize the key with which it logs in
    seal.replace_file(public_key, public_key.read_text(encoding="utf-8"))
    seal.replace_file(known_hosts, "".join(f"* {line}" for line in host_keys))
    seal.replace_file(SYSTEM_CONFIG, f"Host *\n  IdentityFile {key}\n  UserKnownHostsFile {known_hosts}\n")
    seal.replace_file(Path(pwd.getpwuid(0).pw_dir, ".ssh/config"), "")
    return {seal.listen(address, 22): partial(_relay_to, address) for address in lab_addresses}


def write_login_variables(
    seal: Seal, site: Site, lab_addresses: Mapping[str, str], read_passwords: Collection[str]
) -> Path:
    """Write the variables that lead Ansible's logins to the relays, and return their file in the seal."""
    lines = []
    for name, address in lab_addresses.items():
        patterns = dict.fromkeys(form for one in names_of(name, site) for form in (one, one.lower()))
        lines += [f"Host {' '.join(patterns)}", f"  HostName {address}"]
    config = seal.add_file("ssh_config", "\n".join([*lines, "Host *", f"  Include {SYSTEM_CONFIG}", ""]))
    variables = _variables(config, seal.lab.ssh / "id_ed25519", read_passwords)
    return seal.add_file("logins.json", json.dumps(variables))


def _variables(config: Path, key: Path, read_passwords: Collection[str]) -> dict[str, Any]:
    """Return the variables of all logins. Ansible gives ssh these options first, and ssh takes the first."""
    options = {
        "Port": 22,
        "ControlMaster": "auto",
        "ControlPersist": "60s",
        "ControlPath": config.with_name("%C"),
        "ServerAliveInterval": 5,  # a node that reboots may not close its connections
        "ServerAliveCountMax": 12,
        "KexAlgorithms": "curve25519-sha256",
        "PasswordAuthentication": "no",  # a password that the playbooks read must not log in
        "KbdInteractiveAuthentication": "no",
    }
    arguments = ["-F", str(config), *(f"-o{name}={value}" for name, value in options.items())]
    return {
        **{name: "" for name in CLEARED_VARIABLES if name not in read_passwords},
        "ansible_ssh_password_mechanism": "disable",
        "ansible_ssh_args": shlex.join(arguments),
        "ansible_ssh_executable": "ssh",
        "ansible_ssh_private_key_file": str(key),
        "ansible_private_key_file": str(key),
    }


def _relay_to(lab_address: str, connection: socket.socket) -> None:
    with socket.create_connection((lab_address, 22), CONNECT_S) as node:
        relay(connection, node)
