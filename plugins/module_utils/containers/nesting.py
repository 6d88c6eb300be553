# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a twin's host needs from outside to run Docker or Podman. `linux/runtime_guard.py` works inside it."""

from __future__ import annotations

import pkgutil
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import cast

from ..lab.paths import NodePaths
from ..lab.root_files import write_below
from ..paths import SYSTEM_PYTHON
from . import bpf_filter
from .image_layers import LAYERS_IN_NODE

STORES = {"docker": 0o710, "containerd": 0o711, "containers": 0o755}
"""The folders of /var/lib with the files of containers, which an overlay cannot hold, and their modes."""
FILTER = "bpf_filter.py"


def nested(nspawn: Sequence[str], paths: NodePaths) -> list[str]:
    """Return a node's command with what the engines need, and create the files that it names."""
    for name, mode in STORES.items():
        (paths.stores / name).mkdir(mode, parents=True, exist_ok=True)
    paths.layers.mkdir(exist_ok=True)
    program = cast(bytes, pkgutil.get_data(bpf_filter.__name__.rpartition(".")[0], FILTER))
    write_below(paths.home, FILTER, program.decode(), 0o600)
    python = SYSTEM_PYTHON if Path(SYSTEM_PYTHON).exists() else sys.executable
    return [
        *(python, "-IS", str(paths.home / FILTER)),
        nspawn[0],
        "--system-call-filter=bpf",
        "--capability=CAP_IPC_LOCK",
        *(f"--bind={paths.stores / name}:/var/lib/{name}" for name in STORES),
        f"--bind-ro={paths.layers}:{LAYERS_IN_NODE}",
        *nspawn[1:],
    ]
