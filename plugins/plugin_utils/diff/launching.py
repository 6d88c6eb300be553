# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Let a run's playbook be the deployment of another revision.

The run belongs to the base: it has loaded the base's files, and measures the base's load. Once it asks for
its playbooks, the change takes the base's place on the disk, and a process of its own deploys that.
That process goes on to look at the site while the run ends.
"""

from __future__ import annotations

import json
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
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

LOG = "deploying.log"
UPGRADE = Path(__file__).resolve().parents[3] / "playbooks/diff_upgrade.yml"


@dataclass
class ChangeLauncher:
    """Deploys the `request`'s next tree on the hosts of a `base`. `services` has those of each host."""

    base: Deployment
    hosts: Hosts
    services: Mapping[str, Sequence[str]]
    request: Request
    inventory: Path
    folder: Path
    """That for the records of this step."""
    starter: ThreadPoolExecutor
    """Has the thread that starts the process, which would end with the thread that calls `launch`."""
    child: subprocess.Popen[bytes] | None = None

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
        playbooks = ["diff_deploy", "diff_check"] if self.request.looks_again else ["diff_deploy"]
        command = playbook_command(self.inventory, playbooks, {})
        with (self.folder / LOG).open("ab") as log:

            def start() -> subprocess.Popen[bytes]:
                return subprocess.Popen(
                    command, cwd=project, stdin=subprocess.DEVNULL, stdout=log, stderr=log
                )

            self.child = child = self.starter.submit(start).result()
        while child.poll() is None and not handover.take(self.folder, Played):
            if must_stop():
                end_process(child)
            time.sleep(POLL_S)
        return handover.take(self.folder, Played)

    def await_child(self) -> str:
        """Wait for the process that has deployed the change, and return its output."""
        if self.child is None:
            return ""
        self.child.wait()
        return (self.folder / LOG).read_text(encoding="utf-8", errors="replace")
