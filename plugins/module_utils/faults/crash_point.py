# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Crash point: kill a server at one of its file system calls, or stall or fail that call (`tracing/`)."""

from __future__ import annotations

import asyncio
import shutil
import threading
import time
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, ClassVar, Optional

from ..cluster_view import ClusterView
from ..fault import ERRORS_BESIDE_IO, PROGRAM_ERRORS, Context, Row, Targets
from ..fault_variant import ACTS, BEFORE_POWER_CUT, BEFORE_RESTART, Variant, levels
from ..linux import processes
from ..linux.files import read_all, read_json, write_json
from ..mistake import Mistake
from ..oci.planned import PROVIDED
from ..paths import UNIT_PREFIX, VOLATILE_UNDO
from ..tracing import ptrace, tracer
from ..tracing.data_files import DataFiles
from ..tracing.hits import ANY, MAX_HITS, Hit, parse_hits, parse_point_or_any
from ..tracing.points import CALLS, MOST_POINTS
from ..values import (
    Parameter,
    choice,
    closest,
    flag,
    many,
    not_among,
    parse_fault_duration,
    whole,
)
from ..values import name as parse_name
from ..words import counted, listed
from . import _action_commands as commands
from ._crash_series import Series, end_series
from ._crash_server import Server, warm_up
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
ONLY_FOR_ANY = ("during", "calls", "skip", "only")
# Seconds by which the tracer ends before the fault, so that the last evidence is complete.
EARLY_S = 0.1
# The same for a series, which has to collect its last hit.
SERIES_EARLY_S = 0.3
# Seconds for a server to exit after the point, and for systemd to notice.
EXITING_S = 2.0
# Only so many entries of evidence list the points, and the last one.
LISTING_ENTRIES = 30
_AT = "{points}, traced"
_swept = partial(Variant, shortest_s=2.5, in_sweep=ACTS)


