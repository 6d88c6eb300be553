# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The health of systems: their own checks, on the hosts of every inventory source, within a time limit."""

from __future__ import annotations

from types import SimpleNamespace
from unittest.mock import MagicMock

import pytest
from ansible_collections.foundation.testbed.plugins.action import verify
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_tests.places import guarded_as_testbed
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_tests.role_checks import role_checks
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_tests.runner import run_pytest

SECOND_SOURCE = "all: {children: {kv: {hosts: {n1: {ansible_connection: local, answer: 42}}}}}\n"
CHECK = """
testinfra_hosts = ["ansible://kv"]

def test_answer(host):
    assert host.ansible.get_variables()["answer"] == 42
"""


@pytest.fixture
def health(tmp_path, monkeypatch):
    """A function that verifies a system `kv` with a check, and returns the task's result."""

    def go(check, sources, stale=False):
        (tmp_path / "kv/tests").mkdir(parents=True)
        (tmp_path / "kv/tests/test_kv.py").write_text(check)
        monkeypatch.setattr(verify, "all_systems", lambda: {"kv": tmp_path / "kv"})
        (tmp_path / "network/tests").mkdir(parents=True)  # there is no topology to check
        monkeypatch.setattr(verify, "ROLES", tmp_path)
        if stale:
            (tmp_path / "verify.xml").write_text("<former/>")
        arguments = {"systems": ["kv"], "inventory": sources, "junit_dir": str(tmp_path)}
        task = SimpleNamespace(args=arguments, async_val=0, check_mode=False, action="verify")
        mocks = {name: MagicMock() for name in ("play_context", "loader", "templar", "shared_loader_obj")}
        return verify.ActionModule(task, connection=MagicMock(), **mocks).run(task_vars={})

    return go


def sources(tmp_path):
    first, second = tmp_path / "first.yml", tmp_path / "second.yml"
    first.write_text("all: {hosts: {lonely: {}}}\n")
    second.write_text(SECOND_SOURCE)
    return [str(first), str(second)]


@pytest.mark.slow
def test_a_check_sees_the_hosts_of_every_source(health, tmp_path):
    """The system's group is in the second source; a list of hosts on the command line has no groups."""
    result = health(CHECK, [*sources(tmp_path), "n7,n8"])
    assert not result.get("failed"), result
    assert (tmp_path / "verify.xml").read_text().count("<testcase") == 1


def test_a_check_that_fails_says_so_and_has_its_status(health, tmp_path):
    result = health(CHECK.replace("42", "43"), sources(tmp_path))
    assert (result["failed"], result["testbed_exit"]) == (True, 13)
    assert result["msg"].startswith("the cluster is not healthy: the checks of kv failed: 1 failed")


def test_checks_that_do_not_end_are_one_clear_error(health, tmp_path, monkeypatch):
    """The results of an earlier verification are not mistaken for new ones."""
    monkeypatch.setattr(verify, "TIMEOUT_S", 0.5)
    result = health("import time\ntime.sleep(60)\n", sources(tmp_path), stale=True)
    assert (result["failed"], result["testbed_exit"]) == (True, 13)
    assert result["msg"] == "the cluster is not healthy: the checks of kv did not finish within 0.5 s"
    assert not (tmp_path / "verify.xml").exists()


def test_a_failed_check_is_listed_under_its_own_role(tmp_path, monkeypatch):
    folders = [tmp_path / ".venv/lib/python3.11/roles/network/tests", tmp_path / "site/roles/shop/tests"]
    for folder, holds in zip(folders, (True, False), strict=True):
        folder.mkdir(parents=True)
        (folder / "test_it.py").write_text(f"def test_it(): assert {holds}")
    monkeypatch.chdir(tmp_path)
    lines = []
    run_pytest(role_checks(folders, [], 600), guarded_as_testbed(), lines.append)
    output = "\n".join(lines)
    assert "FAILED site/roles/shop/tests/test_it.py::test_it" in output
    assert "1 failed, 1 passed" in output


def test_checks_run_commands_in_the_way_that_survives_login_scripts(health, tmp_path):
    check = """
from testinfra.backend.ssh import SshBackend

def test_framing():
    assert SshBackend.run.__module__.endswith(".pytest_framing")
"""
    result = health(check, sources(tmp_path))
    assert not result.get("failed"), result
