# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Let a run's playbook be the deployment of another revision.

The run belongs to the base: it has loaded the base's files, and measures the base's load. Once it asks for
its playbooks, the change takes the base's place on the disk, and a process of its own deploys that.
"""

from __future__ import annotations

import contextlib
import json
import subprocess
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from ..engine.hosts import Hosts
from ..twin import handover
from ..twin.handover import Played
from ..twin.playbooks import Deployment
from ..users_ansible.installation import UsersAnsible
from ..users_ansible.outcome import Playbook, TaskResult
from .records import Request
from .side import POLL_S, end_process, playbook_command

UPGRADE = Path(__file__).resolve().parents[3] / "playbooks/diff_upgrade.yml"


@dataclass(frozen=True)
class ChangeLauncher:
    """Deploys the `request`'s next tree on the hosts of a `base`. `services` has those of each host."""

    base: Deployment
    hosts: Hosts
    services: Mapping[str, Sequence[str]]
    request: Request
    inventory: Path
    folder: Path
    """That for the records of this step."""

    @property
    def ansible(self) -> UsersAnsible:
        """The installation that it starts."""
        return self.base.ansible

    def launch(
        self, _playbook: Playbook, limit_s: float, must_stop: Callable[[], bool], show: Callable[[str], None]
    ) -> tuple[int, list[TaskResult]]:
        """Upgrade the hosts if that is wanted, and deploy the change; returns the status and the tasks."""
        played = self._upgrade(limit_s, must_stop, show) if self.request.upgrades else Played(status=0)
        if not played.status:
            own = self._deploy(must_stop)
            if own is None:
                return 1, played.tasks
            played = own.model_copy(update={"tasks": [*played.tasks, *own.tasks]})
        handover.hand_over(self.folder, played)
        return played.status, played.tasks

    def _upgrade(self, limit_s: float, must_stop: Callable[[], bool], show: Callable[[str], None]) -> Played:
        """Upgrade one host after the other, as an operator would, and restart what has been replaced."""
        tasks: list[TaskResult] = []
        for host, services in self.services.items():
            playbook = Playbook([str(UPGRADE)], ["--extra-vars", json.dumps({"testbed_hosts": [host]})])
            status, own = self.base.launch(playbook, limit_s, must_stop, show)
            tasks += [task.model_copy(update={"place": "the upgrade"}) for task in own]
            if status:
                return Played.of(status, tasks)
            self.hosts.by_name[host].ask_in_turn("restart_outdated", {"units": list(services)})
        return Played(status=0, tasks=tasks)

    def _deploy(self, must_stop: Callable[[], bool]) -> Played | None:
        project = Path.cwd()
        tree = Path(self.request.tree)
        next_tree = Path(self.request.next_tree)
        tree.rename(next_tree.with_name("previous"))  # this process goes on in there
        next_tree.rename(tree)
        command = playbook_command(self.inventory, ["diff_deploy"], {})
        with (
            (self.folder / "deploying.log").open("ab") as log,
            subprocess.Popen(command, cwd=project, stdin=subprocess.DEVNULL, stdout=log, stderr=log) as child,
        ):
            try:
                while child.poll() is None and not must_stop():
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        child.wait(POLL_S)
            finally:
                end_process(child)
        return handover.take(self.folder, Played)
