# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run nft, and manage the tables of faults."""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Sequence
from typing import Any

from ..linux.tools import run_tool, try_tool
from . import netlink
from .table_name import TABLE_PREFIX

SAMPLE = f"{TABLE_PREFIX}sample"
"""The table name in scripts that are only checked, never loaded."""
FAMILIES = {"inet": 1, "ip": 2, "netdev": 5, "ip6": 10}
"""The kernel's numbers for the families of faults' tables."""
LINK_CONTROL = {"ip": "ip protocol igmp", "ip6": "icmpv6 type { 130-137, 143 }"}
"""The packets by which a host finds its neighbours and joins multicast groups."""
_ACCEPTED: set[str] = set()


def nft(*arguments: str, stdin: str = "", within: Sequence[str] = ()) -> subprocess.CompletedProcess[str]:
    """Run nft; `within` is the command that enters another network namespace."""
    return try_tool(*within, "nft", *arguments, stdin=stdin)


def refusals(script: str) -> list[str]:
    """Return why the kernel rejects a script, or an empty list; changes nothing."""
    if shutil.which("nft") is None:
        return ["nftables is not installed"]
    if script not in _ACCEPTED and (done := nft("--check", "-f", "-", stdin=script)).returncode != 0:
        return [f"the kernel rejected the rules: {done.stderr.strip()}"]
    _ACCEPTED.add(script)
    return []


def load(script: str) -> None:
    """Load a script in one transaction; raises RuntimeError if the kernel rejects it."""
    run_tool("nft", "-f", "-", stdin=script)


def delete(family: str, table: str) -> None:
    """Remove a table; raises RuntimeError if that fails."""
    run_tool("nft", "delete", "table", family, table)


def delete_all(families: Sequence[str], table: str) -> None:
    """Remove the tables of one name at the same instant; raises RuntimeError if that fails."""
    load("".join(f"delete table {family} {table}\n" for family in families))


def timed_set(name: str, kind: str, members: Sequence[str], timeout_ms: int) -> str:
    """Return the script of a set whose members time out; it may be empty."""
    elements = ", ".join(f"{member} timeout {timeout_ms}ms" for member in sorted(members))
    content = f"    elements = {{ {elements} }}\n" if members else ""
    return f"  set {name} {{\n    type {kind}\n    flags timeout\n{content}  }}"


def listing(family: str, table: str) -> list[dict[str, Any]]:
    """Return the parts of a table, each `{kind: {...}}`; empty if there is no such table."""
    return _parts("list", "table", family, table)


def tables(family: str) -> list[str]:
    """Return the names of this node's fault tables in a family."""
    try:
        names = netlink.table_names(FAMILIES[family])
    except OSError:  # nft is slower, but tries again
        names = [part["table"]["name"] for part in _parts("list", "tables", family) if "table" in part]
    return [name for name in names if name.startswith(TABLE_PREFIX)]


def _parts(*arguments: str) -> list[dict[str, Any]]:
    output = nft("-j", *arguments).stdout
    return json.loads(output)["nftables"] if output.strip() else []
