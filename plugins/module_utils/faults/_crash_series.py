# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Carry out a crash point with `point: any`: act at the first untried point, restart the server, go on."""

from __future__ import annotations

import contextlib
import signal
import threading
import time
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path
from typing import Any, Callable, Optional

from ..linux import processes
from ..linux.files import read_json, write_json
from ..tracing import tracer
from ..tracing.hits import ACTION, MAX_HITS, START, Hit
from ..tracing.points import CALLS
from ..tracing.rounds import Rounds
from . import _action_commands as commands
from ._crash_server import Server
from ._process_markers import ACTIVE

PERMIT = "permit"
"""The file beside the tracer's report without which a series starts and kills nothing."""
COMMAND = "command.json"
POLL_S = 0.01
LOAD_S = 0.7
"""For how long the load alone is traced in each round."""
AFTER_START_S = 0.1
AFTER_ACTION_S = 0.3
"""A server may go on with an action after it has answered."""
AFTER_ERROR_S = 0.3
"""For how long a server may work with the result of a failed call, before it is killed."""
NOTICE_S = 0.02
"""The first pause before systemd is asked again whether it has noticed a kill."""
RESTART_EVERY_S = 1.0
"""The pause between two starts of a server that exits by itself."""


class _Over(Exception):
    """The time of the series is up, or its fault was reverted."""


