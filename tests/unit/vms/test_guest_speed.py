# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Slow machines get longer waits, and their user gets advice that helps."""

import re

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils import slowness
from ansible_collections.foundation.testbed.plugins.module_utils.vms.guest_speed import (
    measure_start_s,
    overload_warning,
)
from hypothesis import given
from hypothesis import strategies as st


@pytest.mark.parametrize(
    ("record", "wait_s"), [("0.1", 60), ("3\n", 180), ("inf", 480), ("nan", 60), ("", 60)]
)
def test_a_wait_grows_with_the_slowness_of_its_machine_within_limits(tmp_path, monkeypatch, record, wait_s):
    monkeypatch.setattr(slowness, "RECORD", tmp_path / "slowness")
    assert slowness.scaled(60) == 60
    slowness.RECORD.write_text(record)
    assert slowness.scaled(60) == wait_s


@pytest.mark.parametrize(
    ("script", "start_s"),
    [("echo Welcome; echo 2.5", 2.5), ("echo nan", None), ("echo 0", None), ("true", None), ("false", None)],
)
def test_only_a_plausible_answer_of_a_machine_counts(script, start_s):
    assert measure_start_s(["sh", "-c", script]) == start_s


def test_machines_of_the_usual_speed_get_no_warning_at_any_rate():
    assert not overload_warning(0.2, 20000, has_metrics=True, has_kvm=True)


@given(st.floats(2, 20), st.none() | st.floats(50, 1000), st.booleans())
def test_the_advised_settings_end_the_warning(start_s, rate, has_metrics):
    warning = overload_warning(start_s, rate, has_metrics, has_kvm=False)
    assert ("metrics: false" in warning) == has_metrics
    advised = int(re.search(r"max_rate: (\d+)", warning)[1])
    assert not overload_warning(start_s, advised, has_metrics=False, has_kvm=False)


def test_no_setting_is_advised_on_a_hopeless_host():
    warning = overload_warning(100, 5, has_metrics=True, has_kvm=False)
    assert "KVM" in warning
    assert "cluster.yml" not in warning
