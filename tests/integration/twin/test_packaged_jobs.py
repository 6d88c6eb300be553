# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The jobs and log rotations that common packages bring are correct, so none is a finding."""

from __future__ import annotations

import pytest
import yaml
from own_project import call, cluster
from rehearsing import by_name, rehearse

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(2400)]
NAME = "packaged"
PLAYBOOK = """
- hosts: all
  gather_facts: false
  tasks:
    - apt:
        install_recommends: false
        name: [
          anacron, apt-show-versions, aptitude, awstats, calendar, certbot, cracklib-runtime, debsums,
          e2fsprogs, etckeeper, exim4-daemon-light, fail2ban, git, haproxy, logcheck, logrotate, logwatch,
          man-db, munin-node, nginx, php-fpm, plocate, postgresql, redis-server, rsnapshot, rsyslog, sysstat,
          tmpreaper, unattended-upgrades, webalizer,
        ]
    - systemd: {name: "{{ item }}", state: restarted}
      loop: [fail2ban, unattended-upgrades]
    - name: Give the idle log of unattended-upgrades a line, as a shutdown does
      shell: echo stopped >> /var/log/unattended-upgrades/unattended-upgrades-shutdown.log
"""


@pytest.fixture(scope="module")
def jobs(tmp_path_factory):
    folder = tmp_path_factory.mktemp(NAME)
    (folder / "hosts").write_text("[web]\nweb1 ansible_host=10.111.0.11\n")
    (folder / "site.yml").write_text(PLAYBOOK)
    call(folder, "new", NAME, "-i", "hosts", "--playbook", "site.yml", "--load", "http://10.111.0.11/")
    file = folder / "inventories" / NAME / "cluster.yml"
    own = {"testbed_id": NAME, "subnet": "10.77.175.0/24"}
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | own))
    with cluster(folder, NAME):
        return by_name(rehearse(folder, NAME, "jobs", 0))


def test_no_job_of_a_package_is_a_finding(jobs):
    statuses = [item.status for item in jobs.values()]
    assert "failed" not in statuses, jobs
    assert statuses.count("passed") >= 20, jobs


def test_a_log_that_its_package_leaves_open_does_not_keep_logrotate_from_passing(jobs):
    assert jobs["logrotate.timer"].status == "passed", jobs["logrotate.timer"]
