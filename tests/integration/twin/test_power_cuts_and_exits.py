# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A grid of one host finds a database that does not sync, and a service that exits without any fault."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.tests.support.one_host_site import change_system
from judging import last_campaign
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(2400)]
NAME, ADDRESS = "unsynced", "10.107.0.11"
PLAYBOOK = """
- hosts: db
  gather_facts: false
  tasks:
    - apt: {name: postgresql, install_recommends: false}
    - shell: |
        set -e
        cd /etc/postgresql/*/main
        echo "listen_addresses = '*'" > conf.d/own.conf
        echo 'fsync = FSYNC' >> conf.d/own.conf
        echo "CREATE ROLE app LOGIN SUPERUSER PASSWORD 'x'" | su postgres -c psql
        echo 'host all app samenet scram-sha-256' >> pg_hba.conf
        systemctl restart postgresql
    - copy:
        dest: /etc/systemd/system/worker.service
        content: |
          [Service]
          ExecStart=/bin/sh -c 'WORKER'
          Restart=always
          [Install]
          WantedBy=multi-user.target
    - systemd: {name: worker, state: restarted, enabled: true, daemon_reload: true}
"""
NEEDS_DATABASE = "while sleep 3; do pg_isready -q || exit 1; done"  # too seldom for the start limit
GIVES_UP = "sleep 20; exit 1"


@pytest.fixture(scope="module")
def grid(tmp_path_factory):
    """A function that deploys the site with some settings, and returns the summary of some cells."""
    site = tmp_path_factory.mktemp(NAME)

    def write(fsync="on", worker=NEEDS_DATABASE):
        (site / "site.yml").write_text(PLAYBOOK.replace("FSYNC", fsync).replace("WORKER", worker))

    def run(only, status, **settings):
        write(**settings)
        call(site, "grid", "--only", only, "--labs", "1", status=status, timeout_s=1200)
        return last_campaign(site)

    (site / "hosts").write_text(f"[db]\ndb1 ansible_host={ADDRESS}\n")
    write()
    call(site, "new", NAME, "-i", "hosts", "--playbook", "site.yml", "--load", "true")
    file = site / "inventories" / NAME / "cluster.yml"
    own = {"testbed_id": NAME, "subnet": "10.77.229.0/24"}
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | own))
    with cluster(site, NAME):
        change_system(site, NAME, load=f"postgresql://app:x@{ADDRESS}/postgres")
        yield run


def test_a_correct_database_passes_and_so_does_a_worker_that_exits_without_it(grid):
    summary = grid("stopped,power cut,cold start", 0)
    assert {cell.state for cell in summary.grid.possible} == {"held"}
    assert not any(cell.lost for cell in summary.grid.possible)


def test_both_power_cuts_lose_what_was_not_synced_and_a_reboot_does_not(grid):
    cells = grid("rebooted,power cut,cold start", 10, fsync="off").grid.possible
    assert {cell.id.fault for cell in cells if cell.has_failed} == {"power-cut", "cold-start"}


def test_a_worker_that_exits_by_itself_fails_the_cell_without_a_fault(grid):
    summary = grid("paused", 10, worker=GIVES_UP)
    assert "no-fault" in {cell.id.fault for cell in summary.grid.possible if "crashed" in cell.kinds}
