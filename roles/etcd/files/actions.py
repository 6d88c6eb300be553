# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What an operator of etcd does in several steps: `compact`, `leave` the cluster, and `join` it again."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

SETTINGS, KEEPER = Path("/etc/default/etcd"), Path("/etc/systemd/system/etcd-keeper.service")
JOINING = Path("/var/lib/etcd/joining.env")
KEPT_REVISIONS = 100


def etcdctl(addresses: str, *arguments: str, accepted: str = "") -> Any:
    """Return an answer; exits after an error unless that is `accepted`."""
    endpoints = ",".join(f"{each}:2379" for each in addresses.split())
    command = ["etcdctl", f"--endpoints={endpoints}", "--write-out=json", *arguments]
    while (done := subprocess.run(command, capture_output=True, text=True, check=False)).returncode:
        if accepted and accepted in done.stderr:
            return None
        if "unhealthy cluster" not in done.stderr:  # members change only after 5 s of contact
            sys.exit(done.stderr.strip().splitlines()[-1])
        time.sleep(0.5)
    return json.loads(done.stdout) if done.stdout.startswith(("{", "[")) else None


def own_member(address: str, peers: str) -> Any:
    """Return this node's entry in the list of members, or None."""
    for peer in peers.split():
        etcdctl(peer, "get", "health")  # the list is not linearizable, so let the peer catch up first
    members = etcdctl(peers, "member", "list")["members"]
    return next((each for each in members if f"http://{address}:2380" in each["peerURLs"]), None)


def compact(address: str, _peers: str, kept: int = KEPT_REVISIONS) -> None:
    """Discard all but the latest revisions."""
    revision = etcdctl(address, "get", "health")["header"]["revision"]
    etcdctl(address, "compact", "--physical", str(max(revision - kept, 1)), accepted="compacted")


def compact_all(address: str, peers: str) -> None:
    """Compact at the newest revision, as etcd's guide to maintenance does to free space."""
    compact(address, peers, kept=0)


def leave(address: str, peers: str) -> None:
    """Remove this node's member, and stop it."""
    etcdctl(peers, "member", "remove", f"{own_member(address, peers)['ID']:x}")
    subprocess.run(["systemctl", "stop", "--no-block", "etcd.service"], check=True)


def join(address: str, peers: str) -> None:
    """Add this node as a new member without data, unless it is a member or its keeper does that."""
    if KEEPER.exists() or own_member(address, peers):
        return
    subprocess.run(["systemctl", "stop", "etcd.service"], check=True)
    (data,) = re.findall(r'ETCD_DATA_DIR="(.+)"', SETTINGS.read_text(encoding="utf-8"))
    shutil.rmtree(Path(data, "member"), ignore_errors=True)
    JOINING.write_text("ETCD_INITIAL_CLUSTER_STATE=existing\n", encoding="utf-8")
    subprocess.run(["sync", "--file-system", data, JOINING], check=True)
    etcdctl(peers, "member", "add", os.environ["TESTBED_NODE"], f"--peer-urls=http://{address}:2380")


if __name__ == "__main__":
    action = {"compact": compact, "compact_all": compact_all, "leave": leave, "join": join}[sys.argv[1]]
    action(os.environ["TESTBED_ADDRESS"], os.environ["TESTBED_PEERS"])
