# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Impair links with tc netem: one tree of qdiscs at the root of each device, if the root is free."""

from __future__ import annotations

import dataclasses
import json
import shutil
import subprocess
import zlib
from collections.abc import Sequence
from typing import Any, Optional

from ..linux.tools import run_tool, try_tool
from .impairment import Impairment

# Handles of link faults are 7000: to 7fff:, derived from the name of the fault's table.
_FIRST_HANDLE, _HANDLES = 0x7000, 0x1000
# Handle of the tree that adds the latencies of a topology.
TOPOLOGY_HANDLE = "6f00:"
_NETEM_CLASS = 2
# With any rate, netem sends no packet before an earlier one. This one limits nothing.
_ORDERING_RATE_BPS = 100e9


def handle_of(table: str) -> str:
    """Return the handle of a fault's root qdisc."""
    return f"{_FIRST_HANDLE + zlib.crc32(table.encode()) % _HANDLES:x}:"


def class_of(handle: str) -> str:
    """Return the class of a tree's netem. A packet with that priority goes there without a filter."""
    return f"{handle}{_NETEM_CLASS}"


def is_ours(handle: str) -> bool:
    """Whether a handle is in the range of link faults."""
    try:
        return 0 <= int(handle.rstrip(":"), 16) - _FIRST_HANDLE < _HANDLES
    except ValueError:
        return False


def netem_arguments(asked: Impairment) -> list[str]:
    """Return the arguments for netem; a delay that sweeps is fixed until `set_delay` changes it."""
    limit = asked.limit
    if asked.sweeps:
        asked = dataclasses.replace(asked, jitter_s=0.0, rate_bps=asked.rate_bps or _ORDERING_RATE_BPS)
    arguments = ["limit", str(limit)]
    if asked.delay_s:
        arguments += ["delay", f"{asked.delay_s * 1e6:.0f}us"]
        if asked.jitter_s:
            arguments += [f"{asked.jitter_s * 1e6:.0f}us"]
            arguments += [] if asked.distribution == "uniform" else ["distribution", asked.distribution]
    if asked.loss and asked.loss_burst:
        arguments += ["loss", "gemodel", _percent(asked.burst_begin), _percent(asked.burst_end)]
    elif asked.loss:
        arguments += ["loss", "random", _percent(asked.loss)]
    for key in ("duplicate", "corrupt", "reorder"):
        share = getattr(asked, key)
        arguments += [key, _percent(share)] if share else []
    return arguments + (["rate", f"{asked.rate_bps:.0f}bit"] if asked.rate_bps else [])


def _percent(share: float) -> str:
    return f"{share * 100:.6f}%"


def selectors(protocol: Optional[str], ports: Sequence[int]) -> list[list[str]]:
    """Return the conditions on protocol and port, each for one u32 filter."""
    if not protocol:
        return [[]]
    number = {"icmp": "1", "tcp": "6", "udp": "17"}[protocol]
    of_protocol = ["match", "ip", "protocol", number, "0xff"]
    if not ports:
        return [of_protocol]
    sides = ("dport", "sport")
    return [[*of_protocol, "match", "ip", side, str(port), "0xffff"] for side in sides for port in ports]


def commands(device: str, handle: str, program: dict[str, Any]) -> list[list[str]]:
    """Return the tc commands of a fault.

    Packets that match no filter, and have not got `class_of` from nftables, go through the first class, a
    plain queue.
    """
    on = ["dev", device]
    netem = ["parent", f"{handle}{_NETEM_CLASS}", "netem", *netem_arguments(Impairment.of(program))]
    first = ["filter", "add", *on, "parent", handle, "protocol", "ip", "prio", "1", "u32"]
    chosen = selectors(program.get("protocol"), program.get("ports", []))
    return [
        ["qdisc", "add", *on, "root", "handle", handle, "prio", "bands", "2", "priomap", *["0"] * 16],
        ["qdisc", "add", *on, *netem],
        *(
            [*first, "match", "ip", "dst", f"{peer}/32", *selector, "flowid", f"{handle}{_NETEM_CLASS}"]
            for peer in sorted(program["affected"].values())
            for selector in chosen
        ),
    ]


