# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The containers of this node, as faults see them. A fault that would miss one is refused."""

from __future__ import annotations

import time
from collections.abc import Sequence
from ipaddress import IPv4Interface
from pathlib import PurePosixPath
from typing import Optional

from ..linux import container_units, engine_containers, processes
from ..linux.engine_containers import STARTERS, Container
from ..linux.files import read_json
from ..packets.addresses import announced_addresses
from ..paths import TIERS

CLIENT_START_S = 10.0
"""How long a client may take to start its container."""


def under_test() -> list[Container]:
    """Return the running containers of the listed units and engines; without tiers, all of them."""
    running = engine_containers.running()
    parts = (read_json(TIERS) or {}) if running else {}
    listed = {unit for part in parts.values() for unit in (*part.get("units", ()), *part.get("managed", ()))}
    return [one for one in running if not parts or listed & {one.unit, STARTERS[one.engine]}]


def networks() -> list[str]:
    """Return the networks of the running containers; one that restarts may get another address in there."""
    places = (network for container in engine_containers.running() for network in container.networks)
    return sorted({str(IPv4Interface((place.address, place.prefix_length)).network) for place in places})


def with_own_names() -> list[str]:
    """Return why a fault on this node's names would miss a container."""
    return [f"the container {one.name} has its own /etc/hosts and resolver" for one in under_test()[:1]]


def with_own_links() -> list[str]:
    """Return why a fault on this node's packets would miss a container, such as one with macvlan."""
    routed = [(one, network.gateway) for one in under_test() for network in one.networks if network.gateway]
    own = {str(address.ip) for address in announced_addresses()} if routed else set()
    beyond = [container for container, gateway in routed if gateway not in own]
    return [f"the packets of the container {one.name} do not pass through this node" for one in beyond[:1]]


def with_own_mounts(path: str, restarted: Optional[str]) -> list[str]:
    """Return why a new mount at a path would miss a container; one that is `restarted` gets it."""
    for container in engine_containers.running():
        if container.unit != restarted and any(_overlap(path, source) for source in container.writes_to):
            return [f"the container {container.name} has its own mount of {path}; give its unit as `unit`"]
    return []


def _overlap(path: str, other: str) -> bool:
    return PurePosixPath(path).is_relative_to(other) or PurePosixPath(other).is_relative_to(path)


def out_of_sight(units: Sequence[str]) -> list[str]:
    """Return why a fault on some units would hit only a client, whose container cannot be found."""
    for client in engine_containers.running_clients():
        process = processes.read_process(client.pid)
        if client.service in units and {"run", "up"} & set(client.words) and process:
            is_settled = time.clock_gettime(time.CLOCK_BOOTTIME) - process.started_s > CLIENT_START_S
            if is_settled and not engine_containers.running([client.service]):
                return [f"{client.service} runs `{process.name}`, but its container cannot be found"]
    return []


def without_client(units: Sequence[str]) -> list[str]:
    """Return why some units could not be started again after a fault."""
    lacking = filter(container_units.lacks_client, engine_containers.named(units).values())
    return [f"the container {one.name} needs the command `{one.engine}`, which is missing" for one in lacking]
