# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Let the hosts of a lab keep their addresses when services come and go: another one means a new node."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping
from pathlib import Path

from ...module_utils.lab.paths import LabPaths
from ...module_utils.linux.files import read_json
from .description import Cluster

Addresses = Mapping[str, str]


def existing_addresses(cluster: Cluster, state_dir: Path) -> dict[str, str]:
    """Return the addresses of the lab on this machine, as far as they are in the cluster's subnet."""
    lab, addresses = LabPaths(state_dir, cluster.testbed_id), {}
    for name in (*cluster.observer_names, *(node.name for node in cluster.node_specs())):
        with contextlib.suppress(OSError, ValueError, KeyError):  # no such node, or not for this user
            record = read_json(lab.node(name).spec) or {}
            made = record.get("identity", record)
            if (made["gateway"], made["prefix_length"]) == (str(cluster.subnet[1]), cluster.subnet.prefixlen):
                addresses[name] = made["address"]
    return addresses


def keep_addresses(usual: Addresses, fixed: Addresses, existing: Addresses) -> dict[str, str]:
    """Return each host's fixed address, or else its existing one, its usual one, or a vacated one. Pure."""
    chosen: dict[str, str] = {}

    def choose(name: str, candidates: Iterable[str | None]) -> None:
        if name not in chosen and (
            free := [each for each in candidates if each and each not in chosen.values()]
        ):
            chosen[name] = free[0]

    for preferred in (fixed, existing, usual):
        for name in usual:
            choose(name, [preferred.get(name)])
    for name in usual:
        choose(name, usual.values())
    return {name: chosen[name] for name in usual}