def reasons(program: dict[str, Any]) -> list[str]:
    """Return why netem cannot apply this fault here; tried out in a separate network namespace."""
    for tool in ("tc", "unshare"):
        if shutil.which(tool) is None:
            return [f"{tool} is not installed"]
    done = _batch(["unshare", "--net"], commands("lo", "7fff:", program))
    if done.returncode == 0:
        return []
    errors = [
        line for line in done.stderr.splitlines() if line.strip() and not line.startswith("Command failed")
    ]
    return [f"tc netem does not work here: {'; '.join(errors) or 'no reason given'}"]


def occupied(device: str) -> Optional[str]:
    """Describe the qdisc at the root of a device; None if it is the kernel's default."""
    roots = [qdisc for qdisc in _qdiscs(device) if qdisc.get("root")]
    for root in roots:
        if root["handle"] != "0:":
            whose = "another link fault" if is_ours(root["handle"]) else "the user"
            whose = "the topology" if root["handle"] == TOPOLOGY_HANDLE else whose
            return f"{root['kind']} {root['handle']} of {whose} is at the root of {device}"
    return None


def install(device: str, handle: str, program: dict[str, Any]) -> None:
    """Install the tree; if that fails, removes it and raises RuntimeError."""
    root, *rest = commands(device, handle, program)
    run_tool("tc", *root)
    done = _batch([], rest)
    if done.returncode != 0:
        remove(handle)
        raise RuntimeError(f"tc: {done.stderr.strip()}")


def set_delay(device: str, handle: str, asked: Impairment, delay_s: float) -> None:
    """Change the delay of a fault's netem, which keeps its packets; `look` notices if netem is gone."""
    arguments = netem_arguments(dataclasses.replace(asked, delay_s=max(delay_s, 1e-6)))
    try_tool("tc", "qdisc", "change", "dev", device, "parent", class_of(handle), "netem", *arguments)


def remove(handle: str) -> None:
    """Remove the tree of a fault, whichever device it is on; the kernel restores its default."""
    for qdisc in _qdiscs():
        if qdisc.get("root") and qdisc["handle"] == handle and qdisc["kind"] == "prio":
            done = try_tool("tc", "qdisc", "del", "dev", qdisc["dev"], "root", "handle", handle)
            if done.returncode != 0 and handle in {one["handle"] for one in _qdiscs(qdisc["dev"])}:
                raise RuntimeError(f"tc: {done.stderr.strip()}")


def trees() -> list[tuple[str, str]]:
    """Return the handle and device of every link fault's tree."""
    return [
        (qdisc["handle"], qdisc["dev"])
        for qdisc in _qdiscs()
        if qdisc.get("root") and qdisc["kind"] == "prio" and is_ours(qdisc["handle"])
    ]


def look(device: str, handle: str, filters: int) -> dict[str, Any]:
    """Return whether the tree and this number of filters are in place, and what netem has counted."""
    parent = f"{handle}{_NETEM_CLASS}"
    netem = [one for one in _qdiscs(device) if one["kind"] == "netem" and one.get("parent") == parent]
    listed = try_tool("tc", "filter", "show", "dev", device, "parent", handle).stdout
    count = sum(f"flowid {parent}" in line for line in listed.splitlines())
    counted = netem[0] if netem else {}
    return {
        "present": bool(netem) and count == filters,
        "seen": counted.get("packets", 0) + counted.get("drops", 0),
        "bytes": counted.get("bytes", 0),
        "dropped": counted.get("drops", 0),
        "holding": counted.get("qlen", 0),
    }


def _qdiscs(device: str = "") -> list[dict[str, Any]]:
    if shutil.which("tc") is None:
        return []
    done = try_tool("tc", "-s", "-json", "qdisc", "show", *(["dev", device] if device else []))
    listed = json.loads(done.stdout or "[]")
    return [{"dev": device, **qdisc} for qdisc in listed if qdisc]


def _batch(before: Sequence[str], lines: Sequence[Sequence[str]]) -> subprocess.CompletedProcess[str]:
    text = "".join(" ".join(line) + "\n" for line in lines)
    return try_tool(*before, "tc", "-batch", "-", stdin=text)
