# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin with two balancers, two web servers and a cache, for simulated campaigns."""

from __future__ import annotations

from pathlib import Path

import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import FaultCost, Outage
from ansible_collections.foundation.testbed.tests.support.own_files import read_view

FLOATING = "10.1.0.100"
HOSTS = ("cache1", "lb1", "lb2", "web1", "web2")
TWIN = {
    "inventories": "hosts",
    "playbooks": "site.yml",
    "networks": [{"subnet": "10.1.0.0/24"}],
    "floating_addresses": [FLOATING],
}
LONG = FaultCost(during=Outage(from_s=2, to_s=10, proved_s=8, until_heal=True))
SHORT = FaultCost(
    during=Outage(from_s=2, to_s=5.3, proved_s=3.3), after=Outage(from_s=11, to_s=12, proved_s=1)
)


def site(cluster=None, **keys):
    units = {"lb": ["haproxy", "keepalived"], "web": ["nginx"], "cache": ["redis"]}
    system = {"title": "own", "units": units, "load": f"http://{FLOATING}/", "longest_outage": "5s", **keys}
    Path("roles/own").mkdir(exist_ok=True)
    Path("roles/own/system.yml").write_text(yaml.safe_dump(system, sort_keys=False))
    nodes = [{"name": name, "groups": [name[:-1]]} for name in HOSTS]
    return read_view(node_count=5, nodes=nodes, partition_tolerance=1, twin=TWIN, **cluster or {})
