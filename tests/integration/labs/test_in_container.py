# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`bin/testbed-container` runs a twin inside Docker or Podman, and leaves nothing on this machine."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.tests.support.planted_changes import commit_all
from ansible_collections.foundation.testbed.tests.support.python_image import import_python_image
from support import ROOT, left_on_machine, traces_on_machine, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(3600)]
NAME = "boxed"
BASE = "localhost/testbed-test-base"
IMAGE = "localhost/testbed-test"
OWNER = 4321
PAGE = "a page from the vault"
UNIT = "[Service]\nExecStart=python3 -m http.server -d /srv 80\n[Install]\nWantedBy=default.target"
TASKS = [
    {"assert": {"that": "ansible_playbook_python.startswith('/opt/users-ansible/')"}},
    {"copy": {"content": "{{ page }}", "dest": "/srv/index.html"}},
    {"copy": {"content": UNIT, "dest": "/etc/systemd/system/pages.service"}},
    {"systemd_service": {"name": "pages", "state": "started", "enabled": True, "daemon_reload": True}},
]


def answers(engine):
    return shutil.which(engine) and subprocess.run([engine, "version"], check=False).returncode == 0


@pytest.fixture
def engine(monkeypatch):
    engine = next(filter(answers, ("docker", "podman")), None)
    if engine is None:
        pytest.skip("needs Docker or Podman")
    import_python_image(engine, BASE)
    build = [engine, "build", f"--build-arg=BASE={BASE}", f"--tag={IMAGE}", "--file=Containerfile", "."]
    subprocess.run(build, cwd=ROOT, check=True)
    monkeypatch.setenv("TESTBED_IMAGE", IMAGE)
    yield engine
    subprocess.run([engine, "rmi", IMAGE, BASE], check=True)


def command(*arguments):
    return [ROOT / "bin/testbed-container", *arguments]


def call(*arguments, status=0):
    done = subprocess.run(
        command(*arguments), stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout


def write_site(folder):
    files = {
        "hosts": "[web]\nweb1 ansible_host=10.112.0.11\n",
        "site.yml": yaml.safe_dump([{"hosts": "web", "gather_facts": False, "tasks": TASKS}]),
        "group_vars/web.yml": f"page: {PAGE}\n",
        "password.sh": "#!/bin/sh\nprintenv VAULT_PASSWORD\n",
        "ansible.cfg": "[defaults]\nvault_password_file = password.sh\n",
        "long.yml": yaml.safe_dump({"name": "long", "system": NAME, "duration": "10m", "conditions": []}),
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    (folder / "password.sh").chmod(0o755)
    vault = Path(sys.executable).with_name("ansible-vault")
    subprocess.run([vault, "encrypt", "group_vars/web.yml"], cwd=folder, stdin=subprocess.DEVNULL, check=True)
    commit_all(folder)
    for path in (folder, *folder.rglob("*")):
        os.chown(path, OWNER, OWNER)


def things_of(engine):
    lists = (["ps", "--all", "--quiet"], ["volume", "ls", "--quiet"])
    return [sorted(subprocess.check_output([engine, *one]).split()) for one in lists]


def test_a_twin_lasts_from_one_command_to_the_next_and_goes_with_its_container(engine, tmp_path, monkeypatch):
    monkeypatch.setenv("VAULT_PASSWORD", "only in the environment")
    git_setting = {"COUNT": "1", "KEY_0": "safe.directory", "VALUE_0": "*"}  # root is not the site's owner
    for name, value in git_setting.items():
        monkeypatch.setenv(f"GIT_CONFIG_{name}", value)
    write_site(site := tmp_path / "my site")
    monkeypatch.chdir(site)
    things = things_of(engine)
    before = traces_on_machine(NAME)
    try:
        call("new", NAME, "-i", "hosts", "--playbook", "site.yml", "--load", "http://10.112.0.11/")
        file = site / f"inventories/{NAME}/cluster.yml"
        own = {"testbed_id": NAME, "resource_limits": {"disk": "2G"}}
        file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | own))
        call("up")
        assert call("ssh", "web1", "wc -c < /srv/index.html").split() == [str(len(PAGE))]
        call("grid", "--no-such-option", status=12)
        with subprocess.Popen(command("run", "long.yml"), stdin=subprocess.DEVNULL, process_group=0) as run:
            wait_until(lambda: any(map(has_started, site.glob("runs/*-long"))), "the start of the run", 120)
            os.killpg(run.pid, signal.SIGINT)
            assert run.wait(120) == 11
        with (site / "site.yml").open("a") as playbook:
            playbook.write("  - systemd_service: {name: pages, enabled: false}\n")
        assert "pages" in call("diff", "HEAD", status=10)
        assert {path.lstat().st_uid for path in site.rglob("*")} == {OWNER}
    finally:
        call("--remove")
    assert things_of(engine) == things
    assert not left_on_machine(before, NAME)


def has_started(run):
    file = run / "run.json"
    return file.exists() and yaml.safe_load(file.read_bytes()).get("start_wall_ns")
