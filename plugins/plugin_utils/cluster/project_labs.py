# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which project each lab on this machine belongs to.

A `cluster.yml` is committed, so every copy of a project names the same lab. The first copy gets that name,
and each further one a lab of its own. The records lie beside the labs, as no copy can take them along there.
"""

from __future__ import annotations

import contextlib
import json
import os
from collections.abc import Collection, Iterator, Sequence
from hashlib import sha256
from itertools import count
from pathlib import Path

from pydantic import BaseModel

from ...module_utils.lab.command_lock import all_holders
from ...module_utils.lab.paths import LabPaths, projects_folder
from ...module_utils.linux.files import write_json, write_text

CLUSTERS = "inventories/*/cluster.yml"
MAX_ID_CHARACTERS = 11
INPUTS = "inputs.json"
"""What a twin has read of its inventory; see `twin/inputs.py`."""


class Project(BaseModel, frozen=True):
    """A project's folder, with what recognises it after a move."""

    folder: str
    device: int
    inode: int
    modified_ns: int
    """That of `cluster.yml`. A move to another file system keeps only this."""

    @classmethod
    def of(cls, cluster_file: Path) -> Project | None:
        """Return the project that has a file as its `inventories/NAME/cluster.yml`, if there is one."""
        file = cluster_file.resolve()
        if file.parent.parent.name != "inventories":
            return None
        status = file.parents[2].stat()
        return cls(
            folder=str(file.parents[2]),
            device=status.st_dev,
            inode=status.st_ino,
            modified_ns=file.stat().st_mtime_ns,
        )


class ProjectLab(BaseModel, frozen=True):
    """The lab that a project has for the `written_id` in one of its cluster files."""

    testbed_id: str
    written_id: str
    project: Project
    subnet: str | None = None
    """Replaces the one in `cluster.yml`."""

    def write(self, state_dir: Path) -> None:
        """Record the lab; raises OSError."""
        write_json(LabPaths(state_dir, self.testbed_id).project_record, self.model_dump(), durable=True)


def is_project(folder: str | Path) -> bool:
    """Return whether a folder still has a project."""
    with contextlib.suppress(PermissionError):
        return any(Path(folder).glob(CLUSTERS))
    return True


def recorded_labs(state_dir: Path, in_use: Collection[str] = ()) -> list[ProjectLab]:
    """Return the records of the labs that exist, or that a command has `in_use` and may yet create."""
    labs = []
    for path in sorted(projects_folder(state_dir).glob("*.json")):
        with contextlib.suppress(OSError, ValueError):  # the lab is then like one of an earlier release
            lab = ProjectLab.model_validate(json.loads(path.read_bytes()))
            if lab.testbed_id in in_use or LabPaths(state_dir, lab.testbed_id).exists:
                labs.append(lab)
    return labs


def forget_removed_labs(state_dir: Path) -> None:
    """Remove the locks without a command, and the records without a lab. Call this while `deciding_alone`."""
    in_use = all_holders(state_dir)
    for path in projects_folder(state_dir).glob("[a-z]*"):
        is_needed = path.suffix == ".json" and LabPaths(state_dir, path.stem).exists
        if path.stem not in in_use and not is_needed:
            path.unlink()


def project_of_unrecorded(lab: LabPaths) -> str | None:
    """Return the project of a twin that an earlier release has deployed, if it is still where it was.

    Such a twin has no record, but until this machine reboots, it has the paths of its inventories.
    """
    try:
        inputs = json.loads((lab.secrets / INPUTS).read_bytes())
        sources = [Path(source) for source in inputs["inventory"]["record"]["parsed_sources"] if source]
    except KeyError, OSError, TypeError, ValueError:
        return None
    folders = (folder for source in sources if os.access(source, os.F_OK) for folder in source.parents)
    return next((str(folder.resolve()) for folder in folders if is_project(folder)), None)


def follow_move(lab: LabPaths, old_folder: str, new_folder: str) -> None:
    """Correct `inventory_dir` and its like in what a twin has read of its inventory; raises OSError."""
    with contextlib.suppress(FileNotFoundError):
        inputs = json.loads((lab.secrets / INPUTS).read_bytes())
        old_start, new_start = (
            json.dumps(f"{folder}/").removesuffix('"') for folder in (old_folder, new_folder)
        )
        record = json.dumps(inputs["inventory"].get("record")).replace(old_start, new_start)
        record = record.replace(json.dumps(old_folder), json.dumps(new_folder))
        inputs["inventory"]["record"] = json.loads(record)
        write_text(lab.secrets / INPUTS, json.dumps(inputs))  # unsorted: the hosts have an order


def own_lab(
    labs: Sequence[ProjectLab], written_id: str, project: Project, left_folders: Collection[str]
) -> ProjectLab | None:
    """Return the lab that a project already has. `left_folders` no longer have a project. Pure."""
    named = [lab for lab in labs if lab.written_id == written_id]
    same_inode = [
        lab for lab in named if (lab.project.device, lab.project.inode) == (project.device, project.inode)
    ]
    same_path = [lab for lab in named if lab.project.folder == project.folder]
    from_other_disk = [
        lab
        for lab in named
        if lab.project.folder in left_folders
        and lab.project.device != project.device
        and lab.project.modified_ns == project.modified_ns
    ]
    return next(iter([*same_inode, *same_path, *from_other_disk]), None)


def further_ids(written_id: str, folder: str) -> Iterator[str]:
    """Yield ids for the lab of a further copy. Their starts differ, as names of links are cut. Pure."""
    for attempt in count():
        digest = sha256(os.fsencode(f"{attempt} {written_id} {folder}")).hexdigest()
        letter = chr(ord("g") + int(digest[:2], 16) % 20)
        yield f"{letter}{digest[2:5]}-{written_id}"[:MAX_ID_CHARACTERS].rstrip("-")
