# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Link: delay, drop, duplicate, corrupt, reorder or slow down packets from this node to some peers.

There are two backends (docs/reference/faults/link.md).
tc netem is used if the kernel has it and the device has no
other root qdisc. Otherwise packets go through a netfilter queue that a program of the testbed reads. With the
queue, the kernel itself starts and ends the fault at whole seconds.
"""

from __future__ import annotations

import contextlib
import functools
import subprocess
import time
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, ClassVar, Optional

from ..cluster_view import ClusterView
from ..fault import NETWORK, Context, Fault, Row, Targets
from ..fault_variant import RARELY, SOMETIMES, Variant, levels
from ..mistake import Mistake
from ..packets import netem as _netem
from ..packets import nfqueue as _nfqueue
from ..packets import nft as _nft
from ..packets import queue_rules as _queue_rules
from ..packets.impairment import Impairment, Sweep
from ..packets.peers_back import PeersBack, firewall_drops
from ..packets.probe import DISCARD, Probe
from ..packets.table_name import table_name
from ..values import (
    Parameter,
)
from ._containers import with_own_links
from ._cut_rules import matches
from ._link_backend import NETEM, NFQUEUE, choose, without_route
from ._link_parameters import PARAMETERS, parameter_problems
from ._link_tables import LinkTables, families_of
from ._measure import Measurement, wrong_delay
from ._peers import peer_address, with_peer_nodes
from ._reach import find_reach, planned_addresses

# Seconds before the start at which the queue program is started and the rules are loaded.
LEAD_S = 2.0
# Seconds after the end within which every peer must answer again.
RECOVERY_S = 5.0
PROBES_DROPPED = "the host's own firewall drops the probes that prove it; give it `ports` that may be reached"


class Link(Fault):
    """Impaired links from this node to some peers.

    `program` holds `affected` (addresses by peer), `protocol`, `ports`, `seed`, `backend` if one is
    requested, the keys of `_reach`, and the parameters of the impairment, with percentages as the user gave
    them.
    """

    title: ClassVar[str] = "Delay, drop, duplicate, corrupt, reorder or slow down packets between nodes"
    prefers_whole_seconds: ClassVar[bool] = True
    prepare_s: ClassVar[float] = LEAD_S
    about: ClassVar[Sequence[str]] = (
        "Impairs the packets that each host of the play sends to its peers. O(state=present) needs at least "
        "one of O(delay), O(loss), O(duplicate), O(corrupt), O(reorder) and O(rate); they can be combined.",
        "Uses tc netem if the kernel has it and the root qdisc of the device is the default one. Otherwise "
        "packets go through a netfilter queue that a program on the node reads.",
        "Only packets to the chosen peers are impaired, never those to the management address.",
    )
    node_state: ClassVar[str] = "impaired"
    parameters: ClassVar[Mapping[str, Parameter]] = PARAMETERS
    probe_needs: ClassVar[str] = NETWORK
    disables: ClassVar[Collection[str]] = (NETWORK,)
    variants: ClassVar[Sequence[Variant]] = (
        Variant(
            "delay", "packets of {nodes} delayed by {delay}", levels("delay", "100ms", "200ms", "400ms"),
            chance=SOMETIMES, shortest_s=2, hidden_by=[NETWORK], fewest_members=2,
        ),
        Variant(
            "loss", "{loss} % of the packets of {nodes} lost", levels("loss", 10, 30, 60), chance=RARELY,
            shortest_s=2, hidden_by=[NETWORK], fewest_members=2,
        ),
        Variant(
            "duplicate", "{duplicate} % of the packets of {nodes} duplicated", levels("duplicate", 20, 80),
            chance=RARELY, shortest_s=2, hidden_by=[NETWORK], fewest_members=2,
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row("link: delay", "delay: 50ms"),
        Row("link: jitter", "delay: 50ms, jitter: 10ms, distribution: normal"),
        Row("link: loss", "loss: 20"),
        Row("link: bursts of losses", "loss: 5, loss_burst: 10"),
        Row("link: duplication", "duplicate: 5"),
        Row("link: corruption", "corrupt: 2"),
        Row("link: reordering", "delay: 50ms, reorder: 25"),
        Row("link: rate limit", "rate: 1mbit"),
        Row("link: several at once", "delay: 20ms, loss: 1, rate: 10mbit"),
        Row("link: only one peer, protocol or port", "delay: 50ms, peers: [n2], ports: [2380]"),
        Row("message loss", "loss: 10, peers: [n2], ports: [2380]"),
    )

    def __init__(self, context: Context):
        super().__init__(context)
        self.table = table_name(context.run, context.fault_id)
        self.handle = _netem.handle_of(self.table)
        self.peers: list[str] = list(self.program["affected"].values())
        self.peers_back = PeersBack(self.peers)
        self.probed = (self.program.get("protocol") or "udp", (self.program.get("ports") or [DISCARD])[0])
        self.firewall_drops_probes = firewall_drops(*self.probed, self.peers[0])
        match = matches(self.program.get("protocol"), self.program.get("ports", []))
        self.end_s = context.end_wall_ns / 1e9
        self._reach = find_reach(context.run, self.program["affected"], self.program)
        self._tables = LinkTables(self.table, self._reach, match, self.end_s)
        self._asked = Impairment.of(self.program)
        self._sweep = Sweep(self._asked, str(self.program.get("seed", 0)))
        self.queue: Optional[int] = None
        self.child: Optional[subprocess.Popen[bytes]] = None
        self.measurement: Optional[Measurement] = None
        self.probe: Optional[Probe] = None
        self.served_by = ""
        self.reason = ""
        self.prepared_s = 0.0
        """Seconds that `apply` took before the step that impairs the first packet."""

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[Mistake]:
        """Check that an impairment is given, and that the parameters fit together."""
        return parameter_problems(params)

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        return f"the network of {nodes} was impaired"

    @staticmethod
    def resolve(params: dict[str, Any], cluster: ClusterView, system: str = "") -> dict[str, Any]:
        """Replace groups and services among the peers by their nodes; raises ValueError."""
        return with_peer_nodes(params, cluster)

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each node's links to impair, by default to all other nodes; raises ValueError."""
        cluster = targets.cluster
        addresses = {**cluster.nodes, **cluster.observers}
        asked = {key: value for key, value in params.items() if key != "peers" and value}
        if "ports" in asked:
            asked.setdefault("protocol", "tcp")
        programs = {}
        for name in targets.chosen:
            others = params.get("peers") or list(cluster.nodes)
            affected = {
                peer: peer_address(peer, addresses, cluster.management, addresses[name])
                for peer in others
                if peer != name
            }
            if affected:
                programs[name] = {**asked, "affected": affected, "seed": targets.draw.getrandbits(48)}
                programs[name] |= planned_addresses(name, affected, cluster)
        if not programs:
            raise Mistake("peers", "no link would be impaired", allowed="other peers, or more nodes")
        return programs

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Return why no backend, or not the requested one, works on this node; changes nothing."""
        backend, reasons = choose(program)
        return (without_route(program["affected"]) or with_own_links()) if backend else reasons

    @functools.cached_property
    def backend(self) -> str:
        """The backend to use; NFQUEUE if none works, whose error then explains why."""
        return choose(self.program)[0] or NFQUEUE

    @property
    def _ahead(self) -> bool:
        """Whether the kernel starts and ends the fault: only with NFQUEUE, and at whole seconds."""
        whole_seconds = self.context.start_wall_ns % 10**9 == 0 and self.context.end_wall_ns % 10**9 == 0
        return self.context.scheduled and whole_seconds and self.backend == NFQUEUE

    @property
    def lead_s(self) -> float:
        """Seconds for preparation if the kernel starts the fault, else 0."""
        return LEAD_S if self._ahead else 0.0

    @property
    def lapses(self) -> bool:
        """Whether the kernel ends the fault at the planned time."""
        return self._ahead

    @property
    def feels(self) -> bool:
        """Whether probes can detect the start and the end."""
        return self._ahead

    @property
    def evidence_kind(self) -> str:
        """Return `sum`: shares, delays and rates are measured from the start."""
        return "sum"

    def felt(self) -> bool:
        """Whether a packet to the first peer reaches the queue program right now."""
        if self.probe is None:
            return False
        before = _seen(self.table)
        self.probe.passes(self.peers[0])
        after = _seen(self.table)
        return before is not None and after is not None and after > before

    def undo(self) -> dict[str, Any]:
        """Return the name of the table and the queue program, the netem handle, and the backend."""
        return {"trace": self.table, "handle": self.handle, "backend": self.served_by or self.backend}

    def prepare(self) -> None:
        """Choose the backend, and start the queue program unless netem will probably serve."""
        if self.backend == NFQUEUE or any(map(_netem.occupied, set(self._reach.device_of.values()))):
            self._start_queue_program()

    def _start_queue_program(self) -> None:
        if self.child is None:
            self.child, self.queue = _nfqueue.begin(self.table, self.program, self.end_s - time.time())

    def discard(self) -> None:
        """Make the queue program release its packets and end, if it still runs."""
        if self.child is not None and self.child.stdin is not None:
            self.child.stdin.close()

    def rescheduled(self, context: Context) -> Link:
        """Take the times of a new context; the queue program's lease has a margin for a later end."""
        self.context = context
        self.end_s = context.end_wall_ns / 1e9
        self._tables.reschedule(self.end_s)
        return self

    def apply(self) -> None:
        """Impair the links; raises if the kernel refuses."""
        began_s = time.monotonic()
        span_s = (self.context.end_wall_ns - self.context.start_wall_ns) / 1e9
        self.measurement = Measurement(
            self._asked, self._measured_part(), span_s, self.context.observe_every_s
        )
        self.peers_back.ping_before()
        self.measurement.baseline()
        self.probe = Probe(*self.probed)
        if self.backend == NETEM and self._applied_by_netem(began_s):
            return
        self.served_by = NFQUEUE
        self._start_queue_program()
        window_s = None
        if self._ahead:
            window_s = (self.context.start_wall_ns // 10**9, self.context.end_wall_ns // 10**9)
        self.prepared_s = time.monotonic() - began_s
        self._tables.load(queue=self.queue, window_s=window_s)
        self._tables.start_following()

    def _measured_part(self) -> dict[str, Any]:
        """Return the program with the peers behind the first one's device, on which probes are captured."""
        device_of = self._reach.device_of
        affected = self.program["affected"].items()
        measured = {peer: at for peer, at in affected if device_of.get(at) == device_of.get(self.peers[0])}
        return {**self.program, "affected": measured}

    def _applied_by_netem(self, began_s: float) -> bool:
        """Install netem; returns False if a device has another root qdisc by now."""
        taken = self._occupied()
        if taken and self.program.get("backend") != NETEM:
            self.reason = taken
            return False
        self._tables.load(netem_class=_netem.class_of(self.handle))
        self.prepared_s = time.monotonic() - began_s
        installed = []
        try:
            for device in self._devices():
                _netem.install(device, self.handle, self.program)
                installed.append(device)
        except RuntimeError as error:
            if installed:
                _netem.remove(self.handle)
            _nfqueue.release_all()
            _nft.delete_all(families_of(self.table), self.table)
            if self.program.get("backend") == NETEM or not self._occupied():
                raise
            self.reason = str(error)  # another fault was quicker
            return False
        self.served_by = NETEM
        self._tables.start_following()
        if self.measurement is not None:
            self.measurement.departures.headers_too = True
        return True

    def _devices(self) -> list[str]:
        """Return the devices through which the peers are reached, the measured one first."""
        measured = self.measurement.device if self.measurement else ""
        return [measured, *sorted(set(self._reach.device_of.values()) - {measured, ""})]

    def _occupied(self) -> str:
        return next(filter(None, map(_netem.occupied, self._devices())), "")

    def observe(self) -> None:
        """Send probes to one of the peers, and measure how the earlier ones left; move netem's delay."""
        if self.served_by == NETEM and self._asked.sweeps:
            delay_s = self._sweep.delay_s(time.monotonic())
            for device in self._devices():
                _netem.set_delay(device, self.handle, self._asked, delay_s)
        if self.measurement is not None:
            self.measurement.observe()

    def evidence(self) -> dict[str, Any]:
        """Return whether the fault is in place, what was counted, and the measured impairments."""
        if self.measurement is None:
            return {"present": False, "effective": False, "backend": self.served_by}
        rules = self._tables.look()
        if self.served_by == NETEM:
            ports = self.program.get("ports", [])
            filters = len(_netem.selectors(self.program.get("protocol"), ports)) * len(self.peers)
            trees = [_netem.look(device, self.handle, filters) for device in self._devices()]
            there = all(tree["present"] for tree in trees)
            counted: dict[str, Any] = {
                key: sum(tree[key] for tree in trees) for key in trees[0] if key != "present"
            }
        else:
            counted = _nfqueue.ask(self.table, "stats") or {}
            there = counted.get("queue", -1) == self.queue
        measured = self.measurement.result(alone=len(_nft.tables(_queue_rules.FAMILY)) == 1)
        return {
            "present": rules["present"] and there,
            "effective": measured["effective"],
            "backend": self.served_by,
            **({"backend_reason": self.reason} if self.reason else {}),
            "prepared_ms": round(self.prepared_s * 1000, 3),
            "packets": {"out": counted.get("dropped", 0)},
            "counted": {"matched": rules["packets"], **counted},
            "measured": measured,
            **({"reason": reason} if (reason := wrong_delay(measured)) else {}),
            **self._reach.evidence(self._tables.left_open(rules)),
            **({"note": PROBES_DROPPED} if self.firewall_drops_probes else self.peers_back.evidence()),
        }

    @staticmethod
    def revert(undo: dict[str, Any]) -> None:
        """Remove the fault's rules, queue program and qdiscs."""
        table = undo["trace"]
        families = families_of(table)
        queued = _queue_rules.FAMILY in families and _queue_rules.queues(table)
        for family in families:
            _nft.nft("flush", "table", family, table)
        _nfqueue.ask(table, "end")
        if families:
            _nfqueue.release_all(but=table)
            _nft.delete_all(families, table)
        if not queued:  # otherwise a qdisc with this handle is another fault's
            _netem.remove(undo["handle"])

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return every table with the testbed's prefix, and every netem qdisc without a table."""
        tables = dict.fromkeys(table for family in _queue_rules.FAMILIES for table in _nft.tables(family))
        active = [{"trace": table, "handle": _netem.handle_of(table)} for table in tables]
        handles = {undo["handle"] for undo in active}
        return active + [
            {"trace": f"qdisc {handle} of {device}", "handle": handle}
            for handle, device in _netem.trees()
            if handle not in handles
        ]

    async def recovered(self) -> bool:
        """Whether every peer answers again within five seconds."""
        self._tables.stop_following()
        if self.measurement is not None:
            self.measurement.departures.close()
        if self.probe is not None:
            self.probe.close()
        if self.child is not None:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.child.communicate(timeout=1)
        return await self.peers_back.answer(RECOVERY_S)


def _seen(table: str) -> Optional[int]:
    answer = _nfqueue.ask(table, "stats")
    return None if answer is None else int(answer["seen"])


FAULT = Link
