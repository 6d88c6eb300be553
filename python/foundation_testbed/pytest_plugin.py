# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The pytest plugin with the fixture `lab`. It does nothing until a test asks for that."""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest

from .lab import Lab


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the option that chooses the lab."""
    parser.getgroup("foundation_testbed").addoption(
        "--testbed-inventory", metavar="NAME", help="The inventory of the fixture `lab`, as in `testbed -i`."
    )


@pytest.fixture(scope="session")
def _testbed_lab(pytestconfig: pytest.Config) -> Iterator[Lab]:
    __tracebackhide__ = True
    of_testinfra = pytestconfig.getoption("ansible_inventory", None) or os.environ.get("ANSIBLE_INVENTORY")
    inventory = pytestconfig.getoption("testbed_inventory") or of_testinfra or ""
    with Lab(inventory, pytestconfig.invocation_params.dir) as connected:
        yield connected


@pytest.fixture
def lab(_testbed_lab: Lab) -> Iterator[Lab]:
    """The running lab, as in `with lab.fault("kill", "db"):`. It is healed after the test."""
    import fcntl  # not on Windows, where other suites must still load this plugin

    __tracebackhide__ = True
    turn = os.open(_testbed_lab.inventory, os.O_RDONLY)
    try:
        fcntl.flock(turn, fcntl.LOCK_EX)  # the workers of pytest-xdist take turns
        yield _testbed_lab
        _testbed_lab.heal()
    finally:
        fcntl.flock(turn, fcntl.LOCK_UN)  # a process that the test has forked may still have it open
        os.close(turn)
