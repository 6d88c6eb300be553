# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The keys of an everyday Compose file take effect as the containers see it."""

from __future__ import annotations

import shlex
import shutil
import subprocess

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.oci.installed import (
    CRUN,
    PID,
)
from ansible_collections.foundation.testbed.plugins.module_utils.oci.installed import (
    ROOT as CONTAINER_ROOT,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.images.origin import PROGRAMS
from ansible_collections.foundation.testbed.tests.support import probes
from ansible_collections.foundation.testbed.tests.support.oci_images import debian_layers
from own_project import call
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CLIENT = {"type": "http", "operations": {"new_id": {"path": "/", "value": ".id"}, "health": {"path": "/"}}}
NET = "10.84.61"


def edit(path, **keys):
    path.write_text(yaml.safe_dump(yaml.safe_load(path.read_text()) | keys))


def inside(folder, node, script):
    output = call(folder, "ssh", node, "--", *CRUN, "exec", "main", "sh", "-c", f"echo output:; {script}")
    return output.partition("output:")[2]


@pytest.fixture(scope="module")
def builder():
    for program in filter(shutil.which, PROGRAMS):
        if not subprocess.run([program, "images"], capture_output=True, check=False).returncode:
            yield program
            subprocess.run([program, "rmi", "testbed-as-it-is"], capture_output=True, check=False)
            return
    pytest.skip("needs Docker, Podman or Buildah")


@pytest.fixture(scope="module")
def shop(tmp_path_factory, builder):
    folder = shutil.copytree(
        ROOT / "tests/integration/images/as_it_is", tmp_path_factory.mktemp("own") / "shop"
    )
    (folder / "root.tar").write_bytes(debian_layers()[0])
    assert "ignores ports and logging" in call(folder, "new", "asis", "--compose", "compose.yaml", "--build")
    edit(folder / "roles/asis/system.yml", workloads=["unique_ids"], client=CLIENT)
    edit(
        folder / "inventories/asis/cluster.yml",
        testbed_id="iasis",
        subnet=f"{NET}.0/24",
        partition_tolerance=2,
    )
    try:
        print(output := call(folder, "up"))
        assert "ignores" not in output
        yield folder
    finally:
        call(folder, "down")


@pytest.mark.parametrize(
    ("node", "script", "expected"),
    [
        ("db", "getent hosts api shop-api-2 other | cut -d' ' -f1", f"{NET}.11 {NET}.12 {NET}.12 127.0.0.7"),
        (
            "db",
            "hostname -f; ls -d /sys/class/net/e* /.dockerenv",
            "db.shop.internal /.dockerenv /sys/class/net/eth0",
        ),
        ("db", "stat -fc%T /dev/mqueue; df -h --output=size /dev/shm", "mqueue Size 128M"),
        ("db", "grep files /proc/1/limits", "Max open files 1000 2000 files"),
        ("db", "cat /proc/sys/net/core/somaxconn /etc/db.conf", "777 open sesame"),
        ("db", "cd /sys/fs/cgroup; cat pids.max pids/pids.max 2>&-; true", "43"),
        ("api-1", "cd /sys/fs/cgroup; cat cpu.max cpu/cpu.cfs_quota_us 2>&- | cut -c-6", "50000"),
        (
            "api-1",
            f"cat /run/secrets/password; getent hosts database; ls --ignore={probes.PREFIX}* /dev/shm",
            f"open sesame {NET}.13 database ready",
        ),
        ("api-2", "for d in / /data /run /scripts; do touch $d/x 2>&- && echo $d; done; true", "/data /run"),
        ("api-2", "grep -E 'CapBnd|NoNew' /proc/1/status", "CapBnd: 0000000000000000 NoNewPrivs: 1"),
        ("api-2", "findmnt -no VFS-OPTIONS / | grep -o nodev", "nodev"),
    ],
)
def test_the_container_sees_its_settings(shop, node, script, expected):
    assert inside(shop, node, script).split() == expected.split()


def test_a_container_changes_only_its_own_hosts_file(shop):
    assert "mine" in inside(shop, "db", "echo 127.0.0.9 mine >> /etc/hosts; getent hosts mine")
    assert "mine" not in call(shop, "ssh", "db", "cat /etc/hosts")


def test_a_process_beside_the_server_is_killed_at_the_memory_limit(shop):
    lists = "/run/testbed-container-groups/memory/* /sys/fs/cgroup/system.slice/*"
    join = f"for d in {lists}; do grep -qsx $(cat {PID}) $d/cgroup.procs && echo 0 > $d/cgroup.procs; done"
    script = shlex.quote(f"{join}; exec python3 -c 'b\"x\" * 2**27'")
    assert "status 137" in call(shop, "ssh", "api-1", f"sh -c {script}; echo status $?")


def test_faults_reach_all_replicas_and_the_alias_of_a_link(shop):
    faults = [
        {"type": "name_service", "action": "nothing", "names": ["db"], "at": "1s", "for": "3s"},
        {"type": "storage", "action": "read_only", "path": "/data", "at": "1s", "for": "3s"},
        {"type": "process", "action": "kill", "at": "5s", "for": "1s"},
    ]
    crash = {"type": "power", "action": "crash", "nodes": ["api-1"], "at": "9s", "for": "1s"}
    edit(
        shop / "scenarios/asis_killed.yml",
        duration="20s",
        success_criteria={"data_consistency": 1},
        workload={"type": "unique_ids", "rate": 20},
        conditions=[*({**each, "nodes": ["api"]} for each in faults), crash],
    )
    call(shop, "run", "asis_killed")
    assert "knows database: False" in (shop / "runs/latest/logs/api-2/container.service.log").read_text()
    assert "database" in inside(shop, "api-1", "cat /etc/hosts")


def test_more_memory_for_the_nodes_keeps_the_data(shop):
    inside(shop, "db", "touch /kept")
    edit(shop / "inventories/asis/cluster.yml", resource_limits={"memory": "2G", "disk": "2G"})
    call(shop, "up")
    call(shop, "ssh", "db", f"test -e {CONTAINER_ROOT}/kept")


def test_up_builds_again_and_nodes_keep_their_addresses_when_services_change(shop):
    file = shop / "compose.yaml"
    text = file.read_text().replace("first", "second").replace("replicas: 2", "replicas: 3")
    file.write_text(text.replace("    sysctls: {net.core.somaxconn: 777}\n", ""))
    assert "is erased" not in call(shop, "up", "--build")
    word, address, backlog = inside(
        shop, "db", "echo $WORD; hostname -i; cat /proc/sys/net/core/somaxconn"
    ).split()
    assert (word, address) == ("second", f"{NET}.13") and backlog != "777"
