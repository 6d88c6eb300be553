# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node's clock is read by round trips to one process, whatever that process answers."""

from __future__ import annotations

import sys

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.remote_shell import BEGIN
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.node_clock import (
    PROGRAM,
    measure_clock_through,
)


def python(program):
    return [sys.executable, "-c", program]


def test_all_readings_come_from_one_process_so_that_its_start_is_no_error():
    """The process answers only after the limit for clocks, and its clock is an hour ahead."""
    ahead = PROGRAM.replace("time.time_ns()", "time.time_ns() + 3600 * 10**9")
    clock = measure_clock_through(python(f"import time; time.sleep(2)\n{ahead}"))
    assert abs(clock["offset_ms"] - 3_600_000) <= clock["error_ms"] + 0.002
    assert clock["error_ms"] < 1000, "the first round trip has an error of a second"


@pytest.mark.parametrize(
    ("program", "problem"),
    [
        ("pass", "the connection was closed"),
        ("input(); print(end='1')", "the connection was closed"),
        ("input(); print('\\x1b[2Jnoon', flush=True); input()", "given ' \\[2Jnoon'; allowed: nanoseconds"),
        ("while True: print(end='1' * 999)", "given '1+…'; allowed: nanoseconds"),
    ],
)
def test_an_answer_that_is_not_a_time_is_refused(program, problem):
    with pytest.raises(ValueError, match=problem):
        measure_clock_through(python(f"print(end={BEGIN!r}, flush=True)\n{program}"))


def test_what_a_login_prints_is_not_taken_for_the_time():
    clock = measure_clock_through(python(f"print(end='1\\nWelcome', flush=True)\n{PROGRAM}"))
    assert abs(clock["offset_ms"]) <= clock["error_ms"] + 0.002


def test_a_silent_node_runs_into_the_time_limit():
    with pytest.raises(ValueError, match=r"no answer within 0\.2 s"):
        measure_clock_through(python("import time; time.sleep(3600)"), timeout_s=0.2)
