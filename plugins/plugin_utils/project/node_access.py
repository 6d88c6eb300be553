# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Reach a host from the command line, without a playbook: `testbed ssh` and `testbed logs`."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import sys
from pathlib import Path
from typing import Any, NoReturn

import click
import yaml

from ...module_utils.remote_shell import framed, unframed
from ...module_utils.values import not_allowed
from ..inputs.exit_status import ExitStatus
from ..inputs.known_secrets import add_secrets, known_secrets
from ..inputs.printable import Terminal
from .location import enter_project
from .settings import HOSTS_ONLY, LISTS_SECRETS, default_environment, inventory_plugins, twin_environment

LOGS_S = 60


def require_root(inventory: Path) -> None:
    """Say what to type if a lab's keys and containers are out of this user's reach."""
    if _has_key(inventory, "attach"):
        return
    content = _cluster_file(inventory)
    if content and not re.search(rb"^[^#\n]*(baremetal|hypervisor)", content, re.M):
        require_root_for_labs()


def require_root_for_labs() -> None:
    """Say what to type if this user is not root."""
    if os.geteuid() != 0:
        again = os.environ.get("TESTBED_COMMAND") or shlex.join(sys.argv)
        raise click.ClickException(f"A lab on this machine needs root; run: sudo {again}")


def _cluster_file(inventory: Path | None) -> bytes:
    """Return the content of an inventory's `cluster.yml` or `cluster.yaml`; empty if it has none."""
    if inventory is None:
        return b""
    for name in ("cluster.yml", "cluster.yaml"):
        file = inventory / name if inventory.is_dir() else inventory
        if file.name == name and file.is_file():
            return file.read_bytes()
    return b""


def is_twin(inventory: Path | None) -> bool:
    """Return whether an inventory describes a twin."""
    return _has_key(inventory, "twin")


def _has_key(inventory: Path | None, key: str) -> bool:
    """Return whether a `cluster.yml` has a key, without the time that checking its description takes."""
    content = _cluster_file(inventory)
    try:
        description = yaml.load(content, yaml.BaseLoader)
    except yaml.YAMLError, RecursionError:  # the inventory plugin reports it
        return bool(re.search(rf"""^[^#\n]*\b{key}["']?\s*:""".encode(), content, re.MULTILINE))
    return isinstance(description, dict) and key in description


def environment(inventory: Path | None = None) -> dict[str, str]:
    """Return the environment for the Ansible that is installed with this command."""
    path = os.pathsep.join([str(Path(sys.executable).parent), os.environ.get("PATH", os.defpath)])
    quiet = {"PYTHONWARNINGS": "ignore:DSA is deprecated"}  # ansible-core imports it from cryptography
    own = {"PATH": path, "PWD": str(Path.cwd())}
    if is_twin(inventory) or _has_key(inventory, "attach"):
        return {**quiet, **twin_environment(), **own}
    return {**default_environment(), **quiet, **os.environ, **inventory_plugins(), **own}


def hosts_of(inventory: Path, lists_secrets: bool = False) -> dict[str, dict[str, Any]]:
    """Return the variables of each host."""
    listing = ["ansible-inventory", "-i", str(inventory), "--list"]
    settings = {HOSTS_ONLY: "1", **({LISTS_SECRETS: "1"} if lists_secrets else {})}
    done = subprocess.run(listing, env=environment(inventory) | settings, stdout=subprocess.PIPE, check=False)
    if done.returncode != 0:
        sys.exit(done.returncode)
    return dict(json.loads(done.stdout)["_meta"]["hostvars"])


def node_names(context: click.Context, _parameter: click.Parameter, start: str) -> list[str]:
    """Complete the name of a host."""
    inventory = context.params.get("inventory")
    return (
        [name for name in hosts_of(enter_project(inventory)) if name.startswith(start)] if inventory else []
    )


def login(inventory: Path, node: str, lists_secrets: bool = False) -> tuple[list[str], dict[str, Any]]:
    """Return the ssh command for a host, and its variables."""
    require_root(inventory)
    hosts = hosts_of(inventory, lists_secrets)
    if node not in hosts:
        raise click.ClickException(f"NODE: {not_allowed(node, hosts)}")
    own, command = hosts[node], ["ssh"]
    for flag, name in (
        ("-l", "ansible_user"),
        ("-p", "ansible_port"),
        ("-i", "ansible_ssh_private_key_file"),
    ):
        command += [flag, str(own[name])] if name in own else []
    if own.get("testbed_is_twin"):
        command += ["-F", os.devnull]  # the user's own settings may lead to the site's jump host
    for name in ("ansible_ssh_common_args", "ansible_ssh_extra_args"):
        command += shlex.split(own.get(name, ""))
    return [*command, own.get("ansible_host", node)], own


def show_logs(inventory: Path | None, node: str | None, ansible_log: Path) -> NoReturn:
    """Print the end of a node's system log, or else of Ansible's log, and exit."""
    command = ["tail", "-n200", os.environ.get("TESTBED_LOG", str(ansible_log))]
    if inventory and node:
        command, variables = login(inventory, node, lists_secrets=True)
        add_secrets([os.fsdecode(bytes.fromhex(text)) for text in variables.get(LISTS_SECRETS, ())])
        units = (f"--unit={unit}" for unit in variables.get("testbed_units", ()))
        script = shlex.join(["journalctl", "--no-pager", "--lines=200", *units])
        for path in map(shlex.quote, variables.get("testbed_log_paths", ())):
            script += f"; ! test -e {path} || find {path} -type f -exec tail -vn100 {{}} +"
        if variables.get("testbed_attached") and variables.get("ansible_become"):
            script = shlex.join(["sudo", "-n", "/bin/sh", "-c", script])
        command.append(shlex.join(["/bin/sh", "-c", framed(f"exec 2>&1; {script}")]))
    try:
        done = subprocess.run(command, capture_output=True, errors="replace", check=False, timeout=LOGS_S)
    except subprocess.TimeoutExpired:
        click.echo(f"{node or command[-1]} gave no answer within {LOGS_S} s", err=True)
        sys.exit(ExitStatus.UNREACHABLE)
    output = unframed(done.stdout) if node else done.stdout
    Terminal(sys.stdout).write(
        known_secrets().hide_in_quote(output + done.stderr if done.returncode else output)
    )
    sys.exit(ExitStatus.TESTBED_FAILED if done.returncode else 0)
