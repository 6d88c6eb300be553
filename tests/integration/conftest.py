# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

import contextlib
import os
import warnings
from pathlib import Path

import pytest
import staging_site
from ansible_collections.foundation.testbed.tests.support.lab_sharing import LabScheduling, SharedLabs
from ansible_collections.foundation.testbed.tests.support.marks import Marks
from ansible_collections.foundation.testbed.tests.support.resuming import Resuming
from ansible_collections.foundation.testbed.tests.support.rotation import Part
from own_project import call, labs_below
from shared_projects import ETCD, TALLY, WITNESS, RestoreFailed, deployed_project
from support import HERE, NODES, Lab, deployed, own_inventory, running_labs
from xdist.scheduler import LoadScopeScheduling

# The fixtures that stand for shared labs.
SHARED_LABS = ("lab", "services", "tally", "witness", "etcd")
HAS_FAILED = pytest.StashKey[bool]()


@pytest.fixture(scope="session", autouse=True)
def _root():
    if os.geteuid() != 0:
        pytest.exit("the integration tests make real nodes on this machine and need root", returncode=1)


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
    config.pluginmanager.register(SharedLabs(SHARED_LABS))
    if record := os.environ.get("PASSED_LAB_TESTS"):
        config.pluginmanager.register(Resuming(Path(record), is_worker=hasattr(config, "workerinput")))
    if lists := os.environ.get("USED_LISTS"):
        config.pluginmanager.register(Marks(Path(lists)))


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
    # The lab of a second worktree has an id of its own, and only a worker may have had a vault's password.
    for left in labs_below(made).values():
        with contextlib.suppress(AssertionError):
            call(made, "down", "--lab", left["name"])
    if staging_site.LAB in running_labs() - session.config.labs_before:  # it has no cluster.yml
        staging_site.remove(made / "site")


def pytest_addoption(parser):
    parser.addoption(
        "--inventory", type=Path, help="folder of a lab that stands: it is used as it is, and left standing"
    )
    parser.addoption("--part", type=Part, default="1/1", help="run only this part of the files, such as 2/7")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item):
    report = yield
    if report.failed:
        item.stash[HAS_FAILED] = True
    return report


@pytest.fixture
def borrow(request, shared_labs, tmp_path, tmp_path_factory):
    """A function that returns the folder of a shared project, with its files and its lab as deployed."""

    def restored(recipe):
        name = recipe.testbed_id
        project = shared_labs.use(name, lambda: deployed_project(recipe, tmp_path_factory.mktemp(name)))
        project.restore_lab()
        return project

    def give_back(project):
        project.restore_files(keep_in=tmp_path / "project")
        # A failed test may have left what no snapshot covers, such as a power fault or a copy of the lab.
        if request.node.stash.get(HAS_FAILED, False):
            shared_labs.remove()

    def borrow(recipe):
        try:
            project = restored(recipe)
        except RestoreFailed as error:
            warnings.warn(f"deploying {recipe.testbed_id} again: {error}", stacklevel=1)
            shared_labs.remove()
            project = restored(recipe)
        request.addfinalizer(lambda: give_back(project))
        return project.folder

    return borrow


@pytest.fixture
def tally(borrow):
    """The project in `subject/`: three nodes with disks, and a store whose defects can be switched on."""
    return borrow(TALLY)


@pytest.fixture
def witness(borrow):
    """The project of `witnessing.py`: two nodes with a container that says which faults it has felt."""
    return borrow(WITNESS)


@pytest.fixture
def etcd(borrow):
    """A project with the gallery's etcd: three nodes that may all be down at once."""
    return borrow(ETCD)


@pytest.fixture(scope="module")
def lab(request, shared_labs, worker_id, tmp_path_factory):
    """Three nodes with etcd and an observer. Nothing restores them: its tests prove that faults clean up."""
    if standing := request.config.getoption("inventory"):
        return Lab(standing.resolve(), tmp_path_factory.mktemp("runs"))

    def deploy():
        inventory = HERE / "inventory"
        if worker_id != "master":  # `make test` has two of these labs
            inventory = own_inventory(inventory, int(worker_id[2:]), tmp_path_factory.mktemp("inventory"))
        return deployed(Lab(inventory, tmp_path_factory.mktemp("runs")))

    return shared_labs.use("lab", deploy)


@pytest.fixture
def whole(lab):
    """The lab; after the test, no node may have a firewall table of the testbed."""
    yield lab
    left = {node: tables for node in NODES if (tables := lab.tables(node))}
    if left:
        lab.playbook("heal")  # or every later test would fail too
    assert left == {}
