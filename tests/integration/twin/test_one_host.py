# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The grid of `examples/one-host` finds its three mistakes, and passes without them."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.tests.support import one_host_site
from ansible_collections.foundation.testbed.tests.support.one_host_site import MAIL, PAGE, POSTS, RESTORING
from judging import last_campaign
from own_project import call, cluster
from rehearsing import kinds, rehearse

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(3000)]
MISTAKES = {
    "job: root's crontab: backup": "roles/database/tasks/main.yml",
    "certificate: forum.example.com": "roles/mail/tasks/main.yml",
    "lost writes": "backup.yml",
}
STRICT_RESTORE = "runuser -u postgres -- pg_restore --dbname forum /var/backups/forum/forum.dump"
"""It fails if the load has created its table on the new host."""
SLOW_START = """
- hosts: forum
  become: true
  tasks:
    - file: {path: /etc/systemd/system/dovecot.service.d, state: directory}
    - copy:
        dest: /etc/systemd/system/dovecot.service.d/slow.conf
        content: "[Service]\\nExecStartPre=/bin/sleep 12\\n"
    - systemd: {daemon_reload: true}
"""


def grid(site, status, *arguments):
    call(site, "grid", *arguments, status=status, timeout_s=2400)
    return last_campaign(site)


def with_restore(site, name, **keys):
    loads = {"page": PAGE, "posts": POSTS, "mail": MAIL}
    rehearsing = {"replacement": {"forum": RESTORING | keys}}
    one_host_site.change_system(site, name, load=None, loads=loads, rehearse=rehearsing)


def test_each_mistake_is_found_with_its_file(tmp_path):
    site = one_host_site.write_twin(tmp_path / "site", "onewrong", "10.77.246.0/24", has_mistakes=True)
    with cluster(site, "onewrong"):
        with_restore(site, "onewrong")
        summary = grid(site, 10, "--only", "scheduled jobs,certificates renewed,replaced")
    where = {finding.kind: finding.diagnosis.where[0] for finding in summary.findings}
    assert where.keys() == MISTAKES.keys()
    assert all(file in where[kind] for kind, file in MISTAKES.items())


@pytest.mark.alone
def test_the_corrected_site_passes_unedited_and_with_a_restore_unless_the_backup_goes_with_the_disk(tmp_path):
    site = one_host_site.write_twin(tmp_path / "site", "onehost", "10.77.247.0/24")
    with cluster(site, "onehost"):
        unedited = grid(site, 0)
        with_restore(site, "onehost", restore=STRICT_RESTORE)
        restored = grid(site, 0, "--only", "replaced")
        with_restore(site, "onehost", restore="curl -fsS https://backups.example.net/forum.sql")
        sealed = grid(site, 11, "--only", "replaced")
        with_restore(site, "onehost", kept_folder=None)
        lost = rehearse(site, "onehost", "replacement", 10, nodes=["forum1"])
    unpassed = {cell.id.fault: cell.state for cell in unedited.grid.possible if cell.state != "held"}
    # Whether the site or the machine gives way first depends on the machine.
    assert unpassed in ({"replaced": "not checked"}, dict.fromkeys(["replaced", "overloaded"], "not checked"))
    assert {cell.state for cell in restored.grid.possible} == {"held"}
    assert {"scheduled-jobs", "certificates-renewed", "cold-start"} <= {
        cell.id.fault for cell in unedited.grid.possible
    }
    assert [cell.state for cell in sealed.grid.possible] == ["held", "not checked"]
    assert "host not replaced" in kinds(lost)


@pytest.mark.alone
def test_a_unit_that_no_request_reaches_fails_if_it_comes_back_too_late(tmp_path):
    site = one_host_site.write_twin(tmp_path / "site", "onelate", "10.77.248.0/24", further_plays=SLOW_START)
    with cluster(site, "onelate"):
        one_host_site.change_system(site, "onelate", single_points={"forum": "8s"})
        summary = grid(site, 10, "--only", "stopped")
    by_unit = {cell.id.row.unit: cell for cell in summary.grid.cells}
    (finding,) = summary.findings
    assert (by_unit["dovecot"].has_failed, by_unit["nginx"].state) == (True, "held")
    assert by_unit["dovecot"].longest_s > 8
    drop_ins = [place.rpartition("/")[2] for place in finding.diagnosis.where]
    assert drop_ins == ["restart.conf", "slow.conf"]  # the example's own, and the planted one
