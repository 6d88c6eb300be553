# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The copy of a lab with images stays in the private range that those may trust."""

from __future__ import annotations

from ipaddress import ip_network

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.containers import copies
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths


@pytest.mark.parametrize(
    ("near", "within"),
    [
        ("", "198.18.0.0/15"),
        ("10.81.3.1", "10.0.0.0/8"),
        ("172.20.0.1", "172.16.0.0/12"),
        ("192.168.5.1", "192.168.0.0/16"),
    ],
)
def test_each_copy_gets_its_own_network_in_the_range_of_its_lab(monkeypatch, tmp_path, near, within):
    monkeypatch.setattr(copies, "run", lambda _command: "[]")
    subnets = {copies.free_subnet(LabPaths(tmp_path, "shop"), number, near) for number in range(2, 17)}
    assert len(subnets) == 15 and all(ip_network(each).subnet_of(ip_network(within)) for each in subnets)
