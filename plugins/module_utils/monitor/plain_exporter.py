# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Serve the metrics that reports need on a host without node_exporter, as one from the user's image."""

from __future__ import annotations

import socket
import sys
from pathlib import Path

# The columns of /proc/net/dev, after the interface's name.
COLUMNS = {"node_network_receive_bytes_total": 0, "node_network_transmit_bytes_total": 8}


def traffic_metrics(devices: str) -> str:
    """Return the bytes of each interface as node_exporter names them, from /proc/net/dev. Pure."""
    rows = [line.rpartition(":") for line in devices.splitlines()[2:]]
    lines = []
    for metric, column in COLUMNS.items():
        lines.append(f"# TYPE {metric} counter")
        for name, _colon, numbers in rows:
            label = name.strip().replace("\\", "\\\\").replace('"', '\\"')
            lines.append(f'{metric}{{device="{label}"}} {numbers.split()[column]}')
    return "".join(f"{line}\n" for line in lines)


def serve(address: str, file: Path) -> None:
    """Answer each request at ADDRESS:PORT with the metrics in a file and the traffic; never returns."""
    host, _colon, port = address.rpartition(":")
    with socket.create_server((host, int(port))) as server:
        while True:
            connection, _peer = server.accept()
            with connection:
                connection.settimeout(2)
                try:
                    connection.recv(2**16)
                    text = file.read_text("ascii") + traffic_metrics(Path("/proc/net/dev").read_text("utf-8"))
                    connection.sendall(_answer(text.encode()))
                except OSError:  # a scrape that fails leaves a gap, which the report shows
                    continue


def _answer(body: bytes) -> bytes:
    head = (
        f"HTTP/1.0 200 OK\r\nContent-Type: text/plain; version=0.0.4\r\nContent-Length: {len(body)}\r\n\r\n"
    )
    return head.encode() + body


if __name__ == "__main__":
    serve(sys.argv[1], Path(sys.argv[2]))
