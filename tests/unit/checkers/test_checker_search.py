# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The search for a valid order, compared with tables and with an oracle that tries every order."""

from __future__ import annotations

import random
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.model import (
    APPEND,
    CAS,
    DIFFERS,
    READ,
    WRITE,
)
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.register import RegisterModel
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers import blocks, by_steps
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.entries import (
    Entry,
    entries_by_key,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.linearizable import (
    check_linearizable,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.shrink import shrink, without
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.wgl import Search
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.witness import prove
from ansible_collections.foundation.testbed.tests.support.register_histories import (
    REGISTER,
    entry,
    has_order,
    history,
    search,
)
from ansible_collections.foundation.testbed.tests.support.synthetic_histories import (
    Partition,
    Shape,
    make_stale,
    partitioned_history,
    synthetic_history,
)
from hypothesis import given
from hypothesis import strategies as st

GOOD = {
    "nothing written reads as absent": ["n1 read - 0-1"],
    "write, then read": ["n1 write 5 0-1", "n2 read 5 2-3"],
    "a read during a write may see either": ["n1 write 5 0-9", "n2 read - 1-2", "n3 read 5 3-4"],
    "touching intervals are concurrent": ["n1 write 5 0-1", "n2 write 6 1-2", "n3 read 5 3-4"],
    "cas takes the value": ["n1 write 5 0-1", "n2 cas 5:6 2-3", "n3 read 6 4-5"],
    "a mismatch is right": ["n1 write 5 0-1", "n2 cas 4:6 2-3 mismatch", "n3 read 5 4-5"],
    "an open write took effect": ["n1 write 5 0-1 info", "n2 read 5 2-3"],
    "an open write never took effect": ["n1 write 5 0-1 info", "n2 read - 2-3"],
    "an open write took effect late": ["n1 write 5 0-1 info", "n2 read - 2-3", "n2 read 5 4-5"],
    "an open cas did nothing": ["n1 write 5 0-1", "n2 cas 4:6 2-3 info", "n3 read 5 4-5"],
    "a chain of open operations": ["n1 write 5 0-1 info", "n2 cas 5:6 0-1 info", "n3 read 6 2-3"],
    "an unseen open write explains a mismatch": [
        "n1 write 5 0-1", "n2 write 9 2-3 info", "n3 cas 5:6 4-5 mismatch", "n1 write 7 6-7", "n1 read 7 8-9",
    ],
    "a failed write did nothing": ["n1 write 5 0-1 fail", "n2 read - 2-3"],
    "an open read says nothing": ["n1 read 5 0-1 info", "n2 read - 2-3"],
    "another failed cas says nothing": ["n1 write 5 0-1", "n2 cas 5:6 2-3 fail", "n2 read 5 4-5"],
    "an overwritten value explains a mismatch": [
        "n1 write 101 0-1",
        "n1 write 102 2-5",
        "n2 write 103 3-4",
        "n3 cas 103:104 6-7 mismatch",
        "n1 write 105 8-9",
    ],
    "the same value twice": ["n1 write 5 0-1", "n1 write 6 2-3", "n1 write 5 4-5", "n2 read 5 6-7"],
}  # fmt: skip

BAD = {
    "lost write": ["n1 write 5 0-1", "n2 read - 2-3"],
    "stale read": ["n1 write 5 0-1", "n1 write 6 2-3", "n2 read 5 4-5"],
    "read of a failed write": ["n1 write 5 0-1 fail", "n2 read 5 2-3"],
    "read from the future": ["n2 read 5 0-1", "n1 write 5 2-3"],
    "cas on an old value": ["n1 write 5 0-1", "n1 write 6 2-3", "n2 cas 5:7 4-5"],
    "cas twice on one value": ["n1 write 5 0-1", "n2 cas 5:6 2-9", "n3 cas 5:7 2-9"],
    "wrong mismatch": ["n1 write 5 0-1", "n2 cas 5:6 2-3 mismatch", "n3 read 5 4-5"],
    "reads turn back": ["n1 write 5 0-9", "n2 read 5 1-2", "n3 read - 3-4"],
    "an open write takes effect once": [
        "n1 write 5 0-1 info", "n2 write 6 2-3", "n3 read 5 4-5", "n2 write 7 6-7", "n3 read 5 8-9",
    ],
    "an open write not yet invoked": ["n2 read 5 0-1", "n1 write 5 2-3 info"],
}  # fmt: skip


@pytest.mark.parametrize("lines", GOOD.values(), ids=GOOD)
def test_passes_what_has_an_order(lines: list[str]) -> None:
    assert search(history(*lines)).verdict == "pass"


@pytest.mark.parametrize("lines", BAD.values(), ids=BAD)
def test_fails_what_has_none(lines: list[str]) -> None:
    result = search(history(*lines))
    assert result.verdict == "fail"
    assert result.detail.failed_keys == ["r0-4"]


@pytest.mark.parametrize("lines", [*GOOD.values(), *BAD.values()], ids=[*GOOD, *BAD])
def test_the_search_alone_gives_the_same_verdict(lines: list[str]) -> None:
    entries = entries_by_key(history(*lines), RegisterModel())["r0-4"]
    assert Search(entries, None).run(10_000) is (lines in GOOD.values())


class FromZero(RegisterModel):
    initial = 0


def test_the_initial_value_is_the_models() -> None:
    assert check_linearizable(history("n1 read 0 0-1"), FromZero()).verdict == "pass"
    assert search(history("n1 read 0 0-1")).verdict == "fail"


def test_keys_are_apart() -> None:
    operations = history("n1 write 5 0-1", key="a") + history("n1 read - 2-3", key="b")
    assert search(operations).verdict == "pass"


def test_a_clock_error_forgets_order() -> None:
    operations = history("n1 write 5 0-1", "n2 read - 1.5-2")
    assert search(operations).verdict == "fail"
    assert search(operations, clock_error_ns=300_000_000).verdict == "pass"


def test_nothing_to_check_is_no_pass() -> None:
    result = search([])
    assert (result.verdict, result.reason) == ("unknown", "there was no operation to check")


@st.composite
def small_histories(draw: st.DrawFn, appends: bool = False) -> tuple[list[Entry], Any]:
    """Generate up to seven operations, some open or mismatched, with unique or repeated values."""
    unique = draw(st.booleans())
    entries = []
    for number in range(draw(st.integers(1, 7))):
        kind = draw(st.sampled_from([READ, APPEND, WRITE] if appends else [READ, READ, DIFFERS, WRITE, CAS]))
        start = draw(st.integers(0, 12))
        end = start + draw(st.integers(1, 5))
        if appends:
            expect: Any = draw(st.text("ab", max_size=3))
            new: Any = draw(st.sampled_from("ab"))
        else:
            expect = draw(st.sampled_from([None, 0, 1, 2, 3]))
            new = number if unique else draw(st.integers(0, 2))
        open_ = kind >= WRITE and draw(st.booleans()) and draw(st.booleans())
        entries.append(entry(kind, expect, new if kind >= WRITE else None, start, end, open_))
    return entries, "" if appends else None


@given(small_histories(), st.integers(1, 5))
def test_agrees_with_the_oracle(case: tuple[list[Entry], Any], step: int) -> None:
    _agree(*case, step)


@given(small_histories(appends=True), st.integers(1, 5))
def test_agrees_with_the_oracle_on_strings(case: tuple[list[Entry], Any], step: int) -> None:
    _agree(*case, step)


def _agree(entries: list[Entry], initial: Any, step: int) -> None:
    search = Search(entries, initial)
    result = None
    while result is None:
        result = search.run(step)
    assert result == has_order(entries, initial)


@given(small_histories())
def test_blocks_agree_with_the_oracle(case: tuple[list[Entry], Any]) -> None:
    entries, initial = sorted(case[0], key=lambda one: one.start), case[1]
    try:
        if blocks.has_order(entries, initial):
            assert has_order(entries, initial)
    except blocks.Contradiction as contradiction:
        assert not has_order(contradiction.entries, initial)
        assert not has_order(entries, initial)


@given(small_histories())
def test_a_pattern_is_a_proof(case: tuple[list[Entry], Any]) -> None:
    proof = prove(*case)
    if proof is not None:
        assert not has_order(*case), proof.sentence
        assert not has_order(proof.entries, case[1]) or any(one.kind == DIFFERS for one in proof.entries)


@given(small_histories(), st.randoms(use_true_random=False))
def test_removing_makes_no_violation_up(case: tuple[list[Entry], Any], rng: random.Random) -> None:
    entries, initial = case
    rest = without(entries, [one for one in entries if rng.random() < 0.4])
    if has_order(entries, initial):
        assert has_order(rest, initial)


@given(small_histories())
def test_the_shrunk_set_has_no_order_and_nothing_to_spare(case: tuple[list[Entry], Any]) -> None:
    entries, initial = case
    if has_order(entries, initial):
        return
    kept, smallest = shrink(entries, initial, 5.0)
    assert smallest
    assert not has_order(kept, initial)
    for one in kept:
        rest = without(kept, [one])
        assert len(rest) == len(kept) or has_order(rest, initial)


@pytest.mark.parametrize("clients", [5, 10, 20])
def test_a_long_right_history_passes(clients: int) -> None:
    operations = synthetic_history(5, Shape(clients=clients, indeterminate=0.2), seed=clients)
    assert search(operations).verdict == "pass"


@pytest.mark.parametrize("shape", [Shape(clients=10), Shape(20_000)], ids=str)
def test_one_stale_read_in_a_long_history_is_found(shape: Shape) -> None:
    operations = make_stale(synthetic_history(1, shape), random.Random(2))
    result = search(operations)
    assert result.verdict == "fail"
    assert len(result.anomalies[0].operations) <= 4


@pytest.mark.slow
def test_a_violation_in_a_long_history_counts_though_it_is_not_narrowed_down() -> None:
    operations = make_stale(synthetic_history(1, Shape(3_000, values=50)), random.Random(2))
    assert search(operations).verdict == "fail"


@pytest.mark.parametrize("rate", [1000, 5000])
def test_a_run_with_a_partition_is_decided_without_a_search(rate: int) -> None:
    operations = partitioned_history(Partition(rate, keys=10, duration_s=6, cut_s=2, heal_s=4))
    assert search(operations, max_steps=1).verdict == "pass"


@given(st.integers(2, 14), st.integers(0, 10**6))
def test_the_search_by_steps_decides_as_the_fast_one_does(count: int, seed: int) -> None:
    rng = random.Random(seed)
    operations = [
        replace(one, value=rng.choice([None, 0, 1, 2])) if one.f == "read" and rng.random() < 0.2 else one
        for one in synthetic_history(1, Shape(count, values=3), seed)
    ]
    fast = search(operations).verdict == "pass"
    assert by_steps.has_order(operations, REGISTER) == fast
    (entries,) = entries_by_key(operations, REGISTER).values()
    assert has_order(entries, None) == fast
