# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that the accounts of a bank had all balances that were read, in an order that agrees with real time.

Amounts differ, so the balances in a read show which transfers had been made, also of those without an answer.
There is an order if these sets of transfers grow from read to read and agree with real time.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import islice, pairwise, product
from typing import Any

from ....module_utils.workloads.bank import OPENING
from ...records.history import Operation
from ...records.results import JudgedCheck
from ..anomaly import (
    ended_at,
    ended_ns,
    who,
)
from ..findings import (
    MOST_OPERATIONS,
    Finding,
    result_of,
)

NAME = "bank-balances"
TOTAL = sum(OPENING.values())
MOST_UNCLEAR = 60
"""Maximum number of transfers that a read may include or not."""


@dataclass(frozen=True, slots=True)
class Terms:
    """What the reads of a bank must show. The history decides what is None."""

    total: int | None = None
    accounts: frozenset[str] | None = None
    overdrafts: bool = False


UNSTATED = Terms()
OPENED = Terms(TOTAL, frozenset(OPENING))


@dataclass(slots=True)
class Transfer:
    """A transfer that succeeded or has an unknown outcome; `bit` stands for it in sets of transfers."""

    operation: Operation
    bit: int
    made_ns: float
    """By when it had certainly been made."""

    def change(self, account: str) -> int:
        """Return how it changes the balance of an account."""
        payer, payee, amount = self.operation.value
        return int(amount * ((account == payee) - (account == payer)))


class Book:
    """The transfers of one bank, compared with its reads in order of invocation."""

    def __init__(self, operations: Sequence[Operation], slack_ns: int) -> None:
        self._slack_ns = slack_ns
        self._later = [
            Transfer(one, 1 << place, ended_ns(one) if one.outcome == "ok" else math.inf)
            for place, one in enumerate(operations)
            if one.f == "transfer"
        ][::-1]
        self._open: list[Transfer] = []
        self.made = 0
        """The set of transfers that were certainly made before the current read."""
        self.balances = dict(OPENING)
        """The balances after these transfers."""

    def around(self, read: Operation) -> list[Transfer]:
        """Advance to the next read; return the transfers that it may include or not."""
        last_ns = ended_ns(read) + self._slack_ns
        while self._later and self._later[-1].operation.invoke_ns <= last_ns:
            self._open.append(self._later.pop())
        before = [one for one in self._open if one.made_ns + self._slack_ns < read.invoke_ns]
        self.made |= sum(one.bit for one in before)
        self.balances = _changed(self.balances, before)
        self._open = [one for one in self._open if not one.bit & self.made]
        return [one for one in self._open if one.operation.invoke_ns <= last_ns]


def check_bank(
    operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False, terms: Terms = UNSTATED
) -> JudgedCheck:
    """Check a history of the workload `bank`.

    With `gaps`, operations may be missing, and only totals and signs are checked, which no transfer explains.
    The same applies to a bank that was opened before the history began; its first read shows the total.
    """
    opened = {one.key for one in operations if one.f == "open"}
    banks: defaultdict[str, list[Operation]] = defaultdict(list)
    for one in operations:
        if one.outcome == "ok" or (one.outcome == "info" and one.f == "transfer"):
            banks[one.key].append(one)
    findings: list[Finding] = []
    doubts: dict[str, str] = {}
    for key, own in banks.items():
        usual = OPENED if gaps or key in opened else Terms(first_total(own), _accounts(own))
        total = usual.total if terms.total is None else terms.total
        wrong = list(
            _wrong_reads(
                key, own, clock_error_ns, Terms(total, terms.accounts or usual.accounts, terms.overdrafts)
            )
        )
        findings += wrong
        if total is None and any(one.f == "balances" for one in own):
            doubts[key] = "no read shows its total"
        if not gaps and key in opened and not any(one.kind == "missing balance" for one in wrong):
            findings += _disagreements(key, own, clock_error_ns, doubts)
    reads = sum(one.f == "balances" for own in banks.values() for one in own)
    why_empty = "" if reads else "no balances were read"
    return result_of(NAME, len(banks), len(operations), findings, doubts, why_empty, reads=reads)


def _first_read(operations: Iterable[Operation]) -> Mapping[str, int]:
    """Return the first balances that were read completely; none if there are none."""
    reads = (one for one in operations if one.f == "balances" and one.outcome == "ok" and one.value)
    first = min((one for one in reads if None not in one.value.values()), key=ended_ns, default=None)
    return first.value if first else {}


def first_total(operations: Iterable[Operation]) -> int | None:
    """Return the total in the first read of a bank, if there is one."""
    balances = _first_read(operations)
    return sum(balances.values()) if balances else None


def _accounts(operations: Sequence[Operation]) -> frozenset[str] | None:
    """Return the accounts of the first read and of all transfers, which may create one."""
    used = (name for one in operations if one.f == "transfer" for name in one.value[:2])
    return frozenset([*first, *used]) if (first := _first_read(operations)) else None


def _wrong_reads(
    key: str, operations: Sequence[Operation], clock_error_ns: int, terms: Terms
) -> Iterator[Finding]:
    """Check the accounts, the total and the signs in each read, once the accounts exist."""
    opens = [ended_ns(one) + 2 * clock_error_ns for one in operations if one.f == "open"]
    open_ns = min(opens, default=math.inf if terms == OPENED else -math.inf)
    for read in operations:
        if read.f == "balances" and (read.value or open_ns < read.invoke_ns):
            for kind, what, rest in _flaws(read.value, terms):
                yield Finding(key, f"{who(read)} read {what} at {ended_at(read)}{rest}", [read], kind=kind)


