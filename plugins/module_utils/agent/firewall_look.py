# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a host's firewall does to the ports of a twin."""

from __future__ import annotations

import contextlib
import re
import socket
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

CONNECT_S = 1.5
"""Long enough for a second SYN."""
MAX_REDIRECTS = 20
LISTINGS = (["iptables-save", "-t", "nat"], ["nft", "list", "ruleset"])
_REDIRECT = re.compile(
    r"tcp .*?dports? (?P<outer>[\d,]+|\{[\d, ]+\}) .*?"
    r"(?:REDIRECT --to-ports |DNAT --to-destination |redirect to |dnat (?:ip )?to )"
    r"(?:(?P<address>[\d.]*):)?(?P<inner>\d+)(?![\d.])"
)


def open_ports(check: bool, places: list[list[Any]]) -> dict[str, Any]:
    """Return for each address and port whether it takes a connection from this host."""
    with ThreadPoolExecutor(64) as pool:
        return {"are_open": list(pool.map(lambda place: _is_open(*place), places))}


def _is_open(address: str, port: int) -> bool:
    try:
        socket.create_connection((address, port), CONNECT_S).close()
    except OSError:
        return False
    return True


def redirected_ports(check: bool, address: str) -> dict[str, Any]:
    """Return each port that this host redirects to another of its own, with that one."""
    pairs: list[tuple[int, int]] = []
    for command in LISTINGS:
        with contextlib.suppress(OSError, subprocess.SubprocessError):  # it need not have both programs
            done = subprocess.run(command, capture_output=True, errors="replace", check=False, timeout=20)
            pairs += redirects_in(done.stdout, address)
    return {"redirects": list(dict.fromkeys(pairs))[:MAX_REDIRECTS]}


def redirects_in(rules: str, own_address: str) -> Iterator[tuple[int, int]]:
    """Yield the outer and the inner port of each redirect in the rules of iptables or nft. Pure."""
    for match in _REDIRECT.finditer(rules):
        if match["address"] in (None, "", "127.0.0.1", own_address):
            yield from ((int(outer), int(match["inner"])) for outer in re.findall(r"\d+", match["outer"]))
