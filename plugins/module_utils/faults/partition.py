# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Partition: drop packets between this node and some of its peers with nftables rules.

The kernel itself starts and ends the partition: the rules compare the wall clock with the start and the end
(`meta time`). So all nodes that share the clock are cut off and healed at the same instant, with no process
involved. If the clock is changed meanwhile, the set of peers still times out on the monotonic clock, and the
rules no longer match. Without a scheduled start, such as when a state of the system starts the partition, the
rules apply at once and only the timeouts end them.
"""

from __future__ import annotations

import time
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any, ClassVar, Optional

from ..cluster_view import ClusterView
from ..fault import NETWORK, POWER, Context, Fault, Row, Targets
from ..fault_variant import FAILOVER, FROM_PEERS, ISOLATES, OFTEN, ROLLS, SOMETIMES, Cell, Variant
from ..mistake import Mistake
from ..packets import nfqueue as _nfqueue
from ..packets import nft as _nft
from ..packets.peers_back import PeersBack, firewall_drops
from ..packets.probe import DISCARD, Probe
from ..packets.table_name import table_name
from ..topology import part
from ..values import Parameter, choice, many, names, not_among, whole
from . import _containers, _cut_frames, _cut_rules
from ._grudges import SHAPES, SIDED, grudges_of, parse_groups, sides_with_nodes
from ._peers import peer_address, with_peer_nodes
from ._reach import find_reach, planned_addresses

# Seconds before the start at which the rules are loaded.
LEAD_S = 2.0
# Seconds after the planned end at which the set of peers is empty, even if the clock was changed.
TIMEOUT_MARGIN_S = 0.5
# Seconds after the end within which every peer must answer again.
RECOVERY_S = 5.0
_FAMILIES = (_cut_rules.FAMILY, _cut_frames.FAMILY)


def _consent_for_cuts_from_peers(cluster: ClusterView, _node: str) -> str:
    """Return what attached hosts lack for a cut in which clients may write to the side that loses."""
    if cluster.terms and "cut-from-peers" not in cluster.terms.also_faults:
        return "it may lose data, so it needs cut-from-peers in attach.also_faults"
    return ""


class Partition(Fault):
    """This node's part of a partition.

    `program` holds `blocked` and `open` (addresses by peer), `direction` (in, out, both), `protocol`,
    `ports`, and the keys of `_reach`.
    """

    title: ClassVar[str] = "Cut nodes off from each other"
    about: ClassVar[Sequence[str]] = (
        "Drops the packets between nodes with kernel rules that expire by themselves. Clients still reach "
        "all sides unless O(clients=cut).",
        "Each host of the play applies its own part of the partition; hosts outside it are not touched. "
        "Give one of O(groups), O(shape) and O(peers).",
        "C(alone) cuts each node off from all others. C(majority) cuts off a random minority. C(halves) and "
        "C(random) split the nodes in two. With C(majorities_ring) each node sees a different majority. "
        "With C(bridge) only one node sees both halves. C(one_way) drops packets from the first of two "
        "O(groups) to the second.",
    )
    node_state: ClassVar[str] = "partitioned"
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "groups": Parameter(
            parse_groups,
            "Two or more named lists of nodes, groups, tiers or services. Nodes of different lists cannot "
            "reach each other. It replaces `nodes` and `affected_percentage`.",
        ),
        "shape": Parameter(
            choice(*SHAPES), "How to split the chosen nodes. Random choices follow the seed.", phrase="{}"
        ),
        "peers": Parameter(
            names,
            "The nodes, groups, tiers, services or IPv4 addresses that each chosen node is cut off from.",
        ),
        "clients": Parameter(
            choice("stay", "cut"),
            "With `stay`, clients on observers reach all sides. With `cut`, they reach only the first "
            "group, the larger side, or the nodes that are not `alone`. Only for `groups`, `alone`, "
            "`majority`, `halves` and `random`.",
            "stay",
        ),
        "protocol": Parameter(
            choice("tcp", "udp", "icmp"),
            "Drops only the packets of this protocol. Default: all; `tcp` with `ports`",
        ),
        "ports": Parameter(
            many(whole(1, 65535)), "Drops only the packets from or to these ports. Default: all"
        ),
    }
    whole_jitter: ClassVar[bool] = True  # so that a seed keeps giving the same plan
    restored_at_boot: ClassVar[bool] = True
    probe_needs: ClassVar[str] = NETWORK
    disables: ClassVar[Collection[str]] = (NETWORK,)
    # The nodes that a variant is aimed at prove it, so they must keep their power; all others may lose it.
    variants: ClassVar[Sequence[Variant]] = (
        Variant(
            "isolate", "{nodes} cut off", [{"shape": "alone"}], chance=OFTEN, hidden_by=[POWER],
            fewest_members=2, measures=FAILOVER, is_promised=True,
        ),
        Variant(
            "split", "{nodes} cut off together", [{}], "isolate", OFTEN, hidden_by=[POWER], fewest_members=4,
            count=lambda members: members // 2, aim=lambda few, rest: {"groups": {"rest": rest, "few": few}},
        ),
        Variant(
            "cut", "{nodes} cut off from each other", [{}], chance=SOMETIMES, hidden_by=[POWER],
            fewest_members=3, count=lambda _members: 2, is_pair=True, is_promised=True,
            aim=lambda pair, _rest: {"groups": {"a": pair[:1], "b": pair[1:]}},
        ),
        Variant(
            "mute", "{nodes} unable to send", [{"shape": "one_way"}], chance=SOMETIMES, hidden_by=[POWER],
            fewest_members=2, aim=lambda one, rest: {"groups": {"from": one, "to": rest}},
        ),
        Variant(
            "deafen", "{nodes} unable to receive", [{"shape": "one_way"}], chance=SOMETIMES,
            hidden_by=[POWER], fewest_members=2, aim=lambda one, rest: {"groups": {"from": rest, "to": one}},
        ),
    )  # fmt: skip
    cells: ClassVar[Sequence[Cell]] = (
        Cell(
            "cut-off", "{nodes} cut off, also from clients", [{"shape": "alone", "clients": "cut"}],
            fewest_members=2, is_promised=True, title="cut off", place=10, is_needed=True,
            is_mild=True, part=[ROLLS, ISOLATES],
            meaning="the host reaches no other host, and no client",
        ),
        Cell(
            "cut-from-peers", "{nodes} cut off from its peers", [{}], fewest_members=2,
            aim=lambda one, rest: {"nodes": one, "peers": rest}, needs=_consent_for_cuts_from_peers,
            title="cut from peers", place=6, is_needed=True, part=[FROM_PEERS],
            meaning="the host loses the other hosts of its unit, but clients still reach it",
        ),
        Cell(
            "cut-apart", "{nodes} cut off from each other", [{}], fewest_members=2, count=lambda _members: 2,
            is_pair=True, aim=lambda pair, _rest: {"groups": {"a": pair[:1], "b": pair[1:]}},
            is_promised=True, title="cut", place=20, is_needed=True, is_mild=True,
            meaning="two hosts lose each other, but nothing else",
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row("partition: named groups", "groups: {a: [n1, n2, n3], b: [n4, n5]}"),
        Row("partition: one node", "shape: alone, nodes: [n5]"),
        Row("partition: majority from minority", "shape: majority"),
        Row("partition: halves", "shape: halves"),
        Row("partition: ring of overlapping majorities", "shape: majorities_ring"),
        Row("partition: bridge", "shape: bridge"),
        Row("partition: one-way", "shape: one_way, groups: {from: [n1], to: [n2]}"),
        Row("partition: only the leader", "shape: alone, nodes: leader"),
        Row("partition: only one port or protocol", "shape: halves, ports: [2380]"),
        Row("partition: random by seed", "shape: random"),
    )

    def __init__(self, context: Context):
        super().__init__(context)
        self.table = table_name(context.run, context.fault_id)
        self.blocked: list[str] = list(self.program["blocked"].values())
        self.open: list[str] = list(self.program["open"].values())
        self.direction: str = self.program["direction"]
        protocol, ports = self.program.get("protocol"), self.program.get("ports", [])
        self.match = _cut_rules.matches(protocol, ports)
        self.links = _cut_rules.links_to(part.read(), self.blocked)
        self._reach = find_reach(context.run, self.program["blocked"], self.program)
        is_one_sided = "multicast" in self.program
        self._frames = _cut_frames.CutFrames(
            self.table, self._reach, self.direction, self.match, is_one_sided
        )
        probed = (protocol or "udp", (ports or [DISCARD])[0])
        self.probe = Probe(*probed)
        self.probes = {"sent": 0, "blocked": 0, "passed": 0, "open_sent": 0, "open_passed": 0}
        self.peers_back = PeersBack(self.blocked)
        self.firewall_drops_probes = self.feels and firewall_drops(*probed, self.blocked[0])

    @staticmethod
    def problems(params: Mapping[str, Any]) -> Iterable[Mistake]:
        """Check that one of groups, shape and peers is given, and that the other parameters fit it."""
        shape, groups = params.get("shape"), params.get("groups")
        given = [key for key in ("groups", "shape", "peers") if key in params]
        if given not in (["groups"], ["shape"], ["peers"]) and not (shape == "one_way" and groups):
            yield Mistake(given=" and ".join(given) or "nothing", allowed="one of groups, shape, peers")
        if shape == "one_way" and len(groups or {}) != 2:
            yield Mistake(
                "groups", "one_way drops packets from the first group to the second", allowed="two groups"
            )
        if params["clients"] == "cut" and ("peers" in params or shape not in SIDED):
            yield Mistake("clients", given="'cut'", allowed=f"stay, as {shape or 'peers'} has no sides")
        if "ports" in params and params.get("protocol", "tcp") == "icmp":
            yield Mistake("protocol", given="'icmp' together with ports", allowed="tcp, udp")

    @staticmethod
    def names_nodes(params: Mapping[str, Any]) -> Optional[str]:
        """Return `groups` if given, as they name the nodes."""
        return "groups" if "groups" in params else None

    @staticmethod
    def divides_nodes(params: Mapping[str, Any]) -> bool:
        """Whether it has a shape other than `alone`."""
        return params.get("shape") not in (None, "alone")

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        return f"{nodes} {were} cut off"

    @staticmethod
    def resolve(params: dict[str, Any], cluster: ClusterView, system: str = "") -> dict[str, Any]:
        """Replace groups and services, on each side or as peers, by their nodes; raises ValueError."""
        if "groups" in params:
            return {**params, "groups": sides_with_nodes(params["groups"], cluster)}
        return with_peer_nodes(params, cluster)

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return for each host the peers to drop, and those it must still reach; raises ValueError."""
        cluster = targets.cluster
        addresses = {**cluster.nodes, **cluster.observers}
        for group, members in params.get("groups", {}).items():
            for name in members:
                if name not in cluster.nodes:
                    raise not_among(f"groups.{group}", name, cluster.nodes)
        grudges = grudges_of(params, targets)
        if not any(grudges.values()):
            raise ValueError("this partition would separate no nodes; allowed: more nodes, or others")
        match: dict[str, Any] = {key: params[key] for key in ("protocol", "ports") if key in params}
        if "ports" in match:
            match.setdefault("protocol", "tcp")
        senders = next(iter(params["groups"].values())) if params.get("shape") == "one_way" else None
        programs = {}
        for name, peers in grudges.items():
            blocked = {
                peer: peer_address(peer, addresses, cluster.management, addresses[name]) for peer in peers
            }
            programs[name] = {
                "blocked": blocked,
                "open": {peer: addresses[peer] for peer in grudges if peer != name and peer not in peers},
                "direction": "both" if senders is None else "out" if name in senders else "in",
                **match,
                **planned_addresses(name, blocked, cluster),
            }
        return programs

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Check that the kernel accepts such rules, and that they reach the node's containers."""
        match = _cut_rules.matches(program.get("protocol"), program.get("ports", []))
        return (
            _cut_rules.refusals(match, _cut_rules.links_to(part.read(), [])) or _containers.with_own_links()
        )

    @property
    def lead_s(self) -> float:
        """Seconds before a scheduled start at which the rules are loaded; 0 without one."""
        return LEAD_S if self.context.scheduled else 0.0

    @property
    def lapses(self) -> bool:
        """Whether the rules end by themselves, as they do after a scheduled start."""
        return self.context.scheduled

    @property
    def feels(self) -> bool:
        """Whether this node can no longer send to some peer, which a probe detects."""
        return bool(self.blocked) and self.direction != "in"

    @property
    def evidence_kind(self) -> str:
        """The kernel counts the dropped packets, and the counters outlast the partition."""
        return "count"

    def felt(self) -> bool:
        """Whether a probe to the first blocked peer is dropped right now."""
        return self._is_cut(self.blocked[0])

    def _is_cut(self, address: str) -> bool:
        """Send a probe. If the site's firewall would drop it too, only the counter shows which rule did."""
        if not self.firewall_drops_probes:
            return not self.probe.passes(address)
        before = self._dropped_out()
        return not self.probe.passes(address) and self._dropped_out() > before

    def _dropped_out(self) -> int:
        return int(_cut_rules.evidence_of(_nft.listing(_cut_rules.FAMILY, self.table), ())["packets"]["out"])

    def undo(self) -> dict[str, Any]:
        """Return the name of the table, which is all that `revert` needs."""
        return {"trace": self.table}

    def apply(self) -> None:
        """Load the rules; raises RuntimeError or OSError if the kernel refuses them."""
        context = self.context
        window = (context.start_wall_ns, context.end_wall_ns) if context.scheduled else None
        left_s = context.end_wall_ns / 1e9 - time.time() + (TIMEOUT_MARGIN_S if window else 0.0)
        timeout_ms = max(int(left_s * 1000), 1)
        self.peers_back.ping_before()
        addresses = self._reach.addresses
        _cut_rules.load(self.table, addresses, window, timeout_ms, self.direction, self.match, self.links)
        self._frames.load(window, timeout_ms)

    def observe(self) -> None:
        """Probe every blocked and every open peer once."""
        if self.direction == "in":
            return
        for address in self.blocked:
            passed = self.probe.passes(address)
            self.probes["sent"] += 1
            self.probes["passed"] += passed
            self.probes["blocked"] += not passed
        for address in self.open:
            self.probes["open_sent"] += 1
            self.probes["open_passed"] += self.probe.passes(address)

    def evidence(self) -> dict[str, Any]:
        """Return whether the rules are in place, the packets dropped per direction, and the probe results."""
        wanted = _cut_rules.chains_of_rules(self.direction, self.match, self.links)
        evidence = _cut_rules.evidence_of(_nft.listing(_cut_rules.FAMILY, self.table), wanted)
        frames = self._frames.evidence()
        evidence["present"] = evidence["present"] and frames["present"]
        for way, count in frames["packets"].items():
            evidence["packets"][way] += count
        dropped = sum(evidence["packets"].values()) + self.probes["blocked"]
        evidence |= self.peers_back.evidence() | self._reach.evidence(frames["stays_open"])
        return {**evidence, "effective": dropped > 0 or not self.blocked, "probes": dict(self.probes)}

    @staticmethod
    def revert(undo: dict[str, Any]) -> None:
        """Remove the fault's tables if they exist; raises RuntimeError if the kernel refuses."""
        if families := [family for family in _FAMILIES if undo["trace"] in _nft.tables(family)]:
            _nfqueue.release_all()  # otherwise packets held by link faults would be dropped with the table
            _nft.delete_all(families, undo["trace"])

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return every table with the testbed's prefix."""
        tables = dict.fromkeys(table for family in _FAMILIES for table in _nft.tables(family))
        return [{"trace": table} for table in tables]

    async def recovered(self) -> bool:
        """Whether every peer that was blocked answers again within five seconds."""
        self.probe.close()
        return await self.peers_back.answer(RECOVERY_S)


FAULT = Partition