def _flaws(balances: Mapping[str, Any], terms: Terms) -> Iterator[tuple[str, str, str]]:
    """Yield what is wrong with some balances: the kind, what was read, and the end of the sentence."""
    if terms.accounts and (others := balances.keys() - terms.accounts):
        yield "unexpected", f"the account {min(others)}", ", which the bank does not have"
    if missing := [name for name, balance in balances.items() if balance is None]:
        yield "missing balance", f"nil for the account {missing[0]}", ""
        return
    total, lowest = sum(balances.values()), min(balances.values(), default=0)
    if terms.total is not None and total != terms.total:
        kind = "money created" if total > terms.total else "money destroyed"
        yield kind, f"balances of {total} in total", f", not {terms.total}"
    if lowest < 0 and not terms.overdrafts:
        yield "negative balance", f"a balance of {lowest}", ""


def _disagreements(
    key: str, operations: Sequence[Operation], clock_error_ns: int, doubts: dict[str, str]
) -> Iterator[Finding]:
    """Find out which transfers each read includes, and check that there is an order for all of them."""
    ordered = sorted(operations, key=lambda one: one.invoke_ns)
    book, states = Book(ordered, 2 * clock_error_ns), []  # type: Book, list[tuple[int, Operation]]
    for read in (one for one in ordered if one.f == "balances" and one.value):
        around = book.around(read)
        if len(around) > MOST_UNCLEAR:
            doubts[key] = "too many transfers without an answer"
            return
        change = {name: read.value.get(name, 0) - balance for name, balance in book.balances.items()}
        sets = list(islice(_sets(change, around), 2))
        if not sets:
            sentence = f"no transfers lead to the balances that {who(read)} read at {ended_at(read)}"
            proof = [*(one.operation for one in around[1 - MOST_OPERATIONS :]), read]
            yield Finding(key, sentence, proof, kind="impossible snapshot")
            return
        if len(sets) == 1:  # otherwise the read does not show which were made
            included = [one for one in around if one.bit & sets[0]]
            missing = [one for one in around if not one.bit & sets[0]]
            yield from _overtaken(key, read, included, missing, 2 * clock_error_ns)
            for one in included:
                one.made_ns = min(one.made_ns, ended_ns(read))
            states.append((book.made | sets[0], read))
    yield from _forks(key, states)


def _overtaken(
    key: str, read: Operation, included: Sequence[Transfer], missing: Sequence[Transfer], slack_ns: int
) -> Iterator[Finding]:
    """Check that a read does not include a transfer without an earlier one."""
    if not included or not missing:
        return
    last = max((one.operation for one in included), key=lambda one: one.invoke_ns)
    first = min(missing, key=lambda one: one.made_ns)
    if first.made_ns + slack_ns < last.invoke_ns:
        late, early = last.value, first.operation.value
        sentence = (
            f"{who(read)} read balances with a transfer of {late[2]} from {late[0]}, but without the earlier "
            f"one of {early[2]} from {early[0]}"
        )
        yield Finding(key, sentence, [first.operation, last, read], kind="impossible snapshot")


def _forks(key: str, states: Sequence[tuple[int, Operation]]) -> Iterator[Finding]:
    """Check that of any two reads, one includes all transfers of the other."""
    for (fewer, one), (more, other) in pairwise(sorted(states, key=lambda state: state[0].bit_count())):
        if fewer & ~more:
            sentence = f"{who(one)} and {who(other)} each read balances without a transfer that the other saw"
            yield Finding(key, sentence, [one, other], kind="long fork")


def _sets(change: Mapping[str, int], transfers: Sequence[Transfer]) -> Iterator[int]:
    """Yield every set of these transfers that changes the balances like this."""
    if not transfers:
        if not any(change.values()):
            yield 0
        return
    account = transfers[0].operation.value[0]
    own = [one for one in transfers if one.change(account)]
    others = [one for one in transfers if not one.change(account)]
    some, rest = _by_change(own[::2], account), _by_change(own[1::2], account)
    for total, sets in some.items():
        for one, other in product(sets, rest.get(change[account] - total, ())):
            left = _changed(change, [each for each in own if each.bit & (one | other)], -1)
            yield from (one | other | more for more in _sets(left, others))


def _by_change(transfers: Iterable[Transfer], account: str) -> dict[int, list[int]]:
    """Return all sets of these transfers by how much they change the balance of an account."""
    sums = {0: [0]}
    for one in transfers:
        for total, sets in [(total, [*sets]) for total, sets in sums.items()]:
            sums.setdefault(total + one.change(account), []).extend(bits | one.bit for bits in sets)
    return sums


def _changed(balances: Mapping[str, int], transfers: Iterable[Transfer], sign: int = 1) -> dict[str, int]:
    """Return the balances after some transfers, or with a `sign` of -1 before them."""
    after = dict(balances)
    for payer, payee, amount in (one.operation.value for one in transfers):
        after[payer] -= sign * amount
        after[payee] += sign * amount
    return after
