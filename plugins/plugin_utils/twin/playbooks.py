# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the user's playbooks on a twin, inside its seal."""

from __future__ import annotations

import contextlib
import json
import os
import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from types import ModuleType
from typing import Any

from ...module_utils.lab.command import CommandFailed, LabError, run
from ...module_utils.lab.paths import LabPaths
from ..cluster.read_files import ReadFiles
from ..cluster.repository_checksum import files_below
from ..cluster.twin_hosts import TwinLab
from ..inputs.arguments import LOGIN_PROMPT_OPTIONS
from ..inputs.printable import printable
from ..records.origins import Origin, parse_origins
from ..users_ansible import (
    inventory_replay,
    late_answers,
    origin_events,
    secret_plugin,
    task_events,
    variables,
)
from ..users_ansible.handlers import Changes, Handler, Handlers, parse_changes, parse_handlers
from ..users_ansible.installation import UsersAnsible, find_ansible
from ..users_ansible.outcome import Playbook, TaskResult, parse_tasks
from ..users_ansible.vault import split_vault_arguments, vault_environment
from . import entering, logins
from .absent_hosts import AbsentHosts
from .download_gate import Ask, DownloadGate
from .inputs import Inputs, stored
from .inventory import is_list_of_hosts
from .kernel_limits import beyond_containers
from .read_watch import ReadWatch, watching_reads
from .refusals import Refusal, advise
from .seal import Seal, open_seal
from .secret_stand_in import (
    FailedLookup,
    advise_stand_in,
    lookups_behind,
    place_secret_hooks,
    read_failed_lookups,
    record_keys,
)
from .serving import serving
from .standing_in import StandingIn, standing_in_of
from .way_out import open_gate, open_proxy

INVENTORY_COPY = "inventory/hosts.testbed-copy"
SELECTING_OPTIONS = ("-t", "--tags", "--start-at-task")
ENVIRONMENT = {
    "ANSIBLE_INVENTORY_ENABLED": f"{secret_plugin.NAME},{inventory_replay.NAME},yaml",
    "ANSIBLE_INVENTORY_UNPARSED_FAILED": "true",
    "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED": "false",  # the sources have been judged outside the seal
    "ANSIBLE_CACHE_PLUGIN": "memory",  # the user's cache has the facts of the original hosts
    "ANSIBLE_NO_TARGET_SYSLOG": "true",  # runs store the nodes' logs, which would have the tasks' arguments
    "PYTHONUNBUFFERED": "1",
}
WITHOUT_WATCH = (
    "warning   This machine's kernel does not report which files Ansible reads (fanotify). A change to any "
    "file of the repository causes a deployment; after one elsewhere, run `testbed up`."
)
# The lists then look a day old, so that a task which has added a source does not skip its own update.
REFRESH_APT_LISTS = (
    "command -v apt-get > /dev/null || exit 0; "
    "stamp=/var/lib/apt/twin-update; find $stamp -mmin -60 2> /dev/null | grep -q . || "
    "{ apt-get update -qq && touch $stamp && touch -d '25 hours ago' /var/lib/apt/lists; }"
)


@dataclass(frozen=True)
class FailedTask:
    """A task that has failed on a host; `place` is its file and line. The `message` may hold secrets."""

    host: str
    name: str
    place: str
    action: str
    message: str = field(repr=False)
    delegates: Sequence[str] = field(default=(), repr=False)


@dataclass(frozen=True)
class PlaybookResult:
    """How the playbooks have ended. A task in `failed` may have been rescued, if the `status` is 0."""

    status: int
    failed: list[FailedTask]
    blocked: list[Refusal]
    handlers: Handlers = field(default_factory=Handlers)
    origins: Sequence[Origin] = ()
    failed_lookups: Sequence[str] = ()
    """The lookups in a store of secrets that may have caused the failure."""
    tasks: Sequence[TaskResult] = ()
    changes: Changes = field(default_factory=Changes)
    has_opened_hosts: bool = False


@dataclass(frozen=True)
class AnsibleOutput:
    """What gets each line of Ansible's output, and the running task's name, which is empty at the end."""

    show: Callable[[str], None]
    in_colour: bool = False
    on_task: Callable[[str], None] = lambda _name: None


