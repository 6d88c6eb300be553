# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A deterministic simulation of minikv under the register workload, judged by the testbed's checker."""

from __future__ import annotations

import heapq
import itertools
from dataclasses import dataclass, field
from random import Random

from ansible_collections.foundation.testbed.plugins.module_utils.workloads.register import Register
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.tests.support.register_histories import SECOND, search
from minikv.raft import LEADER, NEVER, Raft, Settings
from minikv.server import REQUEST_TIMEOUT_S, TIMED_OUT
from minikv.store import MISMATCH, NO_LEADER, OK, Store

KEYS = [f"0-{place}" for place in range(10)]
LOAD_AT_S = 1.0
RECOVERY_S = 2.0


@dataclass(frozen=True)
class Fault:
    """`cut` (both ways), `mute` (outgoing), `deaf` (incoming), `link`, `pause`, `kill` or `power`.

    `node` is a number or `leader`. `peer` limits a network fault to one of the node's links.
    """

    kind: str
    node: int | str
    at_s: float
    for_s: float
    peer: int | None = None
    delay_s: float = 0
    jitter_s: float = 0
    loss: float = 0
    duplicate: float = 0


@dataclass
class Node:
    me: int
    store: Store | None = None
    disk: list = field(default_factory=list)
    inbox: list = field(default_factory=list)
    syncing: bool = False
    wake_at: float = NEVER


