"""Wait until this new server is in JetStream's metadata group, and restart it if it is not. Usage: CONFIG

A race in the start of nats-server 2.10.27 can leave it unable to send Raft messages until it is restarted.
Its peers then form the group without it, and find "no suitable peers for placement" of three replicas.
"""

from __future__ import annotations

import json
import re
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

PATIENCE_S = 12  # an election can take 9 s
RESTARTS = 5
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def members(address: str) -> list[str]:
    """Return the members of the group that a server names. Only the leader names the followers."""
    try:
        with DIRECT.open(f"http://{address}:8222/jsz", timeout=2) as answer:
            group = json.load(answer).get("meta_cluster", {})
    except OSError:
        return []
    return [group.get("leader"), *(replica["name"] for replica in group.get("replicas", []))]


def joins(config: str) -> bool:
    """Return whether the server with this configuration becomes a member in time."""
    (name,) = re.findall(r"server_name: (\S+)", config)
    deadline = time.monotonic() + PATIENCE_S
    routes = re.findall(r"nats://(.+?):", config)
    while routes and not any(name in members(address) for address in routes):
        if time.monotonic() > deadline:
            return False
        time.sleep(0.2)
    return True


if __name__ == "__main__":
    restarts = 0
    while not joins(Path(sys.argv[1]).read_text(encoding="utf-8")):
        if restarts == RESTARTS:
            sys.exit(f"the server is not in JetStream's metadata group after {RESTARTS} restarts")
        subprocess.run(["systemctl", "restart", "nats-server.service"], check=True)
        restarts += 1
        print("restarted")