@dataclass(frozen=True)
class Deployment:
    """A twin that is up, with all that its playbooks need; `lab_addresses` has those of the site's hosts."""

    lab: TwinLab
    paths: LabPaths
    lab_addresses: Mapping[str, str]
    ansible: UsersAnsible
    inputs: Inputs
    standing_in: StandingIn | None = None
    """With it, the lab notes which stand-ins a launched playbook has used."""

    @cached_property
    def absent(self) -> AbsentHosts:
        """The hosts of the inventory that the twin lacks."""
        return AbsentHosts(self.lab, self.inputs.inventory)

    def run_playbooks(
        self,
        show: Callable[[str], None],
        output: AnsibleOutput,
        ask: Ask | None = None,
        lost: Sequence[Handler] = (),
    ) -> PlaybookResult:
        """Run the playbooks, and `show` the testbed's own lines; raises LabError or OSError.

        With `ask`, the user decides about each outside host that is not listed. The `lost` handlers of an
        earlier try are notified again.
        """
        twin = self.lab.site.twin
        with self._opened(show, ask) as (seal, gate):
            environment = self._environment(seal)
            if output.in_colour:
                environment.setdefault("ANSIBLE_FORCE_COLOR", "true")
            _add_callback(seal, origin_events)
            seal.add_file(task_events.LOST_HANDLERS_FILE, json.dumps([(one.host, one.name) for one in lost]))
            if ask:
                _add_callback(seal, late_answers)
            self._refresh_apt_lists(show)
            command = self._command(seal, Playbook(twin.playbooks))
            with watching_reads() as watch, self._naming_tasks(seal, output.on_task):
                status = seal.run(command, self.lab.folder, environment, output.show, watch=watch.descriptor)
            self._record_reads(watch, show)
            tasks = self._tasks(seal)
            handlers = parse_handlers(seal.read_file(task_events.HANDLERS_FILE))
            changes = parse_changes(seal.read_file(task_events.CHANGES_FILE))
            origins = parse_origins(seal.read_file(origin_events.FILE), self.lab.folder)
            lookups = read_failed_lookups(seal)
        failures = [task for task in tasks if task.status in ("failed", "unreachable")]
        failed = [
            FailedTask(task.host, task.name, task.place, task.action, task.message, task.delegates)
            for task in failures
        ]
        behind = lookups_behind(failures, lookups)
        self._note_obstacles(tasks, gate.refusals, lookups)
        return PlaybookResult(
            status, failed, gate.refusals, handlers, origins, behind, tasks, changes, gate.has_opened_hosts
        )

    @contextlib.contextmanager
    def _naming_tasks(self, seal: Seal, on_task: Callable[[str], None]) -> Iterator[None]:
        """Report the latest task once a second. Ansible's output has any form that the user has chosen."""
        has_ended = threading.Event()

        def follow() -> None:
            while not has_ended.wait(1.0):
                last_event = seal.read_file(task_events.FILE).rstrip().rpartition("\n")[2]
                for task in parse_tasks(last_event, self.lab.folder):
                    on_task(task.name)
            on_task("")

        with ThreadPoolExecutor(1) as thread:
            thread.submit(follow)
            try:
                yield
            finally:
                has_ended.set()

    def _record_reads(self, watch: ReadWatch, show: Callable[[str], None]) -> None:
        """Keep what the playbooks have read, so that the next test notices a change to any of it."""
        if self.paths.testbed_id != self.lab.original_id:  # a copy goes with its campaign
            return
        opened = watch.opened
        if not watch.is_complete(self.lab.folder):
            show(WITHOUT_WATCH)
            files = list(files_below(self.lab.folder))
            opened = {*opened, *files, *(path.parent for path in files)}
        earlier = ReadFiles.read(self.paths.home)
        self.lab.controller.record(earlier, opened, self.lab.stamp, self.lab.loaded_ns).write(self.paths.home)

    def launch(
        self, playbook: Playbook, limit_s: float, must_stop: Callable[[], bool], show: Callable[[str], None]
    ) -> tuple[int, list[TaskResult]]:
        """Run any playbook, and return its exit status and its tasks; raises LabError or OSError."""
        with self._opened(show) as (seal, gate):
            # The limit also holds while this process is suspended.
            command = ["timeout", "--signal=KILL", f"{limit_s:.3f}", *self._command(seal, playbook)]
            status = seal.run(command, self.lab.folder, self._environment(seal), show, must_stop)
            tasks = self._tasks(seal)
            lookups = read_failed_lookups(seal)
        if self.standing_in:
            with contextlib.suppress(LabError):  # the list names the notified hosts in any case
                self.standing_in.note_playbook(tasks)
        self._note_obstacles(tasks, gate.refusals, lookups)
        return status, tasks

    def _note_obstacles(
        self, tasks: Sequence[TaskResult], blocked: Sequence[Refusal], lookups: Sequence[FailedLookup]
    ) -> None:
        """Mark the tasks that may have failed only because their hosts are a twin's."""
        for task in tasks:
            if task.status in ("failed", "unreachable"):
                # Only the host on which a task has run is certain. A message may name any other by chance.
                task.obstacle = " ".join(self.absent.explain_task(task.delegates or [task.host], ""))
            if task.status == "failed" and not task.obstacle:
                task.obstacle = self._obstacle(task, blocked, lookups_behind([task], lookups))

    def look_up(self, names: Sequence[str]) -> dict[str, str]:
        """Return those of some variables that the user's inventory has; raises InputError or LabError.

        Their lookups run inside the seal, so they give what the playbooks get.
        """
        home = (self.lab.folder / self.lab.site.twin.playbooks[0]).parent
        hosts = list(self.lab_addresses) if self.absent.visible else ["all"]
        with self._opened(lambda _line: None, uses_hosts=False) as (seal, _gate):
            (seal.shared / "looking").mkdir()
            playbook = variables.write_playbook(
                seal.shared / "looking", entering.INSIDE / "looking", home, names, hosts
            )
            command = self._command(seal, Playbook([str(playbook)]))
            seal.run(
                command, self.lab.folder, self._environment(seal) | variables.PLAIN_RUN, lambda _line: None
            )
            values = variables.parse_answers(seal.read_file(f"looking/{variables.ANSWERS}"))
            unanswered = [task for task in self._tasks(seal) if task.status == "ignored"]
            lookups = lookups_behind(unanswered, read_failed_lookups(seal)) if unanswered else []
        if lookups and not values.keys() >= set(names):
            raise LabError(advise_stand_in(lookups, self.lab.file))
        return values

    def _obstacle(self, task: TaskResult, blocked: Sequence[Refusal], failed_lookups: Sequence[str]) -> str:
        if failed_lookups:
            return advise_stand_in(failed_lookups, self.lab.file)
        own = [refusal for refusal in blocked if refusal.may_explain(task.place)]
        if advice := [line.removesuffix(".") for line in advise(own, self.lab.file)]:
            return f"{'. '.join(advice)}."
        limit = beyond_containers(task.action, task.message)
        if limit and self.lab.cluster.provider == "container":
            return f"A container cannot {limit}; try `provider: vm`."
        return ""

    @contextlib.contextmanager
    def opened_for_program(
        self, show: Callable[[str], None]
    ) -> Iterator[tuple[Seal, list[Path], dict[str, str]]]:
        """Yield the seal, the inventories and the environment for a program that starts Ansible itself."""
        with self._opened(show) as (seal, _gate):
            # A list of hosts does not fit into ANSIBLE_INVENTORY. The copy has its hosts.
            # Tests log in to every host that they see, so they get only the twin's.
            sources = self._place_inventories(seal, visible=())
            paths = [Path(source) for source in sources if not is_list_of_hosts(source, self.lab.folder)]
            yield seal, paths, self._environment(seal)

    def write_login_variables(self, seal: Seal) -> Path:
        """Write the variables that replace the user's logins, and return their file in the seal."""
        return logins.write_login_variables(
            seal, self.lab.site, self.lab_addresses, self.inputs.read_passwords
        )

    @contextlib.contextmanager
    def _opened(
        self, show: Callable[[str], None], ask: Ask | None = None, uses_hosts: bool = True
    ) -> Iterator[tuple[Seal, DownloadGate]]:
        """Yield the seal while its logins and downloads are served. Afterwards, the gate has all refusals."""
        inventory = self.inputs.inventory
        with open_seal(self.paths, self.lab.site) as seal:
            self._trust_proxy(seal, self.lab_addresses if uses_hosts else (), show)
            relays = logins.open_logins(seal, self.lab_addresses.values())
            with (
                open_gate(seal, self.lab, inventory, show, ask) as gate,
                serving(relays | open_proxy(seal, self.lab, inventory, gate)),
            ):
                yield seal, gate
            record_keys(seal, self.lab.site.twin.stand_ins.given_secrets)

    def _trust_proxy(self, seal: Seal, hosts: Iterable[str], show: Callable[[str], None]) -> None:
        """Let the seal and some hosts trust the proxy, if their deployment has not."""
        standing_in = StandingIn(self.lab, self.paths, self.lab_addresses)
        if lacking := standing_in.lacking_for_downloads(self.inputs.inventory):
            seal.trust(lacking)
            try:
                standing_in.let_trust(hosts, lacking)
            except LabError as error:  # a fault may have taken the host away
                show(f"warning   {error}")

    def _command(self, seal: Seal, playbook: Playbook) -> list[str]:
        twin = self.lab.site.twin
        _sources, arguments = split_vault_arguments(twin.arguments, {})
        if list(playbook.files) != twin.playbooks:
            arguments = without_task_selection(arguments)
        login_variables = self.write_login_variables(seal)
        return [
            str(self.ansible.program),
            *(f"--inventory={source}" for source in self._place_inventories(seal, self.absent.visible)),
            *(argument for argument in arguments if argument not in LOGIN_PROMPT_OPTIONS),
            *playbook.arguments,
            f"--extra-vars=@{login_variables}",
            "--",
            *playbook.files,
        ]

    def _tasks(self, seal: Seal) -> list[TaskResult]:
        return parse_tasks(seal.read_file(task_events.FILE), self.lab.folder)

    @property
    def _users_sources(self) -> list[str]:
        """The sources of the user's inventory as Ansible names them: absolute paths, or lists of hosts."""
        folder = self.lab.folder.resolve()
        return [
            source if is_list_of_hosts(source, folder) else os.path.normpath(folder / source)
            for source in self.lab.site.twin.inventories
        ]

    def _place_inventories(self, seal: Seal, visible: Sequence[str]) -> list[str]:
        """Write the inventory's copy, and return the sources for Ansible.

        The user's own come first, so that Ansible finds the variables beside them. The copy stands in for
        their content. It is the last source, and has the testbed's variables beside it.
        """
        site = self.lab.site
        inventory = self.inputs.inventory
        copy = seal.add_file(INVENTORY_COPY, json.dumps(inventory.copy_for({*self.lab_addresses, *visible})))
        by_host = {
            name: overrides
            for name, overrides in logins.host_overrides(site, inventory).items()
            if name in self.lab_addresses
        }
        by_host |= logins.diversions(site, inventory, visible)
        for name, overrides in by_host.items():
            seal.add_file(f"inventory/host_vars/{name}.json", json.dumps(overrides))
        return [*self._users_sources, str(copy)]

    def _environment(self, seal: Seal) -> dict[str, str]:
        plugin = _add_callback(seal, task_events)
        callbacks = self.ansible.callback_folders
        replay = _add_plugin(seal, inventory_replay, f"inventory_plugins/{inventory_replay.NAME}.py")
        _add_plugin(seal, secret_plugin, f"inventory_plugins/{secret_plugin.NAME}.py")
        place_secret_hooks(seal, self.lab.site.twin.stand_ins.given_secrets)
        return {
            **self.ansible.environment,
            **ENVIRONMENT,
            **logins.ENVIRONMENT,
            **vault_environment(self.inputs.passwords, seal.shared, entering.INSIDE),
            "ANSIBLE_CALLBACK_PLUGINS": os.pathsep.join([*callbacks, str(plugin.parent)]),
            "ANSIBLE_INVENTORY_PLUGINS": str(replay.parent),
            inventory_replay.COPY_VARIABLE: str(entering.INSIDE / INVENTORY_COPY),
            inventory_replay.SOURCES_VARIABLE: json.dumps(self._users_sources),
        }

    def _refresh_apt_lists(self, show: Callable[[str], None]) -> None:
        def refresh(name: str) -> None:
            try:
                run([*logins.root_login(self.paths, self.lab_addresses[name]), REFRESH_APT_LISTS], stdin="")
            except LabError as error:
                reason = (
                    f"{error.status}: {error.output}" if isinstance(error, CommandFailed) else "no answer"
                )
                show(f"{name} keeps its old package lists, as apt-get update has failed: {printable(reason)}")

        with ThreadPoolExecutor(8) as pool:
            list(pool.map(refresh, self.lab_addresses))


