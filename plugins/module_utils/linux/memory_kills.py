# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The kernel's counters that tell an OOM kill at this node's own limit from one by its host."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any, Optional

from . import own_limits
from .files import text_of
from .own_limits import group_file, key_of, limit_of, number_of

COUNTERS = ("kills", "ooms", "limit_hits", "stalls")
# The share of its limit that a node must have used for that limit to have caused a kill.
NEAR_LIMIT = 0.8


def read_counters() -> dict[str, Any]:
    """Return the counters, and what they mean here; None for what this node cannot see.

    - `kills`: processes of this node that any OOM killer has ended.
    - `ooms`: how often a control group of this node ran out of memory (v2). If `sees_limit`, that is all.
    - `limit_hits`: how often this node's control group was at its limit, if only with page cache (v1).
    - `stalls`: how often the whole machine was short of memory, which precedes each of its own OOM kills.
    - `near_limit`: whether this node has ever used most of its limit.
    """
    contained = own_limits.in_container()
    vmstat = text_of(Path("/proc/vmstat"))
    stalls = re.findall(r"^allocstall\w* (\d+)", vmstat, re.MULTILINE)
    shared = {"stalls": sum(map(int, stalls)) if stalls else None}
    if not contained:  # the root of a machine's control groups has no counters
        ooms = key_of(group_file("", "", "system.slice/memory.events"), "oom")
        return {**shared, "kills": key_of(vmstat, "oom_kill"), "ooms": ooms, "sees_limit": ooms is not None}
    return {
        **shared,
        "kills": own_limits.oom_kills(),
        "ooms": key_of(group_file("", "", "memory.events"), "oom"),
        "sees_limit": limit_of(group_file("", "", "memory.max")) is not None,
        "limit_hits": number_of(group_file("memory", "memory.failcnt", "")),
        "near_limit": _was_near_limit(),
    }


def _was_near_limit() -> Optional[bool]:
    peak = number_of(group_file("memory", "memory.max_usage_in_bytes", "memory.peak"))
    limit = own_limits.memory_limit()
    return None if peak is None else limit is not None and peak >= NEAR_LIMIT * limit


def kills_between(before: dict[str, Any], after: dict[str, Any]) -> Optional[dict[str, Any]]:
    """Return the later of two readings, its counters as differences; None without a kill. Pure."""
    known = [name for name in COUNTERS if before.get(name) is not None and after.get(name) is not None]
    rises = {name: after[name] - before[name] if name in known else None for name in COUNTERS}
    return {**after, **rises} if (rises["kills"] or 0) > 0 else None
