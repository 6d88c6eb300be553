# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A container stays down for its restart policy, or because nothing starts its engine."""

from __future__ import annotations

from pydantic import ValidationError

from ....module_utils.linux.container_units import result_of
from ....module_utils.linux.engine_containers import DOCKER, STARTERS, engine_of
from ....module_utils.linux.unit_jobs import AT_BOOT
from ....module_utils.services import short_name
from ....module_utils.words import counted, listed
from ...records.host_facts import ContainerFacts, UnitFacts
from .. import places
from ..diagnosis import MAX_CONTAINERS, Definition, Diagnosis, Remedy, Topic
from ..down_unit import REFUSAL, DownUnit, end_words


def diagnose(down: DownUnit) -> Diagnosis | None:
    """Explain a container that its engine has not started again, or Docker itself after a boot."""
    container = down.facts.container
    if down.facts.real_name == STARTERS[DOCKER]:
        return _of_engine(down, down.facts)
    if container is None or not engine_of(down.unit):
        return None
    if down.facts.file_state == "enabled":  # its policy covers a boot
        return _of_engine(down, container.starter) or _of_docker_s_end(down, container)
    for explain in (_of_giving_up, _of_docker_s_end, _of_last_retry, _of_policy):
        if diagnosis := explain(down, container):
            return diagnosis
    return None


def _of_engine(down: DownUnit, starter: UnitFacts) -> Diagnosis | None:
    if down.booted_s is None or starter.started_us != "0" or starter.file_state != "disabled":
        return None
    name = short_name(starter.real_name)
    host = down.scene.names(down.node)
    return Diagnosis(
        title=f"{name} does not start at boot, and so none of its containers does",
        cause=f"{name} not enabled",
        why=[f"Nothing started {name} on {host} after the boot: it is not enabled."],
        where=places.of_start(down.scene, down.node, starter.real_name)
        or places.of_start(down.scene, down.node, down.unit),
        topic=Topic.NOT_ENABLED,
        remedy=down.remedy("enable", starter.real_name),
    )


def _of_giving_up(down: DownUnit, container: ContainerFacts) -> Diagnosis | None:
    """Explain a container that has exited with an error for as long as its policy restarts it."""
    has_run_since_boot = down.booted_s is not None and down.facts.started_us != "0"
    is_last_try = container.policy == "on-failure" and 0 < container.max_retries <= container.restarts
    is_only_try = container.policy == "no" and has_run_since_boot
    if result_of(container.status) != "exit-code" or not (is_last_try or is_only_try):
        return None
    when = " after the boot" if has_run_since_boot else ""
    tries = counted(container.restarts + 1, "time")
    why = [f"{down.name_and_host} exited with status {container.status}{when}, {tries}."]
    if any(REFUSAL.search(line.text) for line in down.lines):
        why.append(f"It could not connect to {_callees(down) or 'another service'} yet.")
    why.append(f"It has {_policy_words(container)}, so it is not started again.")
    return Diagnosis(
        title=f"{down.name} gives up{when}",
        cause=f"{down.name} gives up",
        why=why,
        log=down.first_error,
        where=places.of_start(down.scene, down.node, down.unit),
        topic=Topic.START_LIMIT,
        remedy=_remedy(down, container),
    )


def _of_last_retry(down: DownUnit, container: ContainerFacts) -> Diagnosis | None:
    """Explain a container that has stayed down after a failure that its policy covers only so often.

    The heal has reset its count of restarts.
    """
    ended = down.last_exit
    has_failed = ended is not None and not ended.asked and ended.result != "success"
    if not (has_failed and container.max_retries) or down.booted_s is not None or container.restarts:
        return None
    return Diagnosis(
        title=f"{down.name} gives up",
        cause=f"{down.name} gives up",
        why=[f"{down.name_and_host} has {_policy_words(container)}, and had used up those restarts."],
        where=places.of_start(down.scene, down.node, down.unit),
        topic=Topic.START_LIMIT,
        remedy=_remedy(down, container),
    )


