# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Look up the ssh keys of hosts: in a known_hosts file, and on the hosts themselves."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from .host_keys import Key, SshEnd, parse_scan

SCAN_S = 10


def ssh_end(name: str, variables: Mapping[str, Any]) -> SshEnd:
    """Return the ssh address of a host, given its variables."""
    address = str(variables.get("ansible_host") or variables["testbed_address"])
    port = int(variables.get("ansible_port") or 22)
    return SshEnd(name, address, port, variables.get("testbed_host_key") or "")


def has_key(token: str, path: Path) -> bool:
    """Return whether a known_hosts file has a key for a host name, hashed or not."""
    if not path.is_file():
        return False
    return (
        subprocess.run(
            ["ssh-keygen", "-F", token, "-f", str(path)], capture_output=True, check=False
        ).returncode
        == 0
    )


def scan(ends: Sequence[SshEnd]) -> dict[str, list[Key]]:
    """Return the keys that hosts offer, by their names in known_hosts."""
    keys = {}
    for port in sorted({end.port for end in ends}):
        addresses = [end.address for end in ends if end.port == port]
        command = ["ssh-keyscan", "-T", str(SCAN_S), "-p", str(port), "-t", "ed25519,ecdsa,rsa", *addresses]
        keys.update(parse_scan(subprocess.run(command, capture_output=True, text=True, check=False).stdout))
    return keys
