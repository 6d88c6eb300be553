# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check auctions: one winner, who made the highest valid bid, and no bid lost or accepted after the close.

Each accepted bid of an auction is higher than the one before. A bid with an unknown outcome may have been
accepted or not, and so may a queued one. Comparisons of times across clients allow for the error
between their clocks.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import accumulate
from typing import Any

from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.anomaly import ended_ns
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.findings import (
    Finding,
    result_of,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import JudgedCheck
from ansible_collections.foundation.testbed.roles.mabeam.workloads._rules import seller

NAME = "auction-winner"
OPEN = "open"
RECORDED_WITHIN_NS = 3 * 10**9
"""The time after which a read must show a queued bid, or a higher one."""


@dataclass(slots=True)
class Auction:
    """The history of one auction by operation, without operations that certainly failed."""

    key: str
    error_ns: int
    creates: list[Operation] = field(default_factory=list)
    bids: list[Operation] = field(default_factory=list)
    queued: list[Operation] = field(default_factory=list)
    closes: list[Operation] = field(default_factory=list)
    settles: list[Operation] = field(default_factory=list)
    reads: list[Operation] = field(default_factory=list)
    absent: list[Operation] = field(default_factory=list)
    """Reads that did not find the auction."""

    @property
    def operations(self) -> list[Operation]:
        """Return all operations."""
        return [*self.creates, *self.bids, *self.queued, *self.closes, *self.settles, *self.reads]

    @property
    def accepted(self) -> list[Operation]:
        """Return the bids that were acknowledged."""
        return [bid for bid in self.bids if bid.outcome == "ok"]

    def precedes(self, one: Operation, other: Operation) -> bool:
        """Whether one operation had certainly ended before the other began."""
        return (
            one.outcome == "ok"
            and one.complete_ns is not None
            and one.complete_ns + self.error_ns < other.invoke_ns
        )

    def was_bid(self, winner: Any, one: Operation) -> bool:
        """Whether a bid was made before the operation that reports it ended."""
        latest_ns = ended_ns(one) + self.error_ns
        bids = (*self.bids, *self.queued)
        return any(tuple(bid.value) == winner and bid.invoke_ns <= latest_ns for bid in bids)

    def verdicts(self) -> Iterator[tuple[Operation, Any]]:
        """Yield each operation that reports the result, with the winner; None means that there is none."""
        for close in self.closes:
            if close.outcome == "ok":
                yield close, close.value and tuple(close.value)
        for settle in self.settles:
            if settle.outcome == "ok":
                yield settle, (settle.value[1], settle.value[3])
        for read in self.reads:
            if read.value["status"] != OPEN:
                yield read, read.value["winner"] and tuple(read.value["winner"])


class _Ended:
    """The accepted bids in the order of their answers, with the highest so far."""

    def __init__(self, auction: Auction) -> None:
        self._error_ns = auction.error_ns
        bids = sorted((bid for bid in auction.accepted if bid.complete_ns is not None), key=ended_ns)
        self._ends = [ended_ns(bid) for bid in bids]
        self._highest = list(accumulate(bids, _higher))

    def highest_before(self, one: Operation) -> Operation | None:
        """Return the highest bid that was certainly answered before an operation began."""
        place = bisect_left(self._ends, one.invoke_ns - self._error_ns)
        return self._highest[place - 1] if place else None


def check_winner(operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False) -> JudgedCheck:
    """Check a history of the workload `auctions`; with `gaps`, operations may be missing. Pure."""
    auctions = auctions_of(operations, clock_error_ns)
    findings = [
        finding
        for auction in auctions.values()
        for rule in RULES
        for finding in rule(auction)
        if not (gaps and finding.explained_by_gaps)
    ]
    closed = sum(any(True for _ in auction.verdicts()) for auction in auctions.values())
    judged = closed or any(auction.reads or auction.absent for auction in auctions.values())
    why_empty = "" if judged else "no auction was closed or read"
    checked = sum(len(auction.operations) for auction in auctions.values())
    return result_of(NAME, len(auctions), checked, findings, {}, why_empty, closed=closed)


def auctions_of(operations: Sequence[Operation], error_ns: int) -> dict[str, Auction]:
    """Return the history of each auction, without operations that certainly failed."""
    auctions: dict[str, Auction] = {}
    places = {"create": "creates", "bid": "bids", "close": "closes", "settle": "settles", "auction": "reads"}
    places["bid_async"] = "queued"
    for one in operations:
        if one.f not in places or one.outcome not in ("ok", "info"):
            continue
        if one.f == "auction" and one.outcome != "ok":
            continue
        auction = auctions.setdefault(one.key, Auction(one.key, error_ns))
        absent = one.f == "auction" and one.value is None
        getattr(auction, "absent" if absent else places[one.f]).append(one)
    return auctions


def _one_creation(auction: Auction) -> Iterator[Finding]:
    made = [one for one in auction.creates if one.outcome == "ok"]
    if len(made) > 1:
        yield Finding(auction.key, f"it was created {len(made)} times", made, kind="duplicate")


def _kept(auction: Auction) -> Iterator[Finding]:
    for made in (one for one in auction.creates if one.outcome == "ok"):
        for read in auction.absent:
            if auction.precedes(made, read):
                yield Finding(auction.key, "it did not exist after it was created", [made, read], kind="lost")


def _one_winner(auction: Auction) -> Iterator[Finding]:
    by_winner: dict[Any, Operation] = {}
    for one, winner in auction.verdicts():
        by_winner.setdefault(winner, one)
    if len(by_winner) > 1:
        winners = " and ".join(_who(winner) for winner in by_winner)
        yield Finding(auction.key, f"it was won by {winners}", list(by_winner.values()), kind="disagreement")


def _highest(auction: Auction) -> Iterator[Finding]:
    """Check that the winner is a real bid that meets the reserve, and that it beats all accepted bids."""
    best = max(auction.accepted, key=_amount, default=None)
    reserve = auction.creates[0].value[1] if auction.creates else 0
    for one, winner in auction.verdicts():
        if winner is None:
            if auction.creates and best is not None and _amount(best) >= reserve:
                yield Finding(
                    auction.key,
                    f"it had no winner, although {_bid_words(best)} was accepted",
                    [best, one],
                    kind="invalid decision",
                )
            continue
        if not auction.was_bid(winner, one):
            sentence = f"it was won by {_who(winner)}, a bid that was never made"
            yield Finding(auction.key, sentence, [one], explained_by_gaps=True, kind="unexpected")
        if best is not None and _amount(best) >= winner[1] and tuple(best.value) != winner:
            yield Finding(
                auction.key,
                f"it was won by {_who(winner)}, although {_bid_words(best)} was accepted",
                [best, one],
                kind="invalid decision",
            )
        if auction.creates and winner[1] < reserve:
            yield Finding(
                auction.key,
                f"it was won by {_who(winner)}, below the reserve of {reserve}",
                [one],
                kind="invalid decision",
            )


def _none_after_close(auction: Auction) -> Iterator[Finding]:
    closed = [one for one, _winner in auction.verdicts()]
    first = min(closed, key=ended_ns, default=None)
    for bid in auction.accepted:
        if first is not None and auction.precedes(first, bid):
            yield Finding(
                auction.key,
                f"it accepted {_bid_words(bid)} after it was known to be closed",
                [first, bid],
                kind="invalid decision",
            )


def _each_higher(auction: Auction) -> Iterator[Finding]:
    """Check that each accepted bid is higher than those accepted before it, and that no two are equal."""
    amounts: dict[int, list[Operation]] = defaultdict(list)
    for bid in auction.accepted:
        amounts[_amount(bid)].append(bid)
    for same in amounts.values():
        if len(same) > 1:
            yield Finding(
                auction.key,
                f"{_bid_words(same[0])} and {_bid_words(same[1])} were both accepted",
                same[:2],
                kind="invalid decision",
            )
    ended = _Ended(auction)
    for bid in auction.accepted:
        before = ended.highest_before(bid)
        if before is not None and _amount(before) > _amount(bid):
            yield Finding(
                auction.key,
                f"it accepted {_bid_words(bid)} after {_bid_words(before)}",
                [before, bid],
                kind="invalid decision",
            )


def _reads(auction: Auction) -> Iterator[Finding]:
    """Check that reads show all earlier bids and no others, and never show a closed auction as open."""
    ended = _Ended(auction)
    first = min((one for one, _winner in auction.verdicts()), key=ended_ns, default=None)
    for read in auction.reads:
        seen, bid = read.value["highest"], ended.highest_before(read)
        if bid is not None and (seen is None or seen[1] < _amount(bid)):
            highest = "no bid" if seen is None else _who(tuple(seen))
            yield Finding(
                auction.key,
                f"{highest} was shown as the highest after {_bid_words(bid)}",
                [bid, read],
                kind="stale",
            )
        if seen is not None and not auction.was_bid(tuple(seen), read):
            sentence = f"{_who(tuple(seen))} was shown as the highest, a bid that was never made"
            yield Finding(auction.key, sentence, [read], explained_by_gaps=True, kind="unexpected")
        if read.value["status"] == OPEN and first is not None and auction.precedes(first, read):
            yield Finding(
                auction.key, "it was shown as open after it was closed", [first, read], kind="stale"
            )


def _queued_bids_recorded(auction: Auction) -> Iterator[Finding]:
    """Check that a late read of an open auction shows each queued bid, or a higher one."""
    acknowledged = [bid for bid in auction.queued if bid.outcome == "ok"]
    for read in (read for read in auction.reads if read.value["status"] == OPEN):
        due_ns = read.invoke_ns - auction.error_ns - RECORDED_WITHIN_NS
        best = max((bid for bid in acknowledged if ended_ns(bid) < due_ns), key=_amount, default=None)
        seen = read.value["highest"]
        if best is not None and (seen is None or seen[1] < _amount(best)):
            sentence = f"{_bid_words(best)} was queued, but not recorded within 3 s"
            yield Finding(auction.key, sentence, [best, read], kind="lost")


def _payee(auction: Auction) -> Iterator[Finding]:
    for settle in auction.settles:
        if settle.outcome == "ok" and settle.value[2] != seller(auction.key):
            yield Finding(
                auction.key, f"its winner paid {settle.value[2]}", [settle], kind="invalid decision"
            )


RULES = (
    _one_creation, _kept, _one_winner, _highest, _none_after_close, _each_higher, _reads,
    _queued_bids_recorded, _payee,
)  # fmt: skip


def _higher(one: Operation, other: Operation) -> Operation:
    return max(one, other, key=_amount)


def _amount(bid: Operation) -> int:
    return int(bid.value[1])


def _bid_words(bid: Operation) -> str:
    return f"the bid of {bid.value[1]} by {bid.value[0]}"


def _who(winner: Any) -> str:
    return "nobody" if winner is None else f"{winner[0]} with {winner[1]}"
