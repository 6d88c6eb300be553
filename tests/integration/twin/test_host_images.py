# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin's hosts come from the user's images: a small one with apt, and a root with dnf and without apt."""

from __future__ import annotations

import contextlib
import functools
import http.server
import json
import os
import sys
import threading
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.rehearsal import Status
from judging import assert_judged, last_results
from own_project import call, cluster
from rehearsing import by_name, rehearse
from support import ROOT, running_labs

sys.path.insert(0, str(ROOT / "tests" / "support"))
from host_roots import root_like_new_ubuntu, root_with_dnf, small_debian
from oci_images import tar_of

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1800)]
NAME = "ownimage"
REPOSITORY = ("10.77.144.1", 18095)
"""This machine's address in the lab, which is outside the site."""
DOWNLOAD = "{}:{}".format(*REPOSITORY)
HOSTS = "[web]\nweb1 ansible_host=10.77.143.11\n[cache]\ncache1 ansible_host=10.77.143.12\n"
PLAYBOOK = """
- hosts: web
  gather_facts: false
  tasks:
    - dnf: {name: pages, use_backend: dnf4}
    - systemd_service: {name: pages, state: started, enabled: true, daemon_reload: true}
- hosts: cache
  tasks:
    - assert: {that: "ansible_facts.virtualization_type != 'docker' and ansible_facts.pkg_mgr == 'apt'"}
    - apt: {name: memcached}
    - service: {name: redis-server, state: started}
"""
PAGES_UNIT = (
    "[Service]\nExecStart=python3 -m http.server 80\nRestart=always\n[Install]\nWantedBy=default.target"
)
SERVE_PAGES = [
    {"copy": {"content": PAGES_UNIT, "dest": "/etc/systemd/system/pages.service"}},
    {"systemd_service": {"name": "pages", "state": "started", "enabled": True, "daemon_reload": True}},
]
FAULTS = [
    {"type": "process", "action": "kill", "nodes": ["web1"], "at": "2s", "for": "3s"},
    {"type": "partition", "groups": {"a": ["web1"], "b": ["cache1"]}, "at": "6s", "for": "2s"},
    {"type": "power", "action": "reboot", "nodes": ["web1"], "at": "9s", "for": "2s"},
]
OOM_KILL = {"type": "pressure", "resource": "oom", "nodes": ["web1"], "at": "2s", "for": "5s"}


