# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A load generator whose users run commands, again and again. Each run of a command is one operation."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import random
import signal
import time
from collections.abc import Iterable, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable, NamedTuple, Optional

from ..linux.files import write_json
from ..load.client_variables import without_values
from ..load.early_end import EarlyEnd, until_or_early_end
from ..load.final import NOTHING
from ..load.recorder import Recorder, Tally, summary
from ..load.saved_state import discard_state, save_state
from ..load.schedule import NS
from ..run_clock import RunClock
from . import templates
from .executing import STOPPED, Ended, execute, password_environment
from .receipts import receipt_of
from .sighting import Sighting
from .traffic import Traffic

RUN = "run"
"""The operation of the system's own `load`; a test command has its own name."""
ENDING_S = 3.0
"""Seconds after the end at which an endless command is stopped."""
# The least seconds from a user's start of a command to the next, and between two looks at the traffic.
PERIOD_S, LOOK_S = 0.1, 0.2
# The seconds between two `anytime_` commands, and for which parallel drivers run between serial ones.
TURN_S = 1.0
MAX_OTHER_ADDRESSES = 16


class _Success(NamedTuple):
    """A run of a command that succeeded by itself."""

    began_s: float
    took_s: float


class Operation(NamedTuple):
    """One run of a command, from its start on."""

    number: int
    name: str
    phase: str
    due_s: float
    began_s: float
    testbed_id: str


class SavedCommands(NamedTuple):
    """What a generator needs to repeat its final try in another process."""

    successes: list[_Success]
    next_number: int
    summary: dict[str, Any]