def _add_callback(seal: Seal, plugin: ModuleType) -> Path:
    """Give the user's Ansible a callback plugin; returns its path inside the seal."""
    return _add_plugin(seal, plugin, f"callbacks/{plugin.CallbackModule.CALLBACK_NAME}.py")


def _add_plugin(seal: Seal, plugin: ModuleType, name: str) -> Path:
    return seal.add_file(name, Path(str(plugin.__file__)).read_text(encoding="utf-8"))


def without_task_selection(arguments: Sequence[str]) -> list[str]:
    """Return the arguments without those that choose tasks: in another playbook, they may match none."""
    kept = []
    remaining = iter(arguments)
    for argument in remaining:
        if argument in SELECTING_OPTIONS:
            next(remaining, "")
        elif not argument.startswith(SELECTING_OPTIONS):
            kept.append(argument)
    return kept


def running_twin(lab: TwinLab, task_vars: Mapping[str, Any]) -> Deployment:
    """Return a twin, or a search's copy of one, with a task's variables; raises InputError or LabError."""
    state_dir = Path(task_vars["testbed_state_dir"])
    inputs = stored(LabPaths(state_dir, lab.original_id).secrets)
    if inputs is None:
        raise LabError(f"the twin {lab.original_id} is not up; run `testbed up`")
    hostvars = task_vars["hostvars"]
    addresses = {node.name: str(hostvars[node.name]["testbed_lab_address"]) for node in lab.cluster.nodes}
    ansible = find_ansible(lab.folder, lab.site.twin.ansible_playbook)
    paths = LabPaths(state_dir, str(task_vars["testbed_id"]))
    return Deployment(lab, paths, addresses, ansible, inputs, standing_in_of(lab, paths, task_vars))