def write_project(folder, group_image, downloads=(DOWNLOAD,)):
    twin = {
        "plugin": "foundation.testbed.cluster",
        "testbed_id": NAME,
        "subnet": "10.77.144.0/24",
        "applications": [NAME],
        "partition_tolerance": 1,
        "group_image": group_image,
        "twin": {
            "inventories": "hosts",
            "playbooks": "site.yml",
            "users": ["deploy"],
            "networks": [{"subnet": "10.77.143.0/24"}],
            "downloads": list(downloads),
        },
        "nodes": [
            {"name": "web1", "groups": ["web"], "interfaces": {"eth0": "10.77.143.11"}},
            {"name": "cache1", "groups": ["cache"], "interfaces": {"eth0": "10.77.143.12"}},
        ],
    }
    system = {
        "title": NAME,
        "units": {"web": ["pages"], "cache": ["memcached"]},
        "load": "http://10.77.143.11/",
    }
    scenario = {"system": NAME, "duration": "30s", "success_criteria": {"recovery_time": "25s"}}
    files = {
        "hosts": HOSTS,
        "site.yml": PLAYBOOK,
        f"inventories/{NAME}/cluster.yml": yaml.safe_dump(twin),
        f"roles/{NAME}/system.yml": yaml.safe_dump(system),
        "scenarios/faults.yml": yaml.safe_dump({**scenario, "name": "faults", "conditions": FAULTS}),
        "scenarios/oom.yml": yaml.safe_dump({**scenario, "name": "oom", "conditions": [OOM_KILL]}),
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


@contextlib.contextmanager
def served(folder):
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
    with http.server.ThreadingHTTPServer(("0.0.0.0", REPOSITORY[1]), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield
        server.shutdown()


def test_one_error_lists_all_that_an_image_without_apt_lacks_and_no_host_is_made(tmp_path):
    (tmp_path / "root.tar").write_bytes(tar_of({"usr/bin/ip": b"", "usr/bin/sh": b""}))
    write_project(tmp_path, {"web": {"from": str(tmp_path / "root.tar")}})
    output = call(tmp_path, "up", "-i", NAME, status=12)
    assert all(part in output for part in ("image.from", "systemd", "sshd", "Python", "nft"))
    assert NAME not in running_labs()
    call(tmp_path, "down", "-i", NAME)


def test_a_cp_that_reads_devices_is_refused_before_any_host_is_made(tmp_path, monkeypatch):
    write_project(tmp_path, {})
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/cp").write_text('#!/bin/sh\nexec /bin/cp --copy-contents "$@"\n')
    (tmp_path / "bin/cp").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:{os.environ['PATH']}")
    assert "coreutils-from-gnu" in call(tmp_path, "doctor", "-i", NAME, status=2)
    assert "coreutils-from-gnu" in call(tmp_path, "up", "-i", NAME, status=2)
    assert NAME not in running_labs()
    call(tmp_path, "down", "-i", NAME)


def test_a_host_like_the_newest_ubuntu_boots_with_its_limits_and_gets_its_sudo(tmp_path):
    write_project(tmp_path, {"web": {"from": str(root_like_new_ubuntu())}})
    (tmp_path / "site.yml").write_text(yaml.safe_dump([{"hosts": "web", "tasks": SERVE_PAGES}]))
    system = {"title": NAME, "units": {"web": ["pages"]}, "load": "http://10.77.143.11/"}
    (tmp_path / f"roles/{NAME}/system.yml").write_text(yaml.safe_dump(system))
    with cluster(tmp_path, NAME):
        host = (tmp_path,)
        assert int(on(host, "web1", "systemctl --version")[1]) >= 258
        assert int(on(host, "web1", "head -1 /proc/meminfo")[1]) <= 2**20
        assert on(host, "web1", "visudo-rs --check > /dev/null && echo valid") == ["valid"]
        assert on(host, "cache1", "command -v sudo-rs || true") == []
        call(tmp_path, "run", "-i", NAME, "faults")
        assert [fault["proved"] for fault in results(host)["faults"]] == [True] * len(FAULTS)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp(NAME)
    root, repository = root_with_dnf(f"http://{DOWNLOAD}/")
    small = {"from": f"docker-archive:{small_debian()}", "packages": ["redis-server"]}
    write_project(folder, {"web": {"from": str(root)}, "cache": small})
    with served(repository), cluster(folder, NAME) as output:
        yield folder, output


def on(site, host, command):
    return call(site[0], "ssh", "-i", NAME, host, command).split()


def results(site):
    return json.loads((site[0] / "runs/latest/results.json").read_text())


def test_an_image_with_apt_loses_its_habits_and_the_users_packages_start_at_boot(site):
    habits = (
        "/.dockerenv /usr/sbin/policy-rc.d /etc/dpkg/dpkg.cfg.d/excludes /etc/apt/apt.conf.d/docker-clean"
    )
    assert on(site, "cache1", f"ls {habits} 2> /dev/null || true") == []
    assert on(site, "cache1", "systemctl is-active memcached ssh cron") == ["active"] * 3
    assert on(site, "cache1", "systemctl is-enabled redis-server") == ["enabled"]
    assert on(site, "cache1", "command -v prometheus-node-exporter || true") == []
    assert "redis-server" in site[1].rpartition("\nchanged ")[2]


def test_a_host_has_its_own_machine_id_and_its_resolver_is_not_masked(site):
    ids = on(site, "cache1", "cat /etc/machine-id; readlink /var/lib/dbus/machine-id")
    assert ids[1:] == ["/etc/machine-id"]
    assert "systemd-resolved.service" not in on(site, "cache1", "ls /etc/systemd/system")


def test_only_the_closed_repositories_are_proposed(site):
    (proposal,) = (line for line in site[1].splitlines() if "To open them" in line)
    assert proposal.endswith(": vendor.example.org, secure.example.org")


def test_faults_are_proved_on_a_host_without_apt_and_its_metrics_are_whole(site):
    assert on(site, "web1", "command -v apt-get dpkg; ls -d /etc/apt 2> /dev/null; rpm -q pages") == [
        "pages-1-1.noarch"
    ]
    assert on(site, "web1", "systemctl is-active sshd; systemctl --failed --no-legend") == ["active"]
    call(site[0], "run", "-i", NAME, "faults")
    assert [fault["proved"] for fault in results(site)["faults"]] == [True] * len(FAULTS)
    metrics = json.loads((site[0] / "runs/latest/metrics.json").read_text())
    for series in metrics["series"]:
        assert "web1" in {line["labels"]["node"] for line in series["lines"]}, series["name"]


def test_a_policy_that_does_not_cover_an_oom_kill_never_passes(site):
    systemd_sees_it = Path("/sys/fs/cgroup/cgroup.controllers").exists()
    call(site[0], "run", "-i", NAME, "oom", status=10 if systemd_sees_it else 11)
    assert results(site)["faults"][0]["proved"]
    assert_judged(last_results(site[0]), "restarts", "fail" if systemd_sees_it else "unknown")


def test_rotation_is_not_checked_on_a_host_that_has_rules_but_no_logrotate(site):
    rotation = by_name(rehearse(site[0], NAME, "jobs", 0))["logrotate"]
    assert (rotation.hosts, rotation.status) == (["web1"], Status.NOT_CHECKED)


def test_a_repository_that_is_not_listed_is_closed(site):
    folder = site[0]
    described = yaml.safe_load((folder / f"inventories/{NAME}/cluster.yml").read_text())
    write_project(folder, described["group_image"], downloads=[])
    remove = "- {hosts: web, gather_facts: false, tasks: [shell: rpm -e pages; dnf clean all]}"
    (folder / "site.yml").write_text(remove + PLAYBOOK)
    output = call(folder, "up", "-i", NAME, status=2)
    assert any("To open them" in line and line.endswith(DOWNLOAD) for line in output.splitlines())
    assert on(site, "web1", "rpm -qa") == []
