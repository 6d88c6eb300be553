# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed diff` on the example site: a planted change is found with its task, and a harmless one passes."""

from __future__ import annotations

import functools
import hashlib
import http.server
import os
import signal
import subprocess
import sys
import threading
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.hosts import STATE_DIR
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.base import FILE as BASE_FILE
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.difference import Grade
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.result import NAME, DiffResult
from ansible_collections.foundation.testbed.plugins.plugin_utils.diff.side import TREES, DiffLabs
from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.tests.support.planted_changes import (
    NGINX,
    commit_all,
    edit,
    git,
    plant,
    write_repository,
)
from ansible_collections.foundation.testbed.tests.support.python_path import python_path
from own_project import call
from support import wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(3600)]
SOURCE = "packages.vendor.test"


def labs_of(folder):
    return DiffLabs.of(folder / "inventories/site/cluster.yml", Path(STATE_DIR))


def left_of(folder):
    labs = labs_of(folder)
    paths = [labs.shared, *(path for lab in labs for path in (lab.home, lab.secrets, TREES / lab.testbed_id))]
    return [path for path in paths if path.exists()]


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = write_repository(tmp_path_factory.mktemp("diff") / "site")
    yield folder
    call(folder, "down")
    assert not any(lab.exists for lab in labs_of(folder))


def diff(folder, *arguments, status):
    before = git(folder, "status", "--porcelain"), git(folder, "diff")
    call(folder, "diff", *arguments, status=status, timeout_s=1500)
    assert (git(folder, "status", "--porcelain"), git(folder, "diff")) == before
    assert not left_of(folder)
    return DiffResult.model_validate_json(max(folder.glob(f"runs/*-diff-*/{NAME}")).read_bytes())


def problems(result):
    """Return the file of each problem's first task, by the problem's key."""
    return {one.key: one.where[0].partition(":")[0] for one in result.having(Grade.PROBLEM)}


def test_a_harmless_change_passes_and_an_idle_role_is_not_checked(site):
    plant(site, "harmless", "idle role")
    result = diff(site, status=0)
    shown = {one.key for one in result.having(Grade.SHOWN)}
    assert shown >= {"deploying", "path /about 200", "cell web/nginx crashed"}
    assert [one.subject for one in result.having(Grade.NOT_CHECKED)] == ["file"]


def test_each_of_several_mistakes_is_found_with_its_task(site):
    plant(site, "dead route", "closed port", "lock-out", "after a reboot")
    assert problems(diff(site, status=10)) == {
        "path /ws/ 502": NGINX,
        "port 8081 closed": "roles/firewall/tasks/main.yml",
        "login deploy refused": "roles/sshd/tasks/main.yml",
        "boot cache/redis-server": "roles/redis/tasks/main.yml",
    }


def test_a_difference_that_the_change_accepts_passes(site):
    plant(site, "closed port")
    with (site / "roles/site/system.yml").open("a") as file:
        file.write('accepted_changes: {"port 8081 closed": nothing uses it}\n')
    assert [one.key for one in diff(site, status=0).having(Grade.ACCEPTED)] == ["port 8081 closed"]


def test_a_restart_of_a_whole_tier_may_take_too_long(site):
    plant(site, "slow restart")
    assert problems(diff(site, status=10))["outage"] == "roles/nginx/handlers/main.yml"


def test_a_cell_that_has_passed_in_the_base_must_not_fail(site):
    plant(site, "no restart")
    assert problems(diff(site, status=10)) == {"cell web/nginx crashed fails": NGINX}


@pytest.mark.parametrize(("change", "stage"), [("on old hosts", ""), ("on fresh hosts", "on fresh hosts")])
def test_a_change_may_fail_on_only_one_kind_of_host(site, change, stage):
    plant(site, change)
    (problem,) = diff(site, status=10).having(Grade.PROBLEM)
    assert (problem.subject, problem.stage) == ("deployment", stage)
    assert problem.where[0].startswith("roles/nginx/")
    assert any(NGINX in line for line in problem.where[1:])


def test_a_committed_change_is_the_next_base_without_another_deployment(site):
    plant(site, "harmless")
    diff(site, status=0)
    of_change = (labs_of(site).fresh.kept / BASE_FILE).read_bytes()
    commit_all(site)
    try:
        plant(site, "dead route")
        assert problems(diff(site, status=10)) == {"path /ws/ 502": NGINX}
        assert (labs_of(site).old.kept / BASE_FILE).read_bytes() == of_change
    finally:
        git(site, "reset", "--quiet", "--hard", "HEAD~1")


