# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A node copies its journal piece by piece, and says what the journal has lost."""

from __future__ import annotations

import os
import random
import struct
import sys
import tracemalloc

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import exits
from ansible_collections.foundation.testbed.plugins.module_utils.agent.run_journal import RunJournal, file_gap
from ansible_collections.foundation.testbed.plugins.module_utils.linux import journal
from ansible_collections.foundation.testbed.plugins.module_utils.linux import journal_rate_limit as rate_limit
from ansible_collections.foundation.testbed.plugins.module_utils.linux.journal_rate_limit import RateLimit
from ansible_collections.foundation.testbed.plugins.module_utils.log_end import log_end
from ansible_collections.foundation.testbed.plugins.module_utils.run_clock import RunClock
from hypothesis import given
from hypothesis import strategies as st


def mark(files, boot="a", is_volatile=False):
    return {
        "boot": boot,
        "mono_ns": 100 * 10**9,
        "t_s": 1.0,
        "journal": {"files": files, "is_volatile": is_volatile},
    }


@pytest.fixture
def journalctl(tmp_path, monkeypatch):
    """Return a function that replaces journalctl with some Python."""
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")

    def replace(code):
        (tmp_path / "journalctl").write_text(f"#!{sys.executable} -S\nimport sys\n{code}\n")
        (tmp_path / "journalctl").chmod(0o755)

    return replace


def test_a_large_journal_is_never_held_in_memory(journalctl, tmp_path):
    journalctl("for _ in range(3000): print('x' * 9999)")
    tracemalloc.start()
    RunJournal([], 0, 0).copy("db.service", tmp_path / "log")
    _now, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    lines = (b"x" * 9999 + b"\n") * 3000
    assert peak < 10e6 and (tmp_path / "log").read_bytes() == lines + log_end(lines)


def test_a_journal_that_breaks_off_leaves_no_log(journalctl, tmp_path):
    journalctl("print('all is well'); sys.exit(1)")
    RunJournal([], 0, 0).copy("db.service", tmp_path / "log")
    assert not (tmp_path / "log").exists()


def test_lines_are_selected_by_the_monotonic_clock_which_no_fault_sets_back(journalctl, tmp_path):
    journalctl("print(sys.argv)")
    RunJournal([mark({})], 1000 * 10**9, 997 * 10**9).copy("db.service", tmp_path / "log", with_gaps=False)
    assert f"--cursor=b=a;m={96_000_000:x};t={997_000_000:x}" in (tmp_path / "log").read_text()


def test_a_line_loses_its_colours_but_not_its_text():
    assert journal.plain_text(b"\x1b[1;31mpanic\x1b[0m:\tkey \xff\x00\r\r\n") == b"panic:        key \xff \n"


@given(
    st.lists(st.sampled_from([b"\n", b"\r", b"\x1b[", b"\x1b]", b"\x07", b"m", b"1", b"\0"])).map(b"".join)
)
def test_plain_text_has_the_same_lines_and_no_control_character(text):
    plain = journal.plain_text(text)
    assert plain.count(b"\n") == text.count(b"\n") and all(byte >= 32 for byte in plain.replace(b"\n", b""))


@pytest.fixture
def write_file(tmp_path, monkeypatch):
    """Return a function that writes the header of a journal file, whose id repeats a byte."""
    for name in ("PERSISTENT", "VOLATILE", "MACHINE_ID"):
        monkeypatch.setattr(journal, name, tmp_path / name)
    journal.MACHINE_ID.write_text("machine\n")

    def write(root, name, byte, boot=None, entry_count=5, last_entry_us=1):
        header = bytearray(b"LPKSHHRH".ljust(256, b"\0"))
        header[24:40] = bytes([byte]) * 16
        header[56:72] = bytes.fromhex(boot or exits.current_boot())
        struct.pack_into("<Q", header, 152, entry_count)
        struct.pack_into("<Q", header, 200, last_entry_us)
        (root / "machine").mkdir(parents=True, exist_ok=True)
        (root / f"machine/{name}.journal").write_bytes(header)

    return write


def test_a_mark_lists_the_files_of_this_boot_that_have_entries(write_file):
    write_file(journal.PERSISTENT, "system", 0)
    write_file(journal.PERSISTENT, "system@1", 1)
    write_file(journal.PERSISTENT, "user-1000", 2, boot="00" * 16)
    write_file(journal.PERSISTENT, "user-1001", 3, entry_count=0)
    (journal.PERSISTENT / "machine/cut off.journal").write_bytes(b"LPKSHHRH")
    assert exits.mark(RunClock(0))["journal"] == {"files": {"00" * 16: None}, "is_volatile": False}
    assert set(exits.mark(RunClock(0), with_units=True)["journal"]["files"]) == {"00" * 16, "01" * 16}


