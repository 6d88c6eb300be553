# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Process: kill, terminate, stop, pause or restart the processes of a unit, or those that match a pattern.

Every active fault has a marker in /run, which holds its undo record. While the marker exists, a thread of the
agent repeats what must go on until the end: stopping new processes, or killing again. A unit that must stay
down has a drop-in in /run that prevents its start while the marker exists. A reboot removes both.
"""

from __future__ import annotations

import asyncio
import signal
import threading
import time
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import partial
from typing import Any, Callable, ClassVar, Optional

from ..fault import UNIT, Context, Fault, Row, Targets
from ..fault_variant import CRASHES, FAILOVER, OFTEN, PAUSES, RESTART, Cell, Variant
from ..linux import engine_containers, hosted_units, processes, service_units, unit_exits
from ..linux.managed_units import managed_units
from ..linux.processes import Process
from ..linux.supervisor_config import is_program
from ..mistake import Mistake
from ..oci import inside
from ..oci.installed import UNIT as CONTAINER_UNIT
from ..services import short_name
from ..values import Parameter, choice, flag, many, not_allowed
from ..words import listed
from . import _containers, _paused, _process_units, _start_ban
from ._process_effect import PAUSE_LOOK_S, Effect, own_unit
from ._process_hits import Hits
from ._process_markers import ACTIVE, Keeper, held, marker_name
from ._process_words import interval, pattern, program_name, unit

HAPPENED = {
    "kill": "killed",
    "terminate": "terminated",
    "stop": "stopped",
    "pause": "paused",
    "restart": "restarted",
    "crash_loop": "killed again and again",
}
# Parameters that only some actions have.
ONLY_FOR = {"hold": ("kill", "terminate"), "interval": ("crash_loop",)}
# The actions that leave it to systemd how the processes end.
BY_SYSTEMD = ("stop", "restart")
DEFAULT_INTERVAL_S = 1.0
# A shorter hold only stops its units: systemd is slow to load a drop-in, above all in a busy search.
SHORTEST_BAN_S = 1.0
SHORTEST_BAN_IN_EPISODE_S = 5.0
# Seconds after the end within which every unit that ran before must run again.
RECOVERY_S = 15.0
# The most seconds for which a unit that is still stopping postpones that. By default, systemd waits 90 s.
LONGEST_STOP_S = 95.0
# Seconds between two looks at units that should run again: usually, and while one is still stopping.
RECOVERY_LOOK_S = 0.1
STOPPING_LOOK_S = 0.5
# A unit that still waits for its restart so long after a heal has not been hurried by that.
UNAIDED_S = 1.0


class ProcessFault(Fault):
    """What is done to processes of this node.

    `program` holds `action`, `units` or `pattern`, and `hold`, `interval_s` or `program` if it has them.

    Excuses: An exit of the units that it is aimed at; with a `pattern`, of any unit.
    """

    title: ClassVar[str] = "Kill, terminate, stop, pause, restart or repeatedly crash processes of a node"
    about: ClassVar[Sequence[str]] = (
        "Acts on the processes of services, or on those whose command line matches a pattern. By default it "
        "acts on the services of the node's systems.",
        "A container of Docker or Podman is hit with the service that waits for it. Any other is a service "
        "of its own, such as C(shop-api.docker). So is a program under supervisor, such as "
        "C(worker.supervisor), and the service of a user who lingers, such as C(web.app.user).",
        "What ran before runs again at the end, except processes found by O(pattern) that belong to no "
        "service. PID 1, ssh, dbus, and the services of systemd and the testbed are never touched.",
        "C(kill) sends SIGKILL and C(terminate) SIGTERM, once, at the start. The service's own supervision "
        "may restart it, unless O(hold=true).",
        "C(stop) is C(systemctl stop), and keeps the service down until the end.",
        "C(pause) stops all processes with SIGSTOP until the end, including new ones.",
        "C(restart) is C(systemctl restart). C(crash_loop) sends SIGKILL at every O(interval) until the end.",
    )
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "action": Parameter(choice(*HAPPENED), "What to do to the processes.", required=True, phrase="{}"),
        "unit": Parameter(
            many(unit),
            "The services to hit. With tiers, one that only other nodes have is an error. Default: those of "
            "the node's systems",
        ),
        "pattern": Parameter(
            pattern,
            "Instead of `unit`: hits the processes whose command lines match. Not with `stop`, `restart` or "
            "`hold`.",
            phrase="{}",
        ),
        "program": Parameter(
            program_name,
            "Hits only those processes of the units that have this name, such as a server under its manager. "
            "Not with `pattern`, `stop`, `restart` or `hold`.",
            phrase="only {}",
        ),
        "hold": Parameter(
            flag, "Only for `kill` and `terminate`: keeps the service down until the end.", False
        ),
        "interval": Parameter(interval, "Only for `crash_loop`: the time between two kills. Default: `1s`"),
    }
    back_at_once: ClassVar[bool] = True
    lasts_until_reverted: ClassVar[bool] = True
    probe_needs: ClassVar[str] = UNIT
    disables: ClassVar[Collection[str]] = (UNIT,)
    variants: ClassVar[Sequence[Variant]] = (
        Variant(
            "pause", "{nodes} paused", [{"action": "pause"}], chance=OFTEN, hidden_by=[UNIT],
            measures=FAILOVER, is_promised=True,
        ),
        *Variant(
            "kill", "{nodes} killed", [{"action": "kill", "hold": True}], "pause", OFTEN, hidden_by=[UNIT],
            measures=RESTART, is_promised=True,
        ).with_outages(),
        Variant(
            "terminate", "{nodes} terminated", [{"action": "terminate", "hold": True}], "pause", shortest_s=2,
            hidden_by=[UNIT], is_promised=True,
        ),
    )  # fmt: skip
    cells: ClassVar[Sequence[Cell]] = (
        Cell(
            "crashed", "{nodes} crashed", [{"action": "kill"}], hidden_by=[UNIT], is_promised=True,
            title="crashed", place=1, hits_unit=True, is_mild=True, is_needed=True, part=[CRASHES],
            meaning="its processes get SIGKILL, and may be restarted",
        ),
        Cell(
            "stopped", "{nodes} stopped", [{"action": "stop"}], shortest_s=2, hidden_by=[UNIT],
            is_promised=True, title="stopped", place=2, hits_unit=True, is_mild=True,
            meaning="it gets `systemctl stop`, and is kept down",
        ),
        Cell(
            "paused", "{nodes} paused", [{"action": "pause"}], hidden_by=[UNIT], is_promised=True,
            title="paused", place=3, hits_unit=True, is_mild=True, is_needed=True, part=[PAUSES],
            meaning="its processes hang: they exist, but do nothing",
        ),
        Cell(
            "restarted", "{nodes} restarted", [{"action": "restart"}], shortest_s=2, hidden_by=[UNIT],
            is_promised=True, title="restarted", place=4, hits_unit=True,
            meaning="it gets `systemctl restart`",
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row("process: kill", "action: kill, unit: etcd.service, nodes: [n1]"),
        Row("process: terminate", "action: terminate, nodes: [n1]"),
        Row("process: stop", "action: stop, nodes: [n1]"),
        Row("process: pause", "action: pause, nodes: [n1]"),
        Row("process: restart", "action: restart, nodes: [n1]"),
        Row("process: crash loop", "action: crash_loop, interval: 2s, nodes: [n1]"),
        Row("process: by pattern", "action: kill, pattern: 'java .*QuorumPeerMain', nodes: [n1]"),
    )

    def __init__(self, context: Context):
        super().__init__(context)
        self.action: str = self.program["action"]
        self.pattern: Optional[str] = self.program.get("pattern")
        self.hold = bool(self.program.get("hold", False))
        self.is_managed = "units" in self.program and managed_units().issuperset(self.program["units"])
        for_s = round((context.end_wall_ns - context.start_wall_ns) / 1e9, 3)
        shortest_ban_s = SHORTEST_BAN_IN_EPISODE_S if context.in_episode else SHORTEST_BAN_S
        units = self.program.get("units", ())
        are_hosted = bool(units) and all(map(hosted_units.is_hosted, units))
        self.bans = for_s >= shortest_ban_s and not (self.is_managed or are_hosted)
        self.name = marker_name(context.run, context.fault_id)
        self.marker = ACTIVE.path(self.name)
        self.before: dict[str, service_units.UnitState] = {}
        self.hits = Hits(self._targets)
        self.began_s = 0.0
        self.keeper: Optional[Keeper] = None
        self._told_to_stop = threading.Event()
        self._undo: Optional[dict[str, Any]] = None

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[Mistake]:
        """Check that units or a pattern are given, not both, and that the parameters fit the action."""
        action = params["action"]
        if "unit" in params and "pattern" in params:
            yield Mistake("pattern", given="together with unit", allowed="one of them")
        for key, actions in ONLY_FOR.items():
            if params.get(key) and action not in actions:
                yield Mistake(key, given=f"for {action}", allowed=f"for {' and '.join(actions)}")
        if "program" in params and "pattern" in params:
            yield Mistake("program", given="together with pattern", allowed="one of them")
        for key in ("pattern", "program"):
            if key in params and (action in BY_SYSTEMD or params["hold"]):
                word = action if action in BY_SYSTEMD else "hold"
                allowed = "unit, as only a unit can be kept down or restarted"
                yield Mistake(key, given=f"with {word}", allowed=allowed)

    @staticmethod
    def takes_down(params: Mapping[str, Any]) -> bool:
        """Return True: a process that is killed, stopped or restarted is out of service for a while."""
        return True

    @staticmethod
    def excuses_exit(program: Mapping[str, Any], unit: str) -> bool:
        """Return whether it is aimed at the unit; a pattern may match processes of any."""
        return "pattern" in program or unit in program["units"]

    @staticmethod
    def acts_throughout(params: Mapping[str, Any]) -> bool:
        """Return whether the processes are kept from working until the end."""
        return bool(params.get("hold")) or params["action"] in ("stop", "pause", "crash_loop")

    @staticmethod
    def crashes(params: Mapping[str, Any]) -> bool:
        """Return whether it is a kill without `hold`."""
        return params["action"] == "kill" and not params.get("hold")

    @staticmethod
    def node_becomes(params: Mapping[str, Any]) -> str:
        """Return the node's state for the report."""
        return "paused" if params.get("action") == "pause" else "down"

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        names = [short_name(name) for name in params.get("unit") or () if name != CONTAINER_UNIT]
        if params.get("program"):
            names = [params["program"]]
        verb = "were" if len(names) > 1 else "was"
        return f"{listed(names) or 'the system'} on {nodes} {verb} {HAPPENED[params['action']]}"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each node's part of the plan; units default to those of its systems. Raises ValueError."""
        common: dict[str, Any] = {"action": params["action"]}
        if params["hold"] or params["action"] == "stop":
            common["hold"] = True
        if params["action"] == "crash_loop":
            common["interval_s"] = params.get("interval", DEFAULT_INTERVAL_S)
        if "program" in params:
            common["program"] = params["program"]
        if "pattern" in params:
            return {name: {**common, "pattern": params["pattern"]} for name in targets.chosen}
        cluster, programs = targets.cluster, {}
        for name in targets.chosen:
            units = params.get("unit") or cluster.units_on(name)
            if not units:
                raise Mistake(
                    "unit", given=f"none, and no system with units runs on {name}", allowed="unit or pattern"
                )
            cluster.require_units(name, units)
            programs[name] = {**common, "units": list(units)}
        return programs

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Check that systemd knows the units, or that some process matches the pattern."""
        if "pattern" in program:
            if processes.matching(program["pattern"]):
                return []
            return [
                f"pattern: given {program['pattern']!r}, which matches no command line on this node; "
                "allowed: a regular expression that matches one (those of ssh, systemd and the testbed do "
                "not count)"
            ]
        if "program" in program and not processes.of_units(program["units"], program["program"]):
            names = sorted({process.name for process in processes.of_units(program["units"])})
            if names:  # else the unit is unknown, or a fault has taken it down
                return [f"program: {not_allowed(program['program'], names)}"]
        if program["action"] == "terminate" and inside.ignores_sigterm(program["units"]):
            return ["the container's first process has no handler for SIGTERM; give it `init: true`"]
        reasons = _containers.without_client(program["units"]) or _containers.out_of_sight(program["units"])
        if reasons:
            return reasons
        if set(program["units"]) <= set(unit_exits.invocations()):  # they are running
            return []
        states = service_units.show(program["units"])
        unknown = [
            name for name, state in zip(program["units"], states) if state.load not in ("loaded", "merged")
        ]
        if not unknown:
            return []
        allowed = [name for name in service_units.services() if not processes.PROTECTED_UNITS.fullmatch(name)]
        return [f"unit: {not_allowed(name, allowed)}" for name in unknown]

    @property
    def asks_ahead(self) -> bool:
        """True for what lasts in an episode, whose faults are closer together than a busy systemd answers."""
        return self.context.in_episode and (self.hold or self.action == "pause")

    def undo(self) -> dict[str, Any]:
        """Return the undo record with the state before the fault, which only the first call reads."""
        if self._undo is None:
            with ACTIVE.alone():
                self._undo = self._look_before()
        return self._undo

    def _look_before(self) -> dict[str, Any]:
        targets = self._targets()
        names = self.program.get("units") or sorted(
            {process.unit for process in targets if own_unit(process)}
        )
        states = service_units.show(names)
        self.before = {state.name: state for state in states}
        others = ACTIVE.records(but=self.name)
        what = self.pattern or ", ".join(names)
        return {
            "trace": f"{self.action} of {what} ({self.name})",
            "name": self.name,
            "action": self.action,
            "hold": self.hold,
            "pattern": self.pattern,
            "program": self.program.get("program"),
            "units": _process_units.ran_before(states, others),
            **({} if self.action == "pause" else _process_units.surroundings(states, others)),
            "stopped_before": sorted(_paused.stopped(targets) - _paused.stopped_by(others)),
        }

    def _targets(self) -> list[Process]:
        """Return the processes that the fault acts on right now."""
        if self.pattern is not None:
            return processes.matching(self.pattern)
        return processes.of_units(self.before or self.program["units"], self.program.get("program"))

    def _still_at_work(self) -> list[Process]:
        """Return the targets, except for the `ExecStopPost` commands that clean up after a dead server."""
        targets = self._targets()
        states = service_units.show(sorted({process.unit for process in targets}))
        cleaning_up = {state.name for state in states if state.sub == "stop-post"}
        hit = {process.key for process in self.hits.latest()}
        return [process for process in targets if process.key in hit or process.unit not in cleaning_up]

    def apply(self) -> None:
        """Apply the fault, then start whatever must keep running until its end."""
        undo = self.undo()
        ACTIVE.add(self.name, undo)
        hosted = self._hosted_runs() if self.hold else {}
        self.began_s = time.monotonic()
        if self.action == "pause":
            self.hits.stop_all()
            self._keep(self.hits.stop_all, PAUSE_LOOK_S)
        elif self.action in BY_SYSTEMD:
            for process in self._targets():
                self.hits.note(process)
        elif self.action == "terminate":
            self.hits.send(signal.SIGTERM, self._targets())
        else:
            self.hits.kill_all()
        if self.action == "restart":
            self._restart()
        if self.action == "crash_loop":
            self._keep(self.hits.kill_all, float(self.program["interval_s"]))
        if hosted:
            self._keep(partial(self._end_new_runs, hosted), PAUSE_LOOK_S)
        if self.hold:
            # A busy systemd must not postpone the start in the ledger.
            threading.Thread(target=self._keep_down, daemon=True).start()

    def _keep(self, step: Callable[[], None], interval_s: float) -> None:
        self.keeper = Keeper(self.marker, step, interval_s)
        self.keeper.start()

    def _hosted_runs(self) -> dict[str, int]:
        """Return the main process of each container or program that runs for the units, by its invocation."""
        containers = engine_containers.outside_units(self.before)
        programs = hosted_units.named(list(filter(is_program, self.before)))
        runs = {container.invocation: container.pid for container in containers}
        return runs | {one.invocation: one.pid for one in programs.values() if one.pid}

    def _end_new_runs(self, earlier: Collection[str]) -> None:
        """Kill a container or a program that was restarted before its host was told to stop it."""
        for invocation, pid in self._hosted_runs().items():
            if invocation not in earlier:
                self.hits.send(signal.SIGKILL, list(filter(None, [processes.read_process(pid)])))

    def _restart(self) -> None:
        done = service_units.systemctl("restart", "--no-block", "--", *self.before)
        if done.returncode != 0:
            raise RuntimeError(f"systemctl restart: {done.stderr.strip()}")

    def _keep_down(self) -> None:
        """Stop the units, so that systemd does not restart them, and ban any start; a revert waits for it.

        Their sockets are stopped too, or the next connection would start them before the ban is loaded.
        """
        sockets = [] if self.is_managed else self.undo()["sockets"]
        with held(self.marker) as there:
            try:
                if there and sockets:  # without the units that require only a socket
                    service_units.systemctl(
                        "stop", "--no-block", "--job-mode=ignore-requirements", "--", *sockets
                    )
                if there:
                    service_units.systemctl("stop", "--no-block", "--", *self.before)
            finally:
                self._told_to_stop.set()
            if not there:
                return
            if self.bans:
                _start_ban.ban(self.name, self.before, _start_ban.drop_in_text(self.marker))
            # Kill what systemd restarted before it was told to stop the units.
            if self.action == "kill" and self.hits.send(signal.SIGKILL, self._still_at_work()):
                service_units.systemctl("stop", "--no-block", "--", *self.before)

    def evidence(self) -> dict[str, Any]:
        """Return what happened to the processes and their units."""
        if self.hold:
            self._told_to_stop.wait(RECOVERY_S)
        effect = self._effect()
        if self.action == "restart" and not effect.of_restart()["present"]:
            effect = self._effect()  # a container is read before its job, which may have ended in between
        evidence = {**effect.figures(self.began_s), **self._proof(effect)}
        evidence["present"] = evidence["present"] and self.marker.exists()
        if self.action in BY_SYSTEMD and (waiting := effect.waiting_to_stop()):
            evidence["stopping"] = [*evidence.get("stopping", ()), *waiting]
        return evidence

    def _effect(self) -> Effect:
        now = {state.name: state for state in service_units.show(list(self.before))}
        return Effect(self.hits, self.before, now)

    def _proof(self, effect: Effect) -> dict[str, Any]:
        """Return whether the fault is `present` and `effective`, by the rule of its action."""
        if self.hold:
            may_take_time = self.action != "kill" and self.hits.count > 0
            stopping = effect.being_stopped() if may_take_time else []
            guarded = _start_ban.is_banned(self.name, effect.now)
            lacks_ban = self.bans and not guarded
            if self.is_managed:
                proof = effect.of_managed_hold(stopping)
            elif self.action == "stop":
                proof = effect.of_stop(stopping, lacks_ban)
            else:
                proof = effect.of_hold(stopping, self._still_at_work(), lacks_ban)
            return {**proof, "guarded": guarded}
        if self.action == "pause":
            return effect.of_pause(self.keeper)
        if self.action == "crash_loop":
            return effect.of_crash_loop(self.keeper, float(self.program["interval_s"]))
        if self.action == "restart":
            return effect.of_restart()
        return effect.of_signal(may_be_survived=self.action == "terminate")

    @staticmethod
    def revert(undo: dict[str, Any]) -> list[str]:
        """Resume stopped processes, allow the units to start, and start those that ran before."""
        marker = ACTIVE.path(undo["name"])
        with ACTIVE.alone():  # or another fault could take what is still down for the state before it
            with held(marker):
                marker.unlink(missing_ok=True)
            rest = ACTIVE.records(undo["name"])
            if undo["action"] in ("pause", "kill", "crash_loop"):
                _paused.let_go_on(undo, rest)
            left_down = _process_units.start_again(undo, rest)
        _start_ban.lift(undo["name"])
        return left_down

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return the undo record of every marker, and one for drop-ins without a marker."""
        active = ACTIVE.records()
        names = {undo["name"] for undo in active}
        banned = _start_ban.units_by_name()
        return active + [_stray(name, units) for name, units in banned.items() if name not in names]

    def traces(self) -> list[str]:
        """Return its marker, its drop-ins, and processes that are still stopped, but not by another fault."""
        wanted = _paused.stopped_by(ACTIVE.records(but=self.name))
        mine = [p for p in self.hits.latest() if self.action == "pause" and p.key not in wanted]
        now = [processes.read_process(process.pid) for process in mine]
        stopped = [p for p, q in zip(mine, now) if q is not None and q.key == p.key and q.stopped]
        return [
            *super().traces(),
            *(str(path) for path in _start_ban.drop_ins(self.name)),
            *(f"{process.name} ({process.pid}) is stopped" for process in stopped),
        ]

    async def recovered(self) -> bool:
        """Whether, within 15 s, every unit that ran before runs again or is kept down by another fault.

        systemd starts a unit only when it has stopped, so the time counts from then. The units that went down
        with it must have finished stopping too, or they would disturb the next run.
        A unit that is still starting, or has waited all that time for its `RestartSec`, is rid of the fault
        too. The judge decides whether it comes back in time.
        """
        pending = await asyncio.to_thread(_process_units.pending_restarts, self.undo())
        deadline_s = time.monotonic() + RECOVERY_S
        latest_s = deadline_s + LONGEST_STOP_S
        if pending:
            await asyncio.sleep(UNAIDED_S)
            still_pending = await asyncio.to_thread(_process_units.pending_restarts, self.undo())
            self.restarts_unaided = pending <= still_pending
        while True:
            others = ACTIVE.records(but=self.name)
            are_up, is_stopping = await asyncio.to_thread(_process_units.recovery_of, self.undo(), others)
            if are_up and not is_stopping:
                return True
            if is_stopping:
                deadline_s = min(time.monotonic() + RECOVERY_S, latest_s)
            if time.monotonic() > deadline_s:
                are_due, is_stopping = await asyncio.to_thread(
                    _process_units.recovery_of, self.undo(), others, pending, is_last_look=True
                )
                return are_due and not is_stopping
            await asyncio.sleep(STOPPING_LOOK_S if is_stopping else RECOVERY_LOOK_S)


def _stray(name: str, units: Sequence[str]) -> dict[str, Any]:
    return {
        "trace": f"{_start_ban.PREFIX}{name}.conf of {', '.join(units)}",
        "name": name,
        "action": "kill",
        "hold": True,
        "pattern": None,
        "units": dict.fromkeys(units, True),
        "stopped_before": [],
    }


FAULT = ProcessFault
