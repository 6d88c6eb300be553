# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A fault that would miss a container is refused, and only such a fault."""

from __future__ import annotations

import json
from ipaddress import IPv4Interface

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.faults import _containers
from ansible_collections.foundation.testbed.plugins.module_utils.linux.engine_containers import (
    Container,
    Network,
)

API = Container(
    "docker", "a", "api", networks=[Network("172.18.0.2", 16, "172.18.0.1")], writes_to=["/srv/shop"]
)


@pytest.fixture(autouse=True)
def running(tmp_path, monkeypatch):
    monkeypatch.setattr(_containers.engine_containers, "running", lambda: [API])
    monkeypatch.setattr(_containers, "TIERS", tmp_path / "tiers.json")


@pytest.mark.parametrize(
    ("listed", "is_refused"), [(API.unit, True), ("docker.service", True), ("nginx.service", False)]
)
def test_names_are_not_broken_on_a_host_whose_containers_are_under_test(listed, is_refused):
    _containers.TIERS.write_text(json.dumps({"site": {"units": [listed]}}))
    assert bool(_containers.with_own_names()) == is_refused


@pytest.mark.parametrize(("address", "is_refused"), [("172.18.0.1/16", False), ("172.18.0.9/16", True)])
def test_packets_are_only_cut_if_the_host_is_the_container_s_router(monkeypatch, address, is_refused):
    monkeypatch.setattr(_containers, "announced_addresses", lambda: [IPv4Interface(address)])
    assert bool(_containers.with_own_links()) == is_refused


@pytest.mark.parametrize(
    ("path", "unit", "is_refused"),
    [
        ("/srv", None, True),
        ("/srv/shop/data", None, True),
        ("/srv/shop", API.unit, False),
        ("/srv/shop2", None, False),
    ],
)
def test_a_mounted_path_only_becomes_read_only_with_a_restart_of_its_container(path, unit, is_refused):
    assert bool(_containers.with_own_mounts(path, unit)) == is_refused
