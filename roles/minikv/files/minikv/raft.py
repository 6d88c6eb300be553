# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Raft with pre-votes, without I/O or a clock of its own.

The caller sets `now`, passes in messages, and calls `tick`. It must then sync `records` to disk before it
sends `outbox`. Messages may be lost, duplicated or reordered. Nodes count from 0, log entries from 1.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple, Optional, TypeVar

BUGS = ("local_read", "early_commit", "short_log", "old_votes", "old_acks", "late_term")
FOLLOWER, PRE_CANDIDATE, CANDIDATE, LEADER = range(4)
HEARTBEATS_PER_TIMEOUT = 5
BATCH = 32
LATE_SAVE_S = 0.15
NEVER = float("inf")

Number = TypeVar("Number", bound=float)
Message = Sequence[Any]
"""Type, sender, the sender's term, and the arguments of the type's handler."""
Record = Sequence[Any]
"""`"term", term, vote`, or `"entry", index, term, command`, which replaces the log from that index."""
Entry = tuple[int, Any]
"""Term and command."""


class Settings(NamedTuple):
    """The configuration of one node."""

    me: int
    size: int
    election_timeout_s: float
    bugs: frozenset[str]


class Raft:
    """One node's part in elections and in the replication of the log."""

    def __init__(
        self, settings: Settings, saved: Iterable[Record], now: float, random: Callable[[], float]
    ) -> None:
        self.me, self.size, self.timeout_s, self.bugs = settings
        self.peers = [node for node in range(self.size) if node != self.me]
        self.now, self._random = now, random
        self.role, self.term, self.commit = FOLLOWER, 0, 0
        self.vote: Optional[int] = None
        self.leader: Optional[int] = None
        self.log: list[Entry] = [(0, None)]
        self.records: list[Record] = []
        self.outbox: list[tuple[int, Message]] = []
        self.notes: list[str] = []
        self._votes: dict[int, set[int]] = {PRE_CANDIDATE: set(), CANDIDATE: set()}
        self._heard_at = dict.fromkeys(self.peers, -NEVER)
        # The first node campaigns at once, so that a new cluster is ready quickly.
        self._election_at = now + 3 * self.me * self.timeout_s
        self._heartbeat_at = self._save_at = NEVER
        # A peer that acknowledges a round confirms that this node still led when the round started.
        self._round = self._first_index = 0
        self._acked = dict.fromkeys(self.peers, 0)
        self._sent: dict[int, int] = {}
        self._matched: dict[int, int] = {}
        self.handlers: dict[str, Callable[..., None]] = {
            "campaign": self._on_campaign,
            "vote": self._on_vote,
            "append": self._on_append,
            "ack": self._on_ack,
        }
        self._restore(saved)

    @property
    def last(self) -> int:
        """The index of the last entry."""
        return len(self.log) - 1

    @property
    def wake_at(self) -> float:
        """The time at which `tick` is due even if nothing arrives."""
        return min(self._election_at, self._heartbeat_at, self._save_at)

    def has_live_leader(self) -> bool:
        """Whether this node has recently heard from its leader or, as the leader, from a majority."""
        if self.role == LEADER:
            return self.now - self._of_majority(self.now, self._heard_at) < self.timeout_s
        return self.leader is not None and self.now - self._heard_at[self.leader] < self.timeout_s

    def send(self, peer: int, kind: str, *arguments: Any) -> None:
        """Queue a message."""
        self.outbox.append((peer, (kind, self.me, self.term, *arguments)))

    def receive(self, message: Message) -> None:
        """Handle a message; a sender in an earlier term only learns the current one."""
        kind, sender, term, *arguments = message
        if term > self.term:
            self._set_term(term, None)
            self._follow(None)
        if term < self.term:
            self.send(sender, "term")
        elif kind in self.handlers:
            self.handlers[kind](sender, *arguments)

    def tick(self) -> None:
        """Do what is due: start an election, send heartbeats and new entries, and commit."""
        if self.now >= self._election_at:
            self._campaign(PRE_CANDIDATE)
        if self.now >= self._heartbeat_at:
            self._broadcast()
        if self.role == LEADER:
            self._advance_commit()
        if self.now >= self._save_at:
            self.records.append(("term", self.term, self.vote))
            self._save_at = NEVER

    def propose(self, command: Any) -> int:
        """Append a command to the leader's log, and return its index."""
        self._put(self.last + 1, (self.term, command))
        self._heartbeat_at = self.now
        return self.last

    def begin_read(self) -> tuple[int, int]:
        """Return the index and the round for which a read on the leader must wait."""
        return max(self.commit, self._first_index), self._round + 1

    def start_round(self) -> None:
        """Ask the peers to confirm that this node still leads."""
        self._round += 1
        self._heartbeat_at = self.now

    def may_read(self, index: int, round_: int) -> bool:
        """Whether the committed entries include every write that completed before `begin_read`."""
        confirmed = "local_read" in self.bugs or self._of_majority(round_, self._acked) >= round_
        return confirmed and self.commit >= index

    def _of_majority(self, own: Number, of_peers: dict[int, Number]) -> Number:
        """Return the highest value that a majority has reached."""
        return sorted([own, *of_peers.values()], reverse=True)[self.size // 2]

    def _broadcast(self) -> None:
        self._heartbeat_at = self.now + self.timeout_s / HEARTBEATS_PER_TIMEOUT
        for peer in self.peers:
            if self.role == LEADER:
                self._replicate(peer)
            else:
                self.send(peer, "campaign", self.role, self.log[-1][0], self.last)

    # Durable state

    def _restore(self, saved: Iterable[Record]) -> None:
        for kind, *fields in saved:
            if kind == "term":
                self.term, self.vote = fields
            else:
                index, term, command = fields
                self.log[index:] = [(term, command)]
        if self.log[-1][0] > self.term:
            self.notes.append("error: the log has entries from after the saved term")
            self._set_term(self.log[-1][0], self.me)

    def _set_term(self, term: int, vote: Optional[int]) -> None:
        self.term, self.vote = term, vote
        self._save_at = min(self._save_at, self.now + (LATE_SAVE_S if "late_term" in self.bugs else 0))

    def _put(self, index: int, entry: Entry) -> None:
        self.log[index:] = [entry]
        self.records.append(("entry", index, *entry))

    # Elections

    def _postpone_election(self) -> None:
        """Wait one to two timeouts. Each node draws from a range of its own, so votes rarely split."""
        self._election_at = self.now + self.timeout_s * (1 + (self.me + self._random() / 2) / self.size)

    def _follow(self, leader: Optional[int]) -> None:
        self.role, self.leader, self._heartbeat_at = FOLLOWER, leader, NEVER
        self._postpone_election()

    def _campaign(self, role: int) -> None:
        self.role, self.leader, self._heartbeat_at = role, None, self.now
        self._postpone_election()
        if role == CANDIDATE:
            self._set_term(self.term + 1, self.me)
        if "old_votes" not in self.bugs:
            self._votes[role].clear()
        self._on_vote(self.me, role)

    def _on_campaign(self, sender: int, role: int, last_term: int, last: int) -> None:
        if last_term < self.log[-1][0]:
            return
        if last_term == self.log[-1][0] and last < self.last and "short_log" not in self.bugs:
            return
        if role == PRE_CANDIDATE and not self.has_live_leader():
            self.send(sender, "vote", role)
        elif role == CANDIDATE and self.vote in (None, sender):
            self._set_term(self.term, sender)
            self._postpone_election()
            self.send(sender, "vote", role)

    def _on_vote(self, sender: int, role: int) -> None:
        if role != self.role:
            return
        self._votes[role].add(sender)
        if len(self._votes[role]) <= self.size // 2:
            return
        if role == PRE_CANDIDATE:
            self._campaign(CANDIDATE)
        else:
            self._lead()

    def _lead(self) -> None:
        self.role, self.leader, self._election_at = LEADER, self.me, NEVER
        self._sent = dict.fromkeys(self.peers, self.last)
        self._matched = dict.fromkeys(self.peers, 0)
        self._heard_at = dict.fromkeys(self.peers, self.now)
        self._round = 0
        if "old_acks" not in self.bugs:
            self._acked = dict.fromkeys(self.peers, 0)
        self._first_index = self.propose(None)
        self.notes.append(f"leader in term {self.term}")

    # Replication

    def _replicate(self, peer: int) -> None:
        previous = self._sent[peer]
        entries = self.log[previous + 1 : previous + 1 + BATCH]
        self._sent[peer] += len(entries)
        self.send(peer, "append", self._round, previous, self.log[previous][0], entries, self.commit)

    def _on_append(
        self, sender: int, round_: int, previous: int, previous_term: int, entries: list[Entry], commit: int
    ) -> None:
        self._follow(sender)
        self._heard_at[sender] = self.now
        if previous > self.last or self.log[previous][0] != previous_term:
            retry_after = self.last if previous > self.last else max(previous - BATCH, 0)
            self.send(sender, "ack", round_, False, retry_after)
            return
        for index, (term, command) in enumerate(entries, previous + 1):
            if index > self.last or self.log[index][0] != term:
                self._put(index, (term, command))
        matched = previous + len(entries)
        self.commit = max(self.commit, min(commit, matched))
        self.send(sender, "ack", round_, True, matched)

    def _on_ack(self, sender: int, round_: int, accepted: bool, index: int) -> None:
        if self.role != LEADER:
            return
        self._heard_at[sender] = self.now
        self._acked[sender] = max(self._acked[sender], round_)
        if accepted:
            self._matched[sender] = max(self._matched[sender], index)
        else:
            self._sent[sender] = index
        if self._sent[sender] < self.last:
            self._replicate(sender)

    def _advance_commit(self) -> None:
        index = self.last if "early_commit" in self.bugs else self._of_majority(self.last, self._matched)
        if index >= self._first_index:
            self.commit = max(self.commit, index)
