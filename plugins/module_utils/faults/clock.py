# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Clock: step the wall clock, make it run fast or slow, or make it jump back and forth.

The correct time is the wall time at the start plus what has passed since on the kernel's boot clock, which no
step changes. Each fault adds its own offset, so faults can overlap and end in any order. A clock that runs
fast or slow is moved in many small steps: adjtimex would also change the speed of the monotonic clock, which
times the run. Time synchronization daemons are stopped meanwhile. A reboot ends the fault; the time then
comes from the hardware clock.
"""

from __future__ import annotations

import itertools
import re
import subprocess
import threading
import time
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, ClassVar, Optional

from ..clock_reading import both_clocks
from ..fault import NETWORK, Context, Fault, Row, Targets
from ..fault_variant import Variant, levels
from ..linux import service_units
from ..linux.files import read_json, write_json
from ..mistake import Mistake
from ..paths import STATE
from ..values import Parameter, choice, parse_duration, parse_offset, parse_speed
from ._active import ActiveFaults

TRACE_PREFIX = "foundation_testbed_clock_"
ACTIVE = ActiveFaults("clock")
BASE = ACTIVE.folder / "base"
BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
SHARED = "this provider's nodes share the host's clock"
CAP_SYS_TIME = 25
# Time synchronization daemons, which would correct the clock.
KEEPERS = (
    *("chrony.service", "chronyd.service", "ntp.service", "ntpd.service", "ntpsec.service"),
    *("openntpd.service", "systemd-timesyncd.service"),
)
# Seconds between two steps of a clock that runs fast or slow, and the shortest time between two jumps.
STEP_EVERY_S, MIN_INTERVAL_S = 0.05, 0.2
# How far the clock may be from its set value, and how late a step may be.
TOLERANCE_NS, LATE_NS = 300_000, 150_000_000
# Required precision of a step, and how often to try: the thread may be held up between reading and setting.
NEAR_NS, TRIES = 100_000, 5

Record = Mapping[str, Any]


def own_offset_ns(record: Record, boot_ns: int) -> int:
    """Return one fault's offset of the wall clock, at a time of the boot clock. Pure."""
    passed_ns = max(0, boot_ns - int(record["since_boot_ns"]))
    if record["action"] == "skew":
        return round((float(record["rate"]) - 1) * passed_ns)
    if record["action"] == "strobe" and passed_ns // _interval_ns(record) % 2:
        return 0
    return round(float(record["offset_s"]) * 1e9)


def _interval_ns(record: Record) -> int:
    return round(float(record["interval_s"]) * 1e9)


def offset_ns(records: Iterable[Record], boot_ns: int) -> int:
    """Return the sum of all faults' offsets. Pure."""
    return sum(own_offset_ns(record, boot_ns) for record in records)


def right_wall_ns(base: Record, boot_ns: int) -> int:
    """Return what the wall clock would show without any fault. Pure."""
    return int(base["wall_ns"]) + boot_ns - int(base["boot_ns"])


def next_change_s(record: Record, boot_ns: int) -> Optional[float]:
    """Return the seconds until a fault's offset changes, None if it never does. Pure."""
    if record["action"] == "step":
        return None
    if record["action"] == "skew":
        return STEP_EVERY_S
    interval_ns = _interval_ns(record)
    return (interval_ns - (boot_ns - int(record["since_boot_ns"])) % interval_ns) / 1e9


def expected_ns(record: Record, boot_ns: int) -> list[tuple[int, int]]:
    """Return the ranges in which one fault's offset may lie, as its steps may be slightly late. Pure."""
    late, now = own_offset_ns(record, boot_ns - LATE_NS), own_offset_ns(record, boot_ns)
    if record["action"] == "skew":
        return [(min(late, now), max(late, now))]
    return [(one, one) for one in {late, now}]


def matches(records: Sequence[Record], boot_ns: int, measured_ns: int) -> bool:
    """Whether a measured offset matches the sum of all faults' offsets. Pure."""
    for ranges in itertools.product(*(expected_ns(record, boot_ns) for record in records)):
        low, high = sum(one[0] for one in ranges), sum(one[1] for one in ranges)
        if low - TOLERANCE_NS <= measured_ns <= high + TOLERANCE_NS:
            return True
    return False


def new_base() -> dict[str, Any]:
    """Return the reference for the correct time: both clocks at one moment, and the boot id."""
    boot_ns, wall_ns = both_clocks()
    return {"boot_ns": boot_ns, "wall_ns": wall_ns, "boot_id": BOOT_ID.read_text(encoding="utf-8").strip()}


