# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check kernel limits on the number of nodes: inotify instances and the neighbour table."""

from __future__ import annotations

import contextlib
from pathlib import Path
from typing import Optional

from ..lab.command import LabError
from ..shortfall import Shortfall, joined

# Inotify instances of root that a node needs: five for PID 1, one for logind, one to spare.
WATCHES_PER_NODE = 7
WATCHES = "sys/fs/inotify/max_user_instances"
# The kernel drops neighbours beyond this number, counted across all namespaces.
NEIGHBOURS = "sys/net/ipv4/neigh/default/gc_thresh3"


def require(hosts: int, more: int, proc: Path = Path("/proc")) -> None:
    """Raise LabError if `more` new nodes could not boot, or `hosts` could not all reach each other."""
    if exceeded := shortfalls(hosts, more, proc):
        raise LabError(joined(exceeded))


def shortfalls(hosts: int, more: int, proc: Path = Path("/proc")) -> list[Shortfall]:
    """Return the limits that are too low for a lab of `hosts`, of which `more` have yet to boot."""
    problems = [watches_problem(more, watches_in_use(proc), int((proc / WATCHES).read_text()))]
    with contextlib.suppress(FileNotFoundError):  # only the first network namespace shows this limit
        problems.append(neighbours_problem(hosts, int((proc / NEIGHBOURS).read_text())))
    return [problem for problem in problems if problem]


def labs_that_fit(hosts: int, proc: Path = Path("/proc")) -> tuple[int, str]:
    """Return how many labs of so many hosts fit, counting one that runs, and the setting that limits them."""
    free_watches = int((proc / WATCHES).read_text()) - watches_in_use(proc)
    # One node more than the labs have, as a node that boots again may overlap with its last life.
    further = (free_watches - WATCHES_PER_NODE) // (hosts * WATCHES_PER_NODE)
    limits = [(1 + max(further, 0), "fs.inotify.max_user_instances")]
    with contextlib.suppress(FileNotFoundError):
        by_neighbours = int((proc / NEIGHBOURS).read_text()) // neighbours(hosts)
        limits.append((max(by_neighbours, 1), "net.ipv4.neigh.default.gc_thresh3"))
    return min(limits)


def watches_problem(more: int, used: int, allowed: int) -> Optional[Shortfall]:
    """Return an error if there are too few inotify instances for `more` nodes, else None."""
    needed = used + more * WATCHES_PER_NODE
    if needed <= allowed:
        return None
    most = max(0, allowed - used) // WATCHES_PER_NODE
    return Shortfall(
        f"node_count: given {more} more nodes to boot; allowed: {most}, as root may have {allowed} inotify "
        f"instances on this machine, and {used} are in use",
        f"sysctl fs.inotify.max_user_instances={needed}",
    )


def neighbours(hosts: int) -> int:
    """Return the number of neighbour entries if `hosts` and this machine all reach each other."""
    return hosts * (hosts + 1)


def neighbours_problem(hosts: int, allowed: int) -> Optional[Shortfall]:
    """Return an error if the neighbour table is too small for `hosts`, else None."""
    if neighbours(hosts) <= allowed:
        return None
    most = max(count for count in range(hosts) if neighbours(count) <= allowed)
    return Shortfall(
        f"node_count: given {hosts} hosts, including observers; allowed: {most}, as the kernel's neighbour "
        f"table has room for {allowed} entries across all network namespaces",
        f"sysctl net.ipv4.neigh.default.gc_thresh3={neighbours(hosts)}",
    )


def watches_in_use(proc: Path = Path("/proc")) -> int:
    """Count the inotify instances of root's processes."""
    count = 0
    for folder in proc.glob("[0-9]*/fd"):
        with contextlib.suppress(OSError):  # processes come and go
            if folder.parent.stat().st_uid == 0:
                count += sum(_is_inotify(file) for file in folder.iterdir())
    return count


def _is_inotify(file: Path) -> bool:
    with contextlib.suppress(OSError):
        return str(file.readlink()) == "anon_inode:inotify"
    return False
