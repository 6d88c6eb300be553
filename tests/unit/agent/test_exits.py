# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node reads the exits of its servers from systemd's entries, on the run's clock."""

from __future__ import annotations

import contextlib
import random
import struct

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import exits
from ansible_collections.foundation.testbed.plugins.module_utils.linux import main_exits, unit_exits
from hypothesis import given
from hypothesis import strategies as st

MARK = {"boot": "a", "mono_ns": 100 * 10**9, "t_s": 0.0, "memory": {"kills": 3, "stalls": 5}}


def entry(kind, invocation="1", **fields):
    usual = {"UNIT": "db.service", "t_s": 1.0, "__REALTIME_TIMESTAMP": "5"}
    return {**usual, "MESSAGE_ID": kind, "INVOCATION_ID": invocation, **fields}


def died(invocation="1", command="ExecStart"):
    return entry(unit_exits.PROCESS_EXIT, invocation, COMMAND=command, EXIT_CODE="killed", EXIT_STATUS="11")


def test_every_run_of_a_unit_has_one_exit_which_is_asked_for_only_after_a_stop():
    draw = random.Random(1)
    for _ in range(100):
        stops, entries = [draw.choice([0, 1, 2, None]) for _ in range(draw.randrange(6))], []
        for number, stop in enumerate(stops):
            own = [died(number), entry(unit_exits.FAILURE, number, UNIT_RESULT="signal")]
            own[stop or 0 : stop or 0] = [entry("other" if stop is None else unit_exits.STOPPING, number)]
            entries += own
        found = [(one["status"], one["result"], one["asked"]) for one in unit_exits.exits_in(entries)]
        assert found == [(11, "signal", stop == 0) for stop in stops]


def test_the_text_of_an_entry_and_the_death_of_a_hook_are_no_exit():
    text = entry(None, MESSAGE="db.service: Main process exited, code=killed, status=11/SEGV")
    assert unit_exits.exits_in([text, died(command="ExecStartPre")]) == []


@pytest.mark.parametrize(
    ("boot", "wall_s", "sent_s", "t_s"),
    [("a", 1002, 1002, 2), ("a", 942, 942, 2), ("a", 1002, 999, -1), ("b", 1007, 1007, 7)],
    ids=["usual", "clock set back", "journal late", "unmarked boot"],
)
def test_an_entry_is_timed_by_the_monotonic_clock_of_its_boot(boot, wall_s, sent_s, t_s):
    times = {"__REALTIME_TIMESTAMP": wall_s * 10**6, "_SOURCE_REALTIME_TIMESTAMP": sent_s * 10**6}
    one = {"_BOOT_ID": boot, "__MONOTONIC_TIMESTAMP": 102 * 10**6, **times}
    assert next(exits.timed([one], [MARK], 1000 * 10**9))["t_s"] == t_s


def test_oom_kills_are_counted_within_a_boot():
    killed = {**MARK, "t_s": 2.0, "memory": {"kills": 4, "stalls": 5}}
    (one,) = exits.oom_kills([MARK, MARK, killed, {**killed, "boot": "b", "memory": {"kills": 9}}])
    assert (one["to_s"], one["kills"], one["stalls"], one["ooms"]) == (2.0, 1, 0, None)


def test_a_restart_that_the_journal_has_missed_is_reported():
    marks = [{**MARK, "running": {"db": "1", "other": "5"}}, {**MARK, "running": {"db": "2", "other": "5"}}]
    assert exits.unrecorded(marks, ["db", "other"], []) == ["db"]
    assert exits.unrecorded(marks, ["db", "other"], [{"invocation": "1"}]) == []


LENIENT = {
    "ExecStart": "{ path=/bin/db ; argv[]=/bin/db ; ignore_errors=yes ; start_time=[n/a] }",
    "SuccessExitStatus": "143 USR1",
}


