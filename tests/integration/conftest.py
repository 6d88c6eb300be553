# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

import contextlib
import os
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.tests.support.resuming import Resuming
from ansible_collections.foundation.testbed.tests.support.rotation import Part
from own_project import call
from support import HERE, NODES, Lab, deployed, own_inventory, running_labs
from xdist.scheduler import LoadScopeScheduling


@pytest.fixture(scope="session", autouse=True)
def _root():
    if os.geteuid() != 0:
        pytest.exit("the integration tests make real nodes on this machine and need root", returncode=1)


class LabScheduling(LoadScopeScheduling):
    """Gives each worker whole files; all service tests go to one worker, because they share a lab."""

    def _split_scope(self, nodeid):
        return "services" if "/services/" in nodeid else nodeid.split("::")[0]


class QuickScheduling(LoadScopeScheduling):
    """Gives `faults`, `runs` and the tests with labs of their own one worker each, so only two make `lab`."""

    def _split_scope(self, nodeid):
        if "/test_every_lease.py" in nodeid:  # so that the workers end at about the same time
            return "runs"
        folder = nodeid.split("/")[2]
        return folder if folder in ("faults", "runs") else "own labs"


def pytest_xdist_make_scheduler(config, log):
    scheduling = QuickScheduling if config.getoption("markexpr") == "not slow" else LabScheduling
    return scheduling(config, log)


def pytest_configure(config):
    config.labs_before = running_labs()
    config.pluginmanager.register(config.getoption("part"))
    if record := os.environ.get("PASSED_LAB_TESTS"):
        config.pluginmanager.register(Resuming(Path(record), is_worker=hasattr(config, "workerinput")))


@pytest.hookimpl(trylast=True)
def pytest_sessionfinish(session, exitstatus):
    """Remove labs left after Ctrl-C: pytest-xdist stops its workers before they can do it."""
    if exitstatus != pytest.ExitCode.INTERRUPTED or hasattr(session.config, "workerinput"):
        return
    made = session.config._tmp_path_factory.getbasetemp()
    for cluster in (*HERE.glob("inventory*/cluster.yml"), *made.rglob("cluster.yml")):
        lab = Lab(cluster.parent, made)
        if lab.testbed_id not in running_labs() - session.config.labs_before:
            continue
        if cluster.parents[1].name == "inventories":  # only its own project knows its systems
            with contextlib.suppress(AssertionError):  # the suite reports what is left
                call(cluster.parents[2], "down", "-i", cluster.parent.name)
        else:
            lab.playbook("destroy")


def pytest_addoption(parser):
    parser.addoption(
        "--inventory", type=Path, help="folder of a lab that stands: it is used as it is, and left standing"
    )
    parser.addoption("--part", type=Part, default="1/1", help="run only this part of the files, such as 2/7")


@pytest.fixture(scope="session")
def lab(request, worker_id, tmp_path_factory):
    """Three nodes with etcd and an observer, made once by each pytest-xdist worker."""
    runs = tmp_path_factory.mktemp("runs")
    if standing := request.config.getoption("inventory"):
        yield Lab(standing.resolve(), runs)
        return
    inventory = HERE / "inventory"
    if worker_id != "master":
        inventory = own_inventory(inventory, int(worker_id[2:]), tmp_path_factory.mktemp("inventory"))
    with deployed(Lab(inventory, runs)) as lab:
        yield lab


@pytest.fixture
def whole(lab):
    """The lab; after the test, no node may have a firewall table of the testbed."""
    yield lab
    left = {node: tables for node in NODES if (tables := lab.tables(node))}
    if left:
        lab.playbook("heal")  # or every later test would fail too
    assert left == {}
