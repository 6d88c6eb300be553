# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that this machine has loaded the kernel modules that Docker and Podman use.

The kernel would load a missing one when a twin's host needed it, and a twin must not change its machine.
"""

from __future__ import annotations

import os
import re
from collections.abc import Collection
from pathlib import Path

from ..shortfall import Shortfall

MODULES = (
    "overlay", "bridge", "veth", "nf_conntrack", "nf_conntrack_netlink", "nf_nat", "nf_tables",
    "nft_chain_nat", "nft_compat", "nft_ct", "nft_fib_inet", "nft_masq", "nft_nat", "xt_addrtype",
    "xt_comment", "xt_conntrack", "xt_mark", "xt_MASQUERADE", "xt_multiport", "xt_nat", "xt_set", "xt_tcpudp",
    "xfrm_user",
)  # fmt: skip


def missing_modules(loadable: str, loaded: Collection[str]) -> list[str]:
    """Return the modules that the kernel could load, but has not; `loadable` is its modules.dep. Pure."""
    names = {name.replace("-", "_") for name in re.findall(r"^\S*?([\w-]+)\.ko\S*:", loadable, re.MULTILINE)}
    return [module for module in MODULES if module in names and module not in loaded]


def missing_here() -> list[str]:
    """Return the modules that this machine lacks; none if it has no list of its modules."""
    try:
        loadable = Path("/lib/modules", os.uname().release, "modules.dep").read_text(encoding="utf-8")
        loaded = [line.partition(" ")[0] for line in Path("/proc/modules").read_text("utf-8").splitlines()]
    except OSError:
        return []
    return missing_modules(loadable, loaded)


def shortfalls() -> list[Shortfall]:
    """Return one shortfall for all missing modules."""
    if missing := missing_here():
        problem = "twin.runs_containers needs kernel modules that this machine has not loaded"
        return [Shortfall(problem, f"modprobe --all {' '.join(missing)}")]
    return []
