# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The key `attach` of `cluster.yml`: hosts that already run, and what the testbed may do to them."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated, Any

from pydantic import Field

from ...module_utils.fault import fault_class, fault_kinds
from ...module_utils.fault_variant import REDEPLOYS
from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among, quoted
from ..inputs.arguments import LOGIN_PROMPT_OPTIONS
from ..inputs.fields import among
from .baremetal import Address
from .twin import Repository, argument_problems

FOR_OWN_HOSTS = (
    "baremetal", "twin", "topology", "network_latency", "observer_count", "observer_resource_limits",
    "metrics",
)  # fmt: skip
ONE_PROGRAM = "one-program"
"""The consent to hit one program of a unit, which no heal can start again by itself."""
PLAYBOOK = "playbook"
"""The consent to run the user's playbooks under load."""
FOR_OWN_NODES = ("ssh", "host_key", "config_overrides")


def _fault_names() -> list[str]:
    return [
        *fault_kinds(),
        ONE_PROGRAM,
        PLAYBOOK,
        *(
            cell.name
            for kind in fault_kinds()
            for cell in fault_class(kind).cells
            if REDEPLOYS not in cell.part
        ),
    ]


class Attach(Repository):
    """The user's inventory, the host that sends the load, and the requests beyond the default faults."""

    load_from: str
    """The node that sends the load. No fault hits it."""
    floating_addresses: list[Address] = Field(default=[])
    """Addresses that move between hosts."""
    also_faults: list[Annotated[str, among(_fault_names)]] = Field(default=[])
    """The faults that you allow besides crashes, stops, pauses and cuts: whole [fault types](faults.md), or
    columns of the grid, such as `restarted`, `rebooted`, `power-cut`, `oom-killed`, `interface-down`,
    `no-memory`, `no-cpu`, `cold-start` and `cut-from-peers`. `one-program` allows faults on single programs
    of a unit, and `playbook` allows [your playbooks](playbooks.md).
    """
    also_hit: list[str] = Field(default=[])
    """The single points of failure that faults may hit: tiers of one host, and what `outage.exempt` lists.
    For example `[db, lb/haproxy]`.
    """
    long_faults: bool = False
    """Lets `testbed grid` [extend a fault](outages.md#repeats) to up to 2 min while the site is down."""
    allow_writes: bool = False
    """Allows the testbed's own [workloads](workloads.md) and Locust. What they write stays."""


def attach_problems(cluster: Any) -> Iterator[Mistake]:
    """Yield a problem for each setting of a `Cluster` that does not fit attached hosts."""
    if cluster.provider != "baremetal":
        yield Mistake("provider", given=f"{cluster.provider} with attach", allowed="baremetal, or none")
    keys = [key for key in FOR_OWN_HOSTS if key in cluster.model_fields_set]
    for place, node in enumerate(cluster.nodes):
        keys += [f"nodes[{place}].{key}" for key in FOR_OWN_NODES if key in node.model_fields_set]
    for key in keys:
        yield Mistake(
            key, given="with attach", allowed="none, as the hosts and their logins are your inventory's"
        )
    if len(cluster.system_names()) != 1:
        yield Mistake(
            "applications", given=f"{len(cluster.system_names())} with attach", allowed="one system"
        )
    names = [node.name for node in cluster.nodes]
    if cluster.attach.load_from not in names:
        yield not_among("attach.load_from", cluster.attach.load_from, names)
    for problem in login_argument_problems(cluster.attach.arguments):
        yield problem.under("attach.arguments")


def login_argument_problems(arguments: list[str]) -> Iterator[Mistake]:
    """Yield a problem for each option of ansible-playbook with which the logins cannot be read."""
    yield from argument_problems(arguments, "under attach.inventories")
    for argument in arguments:
        if argument in LOGIN_PROMPT_OPTIONS:
            allowed = "a variable in a vault, --become-password-file or --connection-password-file"
            yield Mistake(given=quoted(argument), allowed=allowed)
