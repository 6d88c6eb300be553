# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The base of the action plugins that run episodes: `search` and `regress`."""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import shlex
import shutil
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any, ClassVar

from ansible.plugins.action import ActionBase

from ...module_utils.containers.controller_group import beside_labs
from ...module_utils.containers.copies import MOST_LABS
from ...module_utils.lab.command import wait_until
from ...module_utils.mistake import Mistake, mistakes_in
from ...module_utils.values import whole
from ..campaign.activity import RUNNING
from ..campaign.episode import LabUnusable, ScenarioData
from ..campaign.labs import Labs
from ..campaign.live import Live
from ..campaign.room import labs_in_memory, labs_on_processors
from ..inputs.exit_status import ExitStatus
from ..inputs.validation import InputError
from ..records import run_folder
from ..system.client_values import hide_client_values, require_client_values
from . import main_process
from .campaign_lab import opened_lab
from .erasing import confirm_erasing
from .loaded_cluster import loaded_cluster

GALLERY = Path(__file__).resolve().parents[3] / "gallery"
CLEANING_UP_S = 90.0
SHARED_ARGUMENTS = {
    "labs": {"type": "str"},
    "runs_dir": {"type": "path", "required": True},
    "findings_dir": {"type": "path", "required": True},
}


class CampaignAction(ActionBase):  # type: ignore[misc]
    """Connects a campaign to the inventory and the terminal."""

    ARGUMENTS: ClassVar[Mapping[str, Any]]

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, Any]:
        """Check the arguments, and carry out the task."""
        result = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec({**SHARED_ARGUMENTS, **self.ARGUMENTS})
        self.options = json.loads(json.dumps(options))  # PyYAML cannot dump Ansible's string types
        self.variables, self.user, self._ansible = task_vars, main_process.ansible_user(), os.getppid()
        self.live, self.runs_dir = Live(self.user), Path(self.options["runs_dir"]).resolve()
        try:
            self.cluster = loaded_cluster().view(task_vars)
            require_client_values(task_vars)
            hide_client_values(task_vars)
            self._counts = self._lab_counts()
            return {**result, **self.carry_out()}
        except InputError as error:
            return {**result, "failed": True, "msg": str(error), "testbed_exit": int(ExitStatus.BAD_INPUT)}
        except LabUnusable as error:
            return {**result, "failed": True, "msg": error.reason, "testbed_exit": int(error.status)}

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
        open_lab = partial(opened_lab, self, self.variables, folder, scenario)
        has_containers = "container" in self.cluster.provider.values()
        share = beside_labs() if has_containers else contextlib.nullcontext()
        try:
            with self._alone(), share, Labs(open_lab, scenario, *self._counts, self.live.say) as labs:
                yield labs
                self.live.clear()
        except (InputError, LabUnusable):
            if {path.name for path in folder.iterdir()} <= {RUNNING}:
                shutil.rmtree(folder)
            raise
        shutil.rmtree(folder / RUNNING, ignore_errors=True)

    @contextlib.contextmanager
    def _alone(self) -> Iterator[None]:
        """Lock the inventory against other campaigns, until the process of every lab has ended."""
        source = os.open(self.variables["ansible_inventory_sources"][0], os.O_RDONLY)
        try:
            if not _try_to_lock(source):
                self.live.say("Waiting for another campaign on this cluster, which may be cleaning up.")
                wait_until(lambda: self.interrupted() or _try_to_lock(source), CLEANING_UP_S)
            if not _try_to_lock(source):
                raise LabUnusable("Another campaign is running on this cluster.", ExitStatus.TESTBED_FAILED)
            yield
        finally:
            os.close(source)

    def _lab_counts(self) -> tuple[int, int]:
        """Return how many labs to start with, and the most; raises InputError."""
        given = self.whole_number("labs", 1, MOST_LABS)
        if set(self.cluster.provider.values()) != {"container"}:
            if given not in (None, 1):
                raise InputError(
                    Mistake("labs", given=str(given), allowed="1, as only a lab of containers can be copied")
                )
            return 1, 1
        hosts = [self.variables["hostvars"][name] for name in (*self.cluster.nodes, *self.cluster.observers)]
        in_memory = labs_in_memory(sum(host["testbed_memory_bytes"] for host in hosts))
        on_processors = labs_on_processors(len(hosts), len(os.sched_getaffinity(0)))
        return (given, given) if given else (1, min(in_memory, on_processors, MOST_LABS))


def _try_to_lock(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError as error:  # some network file systems have no such locks
        return not isinstance(error, BlockingIOError)
    return True
