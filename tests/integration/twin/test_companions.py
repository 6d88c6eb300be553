# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Debian's servers whose workers come and go never lack a program. A unit whose worker has died does."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.grid_results import CellState
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import PROGRAM_MISSING
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.companions import LASTING_S
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.deployed_state import DeployedState
from judging import last_campaign
from own_project import call, cluster
from support import STATE_DIR

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(2400)]
ADDRESS = "10.141.8.11"
SITE = """
- hosts: web
  gather_facts: false
  tasks:
    - apt:
        name: [postfix, dovecot-imapd, nginx, postgresql, cron, php-fpm, apache2]
        install_recommends: false
        policy_rc_d: 101
    - copy: {dest: /etc/apache2/ports.conf, content: "Listen 8080\\n"}
    - copy: {dest: /etc/cron.d/report, content: "* * * * * root timeout 55 tail -f /dev/null\\n"}
    - copy:
        dest: /opt/app
        mode: "0755"
        content: |
          #!/bin/sh
          timeout 25 tail -f /dev/null &
          python3 /opt/app.py work $1 > /dev/null 2>&1 &
          exec python3 /opt/app.py serve
    - copy:
        dest: /opt/app.py
        content: |
          import pathlib, signal, sys
          if sys.argv[2:]:
              pathlib.Path(sys.argv[2]).touch(exist_ok=False)
          signal.pause()
    - copy:
        dest: /etc/systemd/system/{{ item.name }}.service
        content: |
          [Service]
          ExecStart={{ item.command }}
          Restart=always
          [Install]
          WantedBy=multi-user.target
      loop:
        - {name: sound, command: /opt/app}
        - {name: stale, command: /opt/app /dev/shm/stale.lock}
        - {name: cron-jobs, command: /usr/sbin/cron -f}  # the base system's own unit gets no row
    - shell: |
        set -e
        systemctl daemon-reload
        systemctl disable --now cron
        systemctl restart nginx apache2 postgresql $(basename /lib/systemd/system/php*-fpm.service)
        until [ $(date +%S) -ge 52 -a $(date +%S) -le 56 ]; do sleep 1; done
        systemctl restart postfix dovecot
        systemctl enable --now sound stale cron-jobs
        python3 -c '
        import imaplib, smtplib
        smtplib.SMTP("localhost").sendmail("root@localhost", "root@localhost", "Hello")
        imaplib.IMAP4("localhost")'
        sleep 5
"""
SERVERS = ("postfix", "dovecot", "nginx", "postgresql", "cron", "php", "apache2")


def test_only_a_worker_that_has_started_with_its_unit_must_come_back(tmp_path):
    (tmp_path / "hosts").write_text(f"[web]\nweb1 ansible_host={ADDRESS}\n")
    (tmp_path / "site.yml").write_text(SITE)
    call(tmp_path, "new", "site", "-i", "hosts", "--playbook", "site.yml", "--load", f"http://{ADDRESS}/")
    testbed_id = yaml.safe_load((tmp_path / "inventories/site/cluster.yml").read_text())["testbed_id"]
    with cluster(tmp_path, "site"):
        call(
            tmp_path,
            "grid",
            "--only",
            "stopped,rebooted,cold start",
            "--labs",
            "1",
            status=10,
            timeout_s=2000,
        )
        programs = DeployedState.read(LabPaths(STATE_DIR, testbed_id).home).site_map.programs["web1"]
    assert all(any(unit.startswith(server) for unit in programs) for server in SERVERS)
    assert {"qmgr", "smtpd", "auth"} <= {name for own in programs.values() for name in own.running}
    assert "tail" in programs["cron-jobs.service"].running
    lasting = {
        (unit, name)
        for unit, own in programs.items()
        for name, age_s in own.companions.items()
        if age_s >= LASTING_S
    }
    assert lasting == {("sound.service", "app.py work"), ("stale.service", "app.py work")}
    summary = last_campaign(tmp_path)
    assert [finding.kind for finding in summary.findings] == [PROGRAM_MISSING]
    others = [cell.row for cell in summary.grid.cells if cell.state != CellState.PASSED]
    assert others == ["web/stale"]
