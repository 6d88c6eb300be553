# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Only a busy service pauses between its requests."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace

import pytest
from testbed_service import coalescing


def paused_share(monkeypatch, rate_per_s, cpu_share):
    """Return the share of ten simulated seconds for which the event loop was blocked."""
    clock = SimpleNamespace(awake_s=0.0, paused_s=0.0)
    clock.monotonic = lambda: clock.awake_s + clock.paused_s
    clock.thread_time = lambda: cpu_share * clock.awake_s

    def pause(seconds):
        clock.paused_s += seconds

    async def stay_awake(seconds):
        clock.awake_s += seconds
        if clock.monotonic() > 10:
            raise TimeoutError

    clock.sleep = pause
    monkeypatch.setattr(coalescing, "time", clock)
    monkeypatch.setattr(coalescing, "asyncio", SimpleNamespace(sleep=stay_awake))
    with pytest.raises(TimeoutError):
        asyncio.run(coalescing.coalesce(lambda: int(rate_per_s * clock.monotonic())))
    return clock.paused_s / 10


def test_a_busy_service_pauses_when_it_has_done_its_work(monkeypatch):
    assert paused_share(monkeypatch, 250, cpu_share=0.1) > 0.5


def test_a_quiet_service_never_pauses(monkeypatch):
    assert paused_share(monkeypatch, 100, cpu_share=0.1) == 0


def test_a_service_with_a_backlog_never_pauses(monkeypatch):
    assert paused_share(monkeypatch, 5000, cpu_share=1.0) == 0
