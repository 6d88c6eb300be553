# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ad hoc faults: each is started or reverted by hand, and has its own run that starts at once."""

from __future__ import annotations

import socket
import subprocess
import time
from collections.abc import Mapping
from typing import Any, Optional

from ..fault import fault_id
from ..linux.files import Lines
from ..paths import AD_HOC_PREFIX, run_dir, run_of_unit, unit_name
from ..run_clock import TOO_LATE, iso
from ..values import text
from ..waiting import wait_until
from .claim import claimed
from .enrolment import enrolled_in
from .heal import active_units
from .ledger import first_entries
from .preflight import missing_consent, objections
from .problems import TaskFailed
from .recover import read_program
from .unit import start_unit

Answer = dict[str, Any]
# Seconds between the start of the agent and of its fault; the next value is tried if a busy node is too late.
AHEAD_S = (1.5, 5.0, 12.0)
kind_name = text(r"[a-z][a-z_]{0,20}", "a fault type, such as partition")


def fault(
    check: bool,
    type: str,
    id: str,
    state: str = "present",
    for_s: Optional[float] = None,
    program: Optional[dict[str, Any]] = None,
    wait_s: float = 15.0,
    by_provider: bool = False,
    consent: str = "",
) -> Answer:
    """Start or revert one fault, depending on `state`; raises TaskFailed, NodeBusy or Locked."""
    require_names(type, id)
    run = active_run(id)
    if state == "absent":
        if run is not None and not check:
            _stop(run)
        return {"changed": run is not None}
    if for_s is None or program is None:
        raise ValueError("for_s, program: required with state=present")
    if refusal := missing_consent(consent):
        raise TaskFailed(refusal)
    own = {"id": id, "type": type, "node": program, "start_s": 0.0, "end_s": for_s, "for_s": for_s}
    if run is not None:
        return _same(run, own)
    with claimed(AD_HOC_PREFIX):
        reasons = objections(type, program)
    if reasons:
        raise TaskFailed(f"this node cannot apply {type}: {'; '.join(reasons)}")
    if by_provider:
        return {"changed": False}
    if check:
        return {"changed": True, "until": iso(time.time_ns() + int(for_s * 1e9))}
    return _begin(own, wait_s)


def ledger(check: bool, run: str) -> Answer:
    """Return the entries of a run's ledger so far; none if there is no such run."""
    return {"entries": Lines(run_dir(run) / "ledger.jsonl").records()}


def require_names(type: str, id: str) -> None:
    """Raise ValueError unless both can be part of a unit name and a path."""
    for key, parse, value in (("type", kind_name, type), ("id", fault_id, id)):
        if key == "type" or id != type:
            try:
                parse(value)
            except ValueError as error:
                raise ValueError(f"{key}: {error}") from None


def active_run(fault: str) -> Optional[str]:
    """Return the run of the active ad hoc fault with this id, or None."""
    runs = map(run_of_unit, active_units())
    return next((run for run in runs if run.rpartition("-")[0] == f"{AD_HOC_PREFIX}{fault}"), None)


def _same(run: str, own: Answer) -> Answer:
    """Return an active fault's run and end; raises TaskFailed if it is not the requested fault."""
    program = read_program(run_dir(run))
    (active,) = program["faults"]
    if (active["node"], active["type"]) != (own["node"], own["type"]):
        raise TaskFailed(
            f"id: given {own['id']!r}, the name of another active fault; allowed: another name, or "
            "state=absent first"
        )
    return {"run": run, "until": iso(program["start_wall_ns"] + int(active["end_s"] * 1e9))}


def _begin(own: Answer, wait_s: float) -> Answer:
    """Start an agent that applies the fault; a busy node is given more time."""
    for ahead_s in AHEAD_S:
        now_ns = time.time_ns()
        run, start_wall_ns = f"{AD_HOC_PREFIX}{own['id']}-{now_ns // 10**6}", now_ns + int(ahead_s * 1e9)
        program = {
            "run": run, "testbed_id": enrolled_in(), "node": socket.gethostname(), "systems": [], "load": [],
            "start_wall_ns": start_wall_ns, "duration_s": own["end_s"], "faults": [own],
        }  # fmt: skip
        with claimed(run):
            start_unit(program)
        entries = _first_entries(run, ahead_s + wait_s)
        problem = entries.get("error", {}).get("message")
        if problem is None:
            until = iso(start_wall_ns + int(own["end_s"] * 1e9))
            return {"changed": True, "run": run, "until": until, "evidence": _evidence(entries)}
        if problem != TOO_LATE:
            break
    raise TaskFailed(f"the fault is not in place: {problem}", run=run)


def _evidence(entries: Mapping[str, Answer]) -> Answer:
    evidence = entries.get("evidence") or entries["record"]
    internal = ("wall_ns", "mono_ns", "event", "node")
    return {key: value for key, value in evidence.items() if key not in internal}


def _first_entries(run: str, timeout_s: float) -> dict[str, Answer]:
    """Wait until the fault is in place or has failed; returns the ledger's first entry of each event."""
    path = run_dir(run) / "ledger.jsonl"
    if wait_until(lambda: {"error", "evidence", "record"} & set(first_entries(path)), timeout_s):
        return first_entries(path)
    _stop(run)
    raise TaskFailed("the fault was not in place in time and was reverted", run=run)


def _stop(run: str) -> None:
    """Stop a run; its unit then reverts the fault."""
    done = subprocess.run(["systemctl", "stop", unit_name(run)], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise TaskFailed(f"the fault cannot be reverted: {done.stderr.strip()}", run=run)
