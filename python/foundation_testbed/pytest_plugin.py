# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The pytest plugin with the fixture `lab`. It reaches no lab until a test asks for that."""

from __future__ import annotations

import math
import os
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Any

import pytest

from ._testinfra_options import without_testinfra_options
from .lab import Lab


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option that chooses the lab."""
    parser.getgroup("foundation_testbed").addoption(
        "--testbed-inventory", metavar="NAME", help="The inventory of the fixture `lab`, as in `testbed -i`."
    )


@pytest.hookimpl(hookwrapper=True)
def pytest_load_initial_conftests(early_config: pytest.Config, parser: pytest.Parser) -> Iterator[None]:
    """Let the options of the suite's `conftest.py` go before testinfra's."""
    with without_testinfra_options(early_config, parser):
        yield


@pytest.fixture(scope="session")
def _testbed_lab(pytestconfig: pytest.Config) -> Iterator[Lab]:
    __tracebackhide__ = True
    of_testinfra = pytestconfig.getoption("ansible_inventory", None) or os.environ.get("ANSIBLE_INVENTORY")
    inventory = pytestconfig.getoption("testbed_inventory") or of_testinfra or ""
    folder = pytestconfig.invocation_params.dir
    if not (inventory and (folder / inventory).exists()):
        folder = _start_of_project(folder, pytestconfig.rootpath)
    with Lab(inventory, folder) as connected:
        yield connected


def _start_of_project(current: Path, root: Path) -> Path:
    """Return the current folder or pytest's root, whichever is fewer levels below a project."""

    def levels(folder: Path) -> float:
        folders = enumerate((folder, *folder.parents))
        return next((up for up, parent in folders if any(parent.glob("inventories/*/cluster.yml"))), math.inf)

    is_outside = not current.is_relative_to(root)
    return root if is_outside and levels(root) < levels(current) else current


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, None]:
    """Note a test's cluster in its report, which pytest-xdist passes on from its workers."""
    outcome = yield
    connected = (getattr(item, "funcargs", None) or {}).get("_testbed_lab")
    if connected and outcome.excinfo is None:
        outcome.get_result().testbed_inventory = str(connected.inventory)


def pytest_terminal_summary(terminalreporter: Any) -> None:
    """Name the cluster that the tests have used."""
    reports = (report for group in terminalreporter.stats.values() for report in group)
    for inventory in sorted({getattr(report, "testbed_inventory", "") for report in reports} - {""}):
        terminalreporter.write_line(f"the fixture lab used the cluster {inventory}")


@pytest.fixture(scope="session")
def _testbed_turn(_testbed_lab: Lab) -> Iterator[int]:
    """A descriptor to lock. A forked child drops it, or it would keep the lock of a killed pytest."""
    descriptors = [os.open(_testbed_lab.inventory, os.O_RDONLY)]

    def close() -> None:
        while descriptors:
            os.close(descriptors.pop())

    os.register_at_fork(after_in_child=close)
    yield descriptors[0]
    close()


@pytest.fixture
def lab(_testbed_lab: Lab, _testbed_turn: int) -> Iterator[Lab]:
    """The running lab, as in `with lab.fault("kill", "db"):`. It is healed after the test."""
    import fcntl  # not on Windows, where other suites must still load this plugin

    __tracebackhide__ = True
    try:
        fcntl.flock(_testbed_turn, fcntl.LOCK_EX)  # the workers of pytest-xdist take turns
        yield _testbed_lab
        _testbed_lab.heal()
    finally:
        fcntl.flock(_testbed_turn, fcntl.LOCK_UN)
