# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Checksums of what a node is made from, by which a run notices what has changed since it was deployed."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator, Mapping
from hashlib import sha256
from pathlib import Path
from typing import Any

import yaml

from ..inputs.fields import short_name
from .description import Cluster
from .repository_checksum import is_litter
from .twin_hosts import TwinLab

DEPLOYED_PARTS = ("defaults", "files", "handlers", "meta", "tasks", "templates", "vars")
# The variables that only provisioning applies.
OF_A_NODE = (
    "testbed_applications", "testbed_packages", "testbed_image", "testbed_memory_bytes", "testbed_cpus",
    "testbed_pids", "testbed_disk_bytes", "testbed_neighbours", "testbed_link_latency_ms",
    "testbed_scrape_interval_s",
)  # fmt: skip


def add_checksums(
    hosts: list[dict[str, Any]], lab: Mapping[str, Any], cluster: Cluster, folder: Path, twin: TwinLab | None
) -> None:
    """Give each host the checksums of its `node` settings and of the `variables` that its roles may read."""
    files = _files_checksum(folder, _files(folder, ("group_vars", "host_vars")))
    if twin:
        files += twin.checksum
    overrides = {node.name: node.config_overrides for node in cluster.node_specs()}
    for host in hosts:
        variables = {**lab, **host["vars"]}
        # The containers of a system are deployed together.
        own = overrides if "testbed_serves" in variables else overrides.get(host["name"])
        addresses = [*variables.get("testbed_host_lines", ()), *variables.get("testbed_site", {}).values()]
        # A role may read any group. The groups of a twin are not in the inventory.
        groups = [cluster.node_groups()] if cluster.node_groups() and not cluster.twin else []
        metrics = [] if cluster.metrics else ["no metrics"]
        host["vars"]["testbed_checksums"] = {
            "node": _checksum([*map(variables.get, OF_A_NODE), *addresses, *metrics]),
            "variables": _checksum([own, files, *groups]),
        }


def role_checksum(role: Path) -> str:
    """Return the checksum of what a role deploys, with the roles beside it that it uses."""
    roles = [role]
    for each in roles:
        used = {role.with_name(name) for name in _used_roles(each)}
        roles += sorted(other for other in used - set(roles) if other.is_dir())
    return _files_checksum(role.parent, (path for each in roles for path in _deployed_files(each)))


def _deployed_files(role: Path) -> list[Path]:
    """Return a role's files without its client, unless a task names that; the agent contains the client."""
    tasks = b"".join(map(_content, _files(role, ["tasks"])))
    clients = {path for path in role.glob("files/client*.py") if path.name.encode() not in tasks}
    return [path for path in _files(role, DEPLOYED_PARTS) if path not in clients]


def _used_roles(role: Path) -> Iterator[str]:
    for path in _files(role, ("meta", "tasks")):
        with contextlib.suppress(yaml.YAMLError, RecursionError):  # Ansible reports it
            names = _named_roles(yaml.load(_content(path), yaml.CBaseLoader))
            yield from filter(None, (short_name(Path(name).name) for name in names))


def _named_roles(data: Any) -> Iterator[str]:
    """Yield the roles that tasks include or import, and those that a role depends on."""
    for key, value in (
        data.items() if isinstance(data, dict) else enumerate(data if isinstance(data, list) else ())
    ):
        if key == "dependencies" or str(key).endswith(("include_role", "import_role")):
            for each in value if isinstance(value, list) else [value]:
                yield str(each.get("role", each.get("name", "")) if isinstance(each, dict) else each)
        else:
            yield from _named_roles(value)


def _files(folder: Path, parts: Iterable[str]) -> list[Path]:
    paths = (path for part in parts for path in sorted(folder.glob(f"{part}/**/*")))
    return [path for path in paths if path.is_file() and not is_litter(path.name)]


def _files_checksum(folder: Path, paths: Iterable[Path]) -> str:
    return _checksum({str(path.relative_to(folder)): sha256(_content(path)).hexdigest() for path in paths})


def _content(path: Path) -> bytes:
    with contextlib.suppress(OSError):  # Ansible reports it, if it needs the file
        return path.read_bytes()
    return b""


def _checksum(value: Any) -> str:
    return sha256(repr(value).encode()).hexdigest()
