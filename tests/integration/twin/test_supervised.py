# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The grid on a site whose programs run under supervisor, beside a unit's main one, and as a user's."""

from __future__ import annotations

import json

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.grid_results import CellState
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Topic
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome import HELPED, REDEPLOYED
from ansible_collections.foundation.testbed.tests.support.supervised_site import ADDRESS, SITE, write_site
from judging import last_campaign
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(2400)]
CELLS = "web/web.supervisor crashed; web/redis-server stopped; web rebooted"
FURTHER_CELLS = (
    "web/worker.supervisor stopped; web/feed.app.user crashed; web/feed.app.user stopped; "
    "web/supervisor crashed"
)


def grid(folder, has_mistakes, only, status):
    write_site(folder, has_mistakes)
    call(folder, "new", "site", "-i", "hosts", "--playbook", "site.yml", "--load", f"http://{ADDRESS}:8000/")
    with cluster(folder, "site"):
        call(folder, "grid", "--only", only, "--labs", "1", status=status, timeout_s=1800)
    return last_campaign(folder)


def place_of(task):
    return f"site.yml:{SITE[: SITE.index(task)].count(chr(10)) + 1}"


def recorded_limits(folder, unit):
    """Return the `startretries` and `startsecs` that the cells have recorded for a failing program."""
    ledgers = folder.glob("runs/*-grid-*/records/*/ledger.jsonl")
    entries = (json.loads(line) for ledger in ledgers for line in ledger.read_bytes().splitlines())
    programs = [entry["failing"][unit]["program"] for entry in entries if unit in entry.get("failing", ())]
    return {(program["start_retries"], program["start_s"]) for program in programs}


def assert_names_each_mistake(summary):
    diagnoses = [finding.diagnosis for finding in summary.findings]
    assert {(one.topic, one.where[0].split()[0]) for one in diagnoses} == {
        (Topic.NOT_RESTARTED, place_of("web.conf.j2")),
        (Topic.START_RETRIES, place_of("worker.conf.j2")),
        (Topic.RUN_FOLDER, place_of("path: /run/mailer")),
        (Topic.RUN_FOLDER, place_of("path: /run/indexer")),
    }
    assert any("/run/mailer/pid" in one.log for one in diagnoses)
    assert any("/run/indexer/queue" in one.log for one in diagnoses)


@pytest.mark.alone
def test_each_mistake_is_shown_with_its_task_and_no_reset_runs_the_playbooks(tmp_path):
    """A starved worker takes longer than `startsecs` to fail, which leaves its cell inconclusive."""
    summary = grid(tmp_path, True, CELLS, 10)
    assert_names_each_mistake(summary)
    assert HELPED in summary.totals.remarks
    assert REDEPLOYED not in summary.totals.remarks


def test_the_corrected_site_passes_although_supervisor_comes_back_only_after_50_s(tmp_path):
    summary = grid(tmp_path, False, f"{CELLS}; {FURTHER_CELLS}", 0)
    assert sum(cell.state == CellState.PASSED for cell in summary.grid.cells) >= 7
    assert recorded_limits(tmp_path, "worker.supervisor.service") == {(100, 2)}


USERS_SITE = """
- hosts: web
  gather_facts: false
  tasks:
    - user: {name: app}
    - file: {path: /home/app/.config/systemd/user/default.target.wants, state: directory, owner: app}
    - copy:
        dest: /home/app/.config/systemd/user/{{ item.name }}.service
        content: |
          [Service]
          ExecStart={{ item.command }}
          Restart={{ item.restart }}
          [Install]
          WantedBy=default.target
      loop:
        - {name: feed, command: python3 -m http.server 8000, restart: "no"}
        - {name: sync, command: sleep infinity, restart: always}
    - command: loginctl enable-linger app
    - shell: |
        systemctl start user@$(id -u app)
        runuser -u app -- env XDG_RUNTIME_DIR=/run/user/$(id -u app) sh -ec '
          systemctl --user enable --now feed
          systemctl --user start sync'
    - wait_for: {port: 8000}
"""


def test_the_fixes_of_users_services_are_tried_and_pass(tmp_path):
    (tmp_path / "hosts").write_text(f"[web]\nweb1 ansible_host={ADDRESS}\n")
    (tmp_path / "site.yml").write_text(USERS_SITE)
    call(
        tmp_path, "new", "site", "-i", "hosts", "--playbook", "site.yml", "--load", f"http://{ADDRESS}:8000/"
    )
    with cluster(tmp_path, "site"):
        cells = "web/feed.app.user crashed; all hosts cold start"
        call(tmp_path, "grid", "--only", cells, "--labs", "2", status=10, timeout_s=1800)
    fixes = {
        (one.diagnosis.topic, one.fix and one.fix.has_passed) for one in last_campaign(tmp_path).findings
    }
    assert fixes == {(Topic.NOT_RESTARTED, True), (Topic.NOT_ENABLED, True)}
