# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the pytest plugin and `Lab` do before they reach a node."""

from __future__ import annotations

import os
import select
import signal
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.linux.descriptors import open_process
from foundation_testbed import BadInput, Lab, LabError

ROOT = Path(__file__).parents[3]


@pytest.fixture(autouse=True)
def _installed(monkeypatch):
    monkeypatch.setenv("PYTHONPATH", f"{ROOT}/.collections:{ROOT}/python")


def test_the_plugin_imports_nothing_but_itself_and_the_standard_library():
    (plugin,) = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["entry-points"][
        "pytest11"
    ].values()
    code = (
        f"import sys, pytest; before = set(sys.modules); import {plugin}; print(*set(sys.modules) - before)"
    )
    added = subprocess.check_output([sys.executable, "-c", code], text=True).split()
    assert {name.partition(".")[0] for name in added} - sys.stdlib_module_names == {"foundation_testbed"}


def test_an_unknown_inventory_is_bad_input(tmp_path):
    with pytest.raises(BadInput, match=r"^inventory: given 'nowhere'; allowed"):
        Lab("nowhere", tmp_path)


def test_a_lab_lists_its_nodes_and_survives_bad_input(tmp_path):
    (tmp_path / "hosts.ini").write_text("db ansible_host=127.0.0.1 testbed_id=mine\n")
    with Lab("hosts.ini", tmp_path) as lab:
        assert (lab.nodes, lab.inventory) == ({"db": "127.0.0.1"}, tmp_path / "hosts.ini")
        with pytest.raises(BadInput, match=r"nodes: given '\{\{ 1 \}\}'; allowed: db"):
            lab.fault("kill", "{{ 1 }}")
    with pytest.raises(LabError, match="closed"):
        lab.heal()


def test_the_wheel_has_the_plugin_at_its_top_and_all_else_in_the_collection():
    wheel = tomllib.loads((ROOT / "pyproject.toml").read_text())["tool"]["hatch"]["build"]["targets"]["wheel"]
    folders = {name: f"ansible_collections/foundation/testbed/{name}" for name in wheel["only-include"]}
    assert wheel["sources"] == folders | {"python": ""}


FORKS = """
import multiprocessing, time
from foundation_testbed import Lab

lab = Lab("hosts.ini")
child = multiprocessing.get_context("fork").Process(target=time.sleep, args=[600])
child.start()
print(lab._connection._process.pid, child.pid, flush=True)
time.sleep(600)
"""


def test_the_process_that_holds_the_faults_ends_with_its_owner_despite_a_forked_child(tmp_path):
    (tmp_path / "hosts.ini").write_text("db ansible_host=127.0.0.1 testbed_id=mine\n")
    with subprocess.Popen([sys.executable, "-c", FORKS], cwd=tmp_path, stdout=subprocess.PIPE) as owner:
        holder, child = map(int, owner.stdout.readline().split())
        with open(open_process(holder)) as end_of_holder:  # noqa: PTH123
            owner.kill()
            ended, _, _ = select.select([end_of_holder], [], [], 20)
        os.kill(child, signal.SIGKILL)
    assert ended


@pytest.mark.slow
def test_a_lab_in_a_subfolder_uses_the_projects_cluster(tmp_path):
    cluster = tmp_path / "inventories/mine/cluster.yml"
    cluster.parent.mkdir(parents=True)
    cluster.write_text(
        "{plugin: foundation.testbed.cluster, testbed_id: mine, provider: baremetal, node_count: 2,"
        " applications: [own], nodes: [{name: a, address: 192.0.2.1}, {name: b, address: 192.0.2.2}],"
        " baremetal: {observers: [{address: 192.0.2.3}]}}"
    )
    (tmp_path / "roles/own").mkdir(parents=True)
    (tmp_path / "roles/own/system.yml").write_text("{title: own, units: [], load: 'true'}")
    (tmp_path / "tests").mkdir()
    (tmp_path / "tests/test_it.py").write_text(
        "def test_it(lab):\n    assert list(lab.nodes) == ['a', 'b']\n"
    )
    (tmp_path / "pytest.ini").touch()
    line = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "-pfoundation_testbed.pytest_plugin"]
    for folder, options in ((tmp_path / "tests", []), (tmp_path.parent, ["-pxdist.plugin", "-n1"])):
        output = subprocess.check_output([*line, *options, str(tmp_path / "tests")], cwd=folder, text=True)
        assert f"the fixture lab used the cluster {cluster.parent}\n" in output


def test_the_fixture_alone_uses_the_python_of_the_testbed_command(tmp_path, monkeypatch):
    for name in ("testbed", "python"):
        (tmp_path / name).write_text("#!/bin/sh\necho the other environment; exit 12")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("PYTHONPATH", f"{ROOT}/python")
    command = [sys.executable, "-S", "-c", "from foundation_testbed import Lab; Lab()"]
    assert (
        b"BadInput: the other environment" in subprocess.run(command, capture_output=True, check=False).stderr
    )
    (tmp_path / "testbed").unlink()
    assert b"bin folder to the PATH" in subprocess.run(command, capture_output=True, check=False).stderr


OWN_OPTIONS = """
def pytest_addoption(parser):
    parser.addoption("--hosts", default="localhost")
    parser.getgroup("mine").addoption("--sudo", action="store_true", dest="as_root")
"""
USES_THEM = """
def test_it(pytestconfig):
    print("options:", *map(pytestconfig.getoption, ["--hosts", "--sudo", "--connection", "--nagios"]))
"""


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [([], "localhost False None False"), (["--hosts=a", "--sudo", "--connection=ssh"], "a True ssh False")],
)
def test_a_suite_keeps_its_own_options_although_testinfra_has_the_same(tmp_path, arguments, expected):
    (tmp_path / "conftest.py").write_text(OWN_OPTIONS)
    (tmp_path / "test_it.py").write_text(USES_THEM)
    line = [sys.executable, "-m", "pytest", "-s", "--disable-plugin-autoload"]
    line += ["-ptestinfra.plugin", "-pfoundation_testbed.pytest_plugin", *arguments]
    assert f"options: {expected}\n" in subprocess.check_output(line, cwd=tmp_path, text=True)
