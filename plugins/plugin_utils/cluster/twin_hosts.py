# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn the hosts of a lab into those of a twin."""

from __future__ import annotations

import os
import time
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ...module_utils.stores.connection import DRIVER_PACKAGES, FOR_MYSQL_8
from ..inputs.environment import users_environment
from .description import Cluster
from .read_files import Controller, ReadFiles
from .repository_checksum import OWN_FOLDERS, repository_checksum
from .site import Site

SCHEMAS = ".testbed-schemas"
INPUTS = "inputs.json"
"""Among the secrets of a lab, the file with the inventory and the passwords of the vaults."""
OBSERVER_PACKAGES = ("curl", "dnsmasq-base")
FOR_STAND_INS = "python3-cryptography"
ALL_DRIVERS = (*DRIVER_PACKAGES.values(), FOR_MYSQL_8)
"""A twin's load is chosen, and often changed, when its observer already exists."""
SERVER_PACKAGES = (
    "acl", "apt-utils", "bind9-host", "bzip2", "cpio", "cron", "curl", "ethtool", "file", "gnupg", "iptables",
    "less", "libpam-systemd", "locales", "logrotate", "lsb-release", "lsof", "nano", "netbase",
    "netcat-openbsd", "perl", "psmisc", "python3-debian", "python3-requests", "python3-yaml", "rsync",
    "socat", "sudo", "tzdata", "ucf", "vim-tiny", "wget", "xz-utils",
)  # fmt: skip
"""What playbooks take for granted: the tools of Debian's standard installation and of its cloud image."""
FOR_USERS_SERVICES = ("dbus-user-session",)
"""Only lingering users need it, so a host whose image lacks it is kept."""
# The user's settings of ssh are made for their site, and may lead to its jump host.
SSH_ARGUMENTS = "-F /dev/null -o ControlMaster=auto -o ControlPersist=60s"


@dataclass(frozen=True)
class TwinLab:
    """A twin as `cluster.yml` describes it. In a search's copy, `original_id` names the copied lab."""

    cluster: Cluster
    site: Site
    file: str
    """The name of `cluster.yml`, for messages."""
    folder: Path
    """Where the user runs Ansible."""
    checksum: str
    """That of the user's repository, and of whatever else its playbooks have read."""
    original_id: str
    controller: Controller
    stamp: str = ""
    """The part of the checksum that comes from the `ReadFiles`."""
    changes: Sequence[str] = ()
    """Those of the `ReadFiles` that have changed since the last deployment."""
    loaded_ns: int = 0
    """When the checksum was taken."""


def twin_lab(
    cluster: Cluster,
    site: Site,
    file: Path,
    roles: Iterable[Path],
    original_id: str,
    read: ReadFiles | None = None,
) -> TwinLab:
    """Return the twin in a cluster's `file`; `roles` are those of the cluster's systems.

    `read` is what its playbooks have read so far.
    """
    loaded_ns = time.time_ns()
    folder = (file.resolve().parent / Path(site.twin.folder).expanduser()).resolve()
    # The testbed's project may be a subfolder of the repository, with `file` in its inventories/NAME.
    project = file.resolve().parent.parent.parent
    own_paths = [
        file.resolve(),
        *(role.resolve() / "system.yml" for role in roles),
        *(top / name for top in (project, folder) for name in OWN_FOLDERS),
    ]
    # A task may well read the user's own folder `scenarios`.
    never_read = [path for path in own_paths if path.name != "scenarios"]
    controller = Controller(folder, users_environment(), {*never_read, project / SCHEMAS})
    read = read or ReadFiles()
    changes = controller.changes_since(read)
    stamp = read.stamp_with(changes)
    checksum = repository_checksum(folder, site.twin, own_paths) + stamp
    name = os.path.relpath(file)
    return TwinLab(
        cluster, site, name, folder, checksum, original_id, controller, stamp, list(changes), loaded_ns
    )


def _observer_packages(site: Site) -> Sequence[str]:
    return (*OBSERVER_PACKAGES, FOR_STAND_INS) if site.twin.stand_ins.has_server else OBSERVER_PACKAGES


def add_twin_vars(hosts: list[dict[str, Any]], site: Site) -> None:
    """Give each host its address in the site; `ansible_host` stays the one in the lab's network."""
    for host in hosts:
        name = host["name"]
        variables = host["vars"]
        is_observer = name in site.observers
        variables["testbed_lab_address"] = variables["testbed_address"]
        variables["testbed_address"] = site.hosts[name].address
        variables["ansible_ssh_args"] = SSH_ARGUMENTS
        variables["testbed_site"] = site.node_request(name)
        variables["testbed_exporter_address"] = (
            variables["testbed_lab_address"] if is_observer else "127.0.0.1"
        )
        packages = _observer_packages(site) if is_observer else SERVER_PACKAGES
        needed = {*variables["testbed_packages"], *packages} - set(variables["testbed_optional_packages"])
        optional = {
            *variables["testbed_optional_packages"],
            *(ALL_DRIVERS if is_observer else FOR_USERS_SERVICES),
        }
        variables["testbed_packages"] = sorted({*needed, *optional, *packages})
        variables["testbed_optional_packages"] = sorted(optional - needed - set(packages))
