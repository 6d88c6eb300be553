# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A check ends in bounded time and memory, whatever the history."""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable, Iterator
from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.model import Effect, Model, ValueModel
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers import linearizable
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.bounded import (
    BoundsError,
    run_bounded,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.linearizable import (
    check_linearizable_bounded,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.key_value import KeyValueModel
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.tests.support.register_histories import REGISTER, history, search

MIB = 1 << 20


def explosive() -> list[Operation]:
    """Return a history without an order that is expensive to check: many concurrent writes and mismatches."""
    writes = [f"n1 write {value} 0-100" for value in [0, *range(30)]]
    mismatches = [f"n2 cas {value}:{value + 100} 0-100 mismatch" for value in range(30)]
    return history(*writes, *mismatches, "n3 read 3 101-104", "n4 read 4 101-104", key="bomb")


def test_the_budget_of_steps_gives_unknown() -> None:
    result = search(explosive(), max_steps=5_000)
    assert result.verdict == "unknown"
    assert result.detail.undecided == 1
    assert "1 of 1 keys undecided; key bomb after 5000 steps" in result.reason


def test_the_budget_of_time_gives_unknown() -> None:
    result = search(explosive(), max_seconds=0.5)
    assert result.verdict == "unknown"
    assert "time ran out" in result.reason


def test_a_violation_is_found_beside_a_key_that_explodes() -> None:
    operations = explosive() + history("n1 write 5 0-1", "n2 read - 2-3", key="small")
    result = search(operations, max_seconds=5)
    assert result.verdict == "fail"
    assert result.detail.failed_keys == ["small"]
    assert result.detail.undecided == 1


def test_the_cap_on_memory_gives_unknown() -> None:
    base = history("n1 write 0 0-9")[0]
    appends = [replace(base, f="append", value=str(number) * MIB) for number in range(9)]
    appends.append(replace(appends[0], value="0"))  # the start of another value, so only a search can decide
    final = replace(base, f="get", value="x", invoke_ns=10**11, complete_ns=10**11 + 1)
    result = check_linearizable_bounded([*appends, final], KeyValueModel(), max_memory_bytes=64 * MIB)
    assert result.verdict == "unknown"
    assert "memory" in result.reason


def test_what_a_pattern_proves_needs_no_search() -> None:
    operations = [*explosive(), *history("n4 write 900 105-106", "n5 read 3 107-108", key="bomb")]
    result = search(operations, max_steps=100)
    assert result.verdict == "fail"
    assert "n5 read 3 at 108.000 s although 900 was written by 106.000 s" in result.reason


def test_a_verdict_comes_back_from_the_child() -> None:
    operations = history("n1 write 5 0-1", "n2 read - 2-3")
    result = check_linearizable_bounded(operations, REGISTER)
    assert result.verdict == "fail"
    assert result.anomalies == search(operations).anomalies


class _Broken(ValueModel):
    def effect(self, operation: Operation) -> Effect | None:
        raise RuntimeError(f"no idea of {operation.f}")


def test_a_checker_that_breaks_gives_unknown() -> None:
    result = check_linearizable_bounded(history("n1 write 5 0-1"), _Broken())
    assert result.verdict == "unknown"
    assert "RuntimeError: no idea of write" in result.reason
    assert result.detail.undecided == 1


class _Plain(Model):
    """A register that is checked step by step."""

    def step(self, state: object, operation: Operation) -> object:
        return REGISTER.step(state, operation)


def test_a_violation_that_missing_operations_may_explain_gives_unknown() -> None:
    check = linearizable.Linearizability("plain", _Plain())
    operations = history("n1 write 5 0-1", "n2 read - 2-3")
    assert check(operations).verdict == "fail"
    assert check(operations, gaps=True).verdict == "unknown"
    assert check(operations, gaps=True).reason == "missing operations may explain it"


def test_a_history_of_another_model_gives_unknown() -> None:
    result = check_linearizable_bounded(history("n1 write 5 0-1"), KeyValueModel())
    assert "given the operation 'write'; allowed: get, put, append" in result.reason


def test_a_child_that_dies_is_a_reason() -> None:
    with pytest.raises(BoundsError, match="its process died"):
        run_bounded(lambda: [os.kill(os.getpid(), signal.SIGKILL)], max_seconds=10, max_memory_bytes=64 * MIB)


def test_a_child_that_hangs_is_killed() -> None:
    with pytest.raises(BoundsError, match=r"did not finish within 0\.3 s"):
        run_bounded(lambda: [time.sleep(3600)], max_seconds=0.1, max_memory_bytes=64 * MIB, slowest=3)


def test_a_child_that_computes_for_ever_is_killed_at_its_limit_of_cpu_time() -> None:
    with pytest.raises(BoundsError, match=r"within 0\.05 s of CPU time"):
        run_bounded(lambda: [sum(iter(int, 1))], max_seconds=0.05, max_memory_bytes=64 * MIB, slowest=10**4)


def test_the_time_that_a_check_waits_for_a_processor_does_not_count(monkeypatch) -> None:
    entries_by_key = linearizable.entries_by_key
    monkeypatch.setattr(linearizable, "GRACE_SECONDS", 0.1)
    monkeypatch.setattr(
        linearizable, "entries_by_key", lambda *given: time.sleep(0.7) or entries_by_key(*given)
    )
    operations = history("n1 write 5 0-1", "n2 read 5 2-3")
    assert check_linearizable_bounded(operations, REGISTER, max_seconds=0.5).verdict == "pass"


def test_a_large_value_passes_through() -> None:
    assert len(run_bounded(lambda: ["x" * MIB], max_seconds=10, max_memory_bytes=64 * MIB)) == MIB


@pytest.mark.parametrize("end", [lambda: os.kill(os.getpid(), signal.SIGKILL), lambda: 1 / 0])
def test_what_was_yielded_before_the_end_counts(end: Callable[[], object]) -> None:
    def function() -> Iterator[object]:
        yield "proven"
        yield end()

    assert run_bounded(function, max_seconds=60, max_memory_bytes=64 * MIB) == "proven"


def test_a_violation_stands_though_its_explanation_was_killed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(linearizable, "findings_of", lambda *_: os.kill(os.getpid(), signal.SIGKILL))
    result = check_linearizable_bounded(history("n1 write 5 0-1", "n2 read - 2-3"), REGISTER)
    assert (result.verdict, result.detail.failed_keys) == ("fail", ["r0-4"])
    assert "no order of the 2 operations" in result.reason


def test_a_controller_without_proc_gets_its_value(monkeypatch, tmp_path):
    monkeypatch.setattr(f"{run_bounded.__module__}.Path", lambda _path: tmp_path / "missing")
    assert run_bounded(lambda: [7], max_seconds=600, max_memory_bytes=2**30) == 7
