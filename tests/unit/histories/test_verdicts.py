# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The history of another tool gets the verdict that its operations mean in Jepsen."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.tests.support.history_files import done, edn, judged, read

WRITE, READ = done("write", 7), done("read", "nil", 7)
OPENING = (*done("read", "nil", "{0 10, 1 10}"), *done("transfer", "{:from 0, :to 1, :amount 3}"))


def reads(*values: Any) -> tuple[str, ...]:
    return tuple(event for value in values for event in done("read", "nil", value))


def final(*values: Any) -> tuple[str, ...]:
    """Return Maelstrom's final read of each process."""
    pairs = (done("read", "nil, :final? true", value, process) for process, value in enumerate(values))
    return tuple(event for pair in pairs for event in pair)


def lock(*calls: str) -> tuple[str, ...]:
    """Return the events of calls such as `0 acquire info`."""
    return tuple(
        event for one, f, outcome in map(str.split, calls) for event in done(f, "nil", None, one, outcome)
    )


def case(name: str, verdict: str, *events: str, **options: Any) -> Any:
    return pytest.param(verdict, events, options, id=name)


CASES = [
    case("a client with a name", "fail: c2 read 9", *WRITE, *done("read", "nil", 9, '"c2"')),
    case("true is not 1", "fail: read true", *done("write", 1), *reads("true")),
    case("a map in a register", "pass", *done("write", "{:a 1, :b #{1 2}}"), *reads("{:b #{2 1}, :a 1}")),
    case("the same vector as an id", "fail: again", *done("generate", "nil", '["n1" 1]') * 2),
    case("vectors in a set", "fail: lost", *done("add", "[1 2]"), *done("add", 3), *reads("#{3}")),
    case(
        "mixed elements that no read saw", "unknown: no read",
        *reads("[]"), *done("add", '"a"'), *done("add", 3),
    ),
    case("maps in a queue", "pass", *done("enqueue", "{:a 1}"), *done("drain", "nil", "[{:a 1}]")),
    case("vectors in a list", "pass", *done("txn", "[[:append 1 [2]] [:r 1 [[2]]]]")),
    case("keys that only look alike", "pass", *done("write", "[1 7]"), *done("read", '["1" nil]')),
    case("an initial value that is not given", "fail: nothing wrote it", *reads(0), *WRITE),
    case("an initial value", "pass", *reads(0), *WRITE, *READ, initial="0"),
    case("an initial value is not nil", "fail: found nothing", *reads("nil"), *WRITE, initial="0"),
    case("an initial value that comes back", "fail: stale", *WRITE, *reads(0), initial="0"),
    case("an initial count", "pass", *done("add", 1), *reads(6), initial="5"),
    case(
        "initial registers", "pass",
        *done("txn", "[[:r 1 0] [:w 1 2]]"), *done("txn", "[[:r 1 2]]"), initial="0",
    ),
    case("a cas that only failed", "pass", *WRITE, *READ, *done("cas", "[7 3]", outcome="fail")),
    case(
        "a cas that timed out", "pass",
        *WRITE, *READ, *done("cas", "[7 3], :error :timeout", outcome="fail"),
    ),
    case(
        "a cas that found another value", "fail: did not hold 7", *WRITE,
        *done("cas", '[7 3], :error [:precondition-failed "is 2"]', outcome="fail"),
    ),
    case("a missing key", "pass", *done("get", 'nil, :key "a"')),
    case("numbers in a store", "pass", *done("put", '5, :key "a"'), *done("get", 'nil, :key "a"', 5)),
    case("other names", "pass", *done("set", 7), *done("GET", "nil", 7), rename="get=read, set=write"),
    case(
        "a thread after a crash", "pass",
        *lock("0 acquire info", "5 release ok", "1 acquire ok", "1 release ok"),
    ),
    case(
        "another thread", "fail: did not have it", *lock("1 acquire fail", "0 acquire info", "1 release ok"),
    ),
    case(
        "a holder that crashed", "pass",
        *lock("0 acquire ok", "0 acquire info", "2 release ok", "1 acquire ok"),
    ),
    case("two holders", "fail: double holder", *lock("0 acquire ok", "1 acquire ok")),
    case("money that is destroyed", "fail: 17 in total", *OPENING, *reads("{0 7, 1 10}", "{0 7, 1 10}")),
    case("no accounts", "fail: 0 in total", *OPENING, *reads("{}")),
    case("a nil balance", "fail: nil for the account 0", *OPENING, *reads("{0 nil, 1 13}")),
    case("a new account", "fail: the account 2", *OPENING, *reads("{0 7, 2 13}")),
    case("given accounts", "pass", *OPENING, *reads("{0 7, 2 13}"), accounts="0,1,2"),
    case("a given total", "fail: not 100", *OPENING, total=100),
    case("an overdraft", "fail: balance of -1", *OPENING, *reads("{0 -1, 1 21}")),
    case("an allowed overdraft", "pass", *OPENING, *reads("{0 -1, 1 21}"), negative_balances=True),
    case("only empty reads", "unknown: no read shows its total", *reads("{}"), model="bank"),
    case("amounts", "pass", *done("add", 3), *done("add", -2), *reads(1)),
    case("a missed amount", "fail: give 5", *done("add", 3), *done("add", 2), *reads(3)),
    case("a part of an amount", "fail: fits no order", *done("add", 3, None, 1, "info"), *reads(2)),
    case("a counter that catches up", "pass", *done("add", 3), *reads(0), *final(3, 3)),
    case(
        "one that was to be linearizable", "fail: stale",
        *done("add", 3), *reads(0), *final(3), promise="linearizable",
    ),
    case("one that loses an amount", "fail: 3 had been added", *done("add", 3), *final(0, 0)),
    case("one that diverges", "fail: diverged", *done("add", 1), *final(0, 1)),
    case(
        "an open amount at the end", "pass",
        *done("add", -3, None, 2, "info"), *done("add", 2), *final(-1, -1),
    ),
    case("final reads without a mark", "pass", *done("add", 3), *reads(0, 3), model="g-counter"),
    case("no final reads", "unknown: not read on every node", *reads(0), *done("add", 3), model="pn-counter"),
    case("a late broadcast", "pass", *done("broadcast", 1), *reads("[]"), *final("[1]", "[1]")),
    case("a lost broadcast", "fail: lost", *done("broadcast", 1), *final("[]", "[]")),
    case(
        "a long fork", "fail: long fork", "0 invoke write [[:w 0 1]]", "1 invoke write [[:w 1 1]]",
        *done("read", "[[:r 0 nil] [:r 1 nil]]", "[[:r 0 1] [:r 1 nil]]", 2),
        *done("read", "[[:r 0 nil] [:r 1 nil]]", "[[:r 0 nil] [:r 1 1]]", 3),
    ),
    case("a register written twice", "unknown: must be unique", *done("txn", "[[:w 1 2]]") * 2),
]  # fmt: skip