def test_a_killed_diff_removes_its_labs(site):
    plant(site, "harmless")
    arguments = [sys.executable, "-m", command.__name__, "diff"]
    with subprocess.Popen(arguments, cwd=site, env=os.environ | python_path()) as process:
        wait_until(lambda: all(lab.home.exists() for lab in labs_of(site)), "both labs", 600)
        process.send_signal(signal.SIGKILL)
    wait_until(lambda: not left_of(site), "the removal of the labs", 120)


class Packages(http.server.SimpleHTTPRequestHandler):
    """A proxy that has only one source of packages."""

    def translate_path(self, path):
        return super().translate_path(urlsplit(path).path)

    def log_message(self, *_arguments):
        pass


def publish(folder, version, key):
    """Publish a server that reads its port from a `key` of /etc/shop.conf."""
    files = {
        "DEBIAN/control": f"Package: shop\nVersion: {version}\nArchitecture: all\nDescription: A shop\n",
        "usr/bin/shop": f'#!/bin/sh -u\n. /etc/shop.conf\nexec python3 -m http.server -d /usr "${key}"\n',
        "DEBIAN/postinst": "#!/bin/sh\nsystemctl try-restart shop || true\n",
    }
    for name, text in files.items():
        (folder / "tree" / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / "tree" / name).write_text(text)
        (folder / "tree" / name).chmod(0o755)
    deb = folder / f"shop_{version}.deb"
    subprocess.run(["dpkg-deb", "--build", folder / "tree", deb], check=True)
    digest = hashlib.sha256(deb.read_bytes()).hexdigest()
    about = f"Filename: {deb.name}\nSize: {deb.stat().st_size}\nSHA256: {digest}\n"
    (folder / "Packages").write_text(files["DEBIAN/control"] + about)


def write_shop(folder):
    unit = "[Service]\nExecStart=/usr/bin/shop\nRestart=on-failure\n[Install]\nWantedBy=multi-user.target\n"
    source = f"deb [trusted=yes] http://{SOURCE}/ ./"
    tasks = [
        {
            "shell": f"rm -f /etc/apt/sources.list.d/*; echo '{source}' > /etc/apt/sources.list",
            "changed_when": False,
        },
        {"apt": {"name": "shop", "update_cache": True}},
        {"copy": {"content": "port=80\n", "dest": "/etc/shop.conf"}},
        {"copy": {"content": unit, "dest": "/etc/systemd/system/shop.service"}},
        {"systemd": {"name": "shop", "state": "started", "enabled": True}},
    ]
    folder.mkdir()
    (folder / "hosts").write_text("[app]\napp1 ansible_host=10.104.0.11\n")
    (folder / "site.yml").write_text(yaml.safe_dump([{"hosts": "all", "tasks": tasks}]))
    call(folder, "new", "site", "--inventory", "hosts", "--playbook", "site.yml")
    call(folder, "up", status=2)  # builds the images, for which the proxy of this test has no packages
    call(folder, "down")
    edit(folder, [("inventories/site/cluster.yml", "twin:\n", f"twin:\n  downloads: [{SOURCE}]\n")])
    commit_all(folder)
    return folder


def test_a_newer_package_that_breaks_its_settings_is_found_with_a_base_from_the_cache(tmp_path, monkeypatch):
    shop = write_shop(tmp_path / "shop")
    publish(tmp_path / "apt", "1", "port")
    cache = tmp_path / "base"
    handler = functools.partial(Packages, directory=tmp_path / "apt")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        monkeypatch.setenv("http_proxy", f"http://127.0.0.1:{server.server_port}")
        monkeypatch.setenv("TESTBED_CACHE_KEY", "0123456789abcdef" * 2)
        try:
            unchanged = diff(shop, "--upgrade", "--cache", cache, status=0)
            assert [one.subject for one in unchanged.having(Grade.NOT_CHECKED)] == ["base"]
            call(shop, "down")
            publish(tmp_path / "apt", "2", "listen")
            result = diff(shop, "--upgrade", "--cache", cache, status=10)
        finally:
            call(shop, "down")
            server.shutdown()
    (unit,) = (one for one in result.having(Grade.PROBLEM) if one.key == "unit shop failed")
    assert "installed shop" in unit.where[0]
