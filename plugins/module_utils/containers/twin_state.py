# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The deployed state of a twin as a folder, from which a lab boots without running any playbook.

A lab's own folder is such a state. The state of one lab fits any other: the site's addresses lie in a
namespace of each lab, and the keys go with the state. Only the lab's id and addresses are replaced.

The disks are hard links, and no lower layer of an overlay: there, renaming a folder or writing to a full disk
would fail in ways that the site's own disk does not.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Optional

from ..lab.cgroup import Limits
from ..lab.command import LabError, remove_tree, run
from ..lab.node_spec import NodeSpec
from ..lab.paths import NodePaths
from ..lab.site_node import NETWORK_UNIT, UNITS, SiteNode, network_unit
from ..linux.files import read_json
from ..paths import ENROLMENT
from ..record_format import FORMAT
from .copy_program import COPY
from .deployed_disk import DeployedDisk

DEPLOYED = "deployed.json"
"""The controller's record of what ran on the hosts."""
ORIGINS = "origins.json"
"""The controller's record of which task has done what."""
READ_FILES = "read-files.json"
"""The controller's record of what the playbooks have read there."""
DEPLOYED_UNITS = "units.json"
"""The controller's record of the services and the failed units that the playbooks have left."""
SEAL = "seal"
"""What the playbooks wrote on the controller, such as generated passwords."""
DEPLOYED_SEAL = "deployed-seal"
AS_OF = "as-of"
"""A file in a copy of the seal. It was modified at the deployment, and changed by the copying."""
STOOD_IN = "stood-in.json"
"""The controller's record of what the twin has stood in for."""
AUTHORITIES = "authorities"
"""The folder with the twin's own certificate authority, and with the list of those that it trusts."""
OF_THE_LAB = (
    "ssh",
    DEPLOYED_SEAL,
    "lab.json",
    DEPLOYED,
    DEPLOYED_UNITS,
    ORIGINS,
    READ_FILES,
    STOOD_IN,
    AUTHORITIES,
)
MONITORING_UNITS = (f"{UNITS}-exporter.service", f"{UNITS}-prometheus.service")


@dataclass(frozen=True)
class TwinState:
    """The state in a `folder`: keys, records, and for each host its identity and the copy of its disk."""

    folder: Path

    def has(self, names: Sequence[str]) -> bool:
        """Return whether the state is complete, and has exactly these hosts."""
        has_disks = all(DeployedDisk(self._node(name)).exists() for name in names)
        return (self.folder / DEPLOYED).exists() and has_disks and self.names() == sorted(names)

    def names(self) -> list[str]:
        """Return the hosts, including the observers."""
        return sorted(path.name for path in (self.folder / "nodes").glob("*"))

    def site(self, name: str) -> SiteNode:
        """Return a host's part of the site; raises LabError."""
        return SiteNode.of(self._identity(name)["site"])

    def images(self, name: str) -> tuple[str, ...]:
        """Return the images on which a host was deployed; raises LabError."""
        return tuple(self._identity(name)["images"])

    def spec(self, name: str, address: str, prefix_length: int, gateway: str, limits: Limits) -> NodeSpec:
        """Return a host as it was made, at a new place in a lab's network; raises LabError."""
        if not all(Path(image).is_dir() for image in self.images(name)):
            raise LabError(f"the image of {name} has been removed from this machine; run `testbed up`")
        return NodeSpec(
            name=name,
            address=address,
            prefix_length=prefix_length,
            gateway=gateway,
            limits=limits,
            images=self.images(name),
            disk_bytes=self._identity(name)["disk_bytes"],
            site=self.site(name),
        )

    def keep_seal(self) -> None:
        """Copy the lab's seal as it is after the deployment; raises LabError or OSError."""
        remove_tree(self.folder / DEPLOYED_SEAL)
        if (self.folder / SEAL).exists():
            _copy([self.folder / SEAL], self.folder / DEPLOYED_SEAL)
            (self.folder / DEPLOYED_SEAL / AS_OF).touch()

    def start_seal(self) -> None:
        """Give a new lab the seal of its deployed state; raises LabError or OSError."""
        if (self.folder / DEPLOYED_SEAL).exists():
            _copy([self.folder / DEPLOYED_SEAL], self.folder / SEAL)
            (self.folder / SEAL / AS_OF).chmod(0o600)  # so that no file of the copy has changed later

    def share_with(self, target: TwinState) -> None:
        """Put the same state into an existing folder; raises LabError or OSError."""
        for name in self.names():
            node = target._node(name)
            node.home.mkdir(parents=True)
            DeployedDisk(self._node(name)).share_with(node)
            node.spec.write_bytes(self._node(name).spec.read_bytes())
        _copy([self.folder / name for name in OF_THE_LAB if (self.folder / name).exists()], target.folder)

    def _identity(self, name: str) -> Mapping[str, Any]:
        identity = read_json(self._node(name).spec)
        if not identity:
            raise LabError(f"{self._node(name).spec} is missing")
        return dict(identity)

    def _node(self, name: str) -> NodePaths:
        return NodePaths(self.folder / "nodes" / name)


def _copy(sources: Sequence[Path], target: Path) -> None:
    run([*COPY, "--", *map(str, sources), str(target)])


def files_in_lab(spec: NodeSpec, testbed_id: str, is_monitored: bool) -> Mapping[str, Optional[str]]:
    """Return the files that make a deployed host part of a lab; None for those that it loses. Pure."""
    files: dict[str, Optional[str]] = {
        str(ENROLMENT.relative_to("/")): json.dumps({"format": FORMAT, "testbed_id": testbed_id})
    }
    if spec.site:
        files[NETWORK_UNIT] = network_unit(spec.site, f"{spec.address}/{spec.prefix_length}")
    if not is_monitored:
        files.update(dict.fromkeys(MONITORING_UNITS))
    return files
