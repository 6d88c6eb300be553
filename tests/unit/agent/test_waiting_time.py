# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The counters of a container's waiting, and the units that more time would not help."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.linux.service_units import parse_show
from ansible_collections.foundation.testbed.plugins.module_utils.linux.waiting_time import (
    full_stall_s,
    run_queue_wait_s,
    throttled_s,
)

SOME = "some avg10=21.75 avg60=13.07 avg300=3.85 total=12685563\n"


def test_only_the_time_in_which_no_task_of_the_node_ran_counts():
    assert full_stall_s(SOME + "full avg10=20.82 avg60=12.35 avg300=3.60 total=11877163\n") == 11.877163
    assert full_stall_s(SOME) is None and full_stall_s(None) is None


def test_throttling_is_read_from_both_versions_of_control_groups():
    assert throttled_s("nr_throttled 8\nthrottled_time 1500000000\n") == 1.5
    assert throttled_s("throttled_usec 1500000\n") == 1.5
    assert throttled_s("") is None


def test_without_pressure_files_the_longest_wait_of_a_thread_counts_even_if_others_end(tmp_path):
    def read(name, delays_s):
        for thread, delay_s in delays_s.items():
            (folder := tmp_path / name / "1/task" / str(thread)).mkdir(parents=True)
            (folder / "schedstat").write_text(f"5 {delay_s * 10**9} 7\n")
        return run_queue_wait_s(tmp_path / "state.json", tmp_path / name)

    assert read("without schedstat", {}) is None
    assert read("first", {1: 10, 2: 50, 3: 1}) == 0
    assert read("second", {1: 12, 3: 2}) == 2
    assert read("third", {1: 12, 4: 3}) == 5


@pytest.mark.parametrize(
    ("properties", "is_abandoned"),
    [
        ("ActiveState=inactive", True),
        ("ActiveState=inactive Job=12", False),
        ("ActiveState=inactive TriggeredBy=db.socket", False),
        ("ActiveState=failed Result=exit-code", True),
        ("ActiveState=failed Result=timeout", False),
        ("ActiveState=activating SubState=auto-restart Result=signal", False),
        ("ActiveState=active", False),
    ],
)
def test_a_unit_is_abandoned_if_nothing_will_start_it_and_it_has_not_timed_out(properties, is_abandoned):
    (state,) = parse_show(properties.replace(" ", "\n"))
    assert state.is_abandoned is is_abandoned
