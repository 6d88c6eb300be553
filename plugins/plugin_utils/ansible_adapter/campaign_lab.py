# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Open a lab for a campaign: the inventory's own cluster, or a copy of it that is removed afterwards."""

from __future__ import annotations

import contextlib
import ipaddress
import json
import os
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

from ansible import context
from ansible.inventory.manager import InventoryManager
from ansible.utils.display import Display
from ansible.vars.hostvars import HostVars
from ansible.vars.manager import VariableManager

from ...module_utils.agent.resetting import Step
from ...module_utils.cluster_view import ClusterView
from ...module_utils.containers import copies
from ...module_utils.lab.command import LabError
from ..campaign.activity import RUNNING, deploying
from ..campaign.episode import Lab, LabUnusable, ScenarioData
from ..campaign.recovery_guard import RecoveryGuard
from ..campaign.twin_reset import TwinReset
from ..cluster.hosts import LAB_COPY
from ..engine.resetting import ResetStep
from ..engine.session import EXIT_S
from ..engine.user import User
from ..inputs.exit_status import ExitStatus
from ..inputs.validation import parse_model
from ..scenario.scenario import Scenario
from ..suites.suite import OVERHEAD_S, child_arguments
from ..system.placed_commands import PlacedCommands
from ..system.system_options import role_variables
from ..system.systems import read_system
from . import main_process
from .compiling import shared_state
from .connections import connected
from .loaded_cluster import loaded_cluster
from .provider_faults import lab_of
from .twin_restorer import restorer_of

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
    action: Any, variables: Variables, folder: Path, scenario: ScenarioData, number: int, user: User
) -> Iterator[Lab]:
    """Yield the lab of this number; call this in a process of its own. Raises LabUnusable."""
    log = folder / f"lab-{number}.log"
    play = partial(_play, log, user.interrupted if number > 1 else lambda: False)
    with contextlib.ExitStack() as stack:
        if number > 1:
            variables = stack.enter_context(_copy(action, variables, number))
        cluster = loaded_cluster().view(variables)
        if number > 1:
            parsed = parse_model(Scenario, scenario, "")
            _play(
                log, lambda: False, "create_nodes"
            )  # a module that is left running could outlast the removal
            play("prepare_nodes")
            _deploy(
                play, cluster, parsed.system, role_variables(parsed.options, cluster.options[parsed.system])
            )
        names = [*cluster.nodes, *cluster.observers]
        hosts = stack.enter_context(
            connected(action, variables, names, lambda: user.interrupted() or main_process.interrupted())
        )
        steps, deploy = reset_steps(variables, cluster), partial(_deploy, play, cluster)
        lab = Lab(hosts, cluster, user, folder / RUNNING / str(number), shared_state(cluster), steps, deploy)
        if cluster.restores:
            repair = partial(_deploy, play, cluster, is_repair=True)
            lab.twin = TwinReset(restorer_of(variables, cluster, hosts), repair, user.interrupted)
        if cluster.terms:
            lab.guard = RecoveryGuard(cluster, hosts, user.interrupted)
        yield lab
        if number == 1:
            lab.restore()
            for topic, reason in (lab.twin.take_remarks() if lab.twin else {}).items():
                Display().display(f"{topic} at the end, as {reason}")


@contextlib.contextmanager
def _copy(action: Any, variables: Variables, number: int) -> Iterator[Variables]:
    """Yield the variables of a copy, which the playbooks of this process then work on."""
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
        copies.remove_copy(original, number)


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
    arguments = child_arguments(
        sys.argv, context.CLIARGS["args"], f"foundation.testbed.{playbook}", variables or {}
    )
    with (
        deploying(log),
        log.open("w", encoding="utf-8") as output,
        subprocess.Popen(
            [sys.executable, *arguments], stdin=subprocess.DEVNULL, stdout=output, stderr=output
        ) as child,
    ):
        _await_end(child, interrupted)
    if child.returncode and not interrupted():
        raise LabUnusable(f"{playbook}.yml failed; see {os.path.relpath(log)}", ExitStatus.TESTBED_FAILED)
    log.unlink()
    if child.returncode:
        raise LabUnusable("it was interrupted")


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
