# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node reads the exits of its servers from systemd's entries, on the run's clock."""

from __future__ import annotations

import random

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import exits
from ansible_collections.foundation.testbed.plugins.module_utils.linux import unit_exits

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