class CommandLoad:
    """`load` is the generator's part of the plan, and `checks` that of its host.

    To `run_again`, it needs the size and checksum of the history that was `written` so far.
    """

    def __init__(
        self,
        load: Mapping[str, Any],
        checks: Mapping[str, Any],
        clock: RunClock,
        folder: Path,
        note: Callable[[Iterable[Sighting]], None],
        written: Optional[dict[str, int]] = None,
    ):
        self._load, self._checks, self._clock, self._folder, self._note = load, checks, clock, folder, note
        self._recorder = Recorder(str(folder), load["generator"], clock.start_wall_ns, (), written)
        self._tally, self._numbers, self._dice = Tally(), itertools.count(), random.Random(load["seed"])
        self._users, self._end_s = int(load["levels"][0][1]) // load["generators"], load["duration_s"]
        self._wait_s, self._is_endless = checks["recovery_wait_s"], load.get("endless", False)
        self._stop_s, self._phase = self._end_s + (ENDING_S if self._is_endless else self._wait_s), "main"
        self._sent_s: list[float] = []
        self._sent_elsewhere_s: dict[str, list[float]] = {}
        """By address that the plan does not know; it may float between the nodes."""
        self._successes: list[_Success] = []
        self._was_stopped = False
        self._has_failed_last = False
        """Whether the latest command has failed, apart from those that were stopped at the end."""

    async def run(self, resumable: bool = False) -> int:
        """Send the load and write its summary; returns the exit status. A `resumable` one saves its state."""
        loop = asyncio.get_running_loop()
        loop.set_default_executor(ThreadPoolExecutor(self._threads))
        loop.add_signal_handler(signal.SIGTERM, self._abandon)
        await self._clock.until(0)
        watching = asyncio.ensure_future(self._watch())
        needs_rerun = await self._send_load()
        own = self._own_summary()
        if needs_rerun:
            own["rerun"] = await self._rerun()
        watching.cancel()
        finished = self._phase != "stopped"
        self._phase = "done" if finished else self._phase
        self._recorder.close()
        name, tally, written = self._load["generator"], self._tally, self._recorder.written
        report = summary(name, tally.sent, tally, time.process_time(), NOTHING, finished, written)
        own["was_stopped"] = self._was_stopped
        own["sent_elsewhere_s"] = self._sent_elsewhere_s
        self._write_summary({**report, **own, "sent_s": self._sent_s}, resumable)
        self._progress()
        return int(not finished)

    @property
    def _threads(self) -> int:
        return int(self._users) + 1

    @property
    def _client(self) -> str:
        """The name of its client in the history."""
        return "command"

    def _own_summary(self) -> dict[str, Any]:
        """Return what a subclass adds to the summary."""
        return {}

    def _value_of(self, receipt: dict[str, Any]) -> Any:
        """Return the value of an operation in the history."""
        return receipt

    async def _send_load(self) -> bool:
        """Send the load until its end; returns whether it must be tried again after that."""
        if self._load["command"]:
            await self._side_by_side([RUN], self._end_s)
            return True
        await self._run_test_commands(self._checks["test_commands"])
        return False

    async def run_again(self, saved: SavedCommands) -> int:
        """Repeat a final try that failed, for the full `recovery_wait`; returns the exit status."""
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, self._abandon)
        discard_state(self._folder, self._load["generator"])
        self._successes = saved.successes
        self._numbers = itertools.count(saved.next_number)
        self._has_failed_last = True
        # A slow command that has only been stopped since its failures has not shown that it works.
        rerun = await self._rerun() or {**saved.summary["rerun"], "is_cut_short": True}
        self._recorder.close()
        finished = self._phase != "stopped"
        changes = {
            "rerun": rerun,
            "finished": finished,
            "history": self._recorder.written,
            "asked_again": True,
        }
        self._write_summary({**saved.summary, **changes}, resumable=True)
        return int(not finished)

    def _write_summary(self, report: dict[str, Any], resumable: bool) -> None:
        name = self._load["generator"]
        write_json(self._folder / f"load.{name}.json", report)
        if resumable and report["finished"]:
            still_fails = bool(report.get("rerun") and report["rerun"]["error"])
            saved = SavedCommands(self._successes, next(self._numbers), report)
            save_state(self._folder, name, saved if still_fails else None)

    def _heed_early_end(self) -> None:
        end = EarlyEnd.read(self._folder)
        if end.at_s < self._end_s:
            self._stop_s -= self._end_s - end.at_s
            self._end_s = end.at_s
            self._load = {**self._load, "duration_s": end.at_s}
            self._checks = {**self._checks, "calm_from_s": end.calm_from_s}

    def _abandon(self) -> None:
        self._phase, self._end_s, self._stop_s = "stopped", 0.0, 0.0

    async def _rerun(self) -> Optional[dict[str, Any]]:
        """Return whether the command works at the end, with its error if not; None if that cannot be told.

        An earlier success shows nothing, because a system may break down a while after the last fault.
        """
        calm = [run for run in self._successes if run.began_s >= self._checks["calm_from_s"]]
        if any(run.began_s + run.took_s >= self._load["duration_s"] for run in calm):
            return {"error": ""}
        if self._phase == "stopped":
            return None
        self._stop_s = self._clock.now_s() + self._wait_s
        if not self._successes:  # a suite of tests may have met a fault in each of its runs
            return {"error": ""} if not self._is_endless and (await self._run(RUN, 0)).status == 0 else None
        usual_s = calm[-1].took_s if calm else min(run.took_s for run in self._successes)
        if not self._is_endless and usual_s <= self._wait_s / 3:
            return await self._retry()
        if not self._has_failed_last:
            return {"error": ""} if calm else None
        return await self._retry_slow_command()

    async def _retry(self) -> dict[str, Any]:
        """Run the command until it succeeds, or `recovery_wait` is over."""
        error = ""
        while self._clock.now_s() < self._stop_s:
            ended = await self._run(RUN, 0, "final", self._wait_s / 2)
            if ended.status == 0:
                return {"error": ""}
            error = error if error and ended.cause == STOPPED else ended.words
            await asyncio.sleep(PERIOD_S)
        return {"error": error}

    async def _retry_slow_command(self) -> Optional[dict[str, Any]]:
        """Do the same for a command that may need more time than is left. Only its own failures count."""
        error = ""
        failed_s = 0.0
        while (began_s := self._clock.now_s()) < self._stop_s:
            ended = await self._run(RUN, 0, "final")
            if ended.status == 0:
                return {"error": ""}
            if ended.cause != STOPPED:
                error = ended.words
                failed_s = began_s
            await asyncio.sleep(PERIOD_S)
        if not error:
            return None
        # Unless a late run has failed too, the one that was stopped might have succeeded.
        return {"error": error, "is_cut_short": failed_s < self._stop_s - self._wait_s / 3}

    async def _run_test_commands(self, chosen: list[list[str]]) -> None:
        """Run this node's share of the `chosen` commands. Only `eventually_` cuts drivers short."""

        def having(prefix: str) -> list[str]:
            return [name for name in own if templates.prefix_of(name) == prefix]

        own = [name for node, name in chosen if node == self._load["host"]]
        may_complete = all(templates.prefix_of(name) != templates.EVENTUALLY for _node, name in chosen)
        self._stop_s = self._end_s + templates.LONGEST_S * may_complete
        anytime = self._repeat(having(templates.ANYTIME), self._users, self._end_s, TURN_S)
        await asyncio.gather(anytime, self._drive(*map(having, templates.DRIVERS)))
        await until_or_early_end(self._clock, self._end_s, self._folder)

    async def _drive(self, parallel: list[str], serial: list[str], singleton: list[str]) -> None:
        for name in singleton:
            await self._run(name, 0)
        while serial and self._clock.now_s() < self._end_s:
            await self._repeat(serial, 0, self._clock.now_s() + PERIOD_S)
            await self._side_by_side(parallel, self._clock.now_s() + TURN_S)
        await self._side_by_side(parallel, self._end_s)

    async def _side_by_side(self, names: list[str], until_s: float) -> None:
        await asyncio.gather(*(self._repeat(names, user, until_s) for user in range(self._users)))

    async def _repeat(self, names: list[str], user: int, until_s: float, period_s: float = PERIOD_S) -> None:
        while names and (began_s := self._clock.now_s()) < min(until_s, self._end_s):
            await self._run(self._dice.choice(names), user)
            next_s = max(began_s + period_s, self._clock.now_s() + self._load["think_time_s"])
            await self._clock.until(min(next_s, until_s, self._end_s))

    async def _run(self, name: str, user: int, phase: str = "main", timeout_s: float = 0.0) -> Ended:
        operation = self._invoke(name, phase)
        variables = {"TESTBED_USER": str(user), "TESTBED_ID": operation.testbed_id}
        timeout_s = min(timeout_s or float("inf"), self._load["operation_timeout_s"])
        ended = await self._attempt(name, variables, timeout_s)
        self._complete(operation, ended)
        return ended

    def _invoke(self, name: str, phase: str, due_s: Optional[float] = None) -> Operation:
        """Record that an operation begins."""
        number, began_s = next(self._numbers), self._clock.now_s()
        if due_s is None:
            due_s = min(began_s, self._load["duration_s"] - 0.001)  # the measures leave out what is due later
        prefix = self._load.get("unique", self._checks["unique"])
        operation = Operation(number, name, phase, due_s, began_s, f"{prefix}-{number}")
        self._record(operation, "invoke", {"id": operation.testbed_id})
        self._tally.sent += phase == "main"
        return operation

    def _complete(self, operation: Operation, ended: Ended) -> None:
        """Record how an operation has ended."""
        took_s = self._clock.now_s() - operation.began_s
        if ended.status == 0:
            self._successes.append(_Success(operation.began_s, took_s))
        if ended.cause == STOPPED:
            self._was_stopped = True
        else:
            self._has_failed_last = ended.status != 0
        is_ok = ended.status == 0 or (ended.cause == STOPPED and (self._is_endless or operation.name != RUN))
        kind = "ok" if is_ok else "info"
        error = None if is_ok else without_values(ended.words)  # a redirect may repeat a secret of the URL
        self._record(operation, kind, receipt_of(operation.testbed_id, ended), error)
        if operation.phase == "main":
            self._tally.complete(kind, is_ok, None, took_s)

    def _record(
        self, operation: Operation, kind: str, receipt: dict[str, Any], error: Optional[str] = None
    ) -> None:
        now_ns = round(self._clock.now_s() * NS)
        head = (operation.number, round(operation.due_s * NS), self._client, operation.name)
        process = operation.number * self._load["generators"] + self._load["index"]
        value = self._value_of(receipt)
        self._recorder.line(kind, head, process, operation.name, value, now_ns, None, error, operation.phase)
        self._recorder.flush()

    async def _attempt(self, name: str, variables: Mapping[str, str], timeout_s: float) -> Ended:
        return await asyncio.to_thread(self._execute, name, variables, timeout_s)

    def _execute(self, name: str, own: Mapping[str, str], timeout_s: float) -> Ended:
        def stop() -> bool:
            may_finish = templates.prefix_of(name) == templates.ANYTIME and self._phase != "stopped"
            return bool(
                self._clock.now_s() >= (self._end_s + templates.LONGEST_S if may_finish else self._stop_s)
            )

        system, variables = self._load["system"], {**self._checks["variables"], **own}
        if name == RUN:
            variables |= password_environment(self._load)
            return execute(system, self._load["command"], variables, timeout_s, stop)
        ended, sightings = templates.run_command(name, system, variables, timeout_s, stop)
        self._note(sightings)
        return ended

    async def _watch(self) -> None:
        """Note when this host sends anything to the system, and report the progress once a second."""
        with contextlib.closing(Traffic()) as traffic:
            for look in itertools.count(1):
                await self._clock.until(look * LOOK_S)
                self._heed_early_end()
                self._note_traffic(traffic.destinations(), round(self._clock.now_s(), 1))
                if look % round(1 / LOOK_S) == 0:
                    self._progress()

    def _note_traffic(self, destinations: set[str], now_s: float) -> None:
        known = {*self._checks["nodes"], *self._checks.get("floating", ())}
        if destinations & known:
            self._sent_s.append(now_s)
        for address in sorted(destinations - known):
            if address in self._sent_elsewhere_s or len(self._sent_elsewhere_s) < MAX_OTHER_ADDRESSES:
                self._sent_elsewhere_s.setdefault(address, []).append(now_s)

    def _progress(self) -> None:
        if self._load.get("only_data"):  # the controller reads from the progress whether the site serves
            return
        progress = self._tally.progress(self._clock.now_s(), self._phase)
        write_json(self._folder / f"progress.{self._load['generator']}.json", progress)
