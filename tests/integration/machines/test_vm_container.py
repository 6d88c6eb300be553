# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An image runs on virtual machines, and feels their faults."""

from __future__ import annotations

import pytest
from own_project import cluster
from witnessing import assert_felt, write_project

pytestmark = pytest.mark.lab
LAB = "ivmimage"


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp(LAB)
    slow = {"max_rate": 3, "min_operation_timeout": "10s", "scrape_interval": "10s"}
    write_project(folder, testbed_id=LAB, provider="vm", subnet="10.84.44.0/24", **slow)
    with cluster(folder, LAB):
        yield folder


@pytest.mark.parametrize("name", ["clock", "read-only", "no names", "crash point"])
def test_the_container_feels_the_fault(project, name):
    assert_felt(project, "10.84.44.11", name, seconds=20)
