# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Docker on a twin's host, whose controller is an emulated Debian 13 with systemd, cgroup v2 and modules.

Only here may a container try to change the kernel: if it succeeded, that kernel would be the emulated one.
"""

from __future__ import annotations

import re
import shlex
import shutil
import sys

import pytest
from ansible_collections.foundation.testbed.tests.support import one_container_site
from support import ROOT

sys.path.insert(0, str(ROOT / "tests" / "support"))
import debian13
from emulated_host import powered_on

STEP_S = 2 * 3600
pytestmark = [pytest.mark.lab, pytest.mark.timeout(3 * STEP_S)]

SITE = "/root/site"
TESTBED = (
    f"cd {SITE}; PYTHONPATH={debian13.PROJECT}/.collections"
    " python -m ansible_collections.foundation.testbed.plugins.plugin_utils.project.command"
)
SLOW_MACHINE = "max_rate: 2\nmin_operation_timeout: 5s\nscrape_interval: 10s\n"
BEFORE_THE_BOOT = f"""
{TESTBED} {shlex.join(one_container_site.NEW)}
printf '{SLOW_MACHINE}{one_container_site.PACKAGES}' >> inventories/box/cluster.yml
sed -i '/^longest_outage/d' roles/box/system.yml
ANSIBLE_COLLECTIONS_PATH={debian13.PROJECT}/.collections \
  ansible-playbook -i inventories/box {debian13.PROJECT}/tests/support/images.yml
"""
SETTINGS = {
    "/proc/sys/vm/swappiness": "7",
    "/proc/sys/kernel/pid_max": "77777",
    "/proc/sys/fs/file-max": "777777",
    "/proc/sys/net/netfilter/nf_conntrack_max": "77777",
    "/sys/kernel/mm/transparent_hugepage/enabled": "never",
}
MODULES_BEFORE = "/run/modules-before-up"
OF_EVERY_TWIN = re.compile(r"loop|\w+_diag|nft?_reject\w*")
"""The modules of the testbed's own disks and map, and of the router of a twin."""
LIMITS = ("memory.max", "pids.max", "cpu.max")
PRIVILEGED = "--privileged --pid=host --network=host --cgroupns=host --volume=/:/host"


def prepare(root):
    debian13.install(root)
    one_container_site.write_site(root / SITE.lstrip("/"))
    debian13.inside(root, BEFORE_THE_BOOT, network=True)


def modules(machine):
    return set(machine.run("cut -d ' ' -f 1 /proc/modules").split())


@pytest.fixture(scope="module")
def host(tmp_path_factory):
    """The controller, while its twin is up. Without the modules, `up` must refuse."""
    root = tmp_path_factory.mktemp("containers_on_debian13") / "root"
    try:
        prepare(root)
        with powered_on(root, root.parent) as machine:
            refusal = machine.attempt(f"{TESTBED} up", STEP_S)
            assert refusal.returncode != 0
            assert "xt_addrtype" not in modules(machine)
            machine.run(re.findall(r"modprobe --all[\w ]+", refusal.stdout)[0])
            before = machine.traces()
            machine.run(f"cut -d ' ' -f 1 /proc/modules > {MODULES_BEFORE}")
            machine.run(f"{TESTBED} up", STEP_S)
            yield machine
            machine.run(f"{TESTBED} down", STEP_S)
            assert machine.traces() - before == set()
    finally:
        shutil.rmtree(root, ignore_errors=True)


def in_container(host, options, script):
    command = f"docker run --rm {options} {one_container_site.IMAGE} sh -c {shlex.quote(script)}"
    return host.run(f"{TESTBED} ssh box1 {shlex.quote(command)}", STEP_S)


@pytest.mark.parametrize("options", ["--privileged", PRIVILEGED])
def test_a_privileged_container_changes_neither_the_kernel_s_settings_nor_its_host_s_limits(host, options):
    (group,) = host.run("find /sys/fs/cgroup -maxdepth 3 -name 'foundation-testbed-*-box1.service'").split()
    limits = [f"{group}/{name}" for name in LIMITS]
    assert "max" not in host.run(f"cat {shlex.join(limits)}")
    state = f"grep -H . {shlex.join([*SETTINGS, *limits])}"
    before = host.run(state)
    attempts = [f"mount -o remount,rw {path}" for path in ("/sys", "/proc/sys", "/proc/sys/vm")]
    for top in ("", "/host"):
        attempts += [f"echo {value} > {top}{path}" for path, value in SETTINGS.items()]
        attempts += [f"echo max > {top}/sys/fs/cgroup/{name}" for name in LIMITS]
    assert "tried" in in_container(host, options, "; ".join([*attempts, "echo tried"]))
    assert host.run(state) == before


def test_docker_and_its_containers_have_loaded_no_module(host):
    loaded = modules(host) - set(host.run(f"cat {MODULES_BEFORE}").split())
    assert not [name for name in loaded if not OF_EVERY_TWIN.fullmatch(name)], sorted(loaded)