class Series(threading.Thread):
    """A thread of the agent that takes a server through its phases, with a new tracer for each.

    A tracer acts at most once. After a kill, the next one waits for the server before that is started. After
    a failed call the server is killed too, as only a start shows what the error has left on the disk.

    Nothing of it outlives the fault. The thread dies with the agent, and each tracer ends by `end_s` on the
    monotonic clock. A revert, from whichever process, takes the permit away under the lock that the series
    holds for each of its effects. `mark` records each tracer for that revert.
    """

    def __init__(
        self, program: dict[str, Any], server: Server, report: Path, end_s: float, mark: Callable[[int], None]
    ):
        super().__init__(daemon=True)
        self.error = ""
        self.acted_s = 0.0
        """When it last acted, on the monotonic clock."""
        self._program = program
        self._server = server
        self._report = report
        self._began_s = time.monotonic()
        self._end_s = end_s
        self._mark = mark
        self._rounds = Rounds(
            program.get("during", ()),
            program.get("skip", ()),
            program.get("only", ()),
            program.get("calls", CALLS),
        )
        self._tracer: Optional[processes.Process] = None
        self._tracer_has_ended = threading.Event()
        self._command: Optional[commands.Running] = None
        self._has_begun = threading.Event()
        self._evidence_lock = threading.Lock()
        self._hits: list[dict[str, Any]] = []
        self._succeeded: set[str] = set()
        """The actions that have run to a good end."""

    def begin(self) -> None:
        """Start the series, and wait until its first tracer is attached or has failed."""
        self._report.with_name(PERMIT).touch()
        self.start()
        self._has_begun.wait()

    def evidence(self) -> dict[str, Any]:
        """Return the hits so far, the points that were seen, and what is still missing."""
        with self._evidence_lock:
            return {
                "hits": list(self._hits),
                "seen": sorted(map(str, self._rounds.seen)),
                "pending": list(map(str, self._rounds.pending)),
                "rounds": self._rounds.completed,
                "actions_done": sorted(self._succeeded),
            }

    def run(self) -> None:
        """Act at one point after the other until the end. An error leaves the fault unproved."""
        try:
            self._run()
        except _Over:
            pass
        except Exception as error:
            self.error = str(error) or type(error).__name__
        finally:
            self._has_begun.set()

    def _run(self) -> None:
        restarts = self._program["action"] != "stall" and not self._program["hold"]
        is_starting = False
        while len(self._hits) < (1 if self._program["hold"] else MAX_HITS):
            is_starting = is_starting or not self._server.has_processes()
            hit = self._trace_start(restarts) if is_starting else self._trace_running()
            if not restarts:
                is_starting = is_starting and hit is not None
            elif hit and self._program["action"] == "fail":
                self._kill_after_error()
                is_starting = True
            else:
                is_starting = hit is not None or (self._rounds.needs_start and self._kill())

    def _trace_start(self, restarts: bool) -> Optional[Hit]:
        """Trace the server until it is healthy. With `restarts`, start it whenever it is down."""
        self._start_tracer(START, led=False)
        is_healthy = self._server.watch_health()
        pause_s = NOTICE_S
        try:
            while self._is_tracing() and not is_healthy.is_set():
                if restarts and self._restart():
                    pause_s = RESTART_EVERY_S
                self._trace_for(pause_s, until=is_healthy.is_set)
                pause_s = min(1.5 * pause_s, RESTART_EVERY_S)
        finally:
            is_healthy.set()
        self._trace_for(AFTER_START_S)
        return self._finish_tracer(START, led=False)

    def _trace_running(self) -> Optional[Hit]:
        """Trace the server under load, or during an action. An action is never cut short by the series."""
        if self._command:  # a hit has interrupted it
            self._command.result(max(self._left_s(), 0.0))
        phase = self._rounds.phase
        name = phase.removeprefix(ACTION) if phase.startswith(ACTION) else ""
        led = self._program["has_roles"] and self._server.leads()
        if name and self._program["commands"][name]["takes_s"] > self._left_s():
            self._rounds.record(phase, None)
            return None
        self._start_tracer(phase, led)
        if name:
            self._run_action(name)
        self._trace_for(AFTER_ACTION_S if name else LOAD_S)
        return self._finish_tracer(phase, led)

    def _run_action(self, name: str) -> None:
        action = self._program["commands"][name]
        with self._permitted():
            self._command = command = commands.Running(action["command"], action["takes_s"])
            if process := processes.read_process(command.pid):
                write_json(self._report.with_name(COMMAND), asdict(process))
        self._trace_for(action["takes_s"], until=lambda: command.result()["status"] is not None)
        if command.result()["status"] == 0:
            with self._evidence_lock:
                self._succeeded.add(name)

    def _start_tracer(self, phase: str, led: bool) -> None:
        """Start a tracer, and wait until it is attached; raises RuntimeError."""
        if self._left_s() <= 0:
            raise _Over
        program = {**self._program, "armed": self._rounds.armed(phase, led)}
        with self._permitted():
            self._report.unlink(missing_ok=True)
            self._tracer_has_ended.clear()
            pid = tracer.start(program, self._report, self._left_s(), self._tracer_has_ended)
            self._mark(pid)
        self._tracer = processes.read_process(pid)
        while self._is_tracing() and not self._report.exists():
            time.sleep(POLL_S)
        if error := (read_json(self._report) or {}).get("error"):
            raise RuntimeError(error)
        self._has_begun.set()

    def _finish_tracer(self, phase: str, led: bool) -> Optional[Hit]:
        """End the tracer, and return its hit if it has one; raises RuntimeError."""
        if self._tracer:
            processes.send(self._tracer, tracer.FINISH)
        self._tracer_has_ended.wait()
        report = read_json(self._report) or {}
        if not report.get("ended"):
            raise RuntimeError(report.get("error", tracer.DIED))
        hit = None
        with self._evidence_lock:
            if call := report.get("call"):
                point, occurrence = call.pop("chosen")
                hit = Hit(phase, point, occurrence, led)
                self.acted_s = time.monotonic()
                self._hits.append({**call, "at": str(hit), "after_s": round(self.acted_s - self._began_s, 2)})
            self._rounds.see(phase, led, report["points"])
            self._rounds.record(phase, hit)
        return hit

    def _trace_for(self, seconds: float, until: Callable[[], bool] = lambda: False) -> None:
        deadline_s = time.monotonic() + seconds
        while self._is_tracing() and time.monotonic() < deadline_s and not until():
            self._tracer_has_ended.wait(POLL_S)

    def _kill_after_error(self) -> None:
        deadline_s = min(time.monotonic() + AFTER_ERROR_S, self._end_s)
        while time.monotonic() < deadline_s and self._server.has_processes():
            time.sleep(NOTICE_S)
        with self._permitted():
            self._server.kill()

    def _kill(self) -> bool:
        """Kill the server just to see it start, unless another fault has it; returns whether it did."""
        with self._permitted():
            if self._left_s() <= 0 or self._server.has_other_fault():
                return False
            self._server.kill()
        self.acted_s = time.monotonic()
        return True

    def _restart(self) -> bool:
        with self._permitted():
            return not self._server.has_other_fault() and self._server.restart()

    @contextlib.contextmanager
    def _permitted(self) -> Iterator[None]:
        with ACTIVE.alone():
            if not self._report.with_name(PERMIT).exists():
                raise _Over
            yield

    def _is_tracing(self) -> bool:
        return not self._tracer_has_ended.is_set()

    def _left_s(self) -> float:
        return self._end_s - time.monotonic()


def end_series(folder: Path) -> None:
    """Keep the series of a folder from any further effect, and end its command; there may be neither."""
    with ACTIVE.alone():
        (folder / PERMIT).unlink(missing_ok=True)
    if fields := read_json(folder / COMMAND):
        processes.send(processes.Process(**fields), signal.SIGALRM)  # `timeout` then ends its children
