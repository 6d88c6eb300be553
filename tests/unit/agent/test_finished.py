# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How long the collection of a run waits for its agent."""

from __future__ import annotations

import threading

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import records
from ansible_collections.foundation.testbed.plugins.module_utils.linux.files import Lines


@pytest.mark.parametrize(
    ("events", "units", "is_awaited"),
    [
        (["apply", "revert"], ["the run's unit"], True),
        (["apply", "revert"], [], False),
        (["apply", "revert", "gone"], ["the run's unit"], False),
        (["apply"], ["the run's unit"], False),
    ],
)
def test_only_a_live_agent_that_waits_for_a_recovery_gets_more_time(
    tmp_path, monkeypatch, events, units, is_awaited
):
    monkeypatch.setattr(records, "active_units", lambda _run: units)
    for event in events:
        Lines(tmp_path / "ledger.jsonl").append({"fault": "process-1", "event": event})
    end = threading.Timer(1.0 if is_awaited else 30.0, (tmp_path / "done.json").touch)
    end.start()
    try:
        assert records.finished(tmp_path, 0.05) is is_awaited
    finally:
        end.cancel()
