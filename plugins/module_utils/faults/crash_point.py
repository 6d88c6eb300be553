# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Crash point: kill a server at one of its file system calls, or stall or fail that call (`tracing/`)."""

from __future__ import annotations

import asyncio
import shutil
import time
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, ClassVar, Optional

from ..fault import ERRORS_BESIDE_IO, PROGRAM_ERRORS, ClusterView, Context, Row, Targets
from ..fault_variant import ACTS, BEFORE_POWER_CUT, LISTS, Variant, levels
from ..linux import processes
from ..linux.files import read_all, read_json, write_json
from ..oci.planned import PROVIDED
from ..paths import UNIT_PREFIX, VOLATILE_UNDO
from ..tracing import ptrace, tracer
from ..tracing.data_files import DataFiles
from ..tracing.points import MOST_POINTS, parse_point
from ..values import Parameter, choice, closest, flag, many, parse_fault_duration, whole
from ..words import counted, listed
from ._process_words import unit
from ._with_helper import WithHelper, end_helper
from .process import ProcessFault
from .storage import absolute

REPORTS = VOLATILE_UNDO.with_name("crash_point")
HAPPENED = {
    "kill_before": "killed before",
    "kill_after": "killed after",
    "stall": "stalled at",
    "fail": "given an error at",
    "trace": "traced",
}
KILLS = ("kill_before", "kill_after")
# Parameters that only some actions have.
ONLY_FOR = {
    "point": (*KILLS, "stall", "fail"),
    "occurrence": (*KILLS, "stall", "fail"),
    "delay": ("kill_before", "stall"),
    "error": ("fail",),
    "hold": KILLS,
}
# Seconds by which the tracer ends before the fault, so that the last evidence is complete.
EARLY_S = 0.1
# Seconds for a server to exit after the point, and for systemd to notice.
EXITING_S = 2.0
# Only so many entries of evidence list the points, and the last one.
LISTING_ENTRIES = 30
_AT = '"{point}" (occurrence {occurrence}), traced'
_swept = partial(Variant, shortest_s=2.5, in_sweep=ACTS)


