# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Open a lab for a campaign: the inventory's own cluster, or a copy of it that is removed afterwards."""

from __future__ import annotations

import contextlib
import fcntl
import ipaddress
import json
import os
import shlex
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from ansible import context
from ansible.inventory.manager import InventoryManager
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from ...module_utils.agent.resetting import Step
from ...module_utils.cluster_view import ClusterView
from ...module_utils.containers import copies
from ...module_utils.containers.controller_group import yielding
from ...module_utils.containers.twin_state import TwinState
from ...module_utils.lab.command import LabError
from ...module_utils.lab.lock import locked
from ...module_utils.lab.paths import LabPaths
from ...module_utils.linux.files import read_json
from ..campaign.activity import RUNNING, marking
from ..campaign.episode import CopyLeft, DeploymentFailed, Lab, LabUnusable
from ..campaign.job import ScenarioData
from ..campaign.recovery_guard import RecoveryGuard
from ..campaign.turns import taking_turn
from ..campaign.twin_reset import INTERRUPTED, SharedBoots, TwinReset
from ..cluster.hosts import LAB_COPY
from ..engine.resetting import ResetStep
from ..engine.session import EXIT_S
from ..engine.user import User
from ..inputs.exit_status import ExitStatus
from ..inputs.printable import printable
from ..inputs.secrets import text_without_secrets
from ..inputs.validation import parse_model
from ..records.origins import read_origins
from ..scenario.scenario import Scenario
from ..suites.suite import OVERHEAD_S, child_arguments
from ..system.placed_commands import PlacedCommands
from ..system.system_options import role_variables
from ..system.systems import read_system
from ..twin import handover, wear
from ..twin.failure import FAILURE_FILE
from . import main_process
from .compiling import shared_state
from .connections import connected
from .erasing import ALLOWED
from .loaded_cluster import loaded_cluster
from .provider_faults import lab_of
from .twin_restorer import boot_twin, restorer_of

Variables = Mapping[str, Any]


def reset_steps(variables: Variables, cluster: ClusterView) -> list[ResetStep]:
    """Return the steps of all systems, one system after the other."""
    commands: dict[tuple[str, int], dict[str, Step]] = {}
    in_order = {
        name: [ordered for _step, ordered in PlacedCommands(read_system(name), cluster.members(name)).reset()]
        for name in cluster.workloads
    }
    for node, systems in sorted(cluster.systems.items(), key=lambda item: -len(item[1])):
        places = [(system, place) for system in systems for place in range(len(in_order[system]))]
        for key, step in zip(places, variables["hostvars"][node]["testbed_reset"], strict=True):
            by_node = commands.setdefault(key, {})
            if isinstance(step, str):
                by_node[node] = shlex.split(step)
            elif node in step["nodes"]:
                by_node[node] = {"argv": list(map(str, step["argv"]))}
    return [
        ResetStep({node: own[node] for node in cluster.nodes if node in own}, in_order[name][place])
        for (name, place), own in commands.items()
    ]