class Simulation:
    """Nodes work as the server does: read all input, tick, sync, and only then send."""

    def __init__(self, seed, bugs=(), size=3, rate=150, sync_s=0.002):
        self.random, self.bugs, self.rate, self.sync_s = Random(seed), frozenset(bugs), rate, sync_s
        self.nodes = [Node(me) for me in range(size)]
        self.now, self.events, self.numbers = 0.0, [], itertools.count()
        self.active, self.waiting, self.history, self.failures = {}, {}, [], set()
        self.workload, self.failover = Register(0, 1), 0
        self.leaders, self.committed = {}, {}

    def run(self, faults, duration_s):
        """Return the kinds of failure; none for a correct run."""
        for node in self.nodes:
            self.after(self.random.uniform(0, 0.1), self.start, node)
        for fault in faults:
            self.after(LOAD_AT_S + fault.at_s, self.begin, fault)
        for number in range(int(duration_s * self.rate)):
            self.after(LOAD_AT_S + (number + self.random.random()) / self.rate, self.generate, number)
        end = LOAD_AT_S + duration_s + RECOVERY_S
        for key, node in zip(KEYS, itertools.cycle(self.nodes)):
            self.after(end, self.invoke, node, "read", key, None, "final")
        while self.now <= end + REQUEST_TIMEOUT_S:
            self.now, _, action, arguments = heapq.heappop(self.events)
            action(*arguments)
        check = search(sorted(self.history, key=lambda operation: operation.op))
        undecided = {"undecided"} if check.verdict == "unknown" else set()
        return self.failures | undecided | {anomaly.kind for anomaly in check.anomalies}

    def after(self, delay_s, action, *arguments):
        heapq.heappush(self.events, (self.now + delay_s, next(self.numbers), action, arguments))

    # Faults

    def begin(self, fault):
        me = fault.node
        if me == "leader":
            me = self.leaders[max(self.leaders)]
        node = self.nodes[me]
        self.active[fault] = me
        self.after(fault.for_s, self.end, fault)
        if fault.kind in ("kill", "power") and node.store:
            if fault.kind == "kill":
                node.disk += node.store.raft.records
            node.store, node.inbox, node.syncing = None, [], False

    def end(self, fault):
        node = self.nodes[self.active.pop(fault)]
        if fault.kind in ("kill", "power"):
            self.after(self.random.uniform(0.04, 0.1), self.start, node)
        self.step(node)

    def suffers(self, node, *kinds):
        return any(me == node.me and fault.kind in kinds for fault, me in self.active.items())

    def transmit(self, sender, receiver, message):
        delays = [0.0002]
        for fault, me in self.active.items():
            outgoing = me == sender and fault.peer in (None, receiver)
            incoming = me == receiver and fault.peer in (None, sender)
            if (outgoing and fault.kind in ("cut", "mute")) or (incoming and fault.kind in ("cut", "deaf")):
                return
            if outgoing and fault.kind == "link":
                delays = [
                    delay + fault.delay_s + self.random.uniform(-fault.jitter_s, fault.jitter_s)
                    for delay in delays * (1 + (self.random.random() < fault.duplicate))
                    if self.random.random() >= fault.loss
                ]
        for delay in delays:
            self.after(delay, self.deliver, self.nodes[receiver], None, message)

    # Servers

    def start(self, node):
        if not node.store and not self.suffers(node, "kill", "power"):
            settings = Settings(node.me, len(self.nodes), 0.2, self.bugs)
            node.store = Store(Raft(settings, node.disk, self.now, self.random.random))
            self.step(node)

    def deliver(self, node, request, content):
        if node.store:
            node.inbox.append((request, content))
            self.step(node)

    def wake(self, node, planned):
        if node.wake_at == planned:
            node.wake_at = NEVER
            self.step(node)

    def step(self, node):
        if not node.store or node.syncing or (self.active and self.suffers(node, "pause")):
            return
        raft, commit = node.store.raft, node.store.raft.commit
        raft.now = self.now
        inbox, node.inbox = node.inbox, []
        for request, content in inbox:
            if request is not None:
                node.store.submit(request, content)
        for request, content in inbox:
            if request is None:
                raft.receive(content)
        node.store.tick()
        self.check_invariants(raft, commit)
        if raft.records:
            node.syncing = True
            self.after(self.random.uniform(0, self.sync_s), self.flush, node, node.store)
        else:
            self.flush(node, node.store)

    def check_invariants(self, raft, earlier_commit):
        """Without bugs, a term has one leader and an index one committed entry, even if no client notices."""
        if raft.role == LEADER:
            assert self.leaders.setdefault(raft.term, raft.me) == raft.me or self.bugs
        if not self.bugs:
            for index in range(earlier_commit + 1, raft.commit + 1):
                assert self.committed.setdefault(index, raft.log[index]) == raft.log[index]

    def flush(self, node, store):
        if node.store is not store:
            return
        raft = store.raft
        node.disk += raft.records
        for peer, message in raft.outbox:
            self.transmit(node.me, peer, message)
        for answer in store.answers:
            self.complete(*answer)
        if raft.notes and any(note.startswith("error: ") for note in raft.notes):
            self.failures.add("log error")
        raft.records, raft.outbox, raft.notes, store.answers, node.syncing = [], [], [], [], False
        if raft.wake_at < node.wake_at:
            node.wake_at = raft.wake_at
            self.after(max(node.wake_at - self.now, 0) + 0.0005, self.wake, node, node.wake_at)
        if node.inbox:
            self.step(node)

    # Clients: one pinned to each node, and one of five times the weight that fails over.

    def generate(self, number):
        (f,) = self.random.choices(list(Register.mix), Register.mix.values())
        key, client = self.random.choice(KEYS), self.random.randrange(-5, len(self.nodes))
        f, value = self.workload.prepare(number, f, key, "")
        self.invoke(self.nodes[self.failover if client < 0 else client], f, key, value, "main")

    def invoke(self, node, f, key, value, phase):
        request = next(self.numbers)
        self.waiting[request] = node.me, f, key, tuple(value) if f == "cas" else value, phase, self.now
        if not node.store:
            self.complete(request, NO_LEADER, None)
            return
        self.after(REQUEST_TIMEOUT_S, self.complete, request, TIMED_OUT, None)
        self.deliver(node, request, (f, key, *{"read": (), "write": (value,), "cas": value}[f]))

    def complete(self, request, status, answer):
        if request not in self.waiting:
            return
        me, f, key, value, phase, began = self.waiting.pop(request)
        outcome = "ok" if status == OK else "info" if status == TIMED_OUT and f != "read" else "fail"
        value = answer if f == "read" else value
        self.workload.observe(f, key, value, outcome)
        if status not in (OK, MISMATCH) and me == self.failover:
            self.failover = (me + 1) % len(self.nodes)
        if phase == "final" and status != OK:
            self.failures.add("no recovery")
        self.history.append(Operation(
            generator="simulation", op=request, process=request, client=f"n{me + 1}", node=f"n{me + 1}",
            f=f, key=key, value=value, outcome=outcome, phase=phase, refused=status == MISMATCH,
            error={OK: None, MISMATCH: "mismatch"}.get(status, f"status {status}"),
            intended_ns=int(began * SECOND), invoke_ns=int(began * SECOND),
            complete_ns=int(self.now * SECOND) + 1,
        ))  # fmt: skip
