# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Faults end on time whatever fails. This is a sample; `make bench-faults` tries every combination."""

from __future__ import annotations

import leases
import pytest
from fault_examples import EXAMPLES

pytestmark = [pytest.mark.lab, pytest.mark.safety]


@pytest.fixture(scope="module")
def cluster(lab):
    for node in leases.NODES:
        leases.prepare(lab, node)
    yield leases.cluster_of(lab)
    for node in leases.NODES:
        leases.tidy(lab, node)


# One fault of each type that the node applies itself.
EVERY_KIND = [
    "partition: ports",
    "link: delay",
    "call: lose_reply",
    "process: held_down",
    "name_service: wrong",
    "disk_fill: space",
    "storage: truncate",
    "pressure: cpu",
]


@pytest.mark.parametrize(
    ("way", "names"),
    [
        ("holder killed", EVERY_KIND),
        ("reboot", EVERY_KIND),
        ("ssh cut", ["partition: halves"]),
        ("plain", ["power: off"]),
    ],
)
def test_whatever_dies_no_fault_outlives_its_plan(lab, cluster, way, names):
    assert leases.try_way(lab, "n1", way, [EXAMPLES[name] for name in names], cluster) == []


@pytest.mark.slow
def test_two_runs_at_once_leave_each_other_alone(lab, cluster):
    assert leases.try_two_runs(lab, "n2", EXAMPLES["partition: peers"], cluster) == []


def test_an_ad_hoc_command_that_is_killed_changes_nothing(lab, cluster):
    """The command and all its children are killed; the provider's program is not a child."""
    assert leases.try_killed_controller(lab, "n1", EXAMPLES["power: off"], cluster) == []


@pytest.mark.slow
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_random_mixes_leave_no_trace(lab, cluster, seed):
    node = leases.NODES[seed % 3]
    assert leases.try_mix(lab, node, seed, cluster) == []
