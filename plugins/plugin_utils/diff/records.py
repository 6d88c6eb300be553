# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a diff asks of its steps, and what they hand back."""

from __future__ import annotations

from pydantic import BaseModel

from ...module_utils.services import PeerGroup
from ..campaign.grid.grid_results import CellResult
from ..records.origins import Origin
from ..records.playbook_runs import TaskCost
from ..records.site_map import SiteMap
from ..strategy.boots import Boot
from ..strategy.outcome import Outcome
from .sight import Sight


class Checked(BaseModel):
    """A site after its playbooks, with what their tasks have done and the files that they have read."""

    sight: Sight
    origins: list[Origin] = []
    read_files: list[str] = []
    sight_as_base: Sight | None = None
    """The same site without the paths and protocols of any base, so that it can become one itself."""


class Tiers(BaseModel):
    """The units of a deployed site, its map, and the address of each host."""

    groups: list[PeerGroup] = []
    site_map: SiteMap = SiteMap()
    addresses: dict[str, str] = {}


class Booted(BaseModel):
    """A site after a boot of all hosts. Without a `boot`, the `problem` says why that was not seen."""

    boot: Boot | None = None
    problem: str = ""
    sight: Sight = Sight()
    sight_as_base: Sight | None = None
    tiers: Tiers = Tiers()


class Ready(BaseModel):
    """The base on the old hosts, just before the change is deployed."""

    sight: Sight


class UnderLoad(BaseModel):
    """The run in which the change was deployed, and the cost of each task that has changed something."""

    outcome: Outcome
    tasks: list[TaskCost] = []
    limit_s: float | None = None


class Request(BaseModel):
    """What a step compares with, and what it has to do."""

    base: list[Sight] = []
    tiers: Tiers = Tiers()
    """Those of the base."""
    units_to_help: list[str] = []
    """Those of the base that need their folders in /run after a boot."""
    paths: list[str] = []
    """Those in the edited files."""
    next_tree: str = ""
    """The folder that takes the place of `tree` once the load runs."""
    tree: str = ""
    upgrades: bool = False
    looks_again: bool = False
    """Whether a look and a boot follow the deployment under load."""
    may_become_base: bool = False


class WrittenTree(BaseModel):
    """A revision as files. Its `key` stands for all that a deployment of it is made from."""

    key: str
    home: str
    """The name of its folder, which a playbook may have written into a file."""
    file_times_s: dict[str, int]


class KeptBase(BaseModel):
    """What is known about a base whose disks are kept."""

    tree: WrittenTree
    deployed_wall_s: float
    checked: Checked
    booted: Booted
    system_text: str
    """Its `system.yml`, with whatever `up` has filled in."""
    cells: dict[str, list[CellResult]] = {}
    """The answers of the grid, by the checksum of the system that they were judged with."""