class CrashPoint(WithHelper):
    """A tracer on this node; `program` holds the parameters, `units`, and the `files` of their data."""

    title: ClassVar[str] = "Kill a server at one of its file system calls, or stall or fail that call"
    about: ClassVar[Sequence[str]] = (
        "Traces the services of the node's systems with ptrace until they make the call that O(point) names, "
        "also while they start. What ran before runs again at the end.",
        "C(trace) only lists the points. C(kill_before) and C(kill_after) send SIGKILL to the services. "
        "C(stall) holds the call for O(delay), and C(fail) makes it return O(error).",
    )
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "action": Parameter(choice(*HAPPENED), "what to do at the point", required=True, phrase="{}"),
        "point": Parameter(parse_point, "the call, such as 'write wal/*.wal after sync'", phrase='"{}"'),
        "occurrence": Parameter(whole(1, 10**9), "which of these calls since the start; 1 by default"),
        "delay": Parameter(parse_fault_duration, "stall, kill_before: how long the call is held first"),
        "error": Parameter(choice("EIO", "ENOSPC"), "fail: the call's error; EIO by default"),
        "hold": Parameter(flag, "keep the killed services down until the end", False),
        "unit": Parameter(many(unit), "systemd services; by default those of the node's systems"),
        "path": Parameter(many(absolute), "folders of the data; by default the systems' data_paths"),
    }
    variants: ClassVar[Sequence[Variant]] = (
        _swept("point-trace", "{nodes} traced", [{"action": "trace"}], in_sweep=LISTS),
        _swept(
            "point-hold", f"{{nodes}} killed after {{delay}} of waiting at {_AT}",
            [{"action": "kill_before", "delay": "100ms"}], "point-before",
        ),
        _swept(
            "point-power", f"{{nodes}} killed and kept down after {_AT}",
            [{"action": "kill_after", "hold": True}], "point-after", in_sweep=BEFORE_POWER_CUT,
        ),
        _swept(
            "point-error", f"{{nodes}} given {{error}} at {_AT}",
            levels("error", "EIO", "ENOSPC", action="fail"), "point-before",
        ),
        _swept("point-after", f"{{nodes}} killed after {_AT}", [{"action": "kill_after"}], "kill"),
        _swept("point-before", f"{{nodes}} killed before {_AT}", [{"action": "kill_before"}], "kill"),
        _swept(
            "point-stall", f"{{nodes}} stalled for up to {{delay}} at {_AT}",
            [{"action": "stall", "delay": "2s"}], "pause",
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row(
            "crash point: list the points",
            "action: trace, nodes: [n1]",
            "ptrace, attached only during the fault",
            "each point, with its count",
        ),
        Row(
            "crash point: kill at a call",
            "action: kill_before, point: 'sync testbed/member/snap/db', occurrence: 3, nodes: [n1]",
            "SIGKILL while the tracer holds the call",
            "the file, the time, the processes killed",
        ),
        Row(
            "crash point: stall or fail a call",
            "action: fail, error: ENOSPC, point: 'write testbed/member/wal/*-*.wal', nodes: [n1]",
            "the tracer holds the call, or replaces it with an error",
            "the file, the time, for how long it was held",
        ),
    )

    def __init__(self, context: Context):
        super().__init__(context, "crash point")
        self._report = REPORTS / self.name / "report.json"
        self._tracer: Optional[processes.Process] = None
        self._began_s = self._acted_s = 0.0
        self._entries, self._unseen = 0, set[str]()

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[str]:
        """Check that the parameters fit the action."""
        action = params["action"]
        for key, actions in ONLY_FOR.items():
            if params.get(key) and action not in actions:
                yield f"{key}: given for {action}; allowed: for {listed(actions)}"
        if action != "trace" and "point" not in params:
            yield f"point: is required but missing for {action}; `action: trace` lists the points"
        if action == "stall" and "delay" not in params:
            yield "delay: is required but missing for stall"

    @staticmethod
    def takes_down(params: Mapping[str, Any]) -> bool:
        """Return whether the server is killed, or may give up."""
        return params["action"] in (*KILLS, "fail")

    @staticmethod
    def excuses_exit(program: Mapping[str, Any], unit: str) -> bool:
        """Return whether the unit is traced: a slow tracer alone may set off a server's watchdog."""
        return unit in program["units"]

    @staticmethod
    def inexcusable_signals(program: Mapping[str, Any]) -> Collection[str]:
        """Return the signals of a program's own errors."""
        return ERRORS_BESIDE_IO if program["action"] == "fail" else PROGRAM_ERRORS

    @staticmethod
    def disturbs(params: Mapping[str, Any]) -> bool:
        """Return whether the tracer does more than to list the points."""
        return bool(params["action"] != "trace")

    @staticmethod
    def excuses_log_errors(params: Mapping[str, Any]) -> bool:
        """Return whether a call fails."""
        return bool(params["action"] == "fail")

    @staticmethod
    def node_becomes(params: Mapping[str, Any]) -> str:
        """Return the node's state for the report."""
        return "down" if params.get("action") in KILLS else "impaired"

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        point = f' "{params["point"]}"' if "point" in params else ""
        return f"the system on {nodes} was {HAPPENED[params['action']]}{point}"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each node's part of the plan; raises ValueError."""
        own = {"error": "EIO"} if params["action"] == "fail" else {}
        own |= {key: value for key, value in params.items() if key not in ("unit", "path")}
        return {
            node: {
                **own,
                "units": _units(targets.cluster, node, params.get("unit")),
                "files": _files(targets.cluster, node, params.get("path")),
            }
            for node in targets.chosen
        }

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Check that the units exist, and can be traced."""
        if reason := ptrace.obstacle() or _other_tracer(program["units"]):
            return [f"tracing is impossible, as {reason}"]
        return ProcessFault.capable(program)

    def apply(self) -> None:
        """Start the tracer, and wait until it is attached; raises RuntimeError."""
        self._began_s, undo = time.monotonic(), self.undo()
        late_s = min(max(time.time() - self.context.start_wall_ns / 1e9, 0.0), self.for_s / 4)
        self._report.parent.mkdir(parents=True)
        write_json(self._report.with_name("undo.json"), undo)
        program = {**self.program, "units": list(undo["units"])}  # without aliases
        self.mark(pid := tracer.start(program, self._report, self.for_s - late_s - EARLY_S))
        self._tracer = processes.read_process(pid)
        while not self._report.exists() and self._is_tracing():
            time.sleep(0.005)
        if error := (read_json(self._report) or {}).get("error"):
            raise RuntimeError(f"tracing is impossible, as {error}")

    def _is_tracing(self) -> bool:
        return self._tracer is not None and processes.lives(self._tracer)

    def observe(self) -> None:
        """Once the units are to stay down, keep other faults from starting them."""
        if self.program["hold"] and not self.undo()["hold"] and "call" in (read_json(self._report) or {}):
            self.undo()["hold"] = True
            self.mark()

    def evidence(self) -> dict[str, Any]:
        """Return the tracer's report."""
        is_tracing, report = self._is_tracing(), read_json(self._report) or {}
        if not (report.pop("ended", False) or is_tracing) or "error" in report:
            died = f"the tracer was killed, or got no CPU time for {tracer.WATCHDOG_S:g} s"
            return {"present": False, "effective": False, "reason": report.get("error", died)}
        points = report.pop("points")
        if call := report.pop("call", None):
            self._acted_s = self._began_s + call["after_s"] + call["held_ms"] / 1000
            is_settled = self.program["hold"] and time.monotonic() > self._acted_s + EXITING_S
            is_back = is_settled and processes.of_units(self.undo()["units"])
            return {"present": not is_back, "effective": True, **call, **report}
        self._entries += 1
        if self._entries <= LISTING_ENTRIES or time.monotonic() > self._began_s + self.for_s - 1:
            report["points"] = points
        if note := self._note(points):
            report["note"] = note
        if "point" in self.program:
            report["missed"] = _not_reached(self.program, report["occurred"], points)
        return {"present": True, "effective": "missed" not in report, **report}

    def _note(self, points: Mapping[str, int]) -> str:
        """Return what the list of points lacks."""
        files = DataFiles(**self.program["files"])
        for process in processes.of_units(self.undo()["units"]):
            self._unseen.update(files.unseen_writes(process.pid))
        gaps = [f"writes through {listed(sorted(self._unseen)[:5])} are not seen"] * bool(self._unseen)
        return "; ".join(gaps + [f"only {MOST_POINTS} points are listed"] * (len(points) >= MOST_POINTS))

    @staticmethod
    def revert(undo: dict[str, Any]) -> None:
        """End the tracer, and start the units that ran before."""
        end_helper(undo["name"])
        ProcessFault.revert(undo)
        shutil.rmtree(REPORTS / undo["name"], ignore_errors=True)

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return the undo record of every tracer."""
        return read_all(REPORTS, "*/undo.json")

    async def recovered(self) -> bool:
        """Whether the units run again, including one that was still exiting at the end."""
        if (left_s := self._acted_s + EXITING_S - time.monotonic()) > 0:
            await asyncio.sleep(left_s)
            await asyncio.get_running_loop().run_in_executor(None, self.revert, self.undo())
        return await super().recovered()


def _units(cluster: ClusterView, node: str, given: Optional[list[str]]) -> list[str]:
    own = cluster.units_on(node)
    cluster.require_units(node, given or ())
    if not (given or own):
        raise ValueError(f"unit: is required but missing, as no system with units runs on {node}")
    for name in (name for name in given or () if own and name not in map(unit, own)):
        raise ValueError(f"unit: given {name!r}; allowed: {', '.join(own)}, the systems' units on {node}")
    return given or own


def _files(cluster: ClusterView, node: str, given: Optional[list[str]]) -> dict[str, Any]:
    if container := cluster.containers.get(node):
        for path in given or ():
            container.on_node("path", path)
        return {"paths": given or ["/"], "ignored": [*PROVIDED, *container.in_memory], "in_container": True}
    if not (paths := given or cluster.data_paths_on(node)):
        raise ValueError(f"path: is required but missing, as no system on {node} has data_paths")
    return {"paths": [str(Path(each)) for each in paths]}


def _other_tracer(units: Sequence[str]) -> str:
    for process in processes.of_units(units):
        other = processes.read_process(ptrace.tracer_of(process.pid))
        if other and other.unit and not other.unit.startswith(UNIT_PREFIX):  # one that exits has no unit
            return f"{other.name} traces {process.name} already"
    return ""


def _not_reached(program: Mapping[str, Any], occurred: int, points: Iterable[str]) -> str:
    if not occurred:
        return f"the point was not reached{closest(program['point'], points)}"
    if occurred < program.get("occurrence", 1):
        return f"the point was reached only {counted(occurred, 'time')}"
    return "the call at the point did not end"


FAULT = CrashPoint
