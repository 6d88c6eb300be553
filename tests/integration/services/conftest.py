# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

import pytest
from services_lab import NODES, Services
from support import HERE, Lab, deployed


@pytest.fixture(scope="module")
def services(shared_labs, tmp_path_factory):
    """Four nodes with foundation and mabeam, and two observers. Nothing restores them."""
    inventory = HERE / "inventory_services"
    return shared_labs.use("services", lambda: deployed(Lab(inventory, tmp_path_factory.mktemp("runs"))))


@pytest.fixture
def nodes(services):
    """The services of every node; agents that a test has started are stopped after it."""
    nodes = [Services(services, name) for name in NODES]
    yield nodes
    for node in nodes:
        node.stop_agents()