@contextlib.contextmanager
def opened_lab(
    action: Any,
    variables: Variables,
    folder: Path,
    scenario: ScenarioData,
    number: int,
    user: User,
    begins_with_boot: bool = False,
) -> Iterator[Lab]:
    """Yield the lab of this number; call this in a process of its own. Raises LabUnusable."""
    log = folder / f"lab-{number}.log"
    parent = os.getppid()
    # Whatever an interrupt leaves of a deployment goes with a copy, or with the next reset of a twin.
    may_interrupt = number > 1 or bool(variables.get("testbed_restores"))
    play = partial(_play, log, user.interrupted if may_interrupt else lambda: False)
    running = folder / RUNNING
    with contextlib.ExitStack() as stack:
        has_booted = False
        original = lab_of(variables["testbed_id"], variables)
        if number > 1:
            variables = stack.enter_context(_copy(action, variables, number))
        cluster = loaded_cluster().view(variables)
        if number > 1 and can_boot_copies(original, cluster) and not SharedBoots(running).failures_in_a_row:
            _boot_copy(original, variables, log, user)
            has_booted = True
        elif number > 1:
            _deploy_copy(log, play, cluster, scenario)
        names = [*cluster.nodes, *cluster.observers]
        hosts = stack.enter_context(
            connected(action, variables, names, lambda: user.interrupted() or main_process.interrupted())
        )
        steps, deploy = reset_steps(variables, cluster), partial(_deploy, play, cluster)
        lab = Lab(hosts, cluster, user, running / str(number), shared_state(cluster), steps, deploy)
        lab.is_copy = number > 1
        if loaded_cluster().twin:
            lab.origins = partial(read_origins, original.home)
        else:
            described = (system.containers for system in loaded_cluster().systems.values())
            lab.origins = partial(tuple, [one for own in described if own for one in own.origins()])
        if cluster.restores:
            repair = partial(_deploy, play, cluster, is_repair=True)
            restorer = restorer_of(variables, cluster, hosts)
            lab.twin = TwinReset(
                restorer, repair, user.interrupted, running, partial(yielding, cluster.testbed_id)
            )
            lab.twin.is_copy = lab.is_copy
            lab.twin.has_just_booted = has_booted
            lab.twin.is_just_deployed = lab.is_copy and not has_booted
            if not lab.is_copy:
                restorer.confirm_companions(user.interrupted)
                lab.on_use = partial(wear.note_campaign, original)
                may_skip_reset = begins_with_boot and can_boot_copies(original, cluster)
                if may_skip_reset and restorer.is_current():
                    lab.twin.is_just_deployed = wear.is_untouched(original, cluster.nodes)
        if cluster.terms:
            lab.guard = RecoveryGuard(cluster, hosts, user.interrupted)
        yield lab
        if handover.own_folder():  # a diff removes its labs
            return
        if number == 1 and lab.twin:
            if lab.restore_twin(lab.twin, lambda: main_process.interrupted() or os.getppid() != parent):
                wear.note_deployed_state(original)
        elif number == 1:
            lab.restore()


def can_boot_copies(original: LabPaths, cluster: ClusterView) -> bool:
    """Return whether a lab is a twin that has all of its deployed state."""
    return cluster.restores and TwinState(original.home).has([*cluster.nodes, *cluster.observers])


def _boot_copy(original: LabPaths, variables: Variables, log: Path, user: User) -> None:
    """Boot a copy from the deployed disks of a twin; raises LabUnusable."""
    with marking(log, "booting"), taking_turn(log.parent / RUNNING, user.interrupted) as has_turn:
        if not has_turn:
            raise LabUnusable(INTERRUPTED)
        try:
            with locked(original, fcntl.LOCK_SH), yielding(variables["testbed_id"]):
                boot_twin(TwinState(original.home), variables, is_monitored=False)
        except (LabError, OSError) as error:
            raise LabUnusable(printable(error, 1000), ExitStatus.TESTBED_FAILED) from None


def _deploy_copy(log: Path, play: Callable[..., None], cluster: ClusterView, scenario: ScenarioData) -> None:
    """Create a copy from the roles or the playbooks; raises LabUnusable."""
    parsed = parse_model(Scenario, scenario, "")
    _play(log, lambda: False, "create_nodes")  # a module that is left running could outlast the removal
    play("prepare_nodes")
    _deploy(play, cluster, parsed.system, role_variables(parsed.options, cluster.options[parsed.system]))