def _callees(down: DownUnit) -> str:
    """Return the unit that a container calls; empty unless the map shows exactly one."""
    own = (
        flow
        for flow in down.scene.site_map.flows
        if (flow.caller.host, flow.caller.unit) == (down.node, down.unit)
    )
    names = {short_name(flow.callee.unit) for flow in own}
    return listed(list(names)) if len(names) == 1 else ""


def _of_docker_s_end(down: DownUnit, container: ContainerFacts) -> Diagnosis | None:
    """Explain a container that has ended with Docker. The remedy is for all of its host that would."""
    scene = down.scene
    faults = [fault for fault in scene.plan.faults if STARTERS[DOCKER] in scene.hit_units(fault, down.node)]
    has_crashed = any(fault.kind.crashes({**fault.params, "hold": False}) for fault in faults)
    covering = ("always",) if has_crashed else AT_BOOT
    if not faults or engine_of(down.unit) != DOCKER or container.policy in covering:
        return None
    event = "a crash of Docker" if has_crashed else "a restart of Docker"
    why = [f"Nothing started {down.name_and_host} after {event}: it has {_policy_words(container)}."]
    if container.policy == "unless-stopped":
        why.append(
            "The new daemon stops each container that has survived, and then counts it as stopped by hand."
        )
    own = {unit: scene.unit_facts(node, unit).container for node, unit in scene.units_on(down.node)}
    alike = [
        other
        for unit, other in own.items()
        if other
        and engine_of(unit) == DOCKER
        and other.policy not in covering
        and _hosts(down, unit) == _hosts(down, down.unit)
    ]
    return Diagnosis(
        title=f"Containers stay down after {event}",
        cause=f"{down.name} not restarted" if len(alike) == 1 else f"{down.name} and others end with docker",
        why=why,
        where=places.of_start(scene, down.node, down.unit),
        topic=Topic.NOT_RESTARTED,
        remedy=_remedy(down, *alike[:MAX_CONTAINERS]),
        unrestarted=down.as_unrestarted if len(alike) == 1 else None,
    )


def _of_policy(down: DownUnit, container: ContainerFacts) -> Diagnosis | None:
    ended = down.last_exit
    topic = Topic.NOT_RESTARTED
    if down.booted_s is not None and down.facts.started_us == "0":
        event = "a boot"
        topic = Topic.NOT_ENABLED
    elif (
        ended
        and not ended.asked
        and (container.policy == "no" or (container.policy, ended.result) == ("on-failure", "success"))
    ):
        event = end_words(ended)
    else:
        return None
    policy = _policy_words(container)
    if container.policy != "no":
        policy += f", which does not cover {event}"
    return Diagnosis(
        title=f"{down.name} stays down after {event}",
        cause=f"{down.name} not restarted",
        why=[f"Nothing started {down.name_and_host} after {event}: it has {policy}."],
        log=down.first_error if ended and ended.result == "exit-code" else "",
        where=places.of_start(down.scene, down.node, down.unit),
        topic=topic,
        remedy=_remedy(down, container),
        unrestarted=down.as_unrestarted,
    )


def _policy_words(container: ContainerFacts) -> str:
    if container.policy == "no":
        return "no restart policy"
    retries = f":{container.max_retries}" if container.max_retries else ""
    return f"the restart policy {container.policy}{retries}"


def _hosts(down: DownUnit, unit: str) -> list[str]:
    group = down.scene.group(down.node, unit)
    return list(group.nodes) if group else []


def _remedy(down: DownUnit, *containers: ContainerFacts) -> Remedy | None:
    try:
        definitions = [
            Definition(
                container=container.name,
                compose_service=container.compose_service,
                is_of_command=places.is_run_by_command(down.scene, down.node, container.name),
            )
            for container in containers
        ]
    except ValidationError:  # the host has made up a name
        return None
    name = "restart" if len(containers) == 1 else "and-others-restart"
    return Remedy(name=name, unit=down.unit, hosts=_hosts(down, down.unit), definitions=definitions)