@pytest.mark.parametrize(("last_entry_us", "is_volatile"), [(1, False), (3, True)])
def test_a_mark_lists_the_storage_that_journald_has_used_last(write_file, last_entry_us, is_volatile):
    write_file(journal.PERSISTENT, "system", 0, last_entry_us=2)
    write_file(journal.VOLATILE, "system", 1, last_entry_us=last_entry_us)
    files = {("01" if is_volatile else "00") * 16: None}
    assert exits.mark(RunClock(0))["journal"] == {"files": files, "is_volatile": is_volatile}


GAPS = {
    "all files are there": ([mark({"kept": None})], None),
    "the first file is gone": ([mark({"gone": None}), mark({"kept": None})], "rotated"),
    "a later file is gone": ([mark({"kept": None}), mark({"gone": None})], "rotated"),
    "a file from before the run is gone": ([mark({"kept": None, "gone": -6.0})], None),
    "a file from between two episodes is gone": ([mark({"kept": None, "gone": -4.0})], "rotated"),
    "a power cut has emptied a new file": ([mark({"kept": None}, "b"), mark({"gone": None}, "c")], None),
    "the first file is gone after a reboot": ([mark({"gone": None}, "b"), mark({"kept": None})], "rotated"),
    "a volatile journal is still there": ([mark({"kept": None}, is_volatile=True)], None),
    "a reboot has erased it": ([mark({"gone": None}, "b", is_volatile=True)], "volatile"),
    "journald has moved it to the disk": (
        [mark({"kept": None}), mark({"gone": None}, is_volatile=True)],
        None,
    ),
    "nothing is stored": ([mark({}, is_volatile=True)], "not_stored"),
    "an earlier release left the marks": ([{"boot": "a"}], None),
}


@pytest.mark.parametrize(("marks", "cause"), GAPS.values(), ids=GAPS)
def test_only_a_lost_file_with_entries_of_the_run_is_a_gap(marks, cause):
    assert file_gap(marks, {"kept"}, "a", since_s=-5.0) == cause


@pytest.mark.parametrize(
    ("text", "limit"),
    [
        ("[Journal]\n#RateLimitBurst=5\n", (30, 10_000)),
        ("RateLimitBurst=5\nRateLimitIntervalSec = 1min 30s\nRateLimitBurst=7\n", (90, 7)),
        ("RateLimitInterval=500ms\nRateLimitBurst=many\n", (0.5, 10_000)),
        ("RateLimitIntervalSec=0\n", (0, 0)),
    ],
)
def test_the_rate_limit_is_read_as_journald_reads_it(text, limit):
    assert rate_limit.parse_config(text) == limit


@given(st.sampled_from(["RateLimitBurst=", "RateLimitIntervalSec="]), st.text())
def test_any_configuration_gives_a_limit(key, value):
    assert min(rate_limit.parse_config(key + value)) >= 0


def test_a_units_own_limit_and_free_space_change_the_burst():
    own = rate_limit.of_unit(RateLimit(), {"LogRateLimitIntervalUSec": "0", "LogRateLimitBurst": "100"})
    assert [rate_limit.effective(own, free).burst for free in (0, 2**24, 2**32)] == [100, 200, 400]


def journald(times, limit):
    """Return the entries that journald stores for lines at some times, and the times of the others."""
    stored, dropped, began_s, count = [], [], -1000.0, 0
    for t_s in times:
        if t_s > began_s + limit.interval_s:
            if count > limit.burst:
                stored.append(
                    {"t_s": t_s, "_TRANSPORT": "driver", "MESSAGE": "Suppressed 1 messages from db"}
                )
            began_s, count = t_s, 0
        count += 1
        if count <= limit.burst:
            stored.append({"t_s": t_s, "_BOOT_ID": "a", "PRIORITY": "6"})
        else:
            dropped.append(t_s)
    return [entry for entry in stored if entry["t_s"] >= -2 * limit.interval_s], dropped


def test_every_dropped_line_of_a_run_is_a_gap_even_if_journald_never_reports_it():
    rng, limit, causes = random.Random(1), RateLimit(10.0, 5), set()
    for _ in range(2000):
        stored, dropped = journald(sorted(rng.uniform(-40, 20) for _ in range(rng.randrange(40))), limit)
        cause = rate_limit.loss_in(stored, "db", limit, since_s=0.0)
        assert cause or not any(t_s >= 0 for t_s in dropped)
        causes.add(cause)
    assert causes == {None, "suppressed", "at_rate_limit"}


@pytest.mark.parametrize(
    ("times", "unit"),
    [([3.0 * step for step in range(30)], "db"), ([*[-15.0] * 9, 5.0], "db"), ([*[1.0] * 9, 15.0], "web")],
    ids=["below the limit", "dropped before the run", "dropped of another unit"],
)
def test_a_rate_limit_that_has_spared_the_run_is_no_gap(times, unit):
    stored, _dropped = journald(times, RateLimit(10.0, 5))
    assert rate_limit.loss_in(stored, unit, RateLimit(10.0, 5), since_s=0.0) is None
