# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build small Chaos Toolkit experiments."""

from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.plugin_utils.chaos_toolkit.experiment import (
    translate,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.chaos_toolkit.words import Surroundings

NODES = {f"n{i}": f"10.77.0.{10 + i}" for i in range(1, 6)}
CLUSTER = ClusterView(
    "t", NODES, {"observer1": "10.77.0.2"}, {name: ["etcd"] for name in NODES}, {"etcd": ["register"]},
    units={"etcd": ["etcd.service"]}, provider=dict.fromkeys(NODES, "container"), max_down=2,
)  # fmt: skip


def around(*command_nodes: str) -> Surroundings:
    return Surroundings(NODES, ["observer1"], list(command_nodes))


K8S, AWS, TOXIC = "chaosk8s.pod.actions", "chaosaws.ec2.actions", "chaostoxi.toxic.actions"


def python(function: str, **arguments: object) -> dict[str, object]:
    module, _, func = function.rpartition(".")
    return {
        "type": "action", "name": "it",
        "provider": {"type": "python", "module": module, "func": func, "arguments": arguments},
    }  # fmt: skip


def command(path: str, arguments: object) -> dict[str, object]:
    return {
        "type": "action",
        "name": "it",
        "provider": {"type": "process", "path": path, "arguments": arguments},
    }


KILL = python(f"{K8S}.terminate_pods", qty=1)


def of(*method: object, **more: object):
    """Translate an experiment with these activities, after a first one that kills something."""
    return translate({"title": "t", "method": [KILL, *method], **more}, "etcd", around("n4"))