def at(t_s, kind, **fields):
    times = {"__MONOTONIC_TIMESTAMP": int((100 + t_s) * 1e6), "__REALTIME_TIMESTAMP": int((1000 + t_s) * 1e6)}
    return entry(kind, t_s=t_s, **times, **fields)


def lenient_exit(entries, *noted, **properties):
    """Return the exit of a unit with `ExecStart=-`, whose main process has ended at 2 s."""
    notes = [main_exits.MainExit("1", code, status, 102_000_000) for code, status in noted]
    (one,) = exits.with_ignored_failures(entries, {"db.service": LENIENT | properties}, notes)
    return one


@pytest.mark.parametrize(
    ("code", "status", "is_failure"),
    [
        ("killed", 11, True), ("dumped", 6, True), ("exited", 1, True),
        ("exited", 0, False), ("killed", 15, False), ("exited", 143, False), ("killed", 10, False),
    ],
)  # fmt: skip
def test_a_unit_that_ignores_failures_has_the_exits_of_any_other(code, status, is_failure):
    one = lenient_exit([at(3, unit_exits.SUCCESS)], (code, status))
    expected = (code, status, 2) if is_failure else (None, None, 3)
    assert (one.get("code"), one.get("status"), one["at_s"]) == expected and "is_hidden" not in one


@pytest.mark.parametrize(("stop_s", "is_asked"), [(1.9, True), (2.1, False)])
def test_its_exit_is_asked_for_only_by_a_stop_that_came_first(stop_s, is_asked):
    entries = [at(stop_s, unit_exits.STOPPING), at(3, unit_exits.SUCCESS)]
    assert lenient_exit(entries, ("killed", 11))["asked"] == is_asked


def test_its_last_exit_is_also_read_from_its_properties():
    last = {"ExecMainCode": "2", "ExecMainStatus": "11", "ExecMainExitTimestampMonotonic": "102000000"}
    assert lenient_exit([at(3, unit_exits.SUCCESS)], InvocationID="1", **last)["status"] == 11


@pytest.mark.parametrize(("command", "is_hidden"), [("ExecStop", True), ("ExecStartPre", False)])
def test_an_exit_that_nothing_has_seen_is_hidden_if_the_server_had_started(command, is_hidden):
    assert lenient_exit([at(3, unit_exits.SUCCESS)])["is_hidden"]
    failed = [
        at(2, unit_exits.PROCESS_EXIT, COMMAND=command),
        at(3, unit_exits.FAILURE, UNIT_RESULT="exit-code"),
    ]
    assert lenient_exit(failed).get("is_hidden", False) == is_hidden


def signal_of(unit, text, *properties):
    """Return a D-Bus message with some text, and with properties as name, signature, alignment and value."""
    message = f"/org/freedesktop/systemd1/unit/{unit}\0{text}\0".encode()
    for name, signature, alignment, value in properties:
        message += bytes(-len(message) % 8) + struct.pack("=I", len(name))
        message += f"{name}\0{chr(len(signature))}{signature}\0".encode()
        message += bytes(-len(message) % alignment) + value
    return message


@given(st.text("ExecMainCode\x01\x0ci "), st.integers(0, 255), st.binary(min_size=16, max_size=16))
def test_an_exit_is_read_once_from_systemds_signals_whatever_the_status_text(text, status, invocation):
    service = signal_of(
        "db", text, ("ExecMainExitTimestampMonotonic", "t", 8, struct.pack("=Q", 7)),
        ("ExecMainCode", "i", 4, struct.pack("=i", 1)), ("ExecMainStatus", "i", 4, struct.pack("=i", status)),
    )  # fmt: skip
    run = ("InvocationID", "ay", 4, struct.pack("=I", 16) + invocation)
    messages = 2 * [service, signal_of("web", "", run), signal_of("db", "", run)]
    reader = main_exits.SignalReader()
    assert list(filter(None, map(reader.read, messages))) == [(invocation.hex(), "exited", status, 7)]
    with contextlib.suppress(struct.error):
        assert reader.read(service[:status]) is None
