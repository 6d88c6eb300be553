# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a schedule of cron means."""

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.gaps import table_gap_s
from ansible_collections.foundation.testbed.plugins.module_utils.jobs.schedules import (
    flaw_of,
    longest_gap_s,
    read_schedule,
    why_never_due,
)
from hypothesis import given, settings
from hypothesis import strategies as st

HOUR_S = 3600
DAY_S = 24 * HOUR_S


@pytest.mark.parametrize(
    ("schedule", "gap_s"),
    [
        ("* * * * *", 60),
        ("0 */12 * * *", 12 * HOUR_S),
        ("0 1,20 * * *", 19 * HOUR_S),
        ("0 9,17 * * Mon-Fri", 64 * HOUR_S),
        ("@weekly", 7 * DAY_S),
        ("0 0 1 */3 *", 92 * DAY_S),
        ("0 0 1 * 7", 7 * DAY_S),
        ("0 0 29 feb *", 1461 * DAY_S),
        ("0 0 30 2 *", None),
        ("@reboot", None),
        ("60 * * * *", None),
        ("*/0 * * * *", None),
    ],
)
def test_the_longest_gap_is_that_between_two_starts(schedule, gap_s):
    assert longest_gap_s(schedule) == gap_s


@pytest.mark.parametrize(
    ("schedule", "is_ever_due", "is_sound"),
    [
        ("0 2 * * mon-sat", True, True),
        ("0 2 * * mon-sun", False, False),
        ("0 22-2 * * *", False, False),
        ("0 12,22-2 * * *", True, False),
        ("0 2 1 * fri-mon", True, False),
        ("0 2 30 2 *", False, True),
        ("0 2 30 2 mon", True, True),
        ("* 2 * * *", True, False),
        ("* */6 * * *", True, False),
        ("* 9-17 * * *", True, True),
        ("0-59 2 * * *", True, True),
        ("* * * * *", True, True),
        ("@hourly", True, True),
    ],
)
def test_a_schedule_may_never_fire_or_not_as_it_is_meant(schedule, is_ever_due, is_sound):
    assert (not why_never_due(schedule), not flaw_of(schedule)) == (is_ever_due, is_sound)


@settings(max_examples=50, derandomize=True)
@given(st.text("0123*/-,sun", min_size=1, max_size=4), st.integers(0, 4))
def test_a_field_that_can_be_read_selects_something(field, place):
    schedule = read_schedule(" ".join([*"*" * place, field, *"*" * (4 - place)]))
    assert schedule is None or all(one.values for one in schedule)


@pytest.mark.parametrize(
    ("second_line", "days"),
    [("0 0 15 * * root renew", 17), ("0 0 15 * * root backup", 31), ("#0 0 15 * * root renew", 31)],
)
def test_the_lines_of_a_table_with_one_command_share_their_gap(second_line, days):
    assert table_gap_s(["@monthly root renew", second_line], 1) == days * 86400
