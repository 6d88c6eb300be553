# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A lab that stands in for the original hosts of a site, at their addresses, and counts their packets."""

from __future__ import annotations

import contextlib
import re
import subprocess

import kiosk
from ansible_collections.foundation.testbed.plugins.module_utils.power.switch_container import ContainerSwitch
from support import Lab, nothing_left_of, wait_until

COUNTER = "table ip watch { chain input { type filter hook input priority -500; counter; }; }"


def in_original(original, name, *command):
    """Run a command in the network of a stand-in, without sending it a packet."""
    init = ContainerSwitch(original, name)._init()  # any other process may end at any time
    return subprocess.check_output(["nsenter", f"--target={init}", "--net", *command], text=True)


def packets_at(original):
    """Return how many packets all stand-ins have received."""
    command = ("nft", "list", "table", "ip", "watch")
    tables = (in_original(original, name, *command) for name in original.node_names())
    return sum(int(re.search(r"packets (\d+)", table)[1]) for table in tables)


@contextlib.contextmanager
def original_hosts(original, folder, site, numbers):
    """Yield the packets so far, once the stand-ins are silent. They have .11, .12 and further `numbers`."""
    description = {"testbed_id": original.testbed_id, "node_count": 2, "subnet": f"{site}0/24"}
    kiosk.write_files(folder, {"cluster.yml": {"plugin": "foundation.testbed.cluster", **description}})
    with nothing_left_of(lab := Lab(folder / "cluster.yml", folder)):
        created = lab.playbook("create_nodes")
        assert created.status == 0, created.output
        for number in numbers:
            in_original(original, "n1", "ip", "address", "add", f"{site}{number}/24", "dev", "host0")
        for name in original.node_names():
            in_original(original, name, "nft", COUNTER)
        counts = []
        wait_until(lambda: counts.append(packets_at(original)) or counts[-5:] == [counts[-1]] * 5, "silence")
        yield counts[-1]
