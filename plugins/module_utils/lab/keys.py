# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""SSH keys of one lab: the user's key, a host key for each node, and known_hosts to check them."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from ..linux.files import write_text
from .command import run
from .paths import LabPaths


def ensure_key(path: Path, comment: str) -> str:
    """Create an ed25519 key pair at `path` if it is missing; returns the public line."""
    if not path.exists():
        path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", comment, "-f", str(path)])
    return public_key(path)


def public_key(path: Path) -> str:
    """Return the public line of the key pair at `path`."""
    return path.with_name(path.name + ".pub").read_text(encoding="utf-8").strip()


def known_hosts_line(names: list[str], public_line: str) -> str:
    """Return the line that lets ssh check a host's key under any of its names."""
    kind, key = public_line.split()[:2]
    return f"{','.join(names)} {kind} {key}"


def write_known_hosts(path: Path, lines: list[str]) -> None:
    """Replace known_hosts atomically, unless it has these lines."""
    text = "".join(f"{line}\n" for line in sorted(lines))
    if not path.exists() or path.read_text(encoding="utf-8") != text:
        write_text(path, text)


def ensure_host_keys(lab: LabPaths, hosts: Mapping[str, str]) -> None:
    """Create the missing keys of some hosts, given with their addresses, and write known_hosts."""
    keys = {name: ensure_key(lab.host_key(name), name) for name in hosts}
    lines = [known_hosts_line([name, address], keys[name]) for name, address in hosts.items()]
    write_known_hosts(lab.ssh / "known_hosts", lines)
