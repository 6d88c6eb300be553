# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""When a twin's playbooks fail, `up` shows why a unit did not start."""

from __future__ import annotations

import resource
import subprocess
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import kernel_limits
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow]
LAB = Path("/var/lib/foundation-testbed/labs/halfway")
CLUSTER = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": LAB.name,
    "subnet": "10.77.163.0/24",
    "applications": ["halfway"],
    "twin": {"inventories": "hosts", "playbooks": "site.yml", "networks": [{"subnet": "10.77.164.0/24"}]},
    "nodes": [{"name": "web1"}, {"name": "web2"}],
}
FILES = {
    "inventories/halfway/cluster.yml": yaml.safe_dump(CLUSTER, sort_keys=False),
    "roles/halfway/system.yml": "title: site\nunits: [cron]",
    "hosts": "web1\nweb2\n[all:vars]\nansible_user=root\nansible_python_interpreter=/usr/bin/python3",
    "site.yml": "- {hosts: all, gather_facts: false, tasks: []}",
    "ansible.cfg": "[ssh_connection]\npipelining = true",
}
SECRET = "s3cret-of-the-vault"
MANY_FILES = 600_000
UNITS = {
    "typo": f"Type=oneshot\nExecStart=/bin/sh -c 'echo wrong password {SECRET}; exit 1'",
    "looping": "Restart=always\nRestartSec=1\nExecStart=/bin/sh -c 'echo no database; exit 1'",
    "tuning": "Type=oneshot\nExecStart=/bin/sh -c 'echo 1 > /sys/kernel/tuning'",
    "greedy": f"Type=oneshot\nExecStart=/bin/bash -c 'ulimit -n {MANY_FILES}'",
    "modest": "Type=oneshot\nLimitNOFILE=64\nExecStart=/usr/bin/python3 -c '"
    '[open("/dev/null") for _ in range(99)]\'',
    "correct": "ExecStart=/bin/sh -c 'echo all is well; exec sleep infinity'",
}


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp("halfway")
    units = {f"units/{name}.service": f"[Service]\n{text}\n" for name, text in UNITS.items()}
    for name, text in (FILES | units).items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    write_play(folder, [{"copy": {"src": "units/", "dest": "/etc/systemd/system/"}}])
    with cluster(folder, "halfway"):
        yield folder


def write_play(project, tasks):
    play = {"hosts": "web1", "gather_facts": False, "tasks": tasks}
    (project / "site.yml").write_text(yaml.safe_dump([play]))


def lines_about(unit, output):
    return [line for line in output.splitlines() if line.lstrip().startswith(f"{unit}.service: ")]


@pytest.fixture(scope="module")
def failed_up(project):
    """The output of an `up` that starts all units, and the lab's private log of it."""
    write_play(project, [{"command": f"systemctl start {' '.join(UNITS)}"}])
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("ANSIBLE_LOG_PATH", str(project / "ansible.log"))
        output = call(project, "up", status=2)
    private_log = (LAB / "playbooks.log").read_text()
    call(project, "ssh", "web1", "systemctl stop looping correct; systemctl reset-failed")
    return output, private_log


def test_the_logs_of_failed_and_restarting_units_are_shown_but_not_that_of_a_running_one(failed_up):
    for text in failed_up:
        assert f"| wrong password {SECRET}" in text
        assert "| no database" in text
        assert "all is well" not in text


def test_a_units_log_reaches_no_file_but_the_labs_private_one(project, failed_up):
    logs = [path for path in project.rglob("*") if path.is_file() and path.parent.name != "units"]
    texts = [path.read_text(errors="replace") for path in logs]
    assert any("typo.service on web1" in text for text in texts)
    assert not any(SECRET in text for text in texts)
    assert (LAB / "playbooks.log").stat().st_mode & 0o077 == 0


def test_only_the_unit_that_writes_to_sys_gets_the_hint_at_virtual_machines(failed_up):
    output, _log = failed_up
    [hint] = [line for line in output.splitlines() if kernel_limits.KERNEL_FILES in line]
    assert lines_about("tuning", output) == [hint]


def test_a_unit_gets_many_open_files_or_else_this_machines_limit_is_named(failed_up):
    output, _log = failed_up
    is_possible = subprocess.call(["prlimit", f"--nofile={MANY_FILES}", "true"]) == 0
    if is_possible:
        assert "greedy.service" not in output
    else:
        [hint] = lines_about("greedy", output)
        assert f"{resource.getrlimit(resource.RLIMIT_NOFILE)[1]:,}" in hint


def test_a_units_own_low_limit_is_not_blamed_on_this_machine(failed_up):
    output, _log = failed_up
    assert "Too many open files" in output
    assert not lines_about("modest", output)
