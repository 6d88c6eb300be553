# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Where a node keeps its container, and what it has installed. A node runs at most one."""

from __future__ import annotations

import contextlib
from pathlib import Path
from typing import Any, Optional

from ..linux import processes
from ..linux.files import read_json
from ..paths import CONTAINER, CONTAINER_IMAGES

UNIT = "container.service"
HOME, IMAGES = CONTAINER, CONTAINER_IMAGES
ROOT, SPEC, NODE, COPIES = (HOME / name for name in ("root", "spec.json", "node", "copies"))
LAYER = HOME / "layer"
"""Everything that a reset erases."""
CONFIG, FINISHED, PASSED = (LAYER / name for name in ("config.json", "finished", "passed"))
HOOKS = LAYER / "hooks.json"
"""Exists once `post_start` has begun, and has its error."""
GIVEN_UP = LAYER / "given-up"
"""Exists while the policy `on-failure` would not start the container at a boot."""
RUNTIME = Path("/run/testbed-container")
PID, HEALTH = RUNTIME / "pid", RUNTIME / "health.json"
HOSTS = Path("/run/testbed-container-hosts")
"""The container's own /etc/hosts. One from before 0.13.0 has the node's until its next reset."""
CRUN = ("/usr/bin/crun", f"--root={RUNTIME}", "--cgroup-manager=disabled")
ASSERTIONS, ASSERTIONS_INSIDE = LAYER / "assertions", "/dev/antithesis"
"""The folder for the output of Antithesis's SDKs, on the node and in the container."""
WITHOUT_SDK = "sdk.jsonl"
"""The file in that folder to which programs without an SDK append their assertions."""

Spec = dict[str, Any]
"""A service merged with its image; `plugin_utils/images/spec.py` makes it."""


def spec_of(system: str) -> Optional[Spec]:
    """Return the container of a system on this node, or None."""
    with contextlib.suppress(OSError, ValueError):
        spec: Optional[Spec] = read_json(SPEC)
        return spec if spec and spec["system"] == system else None
    return None


def main_process() -> Optional[processes.Process]:
    """Return the first process of the running container, or None."""
    with contextlib.suppress(OSError, ValueError):
        process = processes.read_process(int(PID.read_text(encoding="ascii")))
        return process if process and process.unit == UNIT else None
    return None


def path_inside(path: str) -> Optional[str]:
    """Return the container's name for a path of the node; None if the path is outside of it."""
    return str("/" / Path(path).relative_to(ROOT)) if Path(path).is_relative_to(ROOT) else None
