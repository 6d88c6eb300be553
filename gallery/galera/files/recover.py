"""Bring this node back into its cluster after an outage, as MariaDB's manual says. Usage: ADDRESS MEMBER...

If a primary component exists, the node joins it. Otherwise every node stops, recovers its last committed
position and offers it to the others. Only when all positions are known does the most advanced node bootstrap.
"""

from __future__ import annotations

import contextlib
import re
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

PORT = 4570
PATIENCE_S = 100
STATE = Path("/var/lib/galera/grastate.dat")


def output(*command: str) -> str:
    """Run a command, and return what it printed."""
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


def is_primary(address: str) -> bool:
    """Return whether a node is in a primary component."""
    client = ["mariadb", f"--host={address}", "--user=testbed", "--connect-timeout=1", "--skip-column-names"]
    return "\tPrimary" in output(*client, "--execute=SHOW STATUS LIKE 'wsrep_cluster_status'")


def stop() -> None:
    """Stop the server. One that has served writes its data first; one that waits for its peers is killed."""
    is_starting = output("systemctl", "is-active", "mariadb").strip() == "activating"
    output("systemctl", "stop", "--no-block", "mariadb")
    if is_starting:
        output("systemctl", "kill", "--signal=SIGKILL", "mariadb")
    output("systemctl", "stop", "mariadb")


def recovered_seqno() -> int:
    """Return the number of the last transaction that the stopped server has."""
    position = re.search(r"wsrep.start.position=\S+?:(-?\d+)", output("galera_recovery"))
    if not position:
        sys.exit("galera_recovery found no position")
    return int(position[1])


def offer(address: str, seqno: int) -> None:
    """Send this node's number to every peer that connects."""
    with socket.create_server((address, PORT)) as server:
        while True:
            with contextlib.suppress(OSError), server.accept()[0] as peer:
                peer.sendall(str(seqno).encode())


def must_bootstrap(own: str, members: tuple[str, ...]) -> bool:
    """Return True if this node is the most advanced, or False as soon as a primary component exists."""
    threading.Thread(target=offer, args=(own, recovered_seqno()), daemon=True).start()
    seqnos: dict[str, int] = {}
    deadline_s = time.monotonic() + PATIENCE_S
    while not any(map(is_primary, members)):
        for address in set(members) - set(seqnos):
            with (
                contextlib.suppress(OSError, ValueError),
                socket.create_connection((address, PORT), 1) as peer,
            ):
                seqnos[address] = int(peer.recv(32))
        if len(seqnos) == len(members) and max(members, key=seqnos.__getitem__) == own:
            return True
        if time.monotonic() > deadline_s:
            sys.exit(f"no node has bootstrapped; the known positions are {seqnos}")
        time.sleep(0.5)
    return False


def main(own: str, *members: str) -> None:
    """Join the cluster, or found it again."""
    if not any(map(is_primary, members)):
        stop()
        if must_bootstrap(own, members):
            STATE.write_text(STATE.read_text().replace("safe_to_bootstrap: 0", "safe_to_bootstrap: 1"))
            sys.exit(subprocess.call(["galera_new_cluster"]))
    sys.exit(subprocess.call(["systemctl", "start", "mariadb"]))


if __name__ == "__main__":
    main(*sys.argv[1:])