class CrashPoint(WithHelper):
    """A tracer on this node; `program` holds the parameters, `units`, and the `files` of their data.

    Excuses: An exit of the traced units. With `fail`, also one by SIGBUS, and errors in the log.
    """

    title: ClassVar[str] = "Kill a server at one of its file system calls, or stall or fail that call"
    about: ClassVar[Sequence[str]] = (
        "Traces the services of the node's systems with ptrace until they make the call that O(point) names, "
        "also while they start. What ran before runs again at the end.",
        "C(trace) only lists the points. C(kill_before) and C(kill_after) send SIGKILL to the services. "
        "C(stall) holds the call for O(delay), and C(fail) makes it return O(error).",
        "With O(point=any), it acts at the first untried point, restarts the services, and goes on.",
    )
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "action": Parameter(choice(*HAPPENED), "What to do at the point.", required=True, phrase="{}"),
        "point": Parameter(
            parse_point_or_any,
            "The name of the point, such as `write wal/*.wal after sync`, or `any` for a series. Required "
            "except for `trace`",
            phrase='"{}"',
        ),
        "occurrence": Parameter(
            whole(1, 10**9),
            "Which of these calls to act at, counted from the start of the fault. Default: `1`",
        ),
        "delay": Parameter(
            parse_fault_duration,
            "Only for `stall` and `kill_before`: how long the call waits while other threads go on, at most "
            "until the end of the fault. Before a kill they may answer, but not change the "
            "data. Required for `stall`",
        ),
        "error": Parameter(
            choice("EIO", "ENOSPC"), "Only for `fail`: the error that the call returns. Default: `EIO`"
        ),
        "hold": Parameter(
            flag, "Keeps the killed services down until the end. Otherwise systemd may restart them.", False
        ),
        "unit": Parameter(
            many(unit),
            "The services to trace: some of the node's systems, or any on a host without a system. Default: "
            "those of the node's systems",
        ),
        "path": Parameter(
            many(absolute),
            "The folders of the data. Default: the systems' `data_paths`, or a container's whole disk",
        ),
        "during": Parameter(
            many(parse_name),
            "Only for a series: the actions that it runs, and repeats after each hit. They must have no "
            "`undo`, `stops_node` or `playbook`. One starts only while its `takes` fits before the end. "
            "Attached hosts must allow `action`.",
        ),
        "calls": Parameter(
            many(choice(*sorted(CALLS))), "Only for a series: the calls at whose points it acts. Default: all"
        ),
        "skip": Parameter(
            parse_hits,
            "Only for a series: the hits that count as tried, together with their earlier occurrences. "
            "Write each in quotes, such as `'start: sync log'`.",
        ),
        "only": Parameter(
            parse_hits,
            "Only for a series, instead of `calls` and `skip`: just these hits, each once, in the order in "
            "which they come. Without `as leader`, any role matches.",
        ),
    }
    variants: ClassVar[Sequence[Variant]] = (
        _swept(
            "point-hold", f"{{nodes}} killed after {{delay}} of waiting at {_AT}",
            [{"action": "kill_before", "delay": "100ms"}], "point-before", first_round={},
        ),
        _swept(
            "point-power", f"{{nodes}} killed and kept down after {_AT}",
            [{"action": "kill_after", "hold": True}], "point-after", in_sweep=BEFORE_POWER_CUT,
        ),
        _swept(
            "point-error", f"{{nodes}} given {{error}} at {_AT}",
            levels("error", "EIO", "ENOSPC", action="fail"), "point-before", in_sweep=BEFORE_RESTART,
            first_round={"calls": ("sync", "rename")},
        ),
        _swept("point-after", f"{{nodes}} killed after {_AT}", [{"action": "kill_after"}], "kill"),
        _swept("point-before", f"{{nodes}} killed before {_AT}", [{"action": "kill_before"}], "kill"),
        _swept(
            "point-stall", f"{{nodes}} stalled for up to {{delay}} at {_AT}",
            [{"action": "stall", "delay": "2s"}], "pause",
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row("crash point: list the points", "action: trace, nodes: [n1]"),
        Row(
            "crash point: kill at a call",
            "action: kill_before, point: 'sync testbed/member/snap/db', occurrence: 3, nodes: [n1]",
        ),
        Row(
            "crash point: stall or fail a call",
            "action: fail, error: ENOSPC, point: 'write testbed/member/wal/*-*.wal', nodes: [n1]",
        ),
        Row(
            "crash point: one point after the other",
            "action: kill_before, point: any, during: [defragment], nodes: [n1]",
        ),
    )

    def __init__(self, context: Context):
        super().__init__(context, "crash point")
        self._report = REPORTS / self.name / "report.json"
        self._tracer_has_ended = threading.Event()
        self._series: Optional[Series] = None
        self._began_s = 0.0
        self._end_s = 0.0
        self._acted_s = 0.0
        self._entries, self._unseen = 0, set[str]()

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[Mistake]:
        """Check that the parameters fit the action."""
        action = params["action"]
        for key, actions in ONLY_FOR.items():
            if params.get(key) and action not in actions:
                yield Mistake(key, given=f"for {action}", allowed=f"for {listed(actions)}")
        if action != "trace" and "point" not in params:
            yield Mistake("point", f"is required but missing for {action}; `action: trace` lists the points")
        if action == "stall" and "delay" not in params:
            yield Mistake("delay", "is required but missing for stall")
        if params.get("point") == ANY:
            yield from _problems_of_series(params)
        else:
            yield from (
                Mistake(key, given="without `point: any`", allowed="only with it")
                for key in ONLY_FOR_ANY
                if key in params
            )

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
        if params.get("point") == ANY:
            point = " one call" if params.get("hold") else " a series of calls"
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
                **(
                    _series(targets.cluster, node, params.get("during", ()))
                    if params.get("point") == ANY
                    else {}
                ),
            }
            for node in targets.chosen
        }

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Check that the units exist, and can be traced."""
        if reason := ptrace.obstacle() or _other_tracer(program["units"]):
            return [f"tracing is impossible, as {reason}"]
        return ProcessFault.capable(program)

    def prepare(self) -> None:
        """Load the clients that a series asks about its server."""
        warm_up(self.program.get("systems", ()))

    def apply(self) -> None:
        """Start the tracer, and wait until it is attached; raises RuntimeError."""
        self._began_s, undo = time.monotonic(), self.undo()
        late_s = min(max(time.time() - self.context.start_wall_ns / 1e9, 0.0), self.for_s / 4)
        self._end_s = self._began_s + self.for_s - late_s
        self._report.parent.mkdir(parents=True)
        write_json(self._report.with_name("undo.json"), undo)
        program = {**self.program, "units": list(undo["units"])}  # without aliases
        if program.get("point") == ANY:
            self._begin_series(program, self._end_s - SERIES_EARLY_S)
            return
        self.mark(tracer.start(program, self._report, self.for_s - late_s - EARLY_S, self._tracer_has_ended))
        while not self._report.exists() and self._is_tracing():
            time.sleep(0.005)
        if error := (read_json(self._report) or {}).get("error"):
            raise RuntimeError(f"tracing is impossible, as {error}")

    def _begin_series(self, program: dict[str, Any], end_s: float) -> None:
        self.mark()
        self._series = Series(
            program, Server(self.undo(), program["systems"]), self._report, end_s, self.mark
        )
        self._series.begin()
        if self._series.error:
            raise RuntimeError(f"tracing is impossible, as {self._series.error}")

    def _is_tracing(self) -> bool:
        return not self._tracer_has_ended.is_set()

    def observe(self) -> None:
        """Once the units are to stay down, keep other faults from starting them."""
        if self.program["hold"] and not self.undo()["hold"] and "call" in (read_json(self._report) or {}):
            self.undo()["hold"] = True
            self.mark()

    def evidence(self) -> dict[str, Any]:
        """Return the tracer's report."""
        if self._series:
            return self._evidence_of_series(self._series)
        is_tracing, report = self._is_tracing(), read_json(self._report) or {}
        if not (report.pop("ended", False) or is_tracing) or "error" in report:
            return {"present": False, "effective": False, "reason": report.get("error", tracer.DIED)}
        points = report.pop("points")
        if call := report.pop("call", None):
            self._acted_s = self._began_s + call["after_s"] + call["held_ms"] / 1000
            return {"present": not self._is_back_despite_hold(), "effective": True, **call, **report}
        if self._is_listing_due():
            report["points"] = points
        if note := self._note(points):
            report["note"] = note
        if "point" in self.program:
            report["missed"] = _not_reached(self.program, report["occurred"], points)
        return {"present": True, "effective": "missed" not in report, **report}

    def _evidence_of_series(self, series: Series) -> dict[str, Any]:
        if series.error:
            return {"present": False, "effective": False, "reason": series.error}
        lists = series.evidence()
        self._acted_s = series.acted_s
        figures: dict[str, Any] = {"occurred": len(lists["hits"])}
        if self._is_listing_due() or self.program["hold"]:  # a power cut may make any entry the last
            figures.update(lists)
        if note := self._note({}):
            figures["note"] = note
        if lists["pending"]:
            figures["missed"] = f"the point {lists['pending'][0]!r} was not reached"
        elif not lists["hits"]:
            figures["missed"] = "no untried point was reached"
        is_present = self.marker.exists() and not (lists["hits"] and self._is_back_despite_hold())
        return {"present": is_present, "effective": "missed" not in figures, **figures}

    def _is_back_despite_hold(self) -> bool:
        is_settled = self.program["hold"] and time.monotonic() > self._acted_s + EXITING_S
        return bool(is_settled and processes.of_units(self.undo()["units"]))

    def _is_listing_due(self) -> bool:
        """Count an entry of evidence, and return whether it lists the points."""
        self._entries += 1
        return self._entries <= LISTING_ENTRIES or time.monotonic() > self._end_s - 1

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
        end_series(REPORTS / undo["name"])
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
            await asyncio.to_thread(self.revert, self.undo())
        return await super().recovered()


