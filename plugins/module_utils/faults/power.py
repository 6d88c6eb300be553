# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Power: cut the power of a whole node, or reboot it. The node's provider applies the fault.

`module_utils/power/power_fault.py` does this on the controller's machine. `_switches.py` lists what each
power switch can do.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any, ClassVar

from ..cluster_view import ClusterView
from ..fault import NETWORK, NODE, POWER, UNIT, Fault, Row, Targets
from ..fault_variant import BOOTS, COLD, CUTS_POWER, OFTEN, Cell, Variant
from ..mistake import Mistake
from ..values import Parameter, choice, described, flag
from ._provider import missing_disk, named, own_disk_problems
from ._switches import OWN_KERNEL, refusal

ACTIONS = ("crash", "reboot", "off", "panic")
TRIGGER = "/proc/sysrq-trigger"
NO_TRIGGER = f"{TRIGGER} is not writable"
OWN_DISK = "the resource limit disk"
ANY, CONTROLLER = "power: redfish, ipmi or sysrq", "power: redfish or ipmi"
# A cell stands for a site that has run for long, so it may lose only what was written during its own run.
CUT_IN_A_CELL = {"action": "off", "lose_unsynced": True, "sync_first": True}


@described({"enum": list(ACTIONS)})
def action(value: object) -> str:
    """Return an action, also for an unquoted `off`, which YAML reads as false; raises ValueError."""
    return str(choice(*ACTIONS)("off" if value is False else value))


class Power(Fault):
    """A node whose power is cut by its provider; `program` holds the parameters and the `switch`.

    Excuses: An exit of any unit.
    """

    title: ClassVar[str] = "Cut the power of a node, or reboot it"
    about: ClassVar[Sequence[str]] = (
        "Applied by the node's provider; docs/reference/providers.md lists what each can do. "
        "The node is on again at the end, even if the controller dies.",
        "C(crash) cuts the power and switches it on again at once. C(off) cuts it at the start and switches "
        "it on at the end. C(reboot) shuts the node down and boots it, like C(systemctl reboot).",
        "C(panic) is refused on containers, which share the host's kernel.",
    )
    on_node: ClassVar[bool] = False
    node_state: ClassVar[str] = "down"
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "action": Parameter(action, "What happens to the node.", required=True, phrase="{}"),
        "lose_unsynced": Parameter(
            flag, "Only for `crash` and `off`: data that was not fsynced must be lost.", False
        ),
        "sync_first": Parameter(
            flag, "Sync the disk before the run even right after a reset; other runs always do.", False
        ),
    }
    disables: ClassVar[Collection[str]] = (NETWORK, NODE, UNIT, POWER)
    variants: ClassVar[Sequence[Variant]] = (
        *Variant(
            "crash", "the power of {nodes} cut", [{"action": "off", "lose_unsynced": True}], "kill",
            OFTEN, providers=["container"], shortest_s=2, hidden_by=[UNIT], needs=missing_disk,
            is_promised=True,
        ).with_outages(),
        Variant(
            "reboot", "{nodes} rebooted", [{"action": "reboot"}], "kill", shortest_s=8,
            hidden_by=[UNIT], is_promised=True,
        ),
    )  # fmt: skip
    cells: ClassVar[Sequence[Cell]] = (
        Cell(
            "power-cut", "the power of {nodes} cut", [CUT_IN_A_CELL], shortest_s=2, hidden_by=[UNIT],
            needs=missing_disk, is_promised=True, title="power cut", place=16, part=[BOOTS, CUTS_POWER],
            meaning="the host loses its power, and all that it has not synced",
        ),
        # Cells with several faults take the last one that `BOOTS`.
        Cell(
            "rebooted", "{nodes} rebooted", [{"action": "reboot"}], shortest_s=8, hidden_by=[UNIT],
            is_promised=True, title="rebooted", place=12, is_needed=True, part=[BOOTS],
            meaning="the host goes down, and boots again",
        ),
        Cell(
            "cold-start", "{nodes} switched off", [CUT_IN_A_CELL], shortest_s=2, hidden_by=[UNIT],
            fewest_members=2, count=lambda members: members, is_outage=True, title="cold start", place=30,
            part=[COLD],
            meaning="all hosts lose their power, and then boot at once",
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row("node: crash", "action: crash, nodes: [n1]", needs={"baremetal": ANY}),
        Row(
            "node: reboot",
            "action: reboot, nodes: [n1]",
            needs={"baremetal": "power: redfish, ipmi, sysrq or ssh"},
        ),
        Row("node: off", "action: 'off', for: 20s, nodes: [n1]", needs={"baremetal": CONTROLLER}),
        Row(
            "node: a power cut that loses un-fsynced writes",
            "action: crash, lose_unsynced: true, nodes: [n1]",
            needs={"container": OWN_DISK, "baremetal": ANY},
        ),
        Row(
            "node: kernel panic", "action: panic, nodes: [n1]", {"container": OWN_KERNEL}, {"baremetal": ANY}
        ),
        Row(
            "node: random by seed, at an interval",
            "action: 'off', nodes: {random: 1}, for: 12s, every: 10s, count: 3, max_down: 2",
            needs={"baremetal": CONTROLLER},
        ),
    )

    @classmethod
    def cells_for(cls, cluster: ClusterView, system: str) -> Sequence[Cell]:
        """Return the cells, with `lose_unsynced` only for containers that have disks of their own.

        A machine loses its page cache anyway, and the proof of that fails if its switch is slow. A container
        without a disk can lose nothing: it has no `power cut`, and its cold start is only a boot.
        """
        if all(node in cluster.own_disks for node in cluster.members(system)):
            return cls.cells
        plain_cut = {**CUT_IN_A_CELL, "lose_unsynced": False}
        return [
            replace(cell, levels=[plain_cut]) if CUT_IN_A_CELL in cell.levels else cell for cell in cls.cells
        ]

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[Mistake]:
        """Check that `lose_unsynced` is given only for a power cut, as a clean shutdown loses nothing."""
        if params["lose_unsynced"] and params["action"] not in ("crash", "off"):
            yield Mistake("lose_unsynced", given=f"for {params['action']}", allowed="with crash, off")

    @staticmethod
    def takes_down(params: Mapping[str, Any]) -> bool:
        """Return True: a node without power is down, however briefly."""
        return True

    @staticmethod
    def excuses_exit(program: Mapping[str, Any], unit: str) -> bool:
        """Return True: every server of the node goes down, and starts again."""
        return True

    @staticmethod
    def boots(params: Mapping[str, Any]) -> bool:
        """Return True: the node boots after every action."""
        return True

    @staticmethod
    def acts_throughout(params: Mapping[str, Any]) -> bool:
        """Return whether the node stays off; after any other action, it boots at once."""
        return bool(params.get("action") == "off")

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        return f"{nodes} {were} off" if params.get("action") == "off" else f"{nodes} went down"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each node's part of the plan; raises ValueError if its power switch cannot apply it."""
        nodes = named(targets)
        switches = {name: targets.cluster.switch_of(name) for name in nodes}
        problem = refusal(params["action"], switches)
        if problem:
            raise problem
        return {name: {**params, "switch": switches[name]} for name in nodes}

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Check what the power switch needs on the node itself."""
        switch = program.get("switch", "container")
        lacking = own_disk_problems(limit=False) if program["lose_unsynced"] and switch == "container" else []
        by_its_kernel = program["action"] == "panic" or (switch == "sysrq" and program["action"] == "crash")
        return [*lacking, *([NO_TRIGGER] if by_its_kernel and not os.access(TRIGGER, os.W_OK) else [])]


FAULT = Power
