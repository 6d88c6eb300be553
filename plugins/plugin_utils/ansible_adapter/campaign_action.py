# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The base of the action plugins that run episodes: `grid`, `search` and `regress`."""

from __future__ import annotations

import contextlib
import json
import os
import shlex
import shutil
from collections.abc import Iterator
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any, ClassVar

from ...module_utils.containers.controller_group import beside_labs
from ...module_utils.containers.copies import MOST_LABS
from ...module_utils.containers.kernel_limits import labs_that_fit
from ...module_utils.containers.node import Node
from ...module_utils.mistake import Mistake, mistakes_in
from ...module_utils.values import whole
from ...module_utils.words import counted
from ..campaign.activity import RUNNING
from ..campaign.episode import LabUnusable
from ..campaign.job import ScenarioData
from ..campaign.labs import Labs
from ..campaign.live import Live
from ..campaign.room import (
    TWIN_HOSTS_PER_CPU,
    IdleRoom,
    Room,
    TwinRoom,
    labs_in_memory,
    labs_on_processors,
    resident_bytes,
)
from ..campaign.summary import NAME as SUMMARY
from ..campaign.twin_reset import SharedBoots
from ..inputs.exit_status import ExitStatus, failed_task
from ..inputs.full_disk import full_disk_result, is_due_to_full_disk, require_room
from ..inputs.validation import InputError
from ..records import run_folder
from ..twin.deployed_state import DeployedState
from . import main_process
from .campaign_lab import can_boot_copies, opened_lab
from .campaign_lock import CampaignIsRunning, campaign_lock
from .controller_action import ControllerAction
from .erasing import confirm_erasing
from .loaded_cluster import loaded_cluster
from .provider_faults import lab_of
from .site_values import hide_secrets, provide_values

GALLERY = Path(__file__).resolve().parents[3] / "gallery"


