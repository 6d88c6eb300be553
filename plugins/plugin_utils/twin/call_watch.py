# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Watch a twin's networks for calls to the hosts of the inventory that it lacks.

All traffic of the site passes the bridges of its namespace, so one packet socket there sees it, and the nodes
need nothing. A node asks for an address in its own network by ARP, and sends to any other through the router.
Every unknown name resolves to the same address, so a host with only a name shows by the query for it.
"""

from __future__ import annotations

import contextlib
import socket
import threading
import time
from collections.abc import Collection, Iterator, Mapping

from ...module_utils.lab.paths import LabPaths
from ...module_utils.linux.files import read_json, write_json
from ...module_utils.packets import socket_filter as bpf
from ...module_utils.packets.socket_filter import Instruction
from .absent_hosts import AbsentHosts
from .seal import socket_in_site

Calls = dict[str, set[str]]
"""The names and addresses that each node has asked for."""

FILE = "absent-hosts.json"
ALL_PROTOCOLS = 0x0003
IPV4 = 0x0800
ARP = 0x0806
DNS_PORT = 53
SYN = 0x02
SNAP_BYTES = 400
POLL_S = 0.1
# ARP, the first packet of a TCP connection, and UDP. A bridge shows each packet once more as it leaves.
FILTER = [
    Instruction(bpf.LOAD_WORD, bpf.DIRECTION),
    *bpf.drop_if(socket.PACKET_OUTGOING),
    Instruction(bpf.LOAD_WORD, bpf.LINK_PROTOCOL),
    Instruction(bpf.JUMP_IF_EQUAL, ARP, if_false=1),
    Instruction(bpf.RETURN, SNAP_BYTES),
    *bpf.drop_unless(IPV4),
    Instruction(bpf.LOAD_BYTE, 9),
    Instruction(bpf.JUMP_IF_EQUAL, socket.IPPROTO_UDP, if_false=1),
    Instruction(bpf.RETURN, SNAP_BYTES),
    *bpf.drop_unless(socket.IPPROTO_TCP),
    Instruction(bpf.FIND_PAYLOAD),
    Instruction(bpf.LOAD_PAYLOAD_BYTE, 13),
    *bpf.drop_unless(SYN, bpf.JUMP_IF_ANY_BIT),
    Instruction(bpf.RETURN, SNAP_BYTES),
]


def parse_call(protocol: int, packet: bytes) -> tuple[str, str] | None:
    """Return the sender's address, and the address or name that it wants. Any bytes may come. Pure."""
    if protocol == ARP and len(packet) >= 28:
        is_request = packet[6:8] == b"\0\1"
        return (socket.inet_ntoa(packet[14:18]), socket.inet_ntoa(packet[24:28])) if is_request else None
    if protocol != IPV4 or len(packet) < 20:
        return None
    sender = socket.inet_ntoa(packet[12:16])
    payload = packet[(packet[0] & 0x0F) * 4 :]
    if packet[9] == socket.IPPROTO_UDP and int.from_bytes(payload[2:4], "big") == DNS_PORT:
        return sender, _queried_name(payload[20:])  # after the headers of UDP and DNS
    return sender, socket.inet_ntoa(packet[16:20])


def _queried_name(question: bytes) -> str:
    labels = []
    while question and question[0]:
        end = question[0] + 1
        labels.append(question[1:end].decode("ascii", "replace"))
        question = question[end:]
    return ".".join(labels).lower()


@contextlib.contextmanager
def watching_calls(paths: LabPaths, absent: AbsentHosts, at_least_s: float = 0) -> Iterator[Calls]:
    """Yield the nodes' calls to absent hosts, which are complete when the block ends; raises OSError."""
    calls: Calls = {}
    if not absent.by_target:
        yield calls
        return
    site = absent.lab.site
    nodes = {
        str(interface.ip): name
        for name, host in site.hosts.items()
        for interface in host.interfaces.values()
        if name not in site.observers
    }
    has_ended = threading.Event()
    with socket_in_site(paths, open_capture) as capture:
        thread = threading.Thread(
            target=_collect, args=(capture, nodes, absent.by_target, calls, has_ended), daemon=True
        )
        thread.start()
        end_s = time.monotonic() + at_least_s
        try:
            yield calls
            time.sleep(max(end_s - time.monotonic(), 0))
        finally:
            has_ended.set()
            thread.join()


def open_capture() -> socket.socket:
    """Return a socket that gets the packets of `FILTER`, in the network of the calling thread."""
    capture = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ALL_PROTOCOLS))
    bpf.attach(capture, FILTER)
    capture.settimeout(POLL_S)
    return capture


def _collect(
    capture: socket.socket,
    nodes: Mapping[str, str],
    targets: Collection[str],
    calls: Calls,
    has_ended: threading.Event,
) -> None:
    while not has_ended.is_set():
        try:
            packet, (_interface, protocol, *_rest) = capture.recvfrom(SNAP_BYTES)
        except TimeoutError:
            continue
        sender, target = parse_call(protocol, packet) or ("", "")
        if sender in nodes and target in targets:
            calls.setdefault(nodes[sender], set()).add(target)


def store_calls(paths: LabPaths, calls: Calls) -> None:
    """Keep the calls of a deployment among the lab's secrets, as an address may come from a vault."""
    write_json(paths.secrets / FILE, {node: sorted(targets) for node, targets in calls.items()})


def with_stored_calls(paths: LabPaths, calls: Calls) -> Calls:
    """Return these calls and those of the last deployment."""
    stored = read_json(paths.secrets / FILE) or {}
    return {node: {*stored.get(node, ()), *calls.get(node, ())} for node in (*stored, *calls)}
