# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that money is conserved: each final balance must match the account's deposit and payments.

A payment has a name. However often it was requested, it counts once if any request succeeded, and not at all
if all requests certainly failed. A payment whose outcome is still unknown at the end is read by its name. The
store revision at which it was made, or did not exist, shows whether the last read of the accounts includes
it. If that is unclear too, it may have been made or not.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import product
from typing import Any, NamedTuple

from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.findings import (
    Finding,
    result_of,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import JudgedCheck

NAME = "money-conserved"
MOST_OPEN = 12
"""Maximum number of undecided payments for which every combination is tried."""
TOTAL = "total"
OF_AUCTION = "auction:"


class Move(NamedTuple):
    """A transfer of money."""

    payer: str
    payee: str
    amount: int


@dataclass(slots=True)
class Payment:
    """All requests and answers for one payment."""

    asked: list[Operation] = field(default_factory=list)
    moves: dict[Move, Operation] = field(default_factory=dict)
    """Transfers reported or requested under this name; more than one is a fault."""
    revisions: dict[int, Operation] = field(default_factory=dict)
    acknowledged: list[Operation] = field(default_factory=list)
    absent_at: int = -1
    """The latest revision at which the payment did not exist."""
    certain: bool = True
    """Whether the outcome of every request is known."""


def check_money(operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False) -> JudgedCheck:
    """Check a history of the workload `auctions`. Pure.

    With `gaps`, operations may be missing, and balances are not checked, because a missing payment could
    explain them.
    """
    done = [one for one in operations if one.outcome != "drop"]
    looks = [one for one in done if one.f == "accounts" and one.outcome == "ok"]
    payments = payments_of(done)
    findings = [*_in_each_look(looks), *_of_each_payment(payments)]
    last = max(
        (one for one in looks if one.phase == "final"),
        key=lambda one: int(one.value["revision"]),
        default=None,
    )
    accounts = {one.key for one in done if one.f == "open"}
    doubts: dict[str, str] = {}
    if last is not None:
        # What another client saw complete just before may in truth have completed after the read began.
        last = replace(last, invoke_ns=last.invoke_ns - clock_error_ns)
        balances = last.value["accounts"]
        findings += [*_of_deposits(done, last)]
        if not gaps:
            wrong, doubts = _of_balances(payments, last)
            findings += wrong
        accounts |= set(balances)
    why_empty = "" if last is not None else "no client read all accounts at the end"
    return result_of(NAME, len(accounts), len(done), findings, doubts, why_empty)


def payments_of(operations: Sequence[Operation]) -> dict[str, Payment]:
    """Return all payments by name; settlements are named after their auctions."""
    payments: dict[str, Payment] = {}
    for one in operations:
        name = _name(one)
        if name is None:
            continue
        payment = payments.setdefault(name, Payment())
        if one.f in ("pay", "settle"):
            payment.asked.append(one)
            payment.certain = payment.certain and one.outcome != "info"
        if one.outcome == "ok" and isinstance(one.value, Mapping):
            payment.absent_at = max(payment.absent_at, int(one.value["absent_at"]))
        elif one.outcome == "ok":
            payer, payee, amount, revision = one.value[1:]
            payment.moves.setdefault(Move(payer, payee, amount), one)
            payment.revisions.setdefault(revision, one)
            if one.f in ("pay", "settle"):
                payment.acknowledged.append(one)
        elif one.f == "pay" and one.outcome == "info":
            payment.moves.setdefault(Move(*one.value[1:4]), one)
    return payments


def _name(one: Operation) -> str | None:
    if one.f in ("settle", "settlement"):
        return OF_AUCTION + one.key
    if one.f == "payment":
        return one.key
    return str(one.value[0]) if one.f == "pay" and isinstance(one.value, (list, tuple)) else None


def _in_each_look(looks: Sequence[Operation]) -> Iterator[Finding]:
    """Check that balances and deposits add up to the same in every read, and that no balance is negative."""
    for look in looks:
        accounts = look.value["accounts"]
        balances, deposits = (sum(each[place] for each in accounts.values()) for place in (0, 1))
        if balances != deposits:
            sentence = f"the balances added up to {balances}, although {deposits} had been deposited"
            yield Finding(TOTAL, sentence, [look], kind=_kind(deposits, balances))
        for name, (balance, _deposit) in accounts.items():
            if balance < 0:
                yield Finding(name, f"its balance was {balance}", [look], kind="negative balance")


def _of_each_payment(payments: Mapping[str, Payment]) -> Iterator[Finding]:
    """Check that all answers about a payment agree."""
    for name, payment in payments.items():
        if len(payment.moves) > 1 or len(payment.revisions) > 1:
            answers = [*payment.moves.values(), *payment.revisions.values()]
            sentence = (
                f"payment {name} got {max(len(payment.moves), len(payment.revisions))} different answers"
            )
            yield Finding(
                next(iter(payment.moves)).payer,
                sentence,
                list({one.op: one for one in answers}.values()),
                kind="disagreement",
            )


def _of_deposits(operations: Sequence[Operation], last: Operation) -> Iterator[Finding]:
    """Check that every opened account exists, with its deposit."""
    accounts = last.value["accounts"]
    for one in operations:
        if (
            one.f != "open"
            or one.outcome != "ok"
            or one.complete_ns is None
            or one.complete_ns > last.invoke_ns
        ):
            continue
        there = accounts.get(one.key)
        if there is None:
            yield Finding(one.key, "it was opened but does not exist", [one, last], kind="lost")
        elif there[1] != one.value:
            yield Finding(
                one.key,
                f"{one.value} was deposited but {there[1]} is recorded",
                [one, last],
                kind="unexpected",
            )


def _made(payment: Payment, last: Operation) -> bool | None:
    """Whether the last read of the accounts includes a payment; None if unknown."""
    revision = int(last.value["revision"])
    if any(one.complete_ns is not None and one.complete_ns < last.invoke_ns for one in payment.acknowledged):
        return True  # whatever its revision
    if payment.revisions:
        return min(payment.revisions) <= revision
    return False if payment.certain or payment.absent_at >= revision else None


def _of_balances(payments: Mapping[str, Payment], last: Operation) -> tuple[list[Finding], dict[str, str]]:
    """Compare each balance with the account's deposit and payments; undecided payments may count or not."""
    accounts = last.value["accounts"]
    expected = {name: deposit for name, (_balance, deposit) in accounts.items()}
    open_moves, unknown = [], []  # type: list[Move], list[str]
    for name, payment in payments.items():
        made, move = _made(payment, last), next(iter(payment.moves), None)
        if made is False:
            continue
        if move is None:  # a settlement with an unknown outcome that no read found
            unknown.append(name)
        elif made:
            _apply(expected, move)
        else:
            open_moves.append(move)
    if unknown or len(open_moves) > MOST_OPEN:
        touched = {name for move in open_moves for name in (move.payer, move.payee)} or set(accounts)
        doubts = dict.fromkeys(touched, "the outcome of a payment is unknown")
        return [], doubts
    balances = {name: balance for name, (balance, _deposit) in accounts.items()}
    if any(_with(expected, chosen) == balances for chosen in _choices(open_moves)):
        return [], {}
    return [
        Finding(
            name,
            _sentence(expected.get(name), balances.get(name)),
            _of_account(payments, name, last),
            kind=_kind(expected.get(name, 0), balances.get(name, 0)),
        )
        for name in sorted({*expected, *balances})
        if expected.get(name) != balances.get(name)
    ], {}


def _choices(moves: Sequence[Move]) -> Iterator[list[Move]]:
    for choice in product((False, True), repeat=len(moves)):
        yield [move for move, chosen in zip(moves, choice, strict=True) if chosen]


def _with(expected: Mapping[str, int], moves: Sequence[Move]) -> dict[str, int]:
    after = dict(expected)
    for move in moves:
        _apply(after, move)
    return after


def _apply(balances: dict[str, int], move: Move) -> None:
    balances[move.payer] = balances.get(move.payer, 0) - move.amount
    balances[move.payee] = balances.get(move.payee, 0) + move.amount


def _kind(expected: int, actual: int) -> str:
    return "money created" if actual > expected else "money destroyed"


def _sentence(expected: int | None, balance: int | None) -> str:
    if balance is None:
        return "money was paid to or from it, but it does not exist"
    return f"it holds {balance}, although its deposit and its payments make {expected}"


def _of_account(payments: Mapping[str, Payment], name: str, last: Operation) -> list[Operation]:
    """Return the requests that affect an account, those with unknown outcomes first, and the last read."""
    own: list[Any] = [
        one
        for payment in payments.values()
        if any(name in (move.payer, move.payee) for move in payment.moves)
        for one in payment.asked
        if one.outcome != "fail"
    ]
    return [*sorted(own, key=lambda one: (one.outcome != "info", one.invoke_ns))[:10], last]
