# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The bank checker accepts correct banks and finds money that was created, destroyed, lost or overdrawn."""

from __future__ import annotations

from collections.abc import Generator
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.bank import OPENING, Bank
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.bank import check_bank
from ansible_collections.foundation.testbed.tests.support.bank_histories import moved, op
from ansible_collections.foundation.testbed.tests.support.gaps import thinned
from ansible_collections.foundation.testbed.tests.support.transaction_histories import (
    Served,
    simulated,
    skewed,
)
from hypothesis import given
from hypothesis import strategies as st


class Accounts:
    """A store that serves one operation at a time, unless it has a defect."""

    def __init__(self, defect: str = "") -> None:
        self.defect, self.banks, self.past = defect, {}, []  # type: str, dict[str, dict[str, int]], list[Any]

    def serve(self, f: str, key: str, value: Any) -> Served:
        state = self.banks.setdefault(key, {})
        self.past.append((key, dict(state)))
        if f == "open":
            state.update({} if state else OPENING)
            return "ok", value
        if f == "balances":
            if self.defect == "stale read":
                return "ok", next(old for other, old in self.past[-20:] if other == key and old)
            return "ok", (yield from self.read(state))
        payer, payee, amount = value
        before = dict(state)
        if before[payer] < amount:
            return "fail", value
        if self.defect in ("lost update", "overdraft"):
            yield
        if self.defect == "lost update":
            state.update({payer: before[payer] - amount, payee: before[payee] + amount})
        elif self.defect != "forgotten transfer" or len(self.past) % 10:
            state.update(moved(state, *value))
        return "ok", value

    def read(self, state: dict[str, int]) -> Generator[None, None, dict[str, int]]:
        """Return the balances."""
        seen = dict(state)
        if self.defect == "torn read":
            yield
            seen.update({name: state[name] for name in "abcd" if state})
        return seen


@given(st.integers(0, 2**40), st.sampled_from([0.0, 0.1, 0.5]))
def test_a_correct_bank_always_passes(seed: int, lost: float) -> None:
    """Also with wrong clocks, if their error is given. Missing operations at most leave it undecided."""
    history = simulated(Bank(0, 1), Accounts().serve, seed, operations=60, lost=lost)
    assert check_bank(history).verdict == "pass"
    assert check_bank(skewed(history, 10**6, seed), clock_error_ns=10**6).verdict == "pass"
    assert check_bank(thinned(history, seed), gaps=True).verdict != "fail"


DEFECTS = {
    "lost update": "in total",
    "torn read": "in total",
    "overdraft": "read a balance of -",
    "forgotten transfer": "no transfers lead to the balances",
    "stale read": "no transfers lead to the balances",
}


@pytest.mark.parametrize("defect", DEFECTS)
def test_every_defect_is_found(defect: str) -> None:
    history = simulated(Bank(0, 1), Accounts(defect).serve, 1, operations=400)
    result = check_bank(history)
    assert result.verdict == "fail" and DEFECTS[defect] in result.reason, result.reason
    assert all(one.operations for one in result.anomalies)
    explained = defect in ("forgotten transfer", "stale read")
    assert (check_bank(history, gaps=True).verdict == "fail") != explained


HALF = moved(OPENING, "a", "b", 1)


def test_reads_that_exclude_each_other_are_found() -> None:
    transfers = [op("transfer", ["a", "b", 1], 2, 9), op("transfer", ["c", "d", 2], 3, 9)]
    reads = [op("balances", HALF, 4, 9), op("balances", moved(OPENING, "c", "d", 2), 5, 9)]
    result = check_bank([op("open", OPENING, 0, 1), *transfers, *reads])
    assert result.reason.endswith("each read balances without a transfer that the other saw (1 long fork)")


def test_a_late_transfer_without_an_earlier_one_is_found() -> None:
    transfers = [op("transfer", ["c", "d", 2], 3, 4), op("transfer", ["a", "b", 1], 5, 6)]
    history = [op("open", OPENING, 0, 1), op("balances", HALF, 2, 9), *transfers]
    result = check_bank(history)
    assert "with a transfer of 1 from a, but without the earlier one of 2 from c" in result.reason
    assert check_bank(history, clock_error_ns=1).verdict == "pass"


def test_accounts_that_vanished_are_found_and_unread_ones_are_undecided() -> None:
    opened = op("open", OPENING, 2, 3)
    assert check_bank([opened, op("balances", {}, 4, 5)]).verdict == "fail"
    assert check_bank([op("balances", {}, 1, 2), opened]).verdict == "pass"
    assert check_bank([opened]).verdict == "unknown"


def test_too_many_transfers_without_an_answer_are_undecided() -> None:
    doubtful = [op("transfer", ["a", "b", 1], 2 + place, 99, "info") for place in range(99)]
    history = [op("open", OPENING, 0, 1), *doubtful, op("balances", HALF, 200, 201)]
    result = check_bank(history)
    assert (result.verdict, result.detail.undecided) == ("unknown", 1)


def test_a_bank_that_was_opened_before_the_history_keeps_its_total() -> None:
    """Other tools do not record the first balances, so most reads decide what the total is."""
    reads = [op("balances", {"a": 10 - place, "b": place}, place, place) for place in range(3)]
    assert check_bank([op("transfer", ["a", "b", 7], 0, 1), *reads]).verdict == "pass"
    (anomaly,) = check_bank([*reads, op("balances", {"a": 9, "b": 0}, 5, 6)]).anomalies
    assert "read balances of 9 in total at 0.000 s, not 10" in anomaly.message
