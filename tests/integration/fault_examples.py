# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Arguments for every fault type, as a user would give them: the rows of `make bench-faults`.

NODE stands for the target node, PEER for a node without faults.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import calling
from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.fault import fault_class

# A file to damage and a unit to put under pressure; nothing else uses them.
VICTIM, SERVER = "/srv/victim", "tb-victim.service"
ETCD = "etcd.service"
# Always true on every node, so the fault starts on the requested node at the requested time.
ON_STATE = {"state": "term", "above": 0, "system": "etcd"}


def _kind(kind: str, **examples: dict[str, Any]) -> Iterator[tuple[str, dict[str, Any]]]:
    for name, args in examples.items():
        yield f"{kind}: {name}", {"kind": kind, **args}


EXAMPLES: dict[str, dict[str, Any]] = dict(
    [
        *_kind(
            "partition",
            peers={"peers": "PEER"},
            icmp={"peers": "PEER", "protocol": "icmp"},
            ports={"peers": "PEER", "ports": "2380"},
            groups={"groups": {"a": ["NODE"], "b": ["PEER"]}},
            alone={"shape": "alone"},
            majority={"shape": "majority"},
            halves={"shape": "halves"},
            random={"shape": "random"},
            ring={"shape": "majorities_ring"},
            bridge={"shape": "bridge"},
            one_way_out={"shape": "one_way", "groups": {"from": ["NODE"], "to": ["PEER"]}},
            one_way_in={"shape": "one_way", "groups": {"from": ["PEER"], "to": ["NODE"]}},
            on_a_state={"shape": "alone", "where": ON_STATE},
        ),
        *_kind(
            "link",
            delay={"peers": "PEER", "delay": "40ms"},
            jitter={"peers": "PEER", "delay": "40ms", "jitter": "10ms"},
            loss={"peers": "PEER", "loss": "30"},
            burst={"peers": "PEER", "loss": "20", "loss_burst": "5"},
            duplicate={"peers": "PEER", "duplicate": "30"},
            corrupt={"peers": "PEER", "corrupt": "30"},
            reorder={"peers": "PEER", "delay": "40ms", "reorder": "40"},
            rate={"peers": "PEER", "rate": "1mbit"},
        ),
        *_kind(
            "process",
            kill={"action": "kill", "unit": ETCD},
            held_down={"action": "kill", "unit": ETCD, "hold": "true"},
            terminate={"action": "terminate", "unit": ETCD},
            stop={"action": "stop", "unit": ETCD},
            pause={"action": "pause", "unit": ETCD},
            restart={"action": "restart", "unit": ETCD},
            crash_loop={"action": "crash_loop", "unit": ETCD, "interval": "1s"},
        ),
        *_kind(
            "crash_point",
            trace={"action": "trace"},
            held_down={"action": "kill_before", "point": "write testbed/member/wal/*-*.wal", "hold": "true"},
            series={"action": "kill_before", "point": "any", "during": "defragment"},
            series_of_errors={"action": "fail", "point": "any", "calls": "sync"},
        ),
        *_kind(
            "call",
            trace={"action": "trace"},
            lose_request={"action": "lose_request", "call": calling.CALL},
            lose_reply={"action": "lose_reply", "call": calling.CALL},
            delay_reply={"action": "delay_reply", "call": calling.CALL, "delay": "1s"},
            reset={"action": "reset", "call": calling.CALL},
            kill_caller={"action": "kill_caller", "call": calling.CALL, "unit": calling.UNIT},
        ),
        *_kind("action", defragment={"name": "defragment"}, restart={"name": "restart"}),
        *_kind(
            "name_service",
            nothing={"action": "nothing", "names": "PEER"},
            wrong={"action": "wrong", "names": "PEER"},
            dns={"action": "nothing", "names": "PEER", "dns": "true"},
        ),
        *_kind("disk_fill", space={"target": "90"}, inodes={"target": "90", "resource": "inodes"}),
        *_kind(
            "storage",
            bit_flip={"action": "bit_flip", "file": VICTIM, "bits": "4"},
            truncate={"action": "truncate", "file": VICTIM, "bytes": "4K"},
            read_only={"action": "read_only", "path": "/opt"},
        ),
        *_kind(
            "pressure",
            memory={"resource": "memory", "target": "60"},
            cpu={"resource": "cpu", "target": "40"},
            io={"resource": "io", "rate": "4M"},
            pids={"resource": "pids", "left": "40"},
            descriptors={"resource": "descriptors", "unit": SERVER},
            oom={"resource": "oom", "unit": SERVER},
        ),
        *_kind(
            "power",
            off={"action": "off"},
            crash={"action": "crash"},
            reboot={"action": "reboot"},
            lose_unsynced={"action": "crash", "lose_unsynced": "true"},
        ),
        *_kind("disk", slow={"action": "slow", "iops": "10"}, fail={"action": "fail"}),
        *_kind(
            "clock",
            step={"action": "step", "offset": "-30s"},
            skew={"action": "skew", "rate": "1.05"},
            strobe={"action": "strobe", "offset": "+2s"},
        ),
    ]
)
# Shapes that need more than three nodes, or may leave out one of three.
MANY = ("majorities_ring", "bridge")

