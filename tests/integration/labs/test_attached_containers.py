# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""On attached hosts, Docker's containers are rows of the grid, and run again when the testbed has gone.

A twin plays the staging site. Its hosts forget the testbed, and the commands run in the site's network.
"""

from __future__ import annotations

import json
import shutil
import subprocess
from functools import partial

import pytest
from ansible_collections.foundation.testbed.tests.support.container_site import write_twin
from judging import last_campaign
from own_project import call, cluster
from support import ROOT, STATE_DIR

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(3600)]
NAME = "harbour"
HOSTS = {"lb1": "10.104.0.11", "app1": "10.104.0.21", "app2": "10.104.0.22", "db1": "10.104.1.31"}
IN_SITE = ["nsenter", f"--net={STATE_DIR / 'labs' / NAME / 'site.net'}"]
FORGET = "rm -r /etc/foundation-testbed /usr/local/lib/foundation-testbed"


def write_repository(folder):
    shutil.copytree(ROOT / "examples/containers", folder)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / "key"], check=True)
    host_keys = subprocess.check_output([*IN_SITE, "ssh-keyscan", *HOSTS.values()])
    (folder / "known_hosts").write_bytes(host_keys)
    logins = {
        "ansible_ssh_private_key_file": str(folder / "key"),
        "ansible_ssh_common_args": f"-o UserKnownHostsFile={folder / 'known_hosts'}",
    }
    (folder / "group_vars").mkdir()
    (folder / "group_vars/all.json").write_text(json.dumps(logins))
    return folder


def running_containers(site, host):
    login = ["-i", site / "key", f"-oUserKnownHostsFile={site / 'known_hosts'}", f"deploy@{HOSTS[host]}"]
    return sorted(subprocess.check_output([*IN_SITE, "ssh", *login, "sudo docker ps --quiet"]).split())


def test_only_the_container_without_a_restart_policy_stays_down(tmp_path):
    twin = write_twin(tmp_path / "twin", NAME, "10.77.250.0/24", has_mistakes=True)
    with cluster(twin, NAME):
        site = write_repository(tmp_path / "site")
        key = (site / "key.pub").read_text().strip()
        for host in HOSTS:
            call(twin, "ssh", host, f"echo {key} >> ~deploy/.ssh/authorized_keys; {FORGET}")
        before = {host: running_containers(site, host) for host in ("app1", "app2", "db1")}
        testbed = partial(call, site, through=IN_SITE, timeout_s=1500)
        testbed("new", "site", "-i", "inventories/staging", "--attach", "--load", f"http://{HOSTS['lb1']}/")
        testbed("up", "--yes")
        testbed("grid", "--only", "app/shop-api.docker,app/shop-queue.docker,crashed", status=10)
        testbed("down")
        assert {host: running_containers(site, host) for host in before} == before
    states = {cell.row: cell.state for cell in last_campaign(site).grid.cells if cell.column == "crashed"}
    assert states == {"app/shop-api.docker": "broken", "app/shop-queue.docker": "held"}
