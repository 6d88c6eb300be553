# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`python3 -S -m minikv FOLDER OWN_INDEX HOST:PORT,... ELECTION_TIMEOUT_MS [BUG ...]`."""

from __future__ import annotations

import socket
import sys

from .raft import BUGS, Settings
from .server import Server


def main(folder: str, me: str, members: str, election_timeout_ms: str, *bugs: str) -> None:
    """Run one node."""
    if unknown := sorted(set(bugs) - set(BUGS)):
        sys.exit(f"error: given the bugs {', '.join(unknown)}; allowed: {', '.join(BUGS)}")
    places = (member.split(":") for member in members.split(","))
    addresses = [(socket.gethostbyname(host), int(port)) for host, port in places]
    settings = Settings(int(me), len(addresses), int(election_timeout_ms) / 1000, frozenset(bugs))
    Server(settings, addresses, folder).run()


if __name__ == "__main__":
    if len(sys.argv) < 5:
        sys.exit(f"usage: {__doc__}")
    main(*sys.argv[1:])
