# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Disk: make a node's own disk slow, or make it fail. The node's provider applies the fault.

For containers, `module_utils/power/disk_fault.py` does this on the machine that runs them.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, ClassVar

from ..fault import NETWORK, NODE, UNIT, FailingStorage, Row, Targets
from ..fault_variant import Variant, levels
from ..mistake import Mistake
from ..values import Parameter, choice, whole
from ._provider import missing_disk, own_disk_problems, programs

NO_HAND = "not supported for this provider"
# cgroup v2 does not accept a limit of one operation per second.
IOPS = (2, 2000)
_ELSEWHERE = {"vm": NO_HAND, "baremetal": NO_HAND}


class Disk(FailingStorage):
    """A disk that is slow or fails; `program` holds `action`, and `iops` for a slow disk.

    Excuses: An exit of any unit, also by SIGBUS, and errors in the log.
    """

    title: ClassVar[str] = "Make a node's own disk slow, or make it fail"
    about: ClassVar[Sequence[str]] = (
        "Applied by the node's provider, on the machine that runs the nodes. The disk is restored at the "
        "end, even if the controller dies.",
        "Needs nodes of the container provider with their own disk (resource limit C(disk)), and root on "
        "the machine that runs them.",
    )
    on_node: ClassVar[bool] = False
    slows_node: ClassVar[bool] = True
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "action": Parameter(
            choice("slow", "fail"), "Whether the disk is slow or returns errors.", required=True, phrase="{}"
        ),
        "iops": Parameter(
            whole(*IOPS),
            "The reads per second, and the writes per second, that the disk does. Required for `slow`",
            phrase="{} operations/s",
        ),
    }
    disables: ClassVar[Collection[str]] = (NETWORK, NODE, UNIT)
    variants: ClassVar[Sequence[Variant]] = (
        Variant(
            "slow-disk", "the disk of {nodes} slowed to {iops} operations/s",
            levels("iops", 100, 50, 20, action="slow"), shortest_s=4, hidden_by=[NODE], needs=missing_disk,
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row("disk: I/O is slow", "action: slow, iops: 20, nodes: [n1]", _ELSEWHERE),
        Row("disk: I/O fails", "action: fail, nodes: [n1]", _ELSEWHERE),
    )

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[Mistake]:
        """Check that `iops` is given for a slow disk, and only then."""
        if params["action"] == "slow" and "iops" not in params:
            yield Mistake(
                "iops", "is required for slow", allowed="a whole number from {} to {}".format(*IOPS)
            )
        if params["action"] != "slow" and "iops" in params:
            yield Mistake("iops", given=f"for {params['action']}", allowed="with slow only")

    @staticmethod
    def takes_down(params: Mapping[str, Any]) -> bool:
        """Return whether the disk fails: the node then counts as down, as it cannot store anything."""
        return bool(params["action"] == "fail")

    @staticmethod
    def boots(params: Mapping[str, Any]) -> bool:
        """Return whether the disk fails: the node then reboots at the end to recover it."""
        return bool(params.get("action") == "fail")

    @staticmethod
    def node_becomes(params: Mapping[str, Any]) -> str:
        """Return the node's state for the report."""
        return "down" if params.get("action") == "fail" else "pressured"

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        return f"the disk of {nodes} {'failed' if params.get('action') == 'fail' else 'was slow'}"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each node's part of the plan; raises ValueError if its provider cannot apply it."""
        return programs(params, targets, NO_HAND)

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Check that the provider can act on this node's disk."""
        return own_disk_problems(program["action"] == "slow")


FAULT = Disk