@pytest.mark.parametrize(("verdict", "events", "options"), CASES)
def test_a_history_gets_its_verdict(
    tmp_path: Path, verdict: str, events: tuple[str, ...], options: Any
) -> None:
    results = judged(tmp_path, edn(*events), **options)
    expected, _, reason = verdict.partition(": ")
    assert results.verdict == expected
    assert reason in " ".join(results.reasons).lower()


WRITES = {
    "register": ("write", 1), "key_value": ("put", '"a"'), "set": ("add", 1), "queue": ("enqueue", 1),
    "counter": ("add", 2), "unique_ids": ("generate", 1), "lock": ("acquire", "nil"),
    "bank": ("transfer", "{:from 0, :to 1, :amount 1}"), "list_append": ("txn", "[[:append 1 1]]"),
    "rw_register": ("txn", "[[:w 1 1]]"),
}  # fmt: skip


@pytest.mark.parametrize("outcome", ["ok", "fail", "info"])
@pytest.mark.parametrize("model", WRITES)
def test_a_history_that_could_show_no_violation_is_unknown(tmp_path: Path, model: str, outcome: str) -> None:
    results = judged(tmp_path, edn(*done(*WRITES[model], outcome=outcome)), model=model)
    assert results.verdict == "unknown"
    assert "crashed" not in results.reasons[0]


def timed(*events: str) -> str:
    """Return a history from events that end with their times."""
    return edn(*(", :time ".join(event.rsplit(maxsplit=1)) for event in events))


def test_an_invocation_may_have_an_earlier_time(tmp_path: Path) -> None:
    text = timed("0 invoke write 7 80", "0 ok write 7 81", "1 invoke read nil 3", "1 ok read nil 82")
    assert judged(tmp_path, text).verdict == "fail"
    assert "where times go back (1)" in read(tmp_path, text).remarks.by_title()["Assumed"]


def test_operations_that_touch_overlap_when_ordered_by_time(tmp_path: Path) -> None:
    writer = ["0 invoke write 7 1", "0 ok write 7 2", "0 invoke write 8 2", "0 ok write 8 2"]
    text = timed(*writer, "1 invoke read nil 2", "1 ok read nil 3")
    assert judged(tmp_path, text, order_by="time").verdict == "pass"