class Clock(Fault):
    """A wrong wall clock on this node; `program` holds `action`, and `offset_s`, `interval_s` or `rate`."""

    title: ClassVar[str] = "Step the wall clock, make it run fast or slow, or jump back and forth"
    about: ClassVar[Sequence[str]] = (
        "At the end the clock is set from the kernel's boot clock, correct to a millisecond. Time "
        "synchronization daemons are stopped while the fault is active.",
        "Needs nodes with their own clock. Containers are refused because they share the host's clock.",
    )
    sets_clock: ClassVar[bool] = True
    node_state: ClassVar[str] = "impaired"
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "action": Parameter(
            choice("step", "skew", "strobe"),
            "`step` jumps once, `skew` runs fast or slow, and `strobe` jumps back and forth.",
            required=True,
            phrase="{}",
        ),
        "offset": Parameter(
            parse_offset, "The size of the jump, such as `-30s` or `+250ms`. Required for `step` and `strobe`"
        ),
        "rate": Parameter(
            parse_speed, "The speed of the clock, such as `1.05` or `-200ppm`. Required for `skew`"
        ),
        "interval": Parameter(
            parse_duration, "Only for `strobe`: the time between two jumps, at least 200 ms. Default: `1s`"
        ),
    }
    variants: ClassVar[Sequence[Variant]] = (
        Variant(
            "clock-ahead", "the clock of {nodes} off by {offset}",
            levels("offset", "+100ms", "+2s", "+60s", action="step"), shortest_s=1, hidden_by=[NETWORK],
        ),
        Variant(
            "clock-behind", "the clock of {nodes} off by {offset}",
            levels("offset", "-100ms", "-2s", "-60s", action="step"), shortest_s=1, hidden_by=[NETWORK],
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row("clock: step", "action: step, offset: -30s", {"container": SHARED}),
        Row("clock: runs fast or slow", "action: skew, rate: 1.05", {"container": SHARED}),
        Row(
            "clock: jumps back and forth",
            "action: strobe, offset: +2s, interval: 500ms",
            {"container": SHARED},
        ),
    )

    def __init__(self, context: Context):
        super().__init__(context)
        name = re.sub(r"[^a-z0-9_]", "_", f"{context.run}_{context.fault_id}".lower())
        self.trace = TRACE_PREFIX + name
        self.base: Optional[dict[str, Any]] = None
        self.counts = {"looked": 0, "as_told": 0, "off": 0, "right": 0}
        self.measured: list[tuple[int, int]] = []

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[Mistake]:
        """Check that each action is given its own parameters only."""
        action = params["action"]
        needs = {"step": ["offset"], "skew": ["rate"], "strobe": ["offset"]}[action]
        may = [*needs, "interval"] if action == "strobe" else needs
        for key in needs:
            if key not in params:
                yield Mistake(key, f"is required but missing for {action}")
        for key in ("offset", "rate", "interval"):
            if key in params and key not in may:
                yield Mistake(key, given=f"for {action}", allowed=", ".join(may))
        if action == "strobe" and params.get("interval", 1.0) < MIN_INTERVAL_S:
            yield Mistake(
                "interval", given=f"{params['interval']:g}s", allowed=f"at least {MIN_INTERVAL_S:g}s"
            )

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        return f"the clock of {nodes} was wrong"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return the same part of the plan for every chosen node."""
        program = {"action": params["action"]}
        if params["action"] == "skew":
            program["rate"] = params["rate"]
        else:
            program["offset_s"] = params["offset"]
        if params["action"] == "strobe":
            program["interval_s"] = params.get("interval", 1.0)
        return dict.fromkeys(targets.chosen, program)

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Check that this node does not share its clock with other nodes."""
        if _in_container() or not may_set_clock(Path("/proc/self/status").read_text(encoding="utf-8")):
            return [SHARED]
        if any((STATE / "labs").glob("*")):
            return ["this host runs a lab whose nodes share its clock"]
        return []

    @property
    def evidence_kind(self) -> str:
        """Return `sum` for a rate, which is measured from the start; a step or a jump only has to be seen."""
        return "sum" if self.program["action"] == "skew" else "seen"

    def undo(self) -> dict[str, Any]:
        """Return the trace, and the reference for the correct time."""
        if self.base is None:
            self.base = _base()
        if self.base is None:
            running = [unit.name for unit in service_units.show(KEEPERS) if unit.up]
            self.base = {**new_base(), "paused": running}
        return {"trace": self.trace, "base": self.base}

    def apply(self) -> None:
        """Stop the time daemons and set the clock; a thread then applies the later changes of the offset."""
        base = self.undo()["base"]
        with ACTIVE.alone():
            if _base() is None:
                write_json(BASE, base)
                if base["paused"]:
                    service_units.systemctl("stop", "--", *base["paused"])
            record = {**self.program, "trace": self.trace, "since_boot_ns": both_clocks()[0]}
            ACTIVE.add(self.trace, record)
            _set_clock()
        if next_change_s(record, both_clocks()[0]) is not None:
            threading.Thread(target=_keep_moving, args=(record,), daemon=True).start()

    def observe(self) -> None:
        """Measure this fault's offset."""
        measured = self._measure()
        if measured is None:
            return
        boot_ns, own_ns, as_planned = measured
        self.measured.append((boot_ns, own_ns))
        self.counts["looked"] += 1
        self.counts["as_told"] += as_planned
        self.counts["right" if abs(own_ns) <= abs(self._furthest_ns() / 2) else "off"] += 1

    def _furthest_ns(self) -> float:
        return float(self.program.get("offset_s", 0.0)) * 1e9

    def _measure(self) -> Optional[tuple[int, int, bool]]:
        """Return the boot clock, this fault's own offset, and whether the clock matches all active faults."""
        with ACTIVE.alone():
            base, records = _base(), ACTIVE.records()
            boot_ns, wall_ns = both_clocks()
        others = [record for record in records if record["name"] != self.trace]
        if base is None or len(others) == len(records):
            return None
        measured_ns = wall_ns - right_wall_ns(base, boot_ns)
        as_planned = matches(records, boot_ns, measured_ns)
        return boot_ns, measured_ns - offset_ns(others, boot_ns), as_planned

    def evidence(self) -> dict[str, Any]:
        """Return whether the clock is as planned right now, and what was measured so far."""
        measured = self._measure()
        effective = self.counts["as_told"] > 0 and self.counts["off"] > 0
        if self.program["action"] == "strobe":
            effective = effective and self.counts["right"] > 0
        figures = {} if measured is None else {"offset_ms": round(measured[1] / 1e6, 3)}
        if self.program["action"] == "skew" and len(self.measured) > 1:
            (from_ns, first_ns), (to_ns, last_ns) = self.measured[0], self.measured[-1]
            figures["rate"] = round(1 + (last_ns - first_ns) / (to_ns - from_ns), 6)
        return {
            "present": measured is not None and measured[2],
            "effective": effective,
            **figures,
            "looks": dict(self.counts),
        }

    @staticmethod
    def revert(undo: dict[str, Any]) -> None:
        """Set the clock to what it would be without this fault; after a reboot there is nothing to revert."""
        with ACTIVE.alone():
            base = _base() or undo["base"]
            was_active = ACTIVE.path(undo["trace"]).exists()
            ACTIVE.remove(undo["trace"])
            if was_active and base.get("boot_id") == BOOT_ID.read_text(encoding="utf-8").strip():
                _set_clock(base)
            if not ACTIVE.records():
                service_units.start(base.get("paused", []))
                BASE.unlink(missing_ok=True)

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return an undo record for every active clock fault."""
        return [{"trace": record["trace"], "base": _base() or {}} for record in ACTIVE.records()]

    def traces(self) -> list[str]:
        """Return what is left of this fault."""
        return [record["trace"] for record in ACTIVE.records() if record["trace"] == self.trace]


def may_set_clock(status: str) -> bool:
    """Whether a process may set the clock, from the text of `/proc/PID/status`. Pure."""
    capabilities = re.search(r"^CapEff:\s*([0-9a-f]+)$", status, re.MULTILINE)
    return capabilities is not None and bool(int(capabilities[1], 16) >> CAP_SYS_TIME & 1)


def _in_container() -> bool:
    command = ["systemd-detect-virt", "--container", "--quiet"]
    return subprocess.run(command, capture_output=True, check=False, timeout=20).returncode == 0


def _base() -> Optional[dict[str, Any]]:
    base: Optional[dict[str, Any]] = read_json(BASE)
    return base


def _set_clock(base: Optional[Record] = None) -> None:
    """Set the clock to the correct time plus all faults' offsets; the caller holds the lock."""
    base = _base() or base
    if base is None:
        return
    records = ACTIVE.records()
    for _ in range(TRIES):
        boot_ns = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        time.clock_settime_ns(time.CLOCK_REALTIME, right_wall_ns(base, boot_ns) + offset_ns(records, boot_ns))
        boot_ns, wall_ns = both_clocks()
        if abs(wall_ns - right_wall_ns(base, boot_ns) - offset_ns(records, boot_ns)) <= NEAR_NS:
            return


def _keep_moving(record: Record) -> None:
    """Set the clock whenever this fault's offset changes, until the fault is reverted."""
    while True:
        time.sleep(next_change_s(record, time.clock_gettime_ns(time.CLOCK_BOOTTIME)) or STEP_EVERY_S)
        with ACTIVE.alone():
            if not ACTIVE.path(record["trace"]).exists():
                return
            _set_clock()


FAULT = Clock
