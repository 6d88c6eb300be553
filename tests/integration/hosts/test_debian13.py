# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The testbed on an ordinary host: Debian 13 with its own kernel, systemd as PID 1 and only cgroup v2.

The host is emulated and reaches no network. Images are built before it boots, by its own programs.
"""

from __future__ import annotations

import json
import re
import shlex
import shutil
import sys
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.image import (
    BASE_PACKAGES,
    recipe,
    recipe_hash,
)
from campaigning import Campaigns
from support import ROOT, STATE_DIR

sys.path.insert(0, str(ROOT / "tests" / "support"))
import debian13
from emulated_host import BOOT_S, EmulatedHost, powered_on

STEP_S = 3600
pytestmark = [pytest.mark.lab, pytest.mark.timeout(4 * STEP_S)]

INVENTORY = Path("tests/integration/inventory_debian13")
PLAYBOOK = f"ansible-playbook -i {INVENTORY}"
DESTROY = f"{PLAYBOOK} playbooks/destroy.yml"
SCENARIO = f"{debian13.PROJECT}/tests/integration/scenarios/emulated.yml"
# Like `docker run --privileged`: a control group is the root of a private namespace, and there is no systemd.
CONTAINER = (
    "systemd-run --quiet --pipe --collect --same-dir -E PATH -E HOME -E LANG"
    " -p Delegate=yes -p PrivatePIDs=yes unshare --cgroup --mount --net bash -ec"
)
CONTAINER_MOUNTS = (
    "umount --recursive /sys; mount -t sysfs sysfs /sys; mount -t cgroup2 cgroup2 /sys/fs/cgroup;"
    " mount -t tmpfs tmpfs /run"
)


def ssh(testbed_id: str, address: str, command: str) -> str:
    """Return the shell command that runs `command` on a node."""
    keys = STATE_DIR / "labs" / testbed_id / "ssh"
    options = ["-i", f"{keys}/id_ed25519", f"-oUserKnownHostsFile={keys}/known_hosts"]
    return shlex.join(["ssh", *options, address, command])


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """The host's files, with the images of the lab."""
    folder = tmp_path_factory.mktemp("debian13") / "root"
    try:
        debian13.install(folder)
        debian13.inside(folder, f"{PLAYBOOK} tests/support/images.yml", network=True)
        yield folder
    finally:
        shutil.rmtree(folder, ignore_errors=True)


@pytest.fixture(scope="module")
def booted(root: Path) -> Iterator[EmulatedHost]:
    """The host, once it has booted."""
    with powered_on(root, root.parent) as machine:
        yield machine


@pytest.fixture
def host(booted: EmulatedHost) -> Iterator[EmulatedHost]:
    """The host; after the test, `destroy` must leave nothing of the lab."""
    before = booted.traces()
    yield booted
    booted.run(DESTROY, STEP_S)
    assert booted.traces() - before == set()


def test_apt_works_in_an_image_whose_host_names_its_mirrors_in_a_file(root: Path) -> None:
    """The layers have been built already; this is the base, which a node without packages boots."""
    base = STATE_DIR / "images" / recipe_hash(recipe(BASE_PACKAGES))
    nspawn = f"systemd-nspawn -q -D {base} --volatile=overlay --register=no --keep-unit --pipe"
    update = f"{nspawn} --resolv-conf=bind-host apt-get update --error-on=any"
    output = debian13.inside(root, update, network=True)
    assert "file:/etc/apt/mirrors/debian.list" in output


def test_a_virtual_machine_boots_debian_13s_kernel_and_loads_its_modules(root: Path) -> None:
    playbook = "ansible-playbook -i /root/n1.yml"
    only_n1 = "ansible-inventory -i tests/integration/inventory_vm --list --yaml --export --limit n1"
    build = f"{only_n1} > /root/n1.yml; apt-get update -qq; {playbook} tests/support/images.yml"
    debian13.inside(root, build, network=True)
    steps = [
        f"{playbook} tests/support/machines.yml -e lab_vm_timeout_s={BOOT_S}",
        ssh("ivm", "10.77.28.11", "modprobe sch_netem && echo kernel $(uname -r)"),
        f"{playbook} playbooks/destroy.yml",
        f"rm {STATE_DIR}/images/*.ext4",
    ]
    assert re.search(r"^kernel \S+deb13", debian13.inside(root, "; ".join(steps)), re.MULTILINE)


def test_the_host_is_of_the_ordinary_kind(booted: EmulatedHost) -> None:
    assert booted.run("cat /proc/1/comm").strip() == "systemd"
    assert booted.run("findmnt --noheadings --types cgroup,cgroup2 --output FSTYPE").split() == ["cgroup2"]
    assert "deb13" in booted.run("uname -r")
    assert booted.run("python --version").startswith("Python 3.13.")


def test_a_layer_is_built_in_a_login_session_and_boots(host: EmulatedHost) -> None:
    host.run(f"{PLAYBOOK} tests/support/one_node.yml -e layer=session", STEP_S)
    assert host.run(ssh("deb13", "10.77.31.11", "cat /etc/layer")) == "session"


def test_a_node_has_its_limits_inside_a_container_whose_root_group_has_processes(host: EmulatedHost) -> None:
    steps = [
        CONTAINER_MOUNTS,
        "grep -qx 1 /sys/fs/cgroup/cgroup.procs",
        f"{PLAYBOOK} tests/support/one_node.yml -e layer=container",
        ssh("deb13", "10.77.31.11", "echo layer $(cat /etc/layer)"),
        "echo limit $(cat /sys/fs/cgroup/foundation-testbed/deb13/n1/memory.max)",
        DESTROY,
        "test ! -e /sys/fs/cgroup/foundation-testbed",
    ]
    output = host.run(f"{CONTAINER} {shlex.quote('; '.join(steps))}", STEP_S)
    assert {"layer container", f"limit {384 * 2**20}"} <= set(output.splitlines())


def test_a_run_proves_a_partition_a_kill_memory_pressure_and_a_power_cut(host: EmulatedHost) -> None:
    host.run(f"{PLAYBOOK} playbooks/provision.yml", STEP_S)
    host.run(f"{PLAYBOOK} playbooks/deploy.yml", STEP_S)
    host.run(f"{PLAYBOOK} playbooks/run.yml -e scenario={SCENARIO}", STEP_S)
    results = json.loads(host.run("cat runs/latest/results.json"))
    assert results["verdict"] == "pass", results["reasons"]
    proved = [fault["type"] for fault in results["faults"] if fault["proved"]]
    assert proved == ["partition", "process", "pressure", "power"]


def test_a_search_passes_and_a_finding_fails_until_it_is_fixed(host: EmulatedHost) -> None:
    host.run(f"{PLAYBOOK} playbooks/provision.yml playbooks/deploy.yml", 2 * STEP_S)
    campaigns = Campaigns(INVENTORY, Path("/root/campaigns"), partial(host.attempt, timeout_s=STEP_S))
    campaigns.assert_search_passes()
    campaigns.assert_only_the_unfixed_finding_fails()
