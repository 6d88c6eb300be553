# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The disk that comes with `allow_outages` goes only to nodes that are being created."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.cgroup import Limits
from ansible_collections.foundation.testbed.plugins.module_utils.lab.keeping import Existing, Wanted, decide
from ansible_collections.foundation.testbed.plugins.module_utils.lab.node_spec import NodeSpec


def wanted(given=None, default=None):
    spec = NodeSpec("n1", "10.0.0.11", 24, "10.0.0.1", Limits(1, 1.0, 1), ("/image",), given)
    return Wanted(spec, {}, frozenset(), default)


@pytest.mark.parametrize(
    ("before", "now", "disk", "is_erased"),
    [
        (None, wanted(default=4), 4, False),
        (None, wanted(1, default=4), 1, False),
        (wanted(), wanted(default=4), None, False),
        (wanted(default=4), wanted(default=4), 4, False),
        (wanted(default=4), wanted(default=8), 4, False),
        (wanted(default=4), wanted(), 4, False),
        (wanted(default=4), wanted(1, default=4), 1, True),
        (wanted(), wanted(1), 1, True),
        (wanted(1), wanted(), None, True),
        (wanted(1), wanted(default=4), 4, True),
    ],
)
def test_only_a_change_of_the_given_disk_recreates_a_node(before, now, disk, is_erased):
    existing = {"n1": Existing(before.fresh.identity(), before.request)} if before else {}
    decision = decide([now], existing, pytest.fail)
    assert (decision.specs[0].disk_bytes, bool(decision.warnings)) == (disk, is_erased)


def test_a_node_of_an_earlier_release_stays_without_a_disk():
    old = Existing(wanted().spec.identity(), {"images": ["/image"], "declared": {}})
    assert decide([wanted(default=4)], {"n1": old}, pytest.fail).specs == [wanted().spec]
