# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pressure: use up a resource of the node, or of one of its units, up to its limit.

Pressure on the node comes from a child of the agent, which dies with the agent. For a unit, the limits are
lowered and restored. The undo record is in /run while the fault is active. A reboot removes everything.
"""

from __future__ import annotations

import asyncio
import re
import time
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, ClassVar, Optional

from ..fault import UNIT, Context, Fault, Row, Targets
from ..fault_variant import Cell, Variant, levels
from ..linux import service_units
from ..mistake import Mistake
from ..values import Parameter, choice, many, parse_bandwidth, percentage, text, whole
from . import _load, _press, _press_descriptors, _press_oom
from ._press_unit import ACTIVE
from ._process_words import unit

PRESSES: Mapping[str, type[_press.Press]] = {
    "memory": _press.MemoryPress,
    "cpu": _press.CpuPress,
    "io": _press.IoPress,
    "pids": _press.PidsPress,
    "descriptors": _press_descriptors.DescriptorPress,
    "oom": _press_oom.OomPress,
}
# Parameters of each resource, with their defaults.
OWN_PARAMETERS: Mapping[str, Mapping[str, Any]] = {
    "memory": {"target": None},
    "cpu": {"target": 100.0, "workers": None},
    "io": {"target": 100.0, "workers": None, "rate": 32 * 2**20, "path": None},
    "pids": {"left": 16},
    "descriptors": {"target": 100.0, "unit": None},
    "oom": {"unit": None},
}
# Above this percentage, the kernel would kill the process that holds the memory again and again.
MOST_MEMORY = 98.0
DEFAULT_PATH = "/var/lib"
# Seconds after the planned end: when the load program ends by itself, and until when a unit must run again.
LEASE_MARGIN_S, RECOVERY_S = 1.0, 15.0


def fault_name(run: str, fault: str) -> str:
    """Return the name of a fault for its record, and for the environment of its processes."""
    return re.sub(r"[^A-Za-z0-9._-]", "_", f"{run}.{fault}")


SHORT_OF = {
    "oom": "memory", "io": "disk bandwidth", "pids": "tasks", "descriptors": "file descriptors",
    "cpu": "processor time",
}  # fmt: skip


class Pressure(Fault):
    """One resource under pressure; `program` holds `resource` and the values of its `OWN_PARAMETERS`.

    Excuses: With `memory`, `oom` or `io`, an exit of any unit. Except with `cpu`, errors in the log.
    """

    title: ClassVar[str] = "Use up a resource of a node, or of one of its services"
    about: ClassVar[Sequence[str]] = (
        "Uses memory, processors, a disk or tasks up to a share of the node's own limit, or makes the kernel "
        "deny a service more files, or kill it for lack of memory.",
        "Refused in a container without its own limit, as it would harm the host.",
        "C(memory) is used up to O(target) percent of the node's limit and held there, whatever other "
        "processes do.",
        "C(cpu) is loaded to O(target) percent of the node's limit; this needs stress-ng on the node.",
        "C(io) keeps the disk of O(path) busy with small synced writes.",
        "C(pids) uses up tasks until only O(left) more can start.",
        "C(descriptors) lowers the open-file limit of O(unit)'s processes to the number they have open.",
        "C(oom) makes the kernel kill the main process of O(unit).",
    )
    node_state: ClassVar[str] = "pressured"
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "resource": Parameter(choice(*PRESSES), "What to use up.", required=True, phrase="{}"),
        "target": Parameter(
            percentage,
            "How much to use: of the node's own limit for `memory` (at most 98) and `cpu`, of the disk's "
            "time for `io`, or of the open-file limit for `descriptors`. Default: `100`; required for "
            "`memory`",
        ),
        "workers": Parameter(
            whole(1, 256),
            "Only for `cpu` and `io`: the number of processes. Default: one per processor of the limit for "
            "`cpu`, one for `io`",
        ),
        "rate": Parameter(
            parse_bandwidth,
            "Only for `io`: the most that all workers together write. Default: `32M`",
            phrase="rate {}/s",
        ),
        "path": Parameter(
            text(r"/[^\0\n]*", "an absolute path on the node"),
            "Only for `io`: a folder on the disk to load. Default: the data folder of the node's system, or "
            "else `/var/lib`",
        ),
        "left": Parameter(
            whole(4, 4194304),
            "Only for `pids`: how many processes and threads can still start. Default: `16`",
            phrase="{} tasks left",
        ),
        "unit": Parameter(
            many(unit),
            "Only for `descriptors` and `oom`: the service to hit, or for `oom` several. Default: the first "
            "one of the node's system",
        ),
    }
    probe_needs: ClassVar[str] = UNIT
    disables: ClassVar[Collection[str]] = (UNIT,)
    slows_node: ClassVar[bool] = True
    variants: ClassVar[Sequence[Variant]] = (
        Variant(
            "cpu", "{target} % of the CPU time of {nodes} used", levels("target", 50, 100, resource="cpu"),
            shortest_s=4, hidden_by=[UNIT],
        ),
        Variant(
            "memory", "{target} % of the memory of {nodes} used", levels("target", 80, 95, resource="memory"),
            shortest_s=4, hidden_by=[UNIT],
        ),
    )  # fmt: skip
    cells: ClassVar[Sequence[Cell]] = (
        Cell(
            "oom-killed", "{nodes} killed for lack of memory", [{"resource": "oom"}], shortest_s=4,
            hidden_by=[UNIT], is_promised=True, title="OOM kill", place=5, hits_unit=True,
            meaning="the kernel kills it for lack of memory",
        ),
        Cell(
            "no-memory", "95 % of the memory of {nodes} used", [{"resource": "memory", "target": 95}],
            shortest_s=4, hidden_by=[UNIT], title="no memory", place=13,
            meaning="another process takes nearly all memory of the host",
        ),
        Cell(
            "no-cpu", "all CPU time of {nodes} used", [{"resource": "cpu"}], shortest_s=4, hidden_by=[UNIT],
            title="no CPU", place=14,
            meaning="other processes keep all processors of the host busy",
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row("pressure: memory to a percentage", "resource: memory, target: 90"),
        Row("pressure: CPU", "resource: cpu, target: 80"),
        Row("pressure: disk I/O", "resource: io, rate: 32M"),
        Row("pressure: pids", "resource: pids, left: 16"),
        Row("pressure: file descriptors of a service", "resource: descriptors, unit: etcd.service"),
        Row("pressure: OOM kill of a service", "resource: oom, unit: etcd.service, nodes: [n1]"),
    )

    def __init__(self, context: Context):
        super().__init__(context)
        self.name = fault_name(context.run, context.fault_id)
        left_s = context.end_wall_ns / 1e9 - time.time() + LEASE_MARGIN_S
        self.resource: str = self.program["resource"]
        self.press = PRESSES[self.resource](self.name, self.program, max(left_s, LEASE_MARGIN_S))
        self._undo: Optional[dict[str, Any]] = None

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[Mistake]:
        """Check that the parameters belong to the resource, and that memory has a target."""
        resource = params["resource"]
        for key in params:
            if key != "resource" and key not in OWN_PARAMETERS[resource]:
                owners = ", ".join(name for name, own in OWN_PARAMETERS.items() if key in own)
                yield Mistake(key, given=f"for {resource}", allowed=f"for {owners}")
        if resource == "descriptors" and len(params.get("unit", ())) > 1:
            yield Mistake("unit", given="several for descriptors", allowed="one")
        if resource == "memory" and not params.get("target", 101) <= MOST_MEMORY:
            allowed = (
                f"a percentage up to {MOST_MEMORY:g} for memory (for a kill by the kernel, use resource: oom)"
            )
            if "target" in params:
                yield Mistake("target", given=f"{params['target']:g}", allowed=allowed)
            else:
                yield Mistake("target", "is required but missing", allowed=allowed)

    @staticmethod
    def excuses_log_errors(params: Mapping[str, Any]) -> bool:
        """Return True unless processor time runs short: memory, tasks and files may be denied."""
        return bool(params["resource"] != "cpu")

    @staticmethod
    def excuses_exit(program: Mapping[str, Any], unit: str) -> bool:
        """Return whether memory or the disk runs short."""
        return program["resource"] in ("memory", "oom", "io")

    @staticmethod
    def takes_down(params: Mapping[str, Any]) -> bool:
        """Return whether a service is killed; other kinds of pressure do not end it for certain."""
        return bool(params["resource"] == "oom")

    @staticmethod
    def acts_throughout(params: Mapping[str, Any]) -> bool:
        """Return whether the resource stays short; after an OOM kill, the memory is free again."""
        return not Pressure.crashes(params)

    @staticmethod
    def crashes(params: Mapping[str, Any]) -> bool:
        """Return whether a service is killed."""
        return bool(params["resource"] == "oom")

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        return f"{nodes} ran short of {SHORT_OF.get(str(params.get('resource')), params.get('resource'))}"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each node's part of the plan; raises ValueError if it needs a unit and the node has none."""
        cluster, programs = targets.cluster, {}
        resource = params["resource"]
        given = {key: params.get(key, default) for key, default in OWN_PARAMETERS[resource].items()}
        for name in targets.chosen:
            units, own = cluster.units_on(name), dict(given)
            if "unit" in own and own["unit"] is None:
                if not units:
                    raise Mistake(
                        "unit", given=f"none, and no system with units runs on {name}", allowed="a unit"
                    )
                own["unit"] = units[:1]
            if chosen := own.pop("unit", None):
                cluster.require_units(name, chosen)
                own.update({"unit": chosen[0]} if len(chosen) == 1 else {"units": list(chosen)})
            if "path" in own:
                own["path"] = cluster.disk_path(name, own["path"]) or DEFAULT_PATH
            programs[name] = {"resource": resource, **{k: v for k, v in own.items() if v is not None}}
        return programs

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Return why this node cannot put the resource under pressure, empty if it can."""
        return PRESSES[program["resource"]].capable(program)

    @property
    def evidence_kind(self) -> str:
        """Return the kind of evidence, which depends on the resource."""
        return self.press.evidence_kind

    def undo(self) -> dict[str, Any]:
        """Return the undo record with the state before the fault, which only the first call reads."""
        if self._undo is None:
            self._undo = {
                "trace": f"pressure on {self.resource} ({self.name})",
                "name": self.name,
                "resource": self.resource,
                **self.press.before(),
            }
        return self._undo

    def apply(self) -> None:
        """Start the pressure; raises RuntimeError if it cannot."""
        ACTIVE.add(self.name, self.undo())
        self.press.apply()

    def observe(self) -> None:
        """Take one sample, and restart the load if the kernel has killed it."""
        self.press.observe()

    def evidence(self) -> dict[str, Any]:
        """Return what was measured of the resource."""
        return {"resource": self.resource, **self.press.evidence()}

    @staticmethod
    def revert(undo: dict[str, Any]) -> None:
        """Stop the load and restore the limits; raises RuntimeError if it cannot."""
        PRESSES[undo["resource"]].revert(undo)
        ACTIVE.remove(undo["name"])

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return every active record, and one for load processes without a record."""
        active = ACTIVE.records()
        names = {undo["name"] for undo in active}
        stray = sorted(set(_load.marked().values()) - names)
        return active + [
            {"trace": f"pressure by processes ({name})", "name": name, "resource": "cpu"} for name in stray
        ]

    def traces(self) -> list[str]:
        """Return what is left of this fault: its record, or its processes."""
        return [undo["trace"] for undo in self.leftovers() if undo["name"] == self.name]

    async def recovered(self) -> bool:
        """Whether the units that the kernel killed run again."""
        undo = self.undo()
        units = [victim["unit"] for victim in (undo, *undo.get("further", ())) if victim.get("was_wanted")]
        deadline_s = time.monotonic() + RECOVERY_S
        while time.monotonic() < deadline_s:
            states = await asyncio.to_thread(service_units.show, units)
            if all(state.up for state in states):
                return True
            await asyncio.sleep(0.1)
        return False


FAULT = Pressure