def _problems_of_series(params: Mapping[str, Any]) -> Iterable[Mistake]:
    if "occurrence" in params:
        yield Mistake("occurrence", given="for `point: any`", allowed="for a named point")
    only = params.get("only", ())
    for key in ("skip", "calls"):
        if only and key in params:
            yield Mistake(key, given="together with only", allowed="one of them")
    if len(only) > (1 if params.get("hold") else MAX_HITS):
        yield Mistake("only", given=f"{len(only)} points", allowed=f"at most {MAX_HITS}, or one with hold")
    for action in sorted({Hit.parse(text).action for text in only} - {"", *params.get("during", ())}):
        yield Mistake(
            "only", given=f"a point of the action {action}", allowed="those of the actions in `during`"
        )


def _series(cluster: ClusterView, node: str, during: Sequence[str]) -> dict[str, Any]:
    """Return what a node needs to know for `point: any`; raises ValueError."""
    systems = list(cluster.systems.get(node, ()))
    repeatable = {
        name: {
            "command": commands.planned(declared, system, node, cluster)["command"],
            "takes_s": declared["takes"],
        }
        for system in systems
        for name, declared in cluster.actions.get(system, {}).items()
        if is_repeatable(declared) and node in declared.get("nodes", [node])
    }
    for name in during:
        if name not in repeatable:
            raise not_among(
                "during", name, repeatable, f", the actions on {node} without undo, stops_node or playbook"
            )
    has_roles = any(
        "leader" in cluster.states.get(system, ()) and len(cluster.endpoints(system)) > 1
        for system in systems
    )
    return {
        "systems": systems,
        "has_roles": has_roles,
        "commands": {name: repeatable[name] for name in during},
    }


def is_repeatable(declared: Mapping[str, Any]) -> bool:
    """Return whether an action of `system.yml` can run again and again, with nothing to revert."""
    return not any(declared.get(key) for key in ("playbook", "undo", "stops_node"))


def _units(cluster: ClusterView, node: str, given: Optional[list[str]]) -> list[str]:
    own = cluster.units_on(node)
    cluster.require_units(node, given or ())
    if not (given or own):
        raise Mistake("unit", f"is required but missing, as no system with units runs on {node}")
    for name in (name for name in given or () if own and name not in map(unit, own)):
        raise Mistake("unit", given=repr(name), allowed=f"{', '.join(own)}, the systems' units on {node}")
    return given or own


def _files(cluster: ClusterView, node: str, given: Optional[list[str]]) -> dict[str, Any]:
    if container := cluster.containers.get(node):
        for path in given or ():
            container.on_node("path", path)
        return {"paths": given or ["/"], "ignored": [*PROVIDED, *container.in_memory], "in_container": True}
    if not (paths := given or cluster.data_paths_on(node)):
        raise Mistake("path", f"is required but missing, as no system on {node} has data_paths")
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
