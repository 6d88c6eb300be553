# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep the clock of a virtual machine in step with its hypervisor's: `python3 -m ….time_sync ADDRESS`.

An emulated machine may boot a second behind, as its hardware clock counts whole seconds. The time
comes from ICMP timestamps rather than NTP, so the hypervisor needs no server and the image no package.
"""

from __future__ import annotations

import ctypes
import os
import socket
import sys
import time
from pathlib import Path

from ..clock_reading import both_clocks, compare_clock
from ..faults._active import ActiveFaults
from ..packets.icmp import DAY_MS, ask_time_of_day_ms

HARDWARE_CLOCK = Path("/sys/class/rtc/rtc0/since_epoch")
CLOCK_FAULTS = ActiveFaults("clock")
# Seconds between two corrections, for one answer, and that a boot waits for the first correction.
INTERVAL_S, ANSWER_S, BOOT_PATIENCE_S = 5.0, 1.0, 10.0
# A smaller offset is slewed, so that a system under test sees no jump.
STEP_MS = 20.0
RESOLUTION_MS = 1.0
# What adjtimex(2) returns unless an NTP daemon keeps the clock.
TIME_ERROR = 5
LIBC = ctypes.CDLL(None)


def nearest_instant_ns(day_ms: int, around_ns: int) -> int:
    """Return the instant with a time of day that is nearest to `around_ns`. Pure."""
    days = round((around_ns // 10**6 - day_ms) / DAY_MS)
    return (days * DAY_MS + day_ms) * 10**6 + 10**6 // 2  # the middle of that millisecond


def choose_correction(offset_ms: float, error_ms: float) -> str:
    """Return `step`, `slew` or `none`, by how far off the clock is for certain. Pure."""
    certain_ms = abs(offset_ms) - error_ms
    return "step" if certain_ms > STEP_MS else "slew" if certain_ms > RESOLUTION_MS else "none"


def synchronize(hypervisor: str) -> None:
    """Correct the clock once, unless a clock fault or an NTP daemon controls the clock; raises OSError."""
    if LIBC.adjtimex(ctypes.create_string_buffer(512)) != TIME_ERROR:  # zeros ask without changing anything
        return
    around_ns = _rough_time_ns()
    # A fault may start or end meanwhile, so the reference is the boot clock, which no fault changes.
    reading = compare_clock(
        lambda: nearest_instant_ns(ask_time_of_day_ms(hypervisor, ANSWER_S), around_ns),
        lambda: time.clock_gettime_ns(time.CLOCK_BOOTTIME),
    )
    with CLOCK_FAULTS.alone():
        if not CLOCK_FAULTS.records():
            boot_ns, wall_ns = both_clocks()
            _correct(reading["offset_ms"] - (wall_ns - boot_ns) / 1e6, reading["error_ms"])


def _correct(offset_ms: float, error_ms: float) -> None:
    correction = choose_correction(offset_ms, error_ms)
    if correction == "step":
        time.clock_settime_ns(time.CLOCK_REALTIME, time.time_ns() + round(offset_ms * 1e6))
        print(f"stepped the clock by {offset_ms:+.0f} ms", flush=True)
    elif correction == "slew":
        LIBC.adjtime((ctypes.c_long * 2)(*divmod(round(offset_ms * 1e3), 10**6)), None)


def _rough_time_ns() -> int:
    """Return the time of the hardware clock, which has the right date even after a suspension."""
    try:
        return int(HARDWARE_CLOCK.read_text(encoding="ascii")) * 10**9
    except (OSError, ValueError):
        return time.time_ns()


def _report_ready() -> None:
    """Let systemd continue the boot."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.sendto(b"READY=1", os.environ["NOTIFY_SOCKET"])


def _try_to_synchronize(hypervisor: str, earlier_problem: str) -> str:
    """Correct the clock once; returns the problem, if any, and logs a new one."""
    try:
        synchronize(hypervisor)
    except OSError as error:
        problem = f"the hypervisor {hypervisor} does not answer ICMP timestamp requests: {error}"
        if problem != earlier_problem:
            print(problem, flush=True)
        return problem
    return ""


def main(hypervisor: str) -> None:
    """Set the clock before the boot continues, then keep correcting the clock."""
    deadline_s, problem = time.monotonic() + BOOT_PATIENCE_S, ""
    while (problem := _try_to_synchronize(hypervisor, problem)) and time.monotonic() < deadline_s:
        time.sleep(0.2)
    _report_ready()
    while True:
        time.sleep(INTERVAL_S)
        problem = _try_to_synchronize(hypervisor, problem)


if __name__ == "__main__":
    main(sys.argv[1])