class CampaignAction(ControllerAction):
    """Connects a campaign to the inventory and the terminal."""

    BEGINS_WITH_BOOT: ClassVar[bool] = False
    """Whether its work boots a twin in a job of its own, so that the first episode needs no reset."""

    def act(self) -> dict[str, Any]:
        """Load the cluster, and carry out the task."""
        self.options = json.loads(json.dumps(self.options))  # PyYAML cannot dump Ansible's string types
        self.user, self._ansible = main_process.ansible_user(), os.getppid()
        self.live, self.runs_dir = Live(self.user), Path(self.options["runs_dir"]).resolve()
        try:
            self.cluster = loaded_cluster().view(self.variables)
            provide_values(self.variables, only_checks=self._task.check_mode)
            hide_secrets(self.variables)
            self._warn_about_filled_urls()
            self.room = self._find_room()
            return self._carry_out_while_there_is_room()
        except LabUnusable as error:
            return failed_task(error.reason, error.status)
        except CampaignIsRunning as error:
            return failed_task(error, ExitStatus.TESTBED_FAILED)

    def _carry_out_while_there_is_room(self) -> dict[str, Any]:
        self._folder: Path | None = None
        if self._task.check_mode:
            return self.carry_out()
        try:
            require_room(self.runs_dir)
            return self.carry_out()
        except (LabUnusable, OSError) as error:
            if not is_due_to_full_disk(error, self.runs_dir):
                raise
        self.live.clear()
        can_resume = "resume" in self.options and self._folder and (self._folder / SUMMARY).exists()
        return full_disk_result(self.runs_dir, "go on with --resume" if can_resume else "repeat the command")

    def _warn_about_filled_urls(self) -> None:
        """Show the warnings that the inventory plugin could not, as it lacks the values of variables."""
        for name, system in loaded_cluster().systems.items():
            for warning in self.cluster.warnings.get(name, ()):
                if warning not in system.warnings:
                    self.user.output.warning(warning)

    def carry_out(self) -> dict[str, Any]:
        """Do the work; returns the task's result."""
        raise NotImplementedError

    def interrupted(self) -> bool:
        """Whether the user wants the end. If Ansible was killed, exit: the labs then close themselves."""
        if os.getppid() != self._ansible:
            os._exit(1)
        return self.user.interrupted()

    def whole_number(self, key: str, least: int, most: int) -> int | None:
        """Return an argument as a number, if it is given; raises InputError."""
        try:
            return None if self.options[key] is None else int(whole(least, most)(self.options[key]))
        except ValueError as error:
            raise InputError(mistakes_in(error, key)) from None

    @property
    def inventory_option(self) -> str:
        """The option with which `testbed` finds this inventory; empty for a project's only one."""
        source = Path(os.path.relpath(self.variables["ansible_inventory_sources"][0]))
        own = [path.parent for path in Path("inventories").glob("*/cluster.yml")]
        name = source.parent.name
        is_taken = Path(name).exists() or Path("inventories", name) in own
        if source.resolve() == GALLERY / name / "cluster.yml" and not is_taken:
            return f"-i {name}"
        return "" if own == [source] else f"-i {shlex.quote(source.name if source in own else str(source))}"

    def confirm_erasing(self) -> None:
        """Ask the user before the first reset of existing hosts; raises InputError."""
        confirm_erasing(self.cluster.nodes, self.variables["hostvars"], self.user.output)

    def new_folder(self, name: str) -> Path:
        """Create a folder beside those of the runs."""
        return run_folder.free_folder(self.runs_dir, run_folder.run_name(name, datetime.now(UTC)))

    @contextlib.contextmanager
    def labs(self, folder: Path, scenario: ScenarioData) -> Iterator[Labs]:
        """Yield the labs for episodes like this one; a folder that stays empty is removed."""
        self._folder = folder
        SharedBoots(folder / RUNNING).forget()
        open_lab = partial(
            opened_lab, self, self.variables, folder, scenario, begins_with_boot=self.BEGINS_WITH_BOOT
        )
        has_containers = "container" in self.cluster.provider.values()
        share = beside_labs() if has_containers else contextlib.nullcontext()
        lock = campaign_lock(self.variables, self.live.say, self.interrupted)
        try:
            with lock, share, Labs(open_lab, scenario, self.room, self.live.say, self.live.show) as labs:
                yield labs
            self.live.clear()
        except InputError, LabUnusable, CampaignIsRunning:
            if {path.name for path in folder.iterdir()} <= {RUNNING}:
                shutil.rmtree(folder)
            raise
        shutil.rmtree(folder / RUNNING, ignore_errors=True)

    def _find_room(self) -> Room:
        """Return what decides the number of labs; raises InputError."""
        given = self.whole_number("labs", 1, MOST_LABS)
        if set(self.cluster.provider.values()) != {"container"}:
            if given not in (None, 1):
                raise InputError(
                    Mistake("labs", given=str(given), allowed="1, as only a lab of containers can be copied")
                )
            return IdleRoom(1, 1)
        names = [*self.cluster.nodes, *self.cluster.observers]
        limit_bytes = sum(self.variables["hostvars"][name]["testbed_memory_bytes"] for name in names)
        processors = len(os.sched_getaffinity(0))
        original = lab_of(self.variables["testbed_id"], self.variables)
        most_deployed = given or min(labs_in_memory(limit_bytes), labs_on_processors(len(names), processors))
        if not can_boot_copies(original, self.cluster):
            most = self._within_kernel_limits(most_deployed, len(names))
            return IdleRoom(most if given else 1, most)
        used_bytes = resident_bytes(pid for name in names for pid in Node(original, name).pids())
        in_memory = labs_in_memory(limit_bytes, used_bytes)
        on_processors = labs_on_processors(len(names), processors, TWIN_HOSTS_PER_CPU)
        most = self._within_kernel_limits(given or min(in_memory, on_processors), len(names))
        boots_at_once = self.BEGINS_WITH_BOOT and self.is_deployed
        return TwinRoom(most, most_deployed, is_given=bool(given), boots_at_once=boots_at_once)

    @property
    def is_deployed(self) -> bool:
        """Whether the cluster is a twin whose deployed state is that of the present repository."""
        twin = loaded_cluster().twin
        state = DeployedState.read(lab_of(self.cluster.testbed_id, self.variables).home) if twin else None
        return bool(twin and state and state.checksum == twin.checksum)

    def _within_kernel_limits(self, labs: int, hosts: int) -> int:
        """Return as many of some labs as the limits that they share allow, and say if that is fewer."""
        labs = min(labs, MOST_LABS)
        fitting, setting = labs_that_fit(hosts) if labs > 1 else (1, "")
        if fitting < labs:
            self.live.say(f"This machine's {setting} allows {counted(fitting, 'lab')}; raise it for {labs}.")
        return min(labs, fitting)
