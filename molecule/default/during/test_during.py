# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""While n3 is cut off, only the majority can commit writes."""

from __future__ import annotations

import json
import time

MAJORITY = ("n1", "n2")
ELECTED_S = 20


def test_the_fault_holds(host):
    """The node lists the partition as active."""
    active = host.check_output("python3 /usr/local/lib/foundation-testbed/agent active")
    assert [fault["type"] for fault in json.loads(active)] == ["partition"]


def test_only_the_majority_commits(host):
    """The health check commits a proposal, so it succeeds on the majority's side only."""
    name = host.ansible.get_variables()["inventory_hostname"]
    deadline = time.monotonic() + ELECTED_S
    while (healthy := host.run("etcdctl endpoint health").succeeded) != (name in MAJORITY):
        assert time.monotonic() < deadline, f"{name} is {'healthy' if healthy else 'not healthy'}"