@contextlib.contextmanager
def _copy(action: Any, variables: Variables, number: int) -> Iterator[Variables]:
    """Yield the variables of a copy, which the playbooks of this process then work on."""
    if number > copies.MOST_LABS:
        raise LabUnusable(f"only {copies.MOST_LABS} labs can be made")
    if variables.get("testbed_has_fixed_addresses"):
        raise LabUnusable("the Compose file has fixed addresses")
    original = lab_of(variables["testbed_id"], variables)
    near = variables["testbed_gateway"] if variables.get("testbed_has_images") else ""
    try:
        copies.remove_copy(original, number)
        own = {
            "testbed_id": copies.copy_of(original, number).testbed_id,
            "subnet": copies.free_subnet(original, number, near),
        }
    except LabError as error:
        raise LabUnusable(str(error)) from None
    os.environ[LAB_COPY] = json.dumps(own)
    inventory = InventoryManager(action._loader, list(variables["ansible_inventory_sources"]))
    hostvars = HostVars(inventory, VariableManager(action._loader, inventory), action._loader)
    groups = inventory.get_groups_dict()
    addresses = set(map(str, ipaddress.ip_network(own["subnet"])))
    for host in (hostvars[name] for name in (*groups["nodes"], *groups["observers"])):
        if (
            host["testbed_id"] != own["testbed_id"]
            or {host["ansible_host"], host.get("testbed_lab_address", host["testbed_address"])} - addresses
        ):
            raise LabUnusable("the inventory sets testbed_id or addresses outside cluster.yml")
    try:
        yield {**variables, "testbed_id": own["testbed_id"], "groups": groups, "hostvars": hostvars}
    finally:
        try:
            copies.remove_copy(original, number)
        except (LabError, OSError) as error:
            raise CopyLeft(
                f"Lab {number} is not gone yet ({printable(error)}); run `testbed down`."
            ) from None


def _deploy(
    play: Callable[..., None], cluster: ClusterView, system: str, options: Variables, is_repair: bool = False
) -> None:
    by_node = {node: options for node, systems in cluster.systems.items() if system in systems}
    repair = {"testbed_is_repair": True} if is_repair else {}
    play("deploy", {**options, "testbed_campaign_options": by_node, **repair})


def _play(
    log: Path, interrupted: Callable[[], bool], playbook: str, variables: Variables | None = None
) -> None:
    """Run a playbook with the options of this one; raises LabUnusable."""
    with tempfile.TemporaryDirectory() as folder:  # only root can read it
        failure_file = Path(folder, "failure.json")
        # The campaign has asked before it opened a lab.
        own = {**(variables or {}), FAILURE_FILE: str(failure_file), ALLOWED: True}
        status = _run_playbook(log, interrupted, playbook, own)
        failure = read_json(failure_file)
    if status and not interrupted():
        # The lab's next playbook would replace or remove its log.
        kept = log.rename(log.with_stem(f"{log.stem}-failed-{time.strftime('%H%M%S')}"))
        reason = printable(text_without_secrets(failure), 600) if failure else f"{playbook}.yml failed."
        raise DeploymentFailed(f"{reason} See {os.path.relpath(kept)}", ExitStatus.TESTBED_FAILED)
    log.unlink()
    if status:
        raise LabUnusable(INTERRUPTED)


def _run_playbook(log: Path, interrupted: Callable[[], bool], playbook: str, variables: Variables) -> int:
    """Return the exit status of a playbook."""
    arguments = child_arguments(
        sys.argv, context.CLIARGS["args"], f"foundation.testbed.{playbook}", variables
    )
    with (
        marking(log, "deploying"),
        log.open("w", encoding="utf-8") as output,
        subprocess.Popen(
            [sys.executable, *arguments], stdin=subprocess.DEVNULL, stdout=output, stderr=output
        ) as child,
    ):
        _await_end(child, interrupted)
    return child.returncode


def _await_end(child: subprocess.Popen[bytes], interrupted: Callable[[], bool]) -> None:
    """Wait for a playbook; end it if it is interrupted or has hung."""
    deadline_s = time.monotonic() + OVERHEAD_S
    while child.returncode is None and not interrupted() and time.monotonic() < deadline_s:
        with contextlib.suppress(subprocess.TimeoutExpired):
            child.wait(0.2)
    child.terminate()  # Ansible passes this on to its workers
    with contextlib.suppress(subprocess.TimeoutExpired):
        child.wait(EXIT_S)
    child.kill()
