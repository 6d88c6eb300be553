# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An exit gets the last lines before it, and the signal that Go's runtime has reported."""

from __future__ import annotations

import random
from datetime import UTC, datetime

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records import log_blocks
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.exits import read_exits
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.go_reports import GoReports
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape
from hypothesis import given
from hypothesis import strategies as st

WALL_S = 1_800_000_000
PLAN = Plan.model_validate(Shape().plan() | {"logs": {"nodes": [], "units": ["db.service"], "errors": []}})
# As Go 1.26 prints them.
NIL = [
    "panic: runtime error: invalid memory address or nil pointer dereference",
    "[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x4ab748]",
]
TRUNCATED_MAP = ["fatal error: fault", "[signal SIGBUS: bus error code=0x2 addr=0x7f201822f000 pc=0x4ab675]"]
STACKS = ["rax    0x0"] * 100


def exits_of(folder, lines, *ends):
    """Return the exits at some times and with some statuses, after lines at some times."""
    (folder / "logs/n1").mkdir(parents=True, exist_ok=True)
    stamped = ((datetime.fromtimestamp(WALL_S + at_s, UTC), text) for at_s, text in lines)
    (folder / "logs/n1/db.service.log").write_text(
        "".join(f"{time:%Y-%m-%dT%H:%M:%S.%f%z} n1 db[7]: {text}\n" for time, text in stamped)
    )
    usual = {"unit": "db.service", "id": "db.service", "asked": False, "code": "exited"}
    exits = [
        {**usual, "at_s": at_s, "wall_ns": int((WALL_S + at_s) * 1e9), "status": status}
        for at_s, status in ends
    ]
    event = {"node": "n1", "event": "exits", "exits": exits, "oom_kills": [], "unrecorded": []}
    return read_exits(folder, PLAN, [event], [])["n1"].exits


def at(at_s, texts):
    return [(at_s, text) for text in texts]


@pytest.mark.parametrize(
    ("report", "signal"),
    [
        (NIL, "SIGSEGV"),
        (TRUNCATED_MAP, "SIGBUS"),
        (["SIGSEGV: segmentation violation"], "SIGSEGV"),
        (["SIGABRT: abort"], "SIGABRT"),
        (["runtime/cgo: pthread_create failed: Resource temporarily unavailable", "SIGABRT: abort"], None),
        (["SIGQUIT: quit"], None),
        (["panic: no database"], None),
        ([f"a plugin has died: {NIL[1]}"], None),
        ([*NIL, "panic: my child has died"], None),
    ],
)
def test_only_the_runtimes_last_report_names_a_signal_however_long_its_stacks(tmp_path, report, signal):
    (one,) = exits_of(tmp_path, at(9, [*report, *STACKS]), (10, 2))
    assert one.logged_signal == signal
    assert one.lines[-len(report) :] == (report if signal else STACKS[: len(report)])


@pytest.mark.parametrize(
    ("report_s", "ends", "signals"),
    [
        (9, [(10, 1)], [None]),
        (9, [(10, 2), (20, 2)], ["SIGSEGV", None]),
        (19, [(10, 2), (20, 2)], [None, "SIGSEGV"]),
        (11, [(10, 2)], ["SIGSEGV"]),
        (-40, [(10, 2), (-40, 2)], ["SIGSEGV", "SIGSEGV"]),
    ],
    ids=["another status", "a later exit", "an earlier exit", "a busy journal", "a clock that was set back"],
)
def test_a_report_belongs_to_the_exit_that_follows_it(tmp_path, report_s, ends, signals):
    assert [one.logged_signal for one in exits_of(tmp_path, at(report_s, NIL), *ends)] == signals


def test_an_exit_has_the_last_lines_since_the_one_before_wherever_blocks_end(tmp_path, monkeypatch):
    rng = random.Random(1)
    for _ in range(50):
        monkeypatch.setattr(log_blocks, "BLOCK_BYTES", rng.randint(1, 3000))
        lines = [(at_s, rng.choice([f"line {at_s}", " a frame"])) for at_s in range(150)]
        ends = sorted(rng.sample(range(160), 3))
        found = exits_of(tmp_path, lines, *((end_s, 1) for end_s in ends))
        for one, from_s, to_s in zip(found, [-1, *ends[:-1]], ends, strict=True):
            assert (
                one.lines == [text for at_s, text in lines if from_s < at_s <= to_s and text[0] != " "][-20:]
            )


@given(st.lists(st.one_of(st.binary(), st.sampled_from([b"0001-01-01T00:00 n1 db[7]: panic: ", b"\n"]))))
def test_any_bytes_can_be_searched_for_reports(pieces):
    reports = GoReports()
    reports.read(b"".join(pieces))
    assert reports.last_before(10.0, 0.0) is None
