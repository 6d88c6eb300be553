# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The container's /etc/hosts: a copy of the node's that it may change, with the names that only it knows."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from .installed import HOSTS, LAYER, Spec

ORIGINAL = LAYER / "hosts"


def without(line: str, names: Iterable[str]) -> str:
    """Return a line of a hosts file without some names; empty if no name is left."""
    entry, mark, comment = line.partition("#")
    parts = entry.split()
    lowered = {name.lower() for name in names}
    kept = [part for part in parts[1:] if part.lower() not in lowered]
    if len(kept) == len(parts[1:]):
        return line
    return " ".join([parts[0], *kept]) + (f" {mark}{comment}" if mark else "") if kept else ""


def hosts_text(of_node: str, names: Spec) -> str:
    """Return the file. The container's own line is first, as `hostname -f` reads that. Pure."""
    replaced = {name for line in (names["own"], *names["replacing"]) for name in line.split()[1:]}
    others = (without(line, replaced - {"localhost"}) for line in (*of_node.splitlines(), *names["more"]))
    return "".join(
        f"{line}\n" for line in dict.fromkeys([names["own"], *others, *names["replacing"]]) if line
    )


def create(spec: Spec) -> None:
    """Write the file that a new container starts with."""
    text = Path("/etc/hosts").read_text(encoding="utf-8", errors="replace")
    ORIGINAL.write_text(hosts_text(text, spec["names"]) if "names" in spec else text, encoding="utf-8")


def provide() -> None:
    """Put that file where the container gets it from."""
    if ORIGINAL.exists():
        HOSTS.write_bytes(ORIGINAL.read_bytes())
        HOSTS.chmod(0o644)