# Types that cannot be proved while another fault of a mix has stopped the server.
NEED_A_SERVER = ("action", "crash_point")

NEVER = "refused before it begins: this provider's nodes share the host's clock"
ONCE = "one at the same instant finds nobody alive: there is nothing for it to hold"
ONE_TRACER = "a server has one tracer at a time"
OFF = "a node that is off cannot boot"


def mixed(cluster: ClusterView) -> list[str]:
    """Return the names of faults that any node of this cluster supports, for random mixes."""
    return sorted(
        name
        for name, example in EXAMPLES.items()
        if example["kind"] not in ("clock", *NEED_A_SERVER)
        and (len(cluster.nodes) > 3 or example.get("shape") not in MANY)
    )


def on_node(given: dict[str, Any]) -> bool:
    """Whether the node applies the fault itself."""
    return fault_class(given["kind"]).on_node


def needs_room(given: dict[str, Any]) -> bool:
    """Whether the fault needs space on the node's disk for its journal, its probe or its effect."""
    return fault_class(given["kind"]).survives_reboot or not on_node(given) or given.get("resource") == "io"


def why_senseless(given: dict[str, Any], way: str) -> str | None:
    """Return the reason if a failure mode makes no sense for a fault, else None."""
    if given["kind"] == "clock" and way != "plain":
        return NEVER
    ends_at_once = given.get("action") in ("kill", "terminate") or given.get("resource") == "oom"
    if way == "two runs" and ends_at_once and "hold" not in given:
        return ONCE
    if way == "two runs" and given["kind"] == "crash_point":
        return ONE_TRACER
    if way == "reboot" and given["kind"] == "power" and given["action"] == "off":
        return OFF
    return None


def arguments(given: dict[str, Any], node: str, cluster: ClusterView) -> dict[str, Any]:
    """Return the module's arguments with NODE and PEER replaced by names of nodes."""
    nodes = list(cluster.nodes)
    names = {"NODE": node, "PEER": nodes[(nodes.index(node) + 1) % len(nodes)]}

    def named(value: Any) -> Any:
        if isinstance(value, dict):
            return {key: named(item) for key, item in value.items()}
        if isinstance(value, list):
            return [named(item) for item in value]
        return names.get(value, value)

    return {key: named(value) for key, value in given.items() if key not in ("kind", "where")}


def chosen(given: dict[str, Any], node: str, cluster: ClusterView) -> list[str]:
    """Return the hosts for an ad hoc command: all nodes for shapes that involve all, else just the node."""
    everyone = sorted(cluster.nodes, key=node.__eq__)  # the first one would be the bridge, which is not cut
    return everyone if given.get("shape") not in (None, "alone", "one_way") else [node]
