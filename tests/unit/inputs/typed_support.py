# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Write and compile small scenarios."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import (
    Compiled,
    Importing,
    compiled,
)

NODES = {f"n{i}": f"192.0.2.{i}" for i in range(1, 6)}
CLUSTER = ClusterView(
    "t", NODES, {"o1": "192.0.2.9"}, {name: ["etcd"] for name in NODES}, {"etcd": ["register"]}, max_down=2
)
LINK = "conditions: [{type: link, for: 9s, %s}]"
KEYS = [
    "name: Zürich",
    "system: etcd",
    "duration: 60s",
    "workload: {rate: 9}",
    "success_criteria: {error_rate: 0.5}",
]


def scenario(line: str = "") -> str:
    """Return a scenario whose last line replaces or adds one key."""
    return "".join(f"{each}\n" for each in KEYS if each.split(":")[0] != line.split(":")[0]) + line


def compile_text(folder: Path, text: str | bytes, name: str = "s.yml") -> Compiled:
    """Save a file and compile it."""
    (folder / name).write_bytes(text.encode() if isinstance(text, str) else text)
    return compiled(folder / name, CLUSTER, Importing())