def test_two_completions_may_be_swapped(tmp_path: Path) -> None:
    text = timed("0 invoke write 7 1", "1 invoke read nil 2", "0 ok write 7 9", "1 ok read nil 8")
    assert judged(tmp_path, text).verdict == "pass"


@pytest.mark.parametrize(
    ("events", "line", "by_line", "by_time"),
    [
        (
            ["1 invoke read nil 5", "1 ok read nil 6", "0 invoke write 7 1", "0 ok write 7 2"],
            4,
            "pass",
            "fail",
        ),
        (
            ["0 invoke write 7 1", "0 ok write 7 9", "1 invoke read nil 2", "1 ok read nil 3"],
            4,
            "fail",
            "pass",
        ),
        (
            ["0 invoke write 7 1", "1 invoke read nil 5", "0 ok write 7 2", "1 ok read nil 6"],
            3,
            "pass",
            "fail",
        ),
        (
            ["1 invoke read nil 0.5", "1 ok read nil 0.6", "0 invoke write 7 0.1", "0 ok write 7 0.2"],
            4,
            "pass",
            "fail",
        ),
    ],
)
def test_the_user_decides_if_times_contradict_the_lines(
    tmp_path: Path, events: list[str], line: int, by_line: str, by_time: str
) -> None:
    with pytest.raises(InputError, match=f"line {line}: completes an operation at .* --order-by"):
        read(tmp_path, timed(*events))
    verdicts = [judged(tmp_path, timed(*events), order_by=order).verdict for order in ("line", "time")]
    assert verdicts == [by_line, by_time]


@pytest.mark.parametrize(
    ("events", "options", "problem"),
    [
        (done("send", "[[:send 1 2]]"), {}, "the workload kafka, with the operations send, is not supported"),
        (done("echo", '"a"'), {}, "the workload echo"),
        (WRITE, {"model": "sequential"}, "the workload sequential is not supported"),
        (done("delete", 1), {}, "none supports the operations delete"),
        (WRITE, {"total": 5}, "total: is an option of bank, but the model is register"),
        (WRITE, {"initial": "[1"}, "initial: given '[1'; allowed: one value"),
        ((*done("add", 2), *reads(2)), {"initial": "a"}, "allowed: an integer"),
        (WRITE, {"rename": "get"}, "rename: given 'get'; allowed: pairs"),
        (WRITE, {"order_by": "index"}, "order_by: given 'index'; allowed: line, time"),
        (WRITE, {"order_by": "time"}, "line 1: has no :time"),
    ],
)
def test_what_cannot_be_checked_is_refused_by_name(
    tmp_path: Path, events: Any, options: Any, problem: str
) -> None:
    with pytest.raises(InputError) as caught:
        read(tmp_path, edn(*events), **options)
    assert problem in str(caught.value)


@pytest.mark.parametrize(
    "form", ['"%d"', '"0.%d"', '"2026-01-01T10:00:0%dZ"', '"2026-01-01 10:00:00.00000000%d"']
)
def test_times_that_are_text_are_compared_with_the_lines(tmp_path: Path, form: str) -> None:
    events = {5: "1 invoke read nil", 6: "1 ok read nil", 1: "0 invoke write 7", 2: "0 ok write 7"}
    text = edn(*(f"{event}, :time {form % time}" for time, event in events.items()))
    verdicts = [judged(tmp_path, text, order_by=order).verdict for order in (None, "line", "time")]
    assert verdicts == ["unknown", "pass", "fail"]


def test_the_only_read_of_a_bank_cannot_confirm_its_own_total(tmp_path: Path) -> None:
    text = edn(*OPENING[2:], *reads("{0 7, 1 10}"))
    verdicts = [judged(tmp_path, text, total=total).verdict for total in (None, 17, 20)]
    assert verdicts == ["unknown", "pass", "fail"]


@pytest.mark.parametrize("accounts", ["0 1", "[0 1]", "[0, 1]", '["0", "1"]'])
def test_accounts_may_be_written_as_in_a_test(tmp_path: Path, accounts: str) -> None:
    assert judged(tmp_path, edn(*OPENING, *reads("{0 7, 1 13}")), accounts=accounts).verdict == "pass"


def test_a_thread_keeps_its_lock_if_process_numbers_are_text(tmp_path: Path) -> None:
    events = lock('"0" acquire info', '"5" release ok', '"1" acquire ok', '"1" release ok')
    assert judged(tmp_path, edn(*events)).verdict == "pass"
