# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The base and the change as files in the folders of a diff's sides."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from typing import Any

import yaml

from ...module_utils.agent.host_contents import MAX_BYTES, is_of_file_system, paths_in
from ...module_utils.lab.command import remove_tree
from ..campaign.summary import checksum
from ..inputs.source_file import read_source
from ..inputs.text import read_text
from ..inputs.validation import InputError
from ..packing.agent_archive import core_checksum
from ..twin.open_line import OPEN_LOAD, OPEN_STORES, OPEN_UNITS, has_line
from ..version import VERSION
from . import own_files
from .exercised import edited_lines
from .git import NoBase
from .records import Booted, KeptBase, WrittenTree
from .side import Side
from .trees import Sources, checksum_of_files, link_surroundings

REQUIREMENTS = "**/requirements*"


@dataclass
class Revisions:
    """Writes each revision for a side. `cluster_file`, `system_file` and `folder` start at the sources' top.

    Call `compare` first.
    """

    sources: Sources
    cluster_file: Path
    system_file: Path
    folder: Path
    """Where the user runs Ansible."""
    owner: tuple[int, int] | None = None
    changes: list[Path] = field(default_factory=list)
    edited: dict[str, list[int]] = field(default_factory=dict)
    """The new lines of each changed file that is not the testbed's, by its path from `folder`."""
    paths: list[str] = field(default_factory=list)
    """What may be the paths of URLs in these files."""
    base_key: str = ""
    """What a kept base must have been made from."""
    deployed_base: KeptBase | None = None

    def __post_init__(self) -> None:
        """Read the files of the change, which also stand for those of a base that is not known."""
        self._cluster = self._base_cluster = _data_of(self.sources.top / self.cluster_file)
        self._system_text = self._base_text = read_text(self.sources.top / self.system_file, "system.yml")
        self.system = self.base_system = _data_of(self.sources.top / self.system_file)

    def compare(self, side: Side) -> None:
        """Find out how the working tree differs from the base; raises NoBase."""
        tree = self._empty(side, side.next_tree)
        self.sources.write_base(tree, {})
        self.changes = self.sources.changes_from(tree)
        if self.sources.base is None:
            return
        try:
            self._base_cluster = _data_of(tree / self.cluster_file)
            self.base_system = _data_of(tree / self.system_file)
            self._base_text = read_text(tree / self.system_file, "system.yml")
            own_files.cluster_of_base(self._base_cluster, self._cluster)
        except (InputError, KeyError, TypeError, AttributeError) as error:
            raise NoBase(f"The base has no usable {self.cluster_file} or {self.system_file}.") from error
        self.base_key = self._key(tree, self._base_cluster, self._base_text)
        for path in self.changes:
            if not (self._is_rewritten(path) or self._is_for_testbed(path)):
                before, after = (_start_of(top / path) for top in (tree, self.sources.top))
                self.edited[os.path.relpath(path, self.folder)] = edited_lines(before, after)
                self.paths += [one for one in paths_in(after) if not is_of_file_system(one)]

    def _is_rewritten(self, path: Path) -> bool:
        return path in (self.cluster_file, self.system_file)

    def _is_for_testbed(self, path: Path) -> bool:
        """Return whether a file is one of the schemas or scenarios that `testbed new` writes."""
        project = self.cluster_file.parent.parent.parent
        return any(path.is_relative_to(project / name) for name in (".testbed-schemas", "scenarios"))

    def _key(self, tree: Path, cluster: Mapping[str, Any], system_text: str) -> str:
        """Return what a revision is deployed from. That is not its commit, which a merge replaces."""
        files = (path for path in self.sources.sources_in(tree) if not self._is_rewritten(path))
        parts = [
            VERSION,
            core_checksum(),
            checksum_of_files(tree, files),
            own_files.cluster_of_base(cluster, self._cluster),
            {key: value for key, value in _parse(system_text).items() if key != own_files.ACCEPTED},
            _open_lines(system_text),
        ]
        return sha256(ascii(parts).encode()).hexdigest()

    def _written(self, side: Side, tree: Path, key: str) -> WrittenTree:
        times = {str(path): int((tree / path).lstat().st_mtime) for path in self.sources.sources_in(tree)}
        return WrittenTree(key=key, home=side.home.name, file_times_s=times)

    @property
    def edited_inventories(self) -> list[str]:
        """Those of the `edited` files that are part of an inventory, which is read outside the seal."""
        given = self._cluster["twin"]["inventories"]
        folder = self.sources.top / self.folder
        inventories = [Path(os.path.relpath(folder / name, folder)) for name in given]
        return [name for name in self.edited if any(map(Path(name).is_relative_to, inventories))]

    @property
    def acceptances(self) -> dict[str, str]:
        """The differences that the change accepts. A `system.yml` that is not committed is all new."""
        is_known = self.sources.is_in_base(self.system_file)
        return own_files.new_acceptances(self.base_system if is_known else {}, self.system)

    @property
    def limits_key(self) -> str:
        """Stands for the system by which the base's cells are judged."""
        return checksum(own_files.with_limits_of(self.system, self.base_system))

    @property
    def has_open_lines(self) -> bool:
        """Whether the first deployment has to fill in the units or the load."""
        return bool(_open_lines(self._base_text)) and not self.deployed_base

    def can_become_base(self, booted: Booted) -> bool:
        """Return whether the change on fresh hosts is what a deployment of it as the base would give."""
        # The roles that such a file asks for may be installed only after the merge.
        has_new_requirements = any(path.full_match(REQUIREMENTS) for path in self.changes)
        open_lines = _open_lines(self._system_text)
        if booted.boot is None or has_new_requirements or open_lines != _open_lines(self._base_text):
            return False
        # For its open lines, it has got the proposals of the base, which fit only the same units.
        base = self.deployed_base
        return not (base and open_lines) or booted.tiers.groups == base.booted.tiers.groups

    def write_base(self, side: Side, tree: Path) -> WrittenTree:
        """Write the base, which the limits of the change will judge; raises NoBase or OSError."""
        self._write_files_of_base(side, tree)
        written = self._written(side, tree, self.base_key)
        text = self.deployed_base.system_text if self.deployed_base else self._base_text
        system = own_files.with_limits_of(self.system, _parse(text)) if self.deployed_base else _parse(text)
        self._finish(side, tree, own_files.cluster_of_base(self._base_cluster, self._cluster), system, text)
        return written

    def write_change(self, side: Side, tree: Path, on_old_hosts: bool) -> WrittenTree:
        """Write the working tree; raises NoBase or OSError."""
        self._write_files_of_base(side, tree)
        self.sources.apply(self.changes, tree)
        written = self._written(side, tree, self._key(tree, self._cluster, self._system_text))
        cluster = self._cluster
        if on_old_hosts:
            cluster = own_files.cluster_on_old_hosts(self._base_cluster, cluster)
        filled = _parse(self.deployed_base.system_text) if self.deployed_base else self.base_system
        system = own_files.with_proposals(self.system, self.base_system, filled)
        self._finish(side, tree, cluster, system, self._system_text)
        return written

    def _write_files_of_base(self, side: Side, tree: Path) -> None:
        times = self.deployed_base.tree.file_times_s if self.deployed_base else {}
        self.sources.write_base(self._empty(side, tree), times)

    def read_system_text(self, side: Side) -> str:
        """Return the `system.yml` in a side's folder."""
        return (side.tree / self.system_file).read_text(encoding="utf-8")

    def _empty(self, side: Side, tree: Path) -> Path:
        side.home.parent.mkdir(0o711, exist_ok=True)
        side.home.mkdir(0o700, exist_ok=True)
        remove_tree(tree)
        remove_tree(side.home / "previous")
        tree.mkdir(parents=True)
        self._give_to_owner(side.home)
        return tree

    def _finish(
        self, side: Side, tree: Path, cluster: Mapping[str, Any], system: Mapping[str, Any], text: str
    ) -> None:
        own = own_files.with_paths_moved(cluster, str(self.sources.top), str(side.tree))
        own["twin"]["folder"] = os.path.relpath(self.folder, self.cluster_file.parent)
        own |= {"testbed_id": side.lab.testbed_id, "subnet": side.subnet, "metrics": False}
        _replace(tree / self.cluster_file, _as_yaml(own))
        system = own_files.system_for_diff(system)
        # `up` finds the lines to fill in by their comments.
        _replace(tree / self.system_file, text if system == _parse(text) else _as_yaml(system))
        self.sources.link_ignored(tree)
        self._give_to_owner(side.home)
        if tree == side.tree:
            link_surroundings(self.sources.top, tree)

    def _give_to_owner(self, top: Path) -> None:
        """Let the user's git and Ansible use the copy; under sudo, these run as that user."""
        if self.owner:
            for path in (top, *_all_below(top)):
                os.chown(path, *self.owner, follow_symlinks=False)


def _all_below(top: Path) -> Iterator[Path]:
    for folder, inner, names in top.walk():
        yield from (folder / name for name in (*inner, *names))


def _data_of(file: Path) -> dict[str, Any]:
    return dict(read_source(file)[0])


def _parse(text: str) -> dict[str, Any]:
    return dict(yaml.load(text, yaml.CSafeLoader))


def _as_yaml(data: Mapping[str, Any]) -> str:
    return yaml.dump(dict(data), Dumper=yaml.CSafeDumper, sort_keys=False, allow_unicode=True)


def _open_lines(text: str) -> list[str]:
    return [line for line in (OPEN_UNITS, OPEN_LOAD, OPEN_STORES) if has_line(text.encode(), line)]


def _replace(file: Path, text: str) -> None:
    file.unlink(missing_ok=True)  # it may be a link into the user's own folder
    file.write_text(text, encoding="utf-8")


def _start_of(file: Path) -> str:
    if not file.is_file():
        return ""
    with file.open(encoding="utf-8", errors="replace") as stream:
        return stream.read(MAX_BYTES)
