# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checks of the controller and of the project's files that need the inventory. They run in Ansible."""

from __future__ import annotations

import os
import shlex
import sys
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

import yaml
from ansible.plugins.loader import module_loader

from ....module_utils.doctor.readiness import WantedLab, lab_notes, lab_shortfalls
from ....module_utils.lab.privileges import NEEDS_ROOT
from ....module_utils.linux.tools import missing_packages
from ....module_utils.shortfall import Shortfall, package_shortfalls
from ...cluster.twin_hosts import TwinLab
from ...inputs.validation import InputError
from ...system.system_model import System
from ...system.systems import ROLES_DIR
from ...twin.inputs import missing_playbooks
from ...users_ansible.installation import find_ansible
from .examination import THIS_MACHINE, Examination, project_examination

Variables = Mapping[str, Any]
GALAXY = shlex.quote(str(Path(sys.executable).with_name("ansible-galaxy")))
NO_LIBVIRT = Shortfall(
    "virtual machines need the collection community.libvirt",
    f"{GALAXY} collection install community.libvirt",
    as_root=False,
)


def examine_files(systems: Iterable[System], twin: TwinLab | None) -> Examination:
    """Check that the images and playbooks of the project exist; no registry is asked."""
    problems: list[str] = []
    for containers in filter(None, (system.containers for system in systems)):
        problems += map(containers.source.located, [*containers.unbuilt(), *containers.absent()])
    if twin:
        problems += map(str, missing_playbooks(twin))
        try:
            find_ansible(twin.folder, twin.site.twin.ansible_playbook)
        except InputError as error:
            problems += error.problems
    return project_examination(problems)


def examine_controller(variables: Variables, hostvars: Mapping[str, Variables]) -> Examination:
    """Check what the cluster's provider needs on this machine."""
    machine = Examination(subject=THIS_MACHINE)
    provider = variables["testbed_provider"]
    groups = variables["groups"]
    if provider == "vm" and "community.libvirt.virt" not in module_loader:
        machine.shortfalls.append(NO_LIBVIRT)
    if provider == "baremetal":
        if any(hostvars[name].get("testbed_power_switch") == "ipmi" for name in groups["nodes"]):
            machine.shortfalls += package_shortfalls(missing_packages({"ipmitool": "ipmitool"}))
    elif not groups.get("testbed_hypervisors"):
        lab = wanted_lab(variables)
        machine.shortfalls += lab_shortfalls(lab)
        machine.notes += lab_notes(lab)
    elif not _may_write(Path(variables["testbed_state_dir"])):  # the keys of the machines are kept there
        machine.shortfalls.append(NEEDS_ROOT)
    return machine


def wanted_lab(variables: Variables) -> WantedLab:
    """Return what the inventory asks of the machine that runs its lab."""
    defaults = yaml.safe_load((ROLES_DIR / "lab_vm/defaults/main.yml").read_bytes())
    provider = variables["testbed_provider"]
    return WantedLab(
        testbed_id=variables["testbed_id"],
        provider=provider,
        state_dir=variables["testbed_state_dir"],
        hosts=list(variables["groups"][f"provider_{provider}"]),
        subnet=variables["testbed_subnet"],
        gateway=variables["testbed_gateway"],
        bridge=variables.get("testbed_bridge"),
        vm_image=variables.get("testbed_vm_image"),
        vm_packages=list(variables.get("lab_vm_packages", defaults["lab_vm_packages"])),
        is_twin=bool(variables.get("testbed_is_twin")),
        runs_containers=bool(variables.get("testbed_runs_containers")),
    )


def _may_write(folder: Path) -> bool:
    nearest = next(filter(os.path.exists, (folder, *folder.parents)))
    return os.access(nearest, os.W_OK)
