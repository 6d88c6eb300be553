# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a container or a virtual machine is made from, and the files that give the node its identity."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Optional

from ..node_names import is_address, kernel_host_name
from . import module_cache
from .cgroup import CPU_WEIGHT, Limits
from .site_node import SiteNode, apt_files, site_files
from .site_server import source_of

AS_IN_DOCKER = (
    "etc/systemd/system/systemd-networkd.service.d/eth0.conf",
    '[Service]\nExecStartPre=-+/bin/sh -c "ip link set host0 name eth0 && '
    'ip link property add dev eth0 altname host0"\n',
)
"""The file that names a node's interface eth0, as images expect; host0 remains its second name."""
MODULE_CACHE = "ansible_module_cache"


@dataclass(frozen=True)
class NodeSpec:
    """What a node is made from; `images` are folders of root file systems, the topmost first.

    Without `disk_bytes` the node writes to this machine's own file system, without a limit.
    A node of a twin has a part in the `site`; its `address` is then only that in the lab's network.
    """

    name: str
    address: str
    prefix_length: int
    gateway: str
    limits: Limits
    images: tuple[str, ...]
    disk_bytes: Optional[int] = None
    site: Optional[SiteNode] = None

    @property
    def runs_images(self) -> bool:
        """Whether the node has the programs with which the testbed runs a container."""
        return self.site is None and all(
            any(Path(each, "usr/bin", name).exists() for each in self.images) for name in ("crun", "umoci")
        )

    def identity(self) -> dict[str, Any]:
        """Return everything that cannot change without recreating the node; limits can."""
        record = asdict(self)
        del record["limits"]
        if self.site is None:
            del record["site"]
        elif not self.site.runs_containers:  # as in the labs of earlier releases
            del record["site"]["runs_containers"]
        return dict(json.loads(json.dumps(record)))


def node_specs(params: dict[str, Any]) -> list[NodeSpec]:
    """Return the nodes in a module's options; virtual machines have no limit on processes."""
    prefix_length = int(params["subnet"].split("/")[1])
    return [
        NodeSpec(
            name=node["name"],
            address=node["address"],
            prefix_length=prefix_length,
            gateway=params["gateway"],
            limits=Limits(
                int(node["memory_bytes"]),
                float(node["cpus"]),
                int(node["pids"] or 0),
                int(node.get("cpu_weight") or CPU_WEIGHT),
            ),
            images=tuple(node["images"]),
            disk_bytes=int(node["disk_bytes"]) if node.get("disk_bytes") else None,
            site=SiteNode.of(node["site"]) if node.get("site") else None,
        )
        for node in params["nodes"]
    ]


def identity_files(spec: NodeSpec, authorized_key: str, hosts: dict[str, str]) -> dict[str, tuple[str, int]]:
    """Return the text and mode of the files with the node's identity, by path below its root."""
    cache = f"usr/lib/python3/dist-packages/{MODULE_CACHE}"
    common = {
        "root/.ssh/authorized_keys": (f"{authorized_key}\n", 0o600),
        f"{cache}.py": (source_of(module_cache), 0o644),
        f"{cache}.pth": (f"import {MODULE_CACHE}; {MODULE_CACHE}.install()\n", 0o644),
    }
    if spec.site:
        lab_address = f"{spec.address}/{spec.prefix_length}"
        files = {**site_files(spec.name, spec.site, lab_address, authorized_key), **common}
        if any(Path(image, "etc/apt").is_dir() for image in spec.images):
            files.update(apt_files())
        return files
    host_lines = "".join(_host_line(name, address, spec.name) for name, address in sorted(hosts.items()))
    network = (
        f"[Match]\nName=host0\n\n[Network]\nAddress={spec.address}/{spec.prefix_length}\n"
        f"Gateway={spec.gateway}\nLinkLocalAddressing=no\nLLDP=no\nIPv6AcceptRA=no\n"
    )
    return {
        **({AS_IN_DOCKER[0]: (AS_IN_DOCKER[1], 0o644)} if spec.runs_images else {}),
        "etc/hostname": (f"{kernel_host_name(spec.name)}\n", 0o644),
        "etc/hosts": (f"127.0.0.1 localhost\n{host_lines}", 0o644),
        "etc/systemd/network/10-testbed.network": (network, 0o644),
        **common,
    }


def _host_line(name: str, address: str, reader: str) -> str:
    """Return a host's line in the /etc/hosts of `reader`, which must also resolve its own `hostname`."""
    names = [] if is_address(name) else [name]
    if name == reader and kernel_host_name(name) != name:
        names.append(kernel_host_name(name))
    return f"{address} {' '.join(names)}\n" if names else ""
