# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Registers and sets on top of Raft, without I/O."""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from typing import Any

from .raft import LEADER, Raft

OK, MISMATCH, NO_LEADER = 200, 409, 503
ARGUMENTS = {"read": 0, "write": 1, "cas": 2, "elements": 0, "add": 1}
READS = ("read", "elements")

Command = Sequence[Any]
"""Operation, key, and the operation's arguments."""


class Store:
    """Runs commands on the leader. The caller sends `answers` only after it has synced Raft's records."""

    def __init__(self, raft: Raft) -> None:
        self.raft = raft
        self.answers: list[tuple[int, int, Any]] = []
        self._registers: dict[str, Any] = {}
        self._sets: dict[str, list[Any]] = {}
        self._applied = self._term = 0
        self._proposed: set[tuple[int, int]] = set()
        self._writes: dict[int, tuple[int, int]] = {}
        self._reads: deque[tuple[tuple[int, int], int, int, Command]] = deque()
        raft.handlers.update(request=self._on_request, answer=self._on_answer)

    def submit(self, request: int, command: Command) -> None:
        """Start a command, which may never get an answer. `request` must be unique, also across restarts."""
        if self.raft.leader is None:
            self.answers.append((request, NO_LEADER, None))
        elif self.raft.role == LEADER:
            self._on_request(self.raft.me, request, command)
        else:
            self.raft.send(self.raft.leader, "request", request, command)

    def tick(self) -> None:
        """Let Raft act, apply what it has committed, and answer the requests that waited for that."""
        self.raft.tick()
        self._forget_earlier_terms()
        for _, command in self.raft.log[self._applied + 1 : self.raft.commit + 1]:
            self._applied += 1
            result = self._execute(command) if command else (OK, None)
            if self._applied in self._writes:
                self._answer(*self._writes.pop(self._applied), *result)
        while self._reads and self.raft.may_read(*self._reads[0][0]):
            _, origin, request, command = self._reads.popleft()
            self._answer(origin, request, *self._execute(command))

    def _forget_earlier_terms(self) -> None:
        """A request is valid in one term only, so a later leader never accepts its duplicate."""
        if self._term != self.raft.term:
            self._term = self.raft.term
            self._proposed.clear()
            self._writes.clear()
            self._reads.clear()

    def _on_request(self, origin: int, request: int, command: Command) -> None:
        if self.raft.role != LEADER:
            return  # not refused: this may be the duplicate of a request that took effect
        self._forget_earlier_terms()
        if command[0] in READS:
            self._read(origin, request, command)
        elif (origin, request) not in self._proposed:
            self._proposed.add((origin, request))
            self._writes[self.raft.propose(command)] = origin, request

    def _read(self, origin: int, request: int, command: Command) -> None:
        index, round_ = self.raft.begin_read()
        if self._applied >= index and self.raft.may_read(index, round_):
            self._answer(origin, request, *self._execute(command))
        else:
            self.raft.start_round()
            self._reads.append(((index, round_), origin, request, command))

    def _answer(self, origin: int, request: int, status: int, value: Any) -> None:
        if origin == self.raft.me:
            self.answers.append((request, status, value))
        else:
            self.raft.send(origin, "answer", request, status, value)

    def _on_answer(self, _sender: int, request: int, status: int, value: Any) -> None:
        self.answers.append((request, status, value))

    def _execute(self, command: Command) -> tuple[int, Any]:
        operation, key, *arguments = command
        if operation == "read":
            return OK, self._registers.get(key)
        if operation == "elements":
            return OK, list(self._sets.get(key, ()))
        if operation == "cas" and self._registers.get(key) != arguments[0]:
            return MISMATCH, None
        if operation == "add":
            self._sets.setdefault(key, []).append(arguments[0])
        else:
            self._registers[key] = arguments[-1]
        return OK, None
