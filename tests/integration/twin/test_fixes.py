# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The grid finds each mistake in a unit, and offers only tasks that make its cell hold."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary_file import read_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import Topic
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.cell_id import CellId, Row
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(2400)]
HOSTS = {"one1": "10.105.14.11", "two1": "10.105.14.12"}
TWIN = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "fixes",
    "subnet": "10.105.15.0/24",
    "applications": ["site"],
    "partition_tolerance": 1,
    "twin": {"inventories": "hosts", "playbooks": "site.yml", "networks": [{"subnet": "10.105.14.0/24"}]},
    "nodes": [
        {"name": name, "groups": [name[:-1]], "interfaces": {"ens5": address}}
        for name, address in HOSTS.items()
    ],
}
SECRET = "kept-from-the-logs"
RUNS = "ExecStart=sleep infinity"
ALWAYS = "Restart=always"
UNITS = {
    "front": ["ExecStart=python3 -m http.server 8080", ALWAYS],
    "forgetful": [RUNS],
    # After a crash, it cannot start for two seconds.
    "impatient": [
        "ExecStart=sh -c '! find /run/ended -newermt \"2 seconds ago\" | grep . && exec sleep infinity'",
        "ExecStopPost=sh -c 'test $SERVICE_RESULT != signal || touch /run/ended'",
        ALWAYS,
    ],
    # No restart gets past the lock that a crash leaves.
    "stubborn": [
        "ExecStart=sh -c 'mkdir /run/used || ! echo error: {{ db_password }} in use && exec sleep infinity'"
    ],
    "base": [RUNS, ALWAYS],
    "follower": [RUNS, ALWAYS, "[Unit]", "Requires=base.service", "After=base.service"],
    "manual": [RUNS, ALWAYS],
    "homeless": ["ExecStart=sh -c 'touch /run/homeless/pid && exec sleep infinity'", ALWAYS],
}
TEMPLATE = "[Service]\n{{ units[item] | join('\n') }}\n[Install]\nWantedBy=multi-user.target\n"
TASKS = """\
- name: Create the folder
  file: {path: /run/homeless, state: directory}
  when: "'homeless' in own"
- name: Write the units
  template: {src: unit.j2, dest: "/etc/systemd/system/{{ item }}.service"}
  loop: "{{ own }}"
- name: Start them
  systemd: {name: "{{ item }}", state: started, enabled: "{{ item != 'manual' }}"}
  loop: "{{ own }}"
"""


def write_site(folder, **tiers):
    tiers = {tier: ["front", *units] for tier, units in tiers.items()}
    system = {
        "title": "site",
        "units": tiers,
        "load": "curl -fsS -m 1 http://one1:8080 || curl -fsS -m 1 http://two1:8080",
        "accepted_reach": "The other units only have to run.",
    }
    plays = [{"hosts": tier, "gather_facts": False, "roles": ["units", tier]} for tier in tiers]
    files = {
        "hosts": "".join(
            f"[{name[:-1]}]\n{name} ansible_host={address}\n" for name, address in HOSTS.items()
        ),
        "site.yml": yaml.safe_dump(plays),
        "group_vars/all.yml": yaml.safe_dump({"units": UNITS, "db_password": SECRET}),
        **{f"group_vars/{tier}.yml": yaml.safe_dump({"own": units}) for tier, units in tiers.items()},
        **{f"roles/{tier}/tasks/main.yml": "" for tier in tiers},
        "roles/units/tasks/main.yml": TASKS,
        "roles/units/templates/unit.j2": TEMPLATE,
        "inventories/site/cluster.yml": yaml.safe_dump(TWIN),
        "roles/site/system.yml": yaml.safe_dump(system),
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def grid(folder, *arguments, status):
    call(folder, "grid", *arguments, status=status, timeout_s=1500)
    run = max(folder.glob("runs/*-grid-*"))
    return run, read_summary(run)


def paste_fixes(folder, run, tier_of):
    for file in run.glob("fixes/*"):
        with (folder / f"roles/{tier_of(file.name)}/tasks/main.yml").open("a") as tasks:
            tasks.write(file.read_text().removeprefix("---\n"))


@pytest.mark.alone
def test_four_remedies_hold_also_after_a_fresh_deployment_and_a_useless_one_is_not_offered(tmp_path):
    write_site(tmp_path, one=["forgetful", "impatient", "stubborn", "base", "follower"], two=["manual"])
    with cluster(tmp_path, "site"):
        rows = "forgetful,impatient,stubborn,one/base,two"
        run, summary = grid(tmp_path, "--only", f"{rows},crashed,stopped,rebooted", "--labs", "3", status=10)
        assert "zz-" not in call(tmp_path, "ssh", "one1", "find /etc/systemd/system")
    parts = [part for finding in summary.findings for part in finding.parts]
    by_unit = {part.diagnosis.cause.split()[0]: part for part in parts}
    assert len(summary.findings) == 4  # two units have no restart policy
    assert {unit: (found.diagnosis.topic, found.fix.has_passed) for unit, found in by_unit.items()} == {
        "forgetful": (Topic.NOT_RESTARTED, True),
        "impatient": (Topic.START_LIMIT, True),
        "stubborn": (Topic.NOT_RESTARTED, False),
        "follower": (Topic.DEPENDENT, True),
        "manual": (Topic.NOT_ENABLED, True),
    }
    assert by_unit["forgetful"].diagnosis.where[0].split()[::2] == [
        "roles/units/tasks/main.yml:4",
        "/etc/systemd/system/forgetful.service",
        "roles/units/templates/unit.j2",
    ]
    assert "in use" in by_unit["stubborn"].diagnosis.log
    for name in ("campaign.json", "episodes.jsonl", "report.html", "summary.md", "junit.xml"):
        assert SECRET not in (run / name).read_text()
    assert len(list(run.glob("fixes/*"))) == 4

    paste_fixes(tmp_path, run, lambda name: "two" if name.startswith("manual") else "one")
    with cluster(tmp_path, "site"):
        _run, fixed = grid(tmp_path, "--only", "failed", "--fail-if-worse", "--labs", "3", status=0)
        again = call(tmp_path, "up")
    assert {cell.row for cell in fixed.grid.cells if cell.has_failed} == {"one/stubborn"}
    assert sum(cell.change == "better" for cell in fixed.grid.cells) >= 4
    # On two1, the role's own task disables the unit that the fix then enables.
    changed_hosts = {line.rpartition(" on ")[2] for line in again.splitlines() if line.startswith("changed")}
    assert changed_hosts == {"two1"}


def test_one_command_deploys_the_remedy_for_a_lost_folder_and_shows_that_it_has_helped(tmp_path):
    write_site(tmp_path, one=[], two=["homeless"])
    with cluster(tmp_path, "site"):
        run, summary = grid(tmp_path, "--only", "two,rebooted", "--labs", "2", status=10)
        (finding,) = [finding for finding in summary.findings if finding.diagnosis]
        assert (finding.diagnosis.topic, finding.fix.has_passed) == (Topic.RUN_FOLDER, True)
        assert finding.diagnosis.where[0].startswith("roles/units/tasks/main.yml:1 ")
        paste_fixes(tmp_path, run, lambda _name: "two")
        _run, fixed = grid(tmp_path, "--only", "failed", "--labs", "2", status=0)
    assert [cell.id for cell in fixed.grid.cells if cell.change == "better"] == [
        CellId(Row("two"), "rebooted")
    ]
