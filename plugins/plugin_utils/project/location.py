# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the project that the current folder belongs to, as git finds its repository.

Roles, scenarios, runs, findings and `ansible.cfg` are all looked for in the current folder. So a command that
uses a cluster of the project first changes to the project's folder. With any other inventory, it stays.
"""

from __future__ import annotations

import os
import stat
from pathlib import Path

CLUSTERS = "inventories/*/cluster.yml"
RUNS = Path("runs")


def find_project() -> Path:
    """Return the nearest folder with a cluster file, from the current one upwards; by default `.`."""
    if any(Path().glob(CLUSTERS)):
        return Path()
    for folder in Path.cwd().parents:
        if _is_trusted(folder) and any(folder.glob(CLUSTERS)):
            return folder
    return Path()


def _is_trusted(folder: Path) -> bool:
    """Return whether no stranger can have put a project there, as into /tmp: its roles would run as root."""
    status = folder.stat()
    owners = (0, os.geteuid(), Path().stat().st_uid)
    return status.st_uid in owners and not status.st_mode & stat.S_IWOTH


def working_folder(inventory: Path) -> Path:
    """Return the folder in which a command works with an inventory; `.` unless that is further up."""
    project = find_project()
    is_of_the_project = _absolute(inventory).is_relative_to(project / "inventories")
    has_own_roles = any(Path().glob("roles/*/system.yml"))
    return project if is_of_the_project and not has_own_roles else Path()


def enter_project(inventory: Path) -> Path:
    """Change to the working folder of an inventory, and return the inventory's path from there."""
    folder = working_folder(inventory)
    if folder == Path():
        return inventory
    from_project = _absolute(inventory).relative_to(folder)
    os.chdir(folder)
    return from_project


def _absolute(path: Path) -> Path:
    return Path(os.path.abspath(path))  # noqa: PTH100  # an inventory may be a link to another place


def anchored(name: str, folder: str) -> str:
    """Return the absolute path of a file that is given by path, or by its name in a folder; else the name."""
    for path in (Path(name.strip()), Path(folder, f"{name.strip()}.yml")):
        if path.suffix and os.path.isfile(path):  # noqa: PTH113  # never raises
            return str(path.absolute())
    return name


def runs_with(name: str) -> Path:
    """Return `runs/` of this folder or of the project: the one with the newer run of that name."""
    candidates = [RUNS, find_project() / RUNS]
    having = [runs for runs in candidates if os.path.lexists(runs / name)]
    if not having:
        return RUNS if RUNS.is_dir() else candidates[-1]
    return max(having, key=lambda runs: (runs / name).lstat().st_mtime_ns)
